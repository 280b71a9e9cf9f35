package charter

import (
	"context"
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
	Live bool `json:"active"`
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
type Grants struct{ pages pages[Grant] }

// Grants returns the grants on an object. Next fetches them page by page.
func (c *Client) Grants(ctx context.Context, object string) *Grants {
	fetch := pageFetcher[Grant](ctx, c, "grants", url.Values{"scope": {object}})
	return &Grants{pages[Grant]{fetch: fetch, err: checkObject("object", object)}}
}

// Next moves to the next grant. It returns false at the end, and after an error.
func (g *Grants) Next() bool { return g.pages.next() }

// Grant returns the grant that Next has moved to.
func (g *Grants) Grant() Grant { return g.pages.current }

// Err returns why Next ended early. Unless it is nil, grants are missing.
func (g *Grants) Err() error { return g.pages.err }

func (g Grant) isWhole() bool { return g.ID != "" }
