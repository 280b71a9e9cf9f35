package charter

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"
)

const (
	bodyBytesMax = 64 << 20
	firstPause   = 100 * time.Millisecond
	echo         = "Charter-Echo"
	requestID    = "X-Request-ID"
)

// transport sends requests: timeouts, retries, idempotency keys, and the policy version that has been seen.
type transport struct {
	address string
	// A function, so that no verb of fmt prints the token.
	authorize  func(http.Header)
	timeout    time.Duration
	retries    int
	maxWait    time.Duration
	allowStale bool
	http       http.Client
	version    atomic.Uint64
}

type members map[string]any

type call struct {
	method string
	path   string
	body   any
	// A change gets an idempotency key. The answer to anything else must not be stale.
	isChange bool
	// A POST to an unknown route may be a question, so its answer must not be stale either.
	mayBeQuestion bool
	actingFor     string
	// Whether to send `If-Match: *`.
	overwrites bool
	// The feed sends no version. After a restore, a version would hide the news that the history was replaced.
	isFeed bool
	// How long the server may wait for a change, in addition to the timeout.
	wait time.Duration
	// read takes the body of a success, and reports whether it is a whole answer.
	read func(body []byte) bool
}

func (c *Client) send(ctx context.Context, call call) error {
	if c.unusable != nil {
		return c.unusable
	}
	return c.transport.send(ctx, call)
}

func (c *Client) get(ctx context.Context, path string, read func(body []byte) bool) error {
	return c.send(ctx, call{method: http.MethodGet, path: path, actingFor: c.actingFor, read: read})
}

func (t *transport) send(ctx context.Context, call call) error {
	body, err := encode(call.body)
	if err != nil {
		return err
	}
	header := t.header(call)
	backoff := firstPause
	for attempt := 0; ; attempt++ {
		failure := t.attempt(ctx, call, header, body)
		if failure == nil {
			return nil
		}
		if !isWorthRetrying(failure) || attempt >= t.retries || failure.RetryAfter > t.maxWait {
			return failure
		}
		if backoff > t.maxWait {
			backoff = t.maxWait
		}
		pause := failure.RetryAfter
		if pause == 0 {
			pause = backoff - backoff/512*time.Duration(randomBytes(1)[0])
		}
		if err := sleep(ctx, pause); err != nil {
			failure.cause = err
			return failure
		}
		backoff *= 2
	}
}

// A proxy that finds the request too large would refuse it again.
func isWorthRetrying(failure *Error) bool {
	return failure.Kind == ErrUnavailable && failure.Status != http.StatusRequestEntityTooLarge
}

func (t *transport) header(call call) http.Header {
	header := http.Header{}
	t.authorize(header)
	if call.body != nil {
		header.Set("Content-Type", "application/json")
	}
	if call.isChange {
		header.Set("Idempotency-Key", newIdempotencyKey())
	}
	if call.actingFor != "" {
		header.Set("Charter-Acting-For", call.actingFor)
	}
	if call.overwrites {
		header.Set("If-Match", "*")
	}
	return header
}

func (t *transport) attempt(ctx context.Context, call call, header http.Header, body []byte) *Error {
	ctx, cancel := context.WithTimeout(ctx, t.timeout+call.wait)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, call.method, t.address+call.path, bytes.NewReader(body))
	if err != nil {
		return invalidArgument("url", "gives no request: "+err.Error())
	}
	// With it, net/http repeats a request that has an idempotency key, whatever the number of retries.
	request.GetBody = nil
	request.Header = header.Clone()
	id := hex.EncodeToString(randomBytes(16))
	request.Header.Set(echo, id)
	request.Header.Set(requestID, id)
	if version := t.version.Load(); version > 0 && !call.isFeed {
		request.Header.Set("Policy-Version-Min", strconv.FormatUint(version, 10))
	}
	response, err := t.http.Do(request)
	if err != nil {
		return unreachable(err)
	}
	defer response.Body.Close()
	if response.Header.Get(echo) != id {
		return responseToAnotherRequest(response)
	}
	return t.receive(call, response)
}

func responseToAnotherRequest(response *http.Response) *Error {
	failure := badResponse(fmt.Sprintf("the response has the status %d, but not the request's %s: "+
		"a proxy has responded in Charter's place, or does not pass that header unchanged", response.StatusCode, echo))
	if response.StatusCode/100 != 2 {
		failure.Status = response.StatusCode
		failure.RetryAfter = retryAfter(response)
	}
	return failure
}

func (t *transport) receive(call call, response *http.Response) *Error {
	body, err := io.ReadAll(io.LimitReader(response.Body, bodyBytesMax+1))
	if response.StatusCode == http.StatusNoContent {
		body = []byte("null")
	}
	isStale := len(response.Header.Values("Policy-Stale")) > 0
	switch {
	case err != nil:
		return unreachable(err)
	case len(body) > bodyBytesMax:
		return badResponse("the response has more than 64 MiB")
	case response.StatusCode/100 != 2:
		return readProblem(response, body)
	case isStale && (!call.isChange || call.mayBeQuestion) && !t.allowStale:
		return &Error{Kind: ErrUnavailable, Code: "stale_answer", Detail: "the server has lost its database"}
	case !call.read(body):
		return badResponse("the response lacks a member or an answer, or has one of another type")
	}
	if version, err := strconv.ParseUint(response.Header.Get("Policy-Version"), 10, 64); err == nil {
		t.observe(version)
	}
	return nil
}

func (t *transport) observe(version uint64) {
	for {
		seen := t.version.Load()
		if version <= seen || t.version.CompareAndSwap(seen, version) {
			return
		}
	}
}

func readProblem(response *http.Response, body []byte) *Error {
	var problem struct {
		Code, Detail, Field, Resource string
		Missing                       []string
	}
	failure := badResponse(fmt.Sprintf("the response has the status %d, and is not Charter's", response.StatusCode))
	if response.StatusCode >= 400 && json.Unmarshal(body, &problem) == nil && problem.Code != "" {
		failure = &Error{
			Kind:     kindOfStatus(response.StatusCode, problem.Code),
			Code:     problem.Code,
			Detail:   problem.Detail,
			Field:    problem.Field,
			Resource: problem.Resource,
			Missing:  problem.Missing,
		}
	}
	failure.Status = response.StatusCode
	failure.RetryAfter = retryAfter(response)
	return failure
}

// retryAfter reads Retry-After, which is a number of seconds or a date. A date that has passed counts as no header.
func retryAfter(response *http.Response) time.Duration {
	header := response.Header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if date, err := http.ParseTime(header); err == nil && time.Until(date) > 0 {
		return time.Until(date)
	}
	return 0
}

func encode(body any) ([]byte, error) {
	if body == nil {
		return nil, nil
	}
	encoded, err := json.Marshal(body)
	if err != nil {
		return nil, invalidArgument("request", "can't be written as JSON: "+err.Error())
	}
	return encoded, nil
}

func sleep(ctx context.Context, pause time.Duration) error {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
	return ctx.Err()
}

// Keys that begin with the time are cheaper for Charter's database, which stores them in order.
func newIdempotencyKey() string {
	return fmt.Sprintf("%012x", time.Now().UnixMilli()) + hex.EncodeToString(randomBytes(10))
}

func randomBytes(count int) []byte {
	random := make([]byte, count)
	if _, err := rand.Read(random); err != nil {
		// Since Go 1.24, rand.Read itself ends the program then.
		panic("charter: the system gives no random bytes: " + err.Error())
	}
	return random
}
