package charter

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
)

// NewCustomer describes a customer to create.
type NewCustomer struct {
	// Parent is the folder above the customer's folder, such as "folder:docs".
	Parent string
	// Administrator is an existing user, who gets Role on the folder of a new customer.
	Administrator string
	Role          string
	// Name is optional. It stays in Charter's log as plain text.
	Name string
}

// CustomerContent is what a customer has. Objects includes their own folder, so it is 0 only without such a customer.
type CustomerContent struct {
	Objects int
	Groups  int
	Roles   int
}

type removal struct {
	CustomerContent
	Changes []Change
	More    bool
}

// CreateCustomer makes "folder:<key>" a home that only the group "<key>/members" can enter. It is safe to repeat.
func (c *Client) CreateCustomer(ctx context.Context, key string, customer NewCustomer) error {
	if err := firstError(checkPathSegment("customer", key), checkObject("parent", customer.Parent)); err != nil {
		return err
	}
	folder := "folder:" + key
	group := key + "/members"
	changes := []Change{
		{Object: &ObjectItem{Type: "folder", ExternalID: key, Parent: customer.Parent, Name: customer.Name, Home: true}},
		{Group: &GroupItem{Slug: group}},
		{Ceiling: &CeilingItem{Slug: "only", Scope: folder, Excepts: []string{group}}},
	}
	results, err := c.DryRun(ctx, changes...)
	if err != nil {
		return err
	}
	if isNew := results[len(results)-1].Outcome == Created; isNew {
		member := &MemberItem{Group: group, User: customer.Administrator}
		grant := &GrantItem{Subject: "user:" + customer.Administrator, Scope: folder, Role: customer.Role}
		changes = append(changes, Change{Member: member}, Change{Grant: grant})
	}
	_, err = c.Apply(ctx, changes...)
	return err
}

// RemoveMember ends a user's access to a customer. Then the application revokes their shares there, and gives their
// objects to the heir.
func (c *Client) RemoveMember(ctx context.Context, customer, user, heir string) error {
	if user == "" || heir == "" {
		return invalidArgument("user", "and heir must not be empty")
	}
	member := &MemberItem{Group: customer + "/members", User: user}
	if _, err := c.Apply(ctx, Change{Member: member, Remove: true}); err != nil {
		return err
	}
	application := &Client{transport: c.transport}
	_, err := application.Apply(ctx, Change{Leaver: &LeaverItem{Home: "folder:" + customer, User: user, Heir: heir}})
	return err
}

// PreviewCustomerRemoval counts what RemoveCustomer would delete.
func (c *Client) PreviewCustomerRemoval(ctx context.Context, key string) (CustomerContent, error) {
	step, err := c.nextRemoval(ctx, key)
	return step.CustomerContent, err
}

// RemoveCustomer deletes a customer with their objects, groups and roles. After an error, call it again.
func (c *Client) RemoveCustomer(ctx context.Context, key string) error {
	for {
		step, err := c.nextRemoval(ctx, key)
		if err != nil || len(step.Changes) == 0 {
			return err
		}
		if _, err := c.Apply(ctx, step.Changes...); err != nil || !step.More {
			return err
		}
	}
}

func (c *Client) nextRemoval(ctx context.Context, key string) (step removal, err error) {
	if err := checkPathSegment("customer", key); err != nil {
		return step, err
	}
	read := func(body []byte) bool {
		step = removal{}
		return json.Unmarshal(body, &step) == nil && len(step.Changes) > 0
	}
	err = c.get(ctx, "homes/"+url.PathEscape(key)+"/removal", read)
	// An earlier release of Charter lacks the route, which must not read as a customer who is gone.
	var refusal *Error
	if errors.As(err, &refusal) && refusal.Code == "not_found" && refusal.Resource == "object" {
		return removal{}, nil
	}
	return step, err
}
