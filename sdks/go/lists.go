package charter

import (
	"context"
	"net/url"
)

// User is a user of the integration.
type User struct {
	UserRef
	// Status is "active", "suspended", "awaiting_deletion" or "erased".
	Status string `json:"status"`
}

// Role is a role of the integration. Its slug has the integration's name in front.
type Role struct {
	NamedRef
	Permissions []string `json:"permissions"`
}

// List iterates over rows, as sql.Rows does: call Next until it is false, and then Err.
type List[Row row] struct{ pages pages[Row] }

// Users returns the users that the integration has created.
func (c *Client) Users(ctx context.Context) *List[User] { return listOf[User](ctx, c, "users") }

// Groups returns the groups that the integration has created.
func (c *Client) Groups(ctx context.Context) *List[NamedRef] {
	return listOf[NamedRef](ctx, c, "groups")
}

// Roles returns the roles that the integration has created.
func (c *Client) Roles(ctx context.Context) *List[Role] { return listOf[Role](ctx, c, "roles") }

// Members returns the members of a group.
func (c *Client) Members(ctx context.Context, group string) *List[UserRef] {
	list := listOf[UserRef](ctx, c, "groups/"+url.PathEscape(group)+"/members")
	list.pages.err = checkPathSegment("group", group)
	return list
}

// Next moves to the next row, and fetches a page if need be. It returns false at the end, and after an error.
func (l *List[Row]) Next() bool { return l.pages.next() }

// Row returns the row that Next has moved to.
func (l *List[Row]) Row() Row { return l.pages.current }

// Err returns why Next ended early. Unless it is nil, rows are missing.
func (l *List[Row]) Err() error { return l.pages.err }

func listOf[Row row](ctx context.Context, c *Client, route string) *List[Row] {
	return &List[Row]{pages[Row]{fetch: pageFetcher[Row](ctx, c, route, url.Values{})}}
}

func (u UserRef) isWhole() bool { return u.ID != "" }

func (n NamedRef) isWhole() bool { return n.ID != "" }
