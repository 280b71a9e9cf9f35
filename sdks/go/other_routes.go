package charter

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
)

// Request sends a request to any route, with the token, the acting user and the retries of the other calls. The path is
// below "/api/v1", is percent-encoded and may have a query, as in "/ceilings?limit=10". A body that is not nil is sent
// as JSON. A change is made to whichever version of the resource exists. A response without a body gives
// the JSON value null.
func (c *Client) Request(ctx context.Context, method, path string, body any) (json.RawMessage, error) {
	relative := strings.TrimPrefix(path, "/")
	if !staysBelowAPI(relative) {
		return nil, invalidArgument("path", "must be a percent-encoded route below /api/v1, "+
			"without an empty segment, `.` or `..`")
	}
	request := call{method: method, path: relative, body: body, actingFor: c.actingFor, mayBeQuestion: true}
	switch method {
	case http.MethodGet:
		if body != nil {
			return nil, invalidArgument("body", "can't be sent with GET")
		}
	case http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete:
		request.isChange = true
		request.overwrites = method != http.MethodPut
	default:
		return nil, invalidArgument("method", "must be GET, POST, PUT, PATCH or DELETE")
	}
	var answer json.RawMessage
	request.read = func(body []byte) bool { return json.Unmarshal(body, &answer) == nil }
	if err := c.send(ctx, request); err != nil {
		return nil, err
	}
	return answer, nil
}

// staysBelowAPI is false for a path that a URL parser or a proxy could resolve to a place outside "/api/v1".
func staysBelowAPI(path string) bool {
	isSpecial := func(r rune) bool { return r <= ' ' || r > '~' || r == '#' || r == '\\' }
	route, _, _ := strings.Cut(path, "?")
	hasEmptySegment := strings.Contains("/"+route+"/", "//")
	decoded, err := url.PathUnescape(route)
	if err != nil || hasEmptySegment || strings.IndexFunc(path, isSpecial) >= 0 {
		return false
	}
	for _, segment := range strings.FieldsFunc(decoded, func(r rune) bool { return r == '/' || r == '\\' }) {
		if segment == "." || segment == ".." {
			return false
		}
	}
	return true
}
