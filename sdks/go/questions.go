package charter

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
)

const batchChecksMax = 1000

// Check is one question of [Client.CanEach].
type Check struct {
	Permission string `json:"permission"`
	Object     string `json:"object"`
	// Parent is optional. With it, Charter need not know the object: see [StoredRow].
	Parent string `json:"parent,omitempty"`
	// Private is as in [StoredRow].
	Private any `json:"private,omitempty"`
}

// StoredRow is a row of your database that Charter need not know, such as "task:7" in "project:2". Build the fields
// from the row's columns. A parent from the URL would let a user name their own project. An id from the URL may be
// spelled "007", which Charter would not recognise as the private "task:7".
type StoredRow struct {
	Object string
	Parent string
	// Private is a bool that says whether your table marks the row as having nothing from above. It is required with a
	// Parent, so set it to false if the table has no such column. Its type lets the client notice a missing value.
	Private any
}

func (c Check) validate() error {
	if err := firstError(checkObject("object", c.Object), checkOptionalObject("parent", c.Parent)); err != nil {
		return err
	}
	if _, isBool := c.Private.(bool); isBool || (c.Private == nil && c.Parent == "") {
		return nil
	}
	return invalidArgument("private", "must be a bool beside Parent: set it to false if the table has no private rows")
}

// isRefusalOfPrivate reports whether a server of release 0.6.0 has refused a check, because it does not know "private".
func isRefusalOfPrivate(err error) bool {
	var refusal *Error
	return errors.As(err, &refusal) && refusal.Code == "unknown_member"
}

// withoutPrivate returns the check for a server of release 0.6.0. A private row names no parent then, so that it is
// denied until that server knows it.
func (c Check) withoutPrivate() Check {
	if c.Private == true {
		c.Parent = ""
	}
	c.Private = nil
	return c
}

// Table describes the rows that [Client.FilterTable] selects from.
type Table struct {
	Type string
	// ParentTypes has the types of container that the table has columns for. It is empty for a table without a parent.
	ParentTypes []string
	// Within is optional. It limits the filter to what lies below a container, at any depth.
	Within string
}

// Can reports whether the user has the permission on the object. With an error it returns false, which is then no
// answer. An object that Charter doesn't know is denied.
func (c *Client) Can(ctx context.Context, user, permission, object string) (bool, error) {
	return c.CanRow(ctx, user, permission, StoredRow{Object: object})
}

// CanRow is Can for a row that Charter need not know. An unknown row gets the access that its parent passes on.
func (c *Client) CanRow(ctx context.Context, user, permission string, row StoredRow) (bool, error) {
	check := Check{Permission: permission, Object: row.Object, Parent: row.Parent, Private: row.Private}
	allowed, err := c.CanEach(ctx, user, []Check{check})
	if err != nil {
		return false, err
	}
	return allowed[0], nil
}

// Require returns nil only if the user has the permission on the object. A no is ErrDenied, with the code "denied".
func (c *Client) Require(ctx context.Context, user, permission, object string) error {
	return c.RequireRow(ctx, user, permission, StoredRow{Object: object})
}

// RequireRow is Require for a row that Charter need not know.
func (c *Client) RequireRow(ctx context.Context, user, permission string, row StoredRow) error {
	allowed, err := c.CanRow(ctx, user, permission, row)
	if err != nil || allowed {
		return err
	}
	return denied(permission)
}

// CanEach answers each check, in their order. Each 1,000 are one request, at one policy version.
func (c *Client) CanEach(ctx context.Context, user string, checks []Check) ([]bool, error) {
	if err := checkNotEmpty("user", user); err != nil {
		return nil, err
	}
	for _, check := range checks {
		if err := check.validate(); err != nil {
			return nil, err
		}
	}
	answers := make([]bool, 0, len(checks))
	for len(answers) < len(checks) {
		batch := checks[len(answers):]
		if len(batch) > batchChecksMax {
			batch = batch[:batchChecksMax]
		}
		allowed, err := c.checkBatch(ctx, user, batch)
		if isRefusalOfPrivate(err) {
			adapted := make([]Check, len(batch))
			for place, check := range batch {
				adapted[place] = check.withoutPrivate()
			}
			allowed, err = c.checkBatch(ctx, user, adapted)
		}
		if err != nil {
			return nil, err
		}
		answers = append(answers, allowed...)
	}
	return answers, nil
}

func (c *Client) checkBatch(ctx context.Context, user string, checks []Check) ([]bool, error) {
	var allowed []bool
	body := members{"user": user, "checks": checks, "deny_unknown_objects": true}
	err := c.ask(ctx, "check/batch/short", body, func(body []byte) bool {
		var answer struct{ Allowed []*bool }
		if json.Unmarshal(body, &answer) != nil {
			return false
		}
		allowed = withoutNulls(answer.Allowed)
		return len(allowed) == len(checks)
	})
	return allowed, err
}

// Filter returns the condition that selects the objects of a type on which the user has the permission.
func (c *Client) Filter(ctx context.Context, user, permission, objectType string) (*Filter, error) {
	return c.filter(ctx, user, members{"permission": permission, "type": objectType})
}

// FilterWithin is Filter for what lies below a folder, such as "folder:acme", at any depth.
func (c *Client) FilterWithin(ctx context.Context, user, permission, objectType, folder string) (*Filter, error) {
	if err := checkObject("within", folder); err != nil {
		return nil, err
	}
	return c.filter(ctx, user, members{"permission": permission, "type": objectType, "within": folder})
}

// FilterTable is Filter for a catalog with container types, and for a table without a parent.
func (c *Client) FilterTable(ctx context.Context, user, permission string, table Table) (*Filter, error) {
	if err := checkOptionalObject("within", table.Within); err != nil {
		return nil, err
	}
	neverNull := append([]string{}, table.ParentTypes...)
	body := members{"permission": permission, "type": table.Type, "parent_types": neverNull}
	if table.Within != "" {
		body["within"] = table.Within
	}
	filter, err := c.filter(ctx, user, body)
	if err != nil {
		return nil, err
	}
	filter.parentTypes = setOf(table.ParentTypes)
	return filter, nil
}

func (c *Client) filter(ctx context.Context, user string, body members) (*Filter, error) {
	if err := checkNotEmpty("user", user); err != nil {
		return nil, err
	}
	body["user"] = user
	var filter *Filter
	err := c.ask(ctx, "filter", body, func(body []byte) bool {
		filter = readFilter(body)
		return filter != nil
	})
	return filter, err
}

func (c *Client) ask(ctx context.Context, path string, body members, read func([]byte) bool) error {
	return c.send(ctx, call{method: http.MethodPost, path: path, body: body, read: read})
}

// askForUser is ask for a question whose answer shows only what the user who is acted for may know.
func (c *Client) askForUser(ctx context.Context, path string, body members, read func([]byte) bool) error {
	return c.send(ctx, call{method: http.MethodPost, path: path, body: body, actingFor: c.actingFor, read: read})
}

func denied(permission string) *Error {
	return &Error{Kind: ErrDenied, Code: "denied", Detail: "the user lacks " + permission, Missing: []string{permission}}
}

// withoutNulls returns nil if the list is null or has a null, which encoding/json would read as false or "".
func withoutNulls[T any](list []*T) []T {
	if list == nil {
		return nil
	}
	values := make([]T, len(list))
	for i, value := range list {
		if value == nil {
			return nil
		}
		values[i] = *value
	}
	return values
}
