package charter

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

const (
	feedWait    = 20 * time.Second
	outagePause = time.Second
)

// FeedOptions limit a feed, and say where it begins. Each may be left out.
type FeedOptions struct {
	Type string
	// Within is a container, such as "folder:acme".
	Within string
	// StartNow makes a feed without a cursor begin with the next change, and not with the present state.
	StartNow bool
	// Cursor is the cursor of the last page that you stored.
	Cursor string
}

// Feed iterates over pages of changes, as sql.Rows does: call Next until it is false, and then Err.
type Feed struct {
	ctx    context.Context
	client *Client
	query  url.Values
	page   FeedPage
	err    error
}

// Feed follows who gains and loses the permission. It waits for more and reconnects, until the context ends.
func (c *Client) Feed(ctx context.Context, permission string, options FeedOptions) *Feed {
	query := url.Values{"permission": {permission}, "start": {"state"}}
	if options.StartNow {
		query.Set("start", "now")
	}
	if options.Type != "" {
		query.Set("type", options.Type)
	}
	if options.Within != "" {
		if err := checkObject("within", options.Within); err != nil {
			return &Feed{err: err}
		}
		query.Set("folder", containerName(options.Within))
	}
	if options.Cursor != "" {
		query.Set("cursor", options.Cursor)
	}
	return &Feed{ctx: ctx, client: c, query: query}
}

// Next waits for the next page. It returns false only after an error, or when the context has ended.
func (f *Feed) Next() bool {
	if f.err == nil {
		f.err = f.advance()
	}
	return f.err == nil
}

// Page returns the page that Next has read.
func (f *Feed) Page() FeedPage { return f.page }

// Err returns why Next returned false.
func (f *Feed) Err() error { return f.err }

func (f *Feed) advance() error {
	if err := sleep(f.ctx, f.pause()); err != nil {
		return unreachable(err)
	}
	page, err := f.fetch()
	if err != nil {
		return f.recoverFrom(err)
	}
	f.page = page
	f.query.Set("cursor", page.Cursor)
	return nil
}

func (f *Feed) recoverFrom(err error) error {
	var failure *Error
	if !errors.As(err, &failure) || f.ctx.Err() != nil {
		return err
	}
	if failure.Code == "history_replaced" && f.query.Has("cursor") && f.query.Get("start") == "state" {
		f.query.Del("cursor")
		return f.advance()
	}
	// Before the first page, the address may simply be wrong.
	if failure.Kind != ErrUnavailable || f.page.Cursor == "" {
		return err
	}
	f.page = FeedPage{Cursor: f.page.Cursor, Outage: failure}
	return nil
}

func (f *Feed) pause() time.Duration {
	switch outage := f.page.Outage; {
	case outage == nil:
		return 0
	case outage.RetryAfter > outagePause:
		return outage.RetryAfter
	default:
		return outagePause
	}
}

func (f *Feed) fetch() (page FeedPage, err error) {
	// The server waits only after the consumer was told that it has caught up, so that this news is not delayed.
	var wait time.Duration
	if f.page.CaughtUp {
		wait = feedWait
	}
	f.query.Set("wait", strconv.Itoa(int(wait.Seconds())))
	path := "access-changes?" + f.query.Encode()
	err = f.client.send(f.ctx, call{method: http.MethodGet, path: path, isFeed: true, wait: wait, read: page.read})
	return page, err
}
