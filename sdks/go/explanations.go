package charter

import (
	"context"
	"encoding/json"
)

// Explanation is a decision with the grants behind it.
type Explanation struct {
	Decision Decision `json:"decision"`
	// Summary is the decision as a sentence.
	Summary string `json:"summary"`
	// Grants has the deciding grants that the caller may see, and Overruled those that apply too, but did not decide.
	Grants    []Grant `json:"grants"`
	Overruled []Grant `json:"overruled"`
	// Causes says why the grants that come close don't apply, if no grant decides. They are clauses for people.
	Causes []string `json:"causes"`
	// JSON is the API's whole answer, which also has the scopes and the ceilings.
	JSON json.RawMessage `json:"-"`
}

// Decision says whether a user has a permission, and why.
type Decision struct {
	Allowed bool `json:"allowed"`
	// Because is the reason, such as "grant", "ceiling" or "not_set".
	Because string `json:"reason_code"`
}

// EffectivePermissions has the state of each permission of the catalog, for one user on one object.
type EffectivePermissions struct {
	Permissions []EffectivePermission `json:"permissions"`
	// JSON is the API's whole answer, which also has the scopes and the grants that decide.
	JSON json.RawMessage `json:"-"`
}

// EffectivePermission is the state of a permission.
type EffectivePermission struct {
	Permission string `json:"permission"`
	// State is "allowed", "denied" or "not_set".
	State   string `json:"state"`
	Because string `json:"reason_code"`
}

// Explain returns a decision with the grants behind it, as far as the user who is acted for may see them.
func (c *Client) Explain(ctx context.Context, user, permission, object string) (Explanation, error) {
	return c.ExplainRow(ctx, user, permission, StoredRow{Object: object})
}

// ExplainRow is Explain for a row that Charter need not know.
func (c *Client) ExplainRow(ctx context.Context, user, permission string, row StoredRow) (Explanation, error) {
	check := Check{Permission: permission, Object: row.Object, Parent: row.Parent, Private: row.Private}
	if err := firstError(checkNotEmpty("user", user), check.validate()); err != nil {
		return Explanation{}, err
	}
	explanation, err := c.explain(ctx, user, check)
	if isRefusalOfPrivate(err) {
		return c.explain(ctx, user, check.withoutPrivate())
	}
	return explanation, err
}

func (c *Client) explain(ctx context.Context, user string, check Check) (Explanation, error) {
	body := members{"user": user, "permission": check.Permission, "object": check.Object}
	if check.Parent != "" {
		body["parent"] = check.Parent
	}
	if check.Private != nil {
		body["private"] = check.Private
	}
	var explanation Explanation
	err := c.askForUser(ctx, "explain", body, func(body []byte) bool {
		answer := Explanation{JSON: body}
		if json.Unmarshal(body, &answer) != nil || answer.Decision.Because == "" {
			return false
		}
		explanation = answer
		return true
	})
	return explanation, err
}

// Effective says of each permission whether the user has it on the object, as far as the user who is acted for may know.
func (c *Client) Effective(ctx context.Context, user, object string) (EffectivePermissions, error) {
	var effective EffectivePermissions
	if err := firstError(checkNotEmpty("user", user), checkObject("object", object)); err != nil {
		return effective, err
	}
	err := c.askForUser(ctx, "effective", members{"user": user, "object": object}, func(body []byte) bool {
		answer := EffectivePermissions{JSON: body}
		if json.Unmarshal(body, &answer) != nil || !areWhole(answer.Permissions) {
			return false
		}
		effective = answer
		return true
	})
	return effective, err
}

func (p EffectivePermission) isWhole() bool { return p.Permission != "" && p.State != "" }
