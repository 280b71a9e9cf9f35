package charter

import (
	"context"
	"encoding/json"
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

// Object is a registered object.
type Object struct {
	ObjectRef
	// Parent is nil if the object lies in no container, or in a container that the caller can't see.
	Parent *ObjectRef `json:"parent"`
	Owner  *UserRef   `json:"owner"`
	// Inherits says that the object takes the grants of the containers above it.
	Inherits bool `json:"inherits"`
	Home     bool `json:"home"`
}

// UserAccess is a user who has a permission, and how they have it.
type UserAccess struct {
	User UserRef `json:"user"`
	// Because is the reason of the decision, such as "grant".
	Because string `json:"reason_code"`
	// Through has the groups through which the user has the permission.
	Through []NamedRef `json:"through"`
	// Grants has the ids of the grants that decide.
	Grants []string `json:"grants"`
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

// Objects returns the registered objects of a type.
func (c *Client) Objects(ctx context.Context, objectType string) *List[Object] {
	fetch := pageFetcher[Object](ctx, c, "objects", url.Values{"type": {objectType}})
	return &List[Object]{pages[Object]{fetch: fetch}}
}

// WhoCan returns the users who have the permission on the object. A customer's user gets none of Charter's staff.
func (c *Client) WhoCan(ctx context.Context, permission, object string) *List[UserAccess] {
	fetch := func(cursor string) (fetched page[UserAccess], err error) {
		body := members{"permission": permission, "object": object, "limit": pageRows}
		if cursor != "" {
			body["cursor"] = cursor
		}
		err = c.askForUser(ctx, "who-can", body, func(body []byte) bool {
			var answer struct {
				Users []UserAccess
				Next  string
			}
			if json.Unmarshal(body, &answer) != nil {
				return false
			}
			fetched = page[UserAccess]{Items: answer.Users, Next: answer.Next}
			return fetched.follows(cursor)
		})
		return fetched, err
	}
	return &List[UserAccess]{pages[UserAccess]{fetch: fetch, err: checkObject("object", object)}}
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

func (o ObjectRef) isWhole() bool { return o.ID != "" }

func (u UserAccess) isWhole() bool { return u.User.isWhole() }
