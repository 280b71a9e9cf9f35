package charter

import (
	"context"
	"encoding/json"
	"net/url"
	"strconv"
)

const pageRows = 500

// row is an item of a list. isWhole reports whether the response had the members that it needs.
type row interface{ isWhole() bool }

type page[Row row] struct {
	Items []Row
	Next  string
}

// follows reports whether the page is a whole answer to this cursor. A page that leads to itself would never end a list.
func (p page[Row]) follows(cursor string) bool {
	return areWhole(p.Items) && (p.Next == "" || p.Next != cursor)
}

// pages iterates over a list, and fetches a page when it needs one.
type pages[Row row] struct {
	fetch   func(cursor string) (page[Row], error)
	page    page[Row]
	begun   bool
	current Row
	err     error
}

func pageFetcher[Row row](ctx context.Context, c *Client, route string, query url.Values) func(string) (page[Row], error) {
	query.Set("limit", strconv.Itoa(pageRows))
	return func(cursor string) (fetched page[Row], err error) {
		if cursor != "" {
			query.Set("cursor", cursor)
		}
		read := func(body []byte) bool {
			fetched = page[Row]{}
			return json.Unmarshal(body, &fetched) == nil && fetched.follows(cursor)
		}
		err = c.get(ctx, route+"?"+query.Encode(), read)
		return fetched, err
	}
}

func (p *pages[Row]) next() bool {
	for p.err == nil && len(p.page.Items) == 0 {
		if p.begun && p.page.Next == "" {
			return false
		}
		p.begun = true
		p.page, p.err = p.fetch(p.page.Next)
	}
	if p.err != nil {
		return false
	}
	p.current = p.page.Items[0]
	p.page.Items = p.page.Items[1:]
	return true
}

// areWhole reports whether the response had the list, and whether each of its items is whole.
func areWhole[Row row](items []Row) bool {
	for _, item := range items {
		if !item.isWhole() {
			return false
		}
	}
	return items != nil
}
