package charter

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"time"
)

// NewObject describes an object to create.
type NewObject struct {
	// Parent is its container, such as "folder:acme".
	Parent string
	// Name is optional. It stays in Charter's log as plain text.
	Name string
	// Role is optional. A user who is acted for gets it, in place of owning the object.
	Role string
}

// Access is what a grant gives: either Role or Permissions.
type Access struct {
	Role        string
	Permissions []string
	// ExpiresAt is the grant's end. With zero it has none.
	ExpiresAt time.Time
}

// Create creates an object in a container. A user who is acted for owns it.
func (c *Client) Create(ctx context.Context, object string, details NewObject) error {
	objectType, id, err := splitObject("object", object)
	if err := firstError(err, checkObject("parent", details.Parent)); err != nil {
		return err
	}
	body := members{"type": objectType, "external_id": id, "parent": details.Parent}
	if details.Name != "" {
		body["name"] = details.Name
	}
	if details.Role != "" {
		body["creator_role"] = details.Role
	}
	return c.change(ctx, call{method: http.MethodPost, path: "objects", body: body, read: hasID})
}

// Move moves an object to another container.
func (c *Client) Move(ctx context.Context, object, parent string) error {
	objectType, id, err := splitObject("object", object)
	err = firstError(err, checkPathSegment("object", objectType), checkPathSegment("object", id))
	if err := firstError(err, checkObject("parent", parent)); err != nil {
		return err
	}
	path := "objects/" + url.PathEscape(objectType) + "/" + url.PathEscape(id) + "/move"
	body := members{"parent": parent}
	return c.change(ctx, call{method: http.MethodPost, path: path, body: body, overwrites: true, read: hasID})
}

// Delete deletes an object with its grants.
func (c *Client) Delete(ctx context.Context, object string) error {
	objectType, id, err := splitObject("object", object)
	if err != nil {
		return err
	}
	_, err = c.Apply(ctx, Change{Object: &ObjectItem{Type: objectType, ExternalID: id}, Remove: true})
	return err
}

// Share gives a subject a role or permissions on an object. If it has that grant already, only the end changes.
func (c *Client) Share(ctx context.Context, object, subject string, access Access) error {
	grant, err := grantOf(object, subject, access)
	if err != nil {
		return err
	}
	if !access.ExpiresAt.IsZero() {
		grant.ExpiresAt = &access.ExpiresAt
	}
	_, err = c.Apply(ctx, Change{Grant: grant})
	return err
}

// Unshare takes a role or permissions from the subject's shares, also from a share with further permissions. It fails
// with ErrConflict if one of the permissions comes from a role.
func (c *Client) Unshare(ctx context.Context, object, subject string, access Access) error {
	grant, err := grantOf(object, subject, access)
	if err != nil {
		return err
	}
	_, err = c.Apply(ctx, Change{Grant: grant, Remove: true})
	return err
}

// SetRole makes access.Role the only thing that is allowed to a subject on the object itself. An owner stays the owner.
func (c *Client) SetRole(ctx context.Context, object, subject string, access Access) error {
	if len(access.Permissions) > 0 {
		return invalidArgument("access", "must have Role, and no Permissions")
	}
	if err := checkObject("object", object); err != nil {
		return err
	}
	item := &AccessItem{Subject: subject, Scope: object, Role: access.Role}
	if !access.ExpiresAt.IsZero() {
		item.ExpiresAt = &access.ExpiresAt
	}
	_, err := c.Apply(ctx, Change{Access: item})
	return err
}

// RemoveAccess revokes all that is allowed to a subject on the object itself. This is also how a user leaves a share.
func (c *Client) RemoveAccess(ctx context.Context, object, subject string) error {
	if err := checkObject("object", object); err != nil {
		return err
	}
	_, err := c.Apply(ctx, Change{Access: &AccessItem{Subject: subject, Scope: object}, Remove: true})
	return err
}

// Apply states 1 to 1,000 things that should hold. All of them are made so, or none.
func (c *Client) Apply(ctx context.Context, changes ...Change) ([]Result, error) {
	return c.apply(ctx, changes, members{})
}

// DryRun returns what Apply would, and changes nothing.
func (c *Client) DryRun(ctx context.Context, changes ...Change) ([]Result, error) {
	return c.apply(ctx, changes, members{"dry_run": true})
}

// ApplyGuarded is like Apply, but only if the user who is acted for has the permission on the object. The changes are
// then judged as the application's own, within the object's nearest home. The history names the user and the check.
func (c *Client) ApplyGuarded(ctx context.Context, permission, object string, changes ...Change) ([]Result, error) {
	return c.applyGuarded(ctx, Check{Permission: permission, Object: object}, changes, members{})
}

// DryRunGuarded returns what ApplyGuarded would, and changes nothing.
func (c *Client) DryRunGuarded(ctx context.Context, permission, object string, changes ...Change) ([]Result, error) {
	return c.applyGuarded(ctx, Check{Permission: permission, Object: object}, changes, members{"dry_run": true})
}

// PutRole makes a role for objects have exactly these permissions, and creates it if need be.
func (c *Client) PutRole(ctx context.Context, slug string, permissions ...string) error {
	return c.putRole(ctx, RoleItem{Slug: slug, Permissions: &permissions})
}

// PutRoleAt is like PutRole, but does nothing once the application has stated a higher revision. So a process of an
// earlier revision that starts late takes no permission away.
func (c *Client) PutRoleAt(ctx context.Context, revision uint32, slug string, permissions ...string) error {
	return c.putRole(ctx, RoleItem{Slug: slug, Permissions: &permissions, Revision: &revision})
}

func (c *Client) putRole(ctx context.Context, role RoleItem) error {
	if err := checkPathSegment("slug", role.Slug); err != nil {
		return err
	}
	_, err := c.Apply(ctx, Change{Role: &role})
	return err
}

func (c *Client) applyGuarded(ctx context.Context, check Check, changes []Change, body members) ([]Result, error) {
	if c.actingFor == "" {
		return nil, invalidArgument("client", "must act for a user to make a guarded change")
	}
	if err := checkObject("object", check.Object); err != nil {
		return nil, err
	}
	body["check"] = check
	return c.apply(ctx, changes, body)
}

func (c *Client) apply(ctx context.Context, changes []Change, body members) ([]Result, error) {
	body["changes"] = append([]Change{}, changes...)
	var results []Result
	read := func(body []byte) bool {
		var answer struct{ Results []Result }
		if json.Unmarshal(body, &answer) != nil || len(answer.Results) != len(changes) {
			return false
		}
		for _, result := range answer.Results {
			if !result.Outcome.isKnown() {
				return false
			}
		}
		results = answer.Results
		return true
	}
	err := c.change(ctx, call{method: http.MethodPost, path: "changes", body: body, read: read})
	return results, err
}

func (c *Client) change(ctx context.Context, change call) error {
	change.isChange = true
	change.actingFor = c.actingFor
	return c.send(ctx, change)
}

func grantOf(object, subject string, access Access) (*GrantItem, error) {
	if err := checkRoleOrPermissions("access", access.Role, access.Permissions); err != nil {
		return nil, err
	}
	if err := checkObject("object", object); err != nil {
		return nil, err
	}
	return &GrantItem{Subject: subject, Scope: object, Role: access.Role, Permissions: access.Permissions}, nil
}

func hasID(body []byte) bool {
	var answer struct{ ID string }
	return json.Unmarshal(body, &answer) == nil && answer.ID != ""
}
