package charter

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"time"
)

// Grant is a grant on an object.
type Grant struct {
	ID string `json:"id"`
	// Subject has either User or Group.
	Subject struct {
		User  *UserRef  `json:"user"`
		Group *NamedRef `json:"group"`
	} `json:"subject"`
	// Role is nil if the grant has Permissions.
	Role        *NamedRef `json:"role"`
	Permissions []string  `json:"permissions"`
	// Effect is "allow" or "deny".
	Effect string `json:"effect"`
	// NotBefore and ExpiresAt are zero if the grant has no start or no end.
	NotBefore time.Time `json:"not_before"`
	ExpiresAt time.Time `json:"expires_at"`
	// Live says that the grant applies now.
	Live bool `json:"live"`
	// OwnerGrant says that it is the owner's, which can't be revoked.
	OwnerGrant bool `json:"owner_grant"`
}

// UserRef is a user. The names that the caller may not read are empty.
type UserRef struct {
	ID          string `json:"id"`
	ExternalID  string `json:"external_id"`
	Username    string `json:"username"`
	DisplayName string `json:"display_name"`
}

// NamedRef is a group or a role.
type NamedRef struct {
	ID   string `json:"id"`
	Slug string `json:"slug"`
	Name string `json:"name"`
}

// Grants iterates over grants, as sql.Rows does over rows: call Next until it is false, and then Err.
type Grants struct {
	fetch   func(cursor string) (grantPage, error)
	page    grantPage
	begun   bool
	current Grant
	err     error
}

type grantPage struct {
	Items []Grant
	Next  string
}

// Grants returns the grants on an object. Next fetches them page by page.
func (c *Client) Grants(ctx context.Context, object string) *Grants {
	fetch := func(cursor string) (page grantPage, err error) {
		query := url.Values{"scope": {object}, "limit": {"500"}}
		if cursor != "" {
			query.Set("cursor", cursor)
		}
		read := func(body []byte) bool {
			page = grantPage{}
			return json.Unmarshal(body, &page) == nil && page.isWhole()
		}
		err = c.send(ctx, call{method: http.MethodGet, path: "grants?" + query.Encode(), actingFor: c.actingFor, read: read})
		return page, err
	}
	return &Grants{fetch: fetch, err: checkObject("object", object)}
}

// Next moves to the next grant. It returns false at the end, and after an error.
func (g *Grants) Next() bool {
	for g.err == nil && len(g.page.Items) == 0 {
		if g.begun && g.page.Next == "" {
			return false
		}
		g.begun = true
		g.page, g.err = g.fetch(g.page.Next)
	}
	if g.err != nil {
		return false
	}
	g.current = g.page.Items[0]
	g.page.Items = g.page.Items[1:]
	return true
}

// Grant returns the grant that Next has moved to.
func (g *Grants) Grant() Grant { return g.current }

// Err returns why Next ended early. Unless it is nil, grants are missing.
func (g *Grants) Err() error { return g.err }

func (p grantPage) isWhole() bool {
	for _, grant := range p.Items {
		if grant.ID == "" {
			return false
		}
	}
	return p.Items != nil
}
