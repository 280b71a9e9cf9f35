package charter

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"time"
)

// NewRequest describes the access that a user asks for: either Role or Permissions.
type NewRequest struct {
	Role        string
	Permissions []string
	// Duration is how long the grant is to last, from the answer on. With zero it has no end.
	Duration time.Duration
	// Reason is optional. It stays in Charter's log as plain text.
	Reason string
}

// GrantTerms describes a yes to an access request.
type GrantTerms struct {
	// Duration shortens the grant. With zero it lasts as long as was asked for.
	Duration time.Duration
	// Reason is an optional note for the requester.
	Reason string
}

// RequestView selects among the access requests that the caller may see.
type RequestView string

// The views. RequestsToAnswer has those that wait for an answer that the caller can give.
const (
	AllRequests      RequestView = ""
	OwnRequests      RequestView = "own"
	RequestsToAnswer RequestView = "to_answer"
)

// AccessRequests iterates over requests, as sql.Rows does over rows: call Next until it is false, and then Err.
type AccessRequests struct{ pages pages[AccessRequest] }

// RequestAccess asks for a grant to the user who is acted for. They need not be able to see the object.
func (c *Client) RequestAccess(ctx context.Context, object string, details NewRequest) (*AccessRequest, error) {
	body, err := termsOf(details.Duration, details.Reason)
	err = firstError(err, checkRoleOrPermissions("details", details.Role, details.Permissions))
	if err := firstError(err, checkObject("object", object)); err != nil {
		return nil, err
	}
	body["object"] = object
	if details.Role != "" {
		body["role"] = details.Role
	} else {
		body["permissions"] = details.Permissions
	}
	return c.changeRequest(ctx, "access-requests", body)
}

// AccessRequest returns the access request with this id.
func (c *Client) AccessRequest(ctx context.Context, id string) (*AccessRequest, error) {
	path, err := requestPath(id)
	if err != nil {
		return nil, err
	}
	var request AccessRequest
	if err := c.get(ctx, path, request.read); err != nil {
		return nil, err
	}
	return &request, nil
}

// AccessRequests returns the access requests of a view, newest first. Next fetches them page by page.
func (c *Client) AccessRequests(ctx context.Context, view RequestView) *AccessRequests {
	query := url.Values{}
	var err error
	switch view {
	case AllRequests:
	case OwnRequests, RequestsToAnswer:
		query.Set("view", string(view))
	default:
		err = invalidArgument("view", "must be AllRequests, OwnRequests or RequestsToAnswer")
	}
	fetch := pageFetcher[AccessRequest](ctx, c, "access-requests", query)
	return &AccessRequests{pages[AccessRequest]{fetch: fetch, err: err}}
}

// Next moves to the next request. It returns false at the end, and after an error.
func (r *AccessRequests) Next() bool { return r.pages.next() }

// Request returns the request that Next has moved to.
func (r *AccessRequests) Request() AccessRequest { return r.pages.current }

// Err returns why Next ended early. Unless it is nil, requests are missing.
func (r *AccessRequests) Err() error { return r.pages.err }

// GrantRequest issues the grant that a request asks for. It is refused as Share would be.
func (c *Client) GrantRequest(ctx context.Context, id string, terms GrantTerms) (*AccessRequest, error) {
	body, err := termsOf(terms.Duration, terms.Reason)
	if err != nil {
		return nil, err
	}
	return c.endRequest(ctx, id, "grant", body)
}

// DeclineRequest answers a request with a no. A requester who can't see the object is not told.
func (c *Client) DeclineRequest(ctx context.Context, id, reason string) (*AccessRequest, error) {
	if err := checkNotEmpty("reason", reason); err != nil {
		return nil, err
	}
	return c.endRequest(ctx, id, "decline", members{"reason": reason})
}

// WithdrawRequest withdraws a pending request of the user who is acted for.
func (c *Client) WithdrawRequest(ctx context.Context, id string) (*AccessRequest, error) {
	return c.endRequest(ctx, id, "withdraw", members{})
}

func (c *Client) endRequest(ctx context.Context, id, action string, body members) (*AccessRequest, error) {
	path, err := requestPath(id)
	if err != nil {
		return nil, err
	}
	return c.changeRequest(ctx, path+"/"+action, body)
}

func (c *Client) changeRequest(ctx context.Context, path string, body members) (*AccessRequest, error) {
	var request AccessRequest
	if err := c.change(ctx, call{method: http.MethodPost, path: path, body: body, read: request.read}); err != nil {
		return nil, err
	}
	return &request, nil
}

func (r *AccessRequest) read(body []byte) bool {
	// An earlier attempt may have left members of a bad response.
	*r = AccessRequest{}
	return json.Unmarshal(body, r) == nil && r.isWhole()
}

func requestPath(id string) (string, error) {
	return "access-requests/" + url.PathEscape(id), checkPathSegment("id", id)
}

func termsOf(duration time.Duration, reason string) (members, error) {
	body := members{"reason": reason}
	if duration == 0 {
		return body, nil
	}
	if duration < time.Second {
		return nil, invalidArgument("duration", "must be zero, or at least a second")
	}
	body["seconds"] = int64(duration / time.Second)
	return body, nil
}
