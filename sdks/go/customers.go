package charter

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"strings"
)

// NewCustomer describes a customer to create.
type NewCustomer struct {
	// Parent is the container above the customer's home, such as "folder:docs".
	Parent string
	// Administrator is an existing user, who gets Role on the home of a new customer.
	Administrator string
	Role          string
	// Name is optional. It stays in Charter's log as plain text.
	Name string
}

// CustomerContent is what a customer has. Objects includes their own home, so it is 0 only without such a customer.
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

// WithCustomerType returns a client whose customers are containers of a type, such as "organisation", and not folders.
func (c *Client) WithCustomerType(containerType string) *Client {
	client := *c
	client.customerType = containerType
	return &client
}

func (c *Client) home(customer string) (string, error) {
	if c.customerType == "" || strings.Contains(c.customerType, ":") {
		return "", invalidArgument("type", "must be the name of a container type")
	}
	return c.customerType + ":" + customer, checkPathSegment("customer", customer)
}

func membersOf(home string) string { return containerName(home) + "/members" }

// CreateCustomer makes the customer a home that only its group "members" can enter. It is safe to repeat.
func (c *Client) CreateCustomer(ctx context.Context, key string, customer NewCustomer) error {
	home, err := c.home(key)
	if err := firstError(err, checkObject("parent", customer.Parent)); err != nil {
		return err
	}
	group := membersOf(home)
	item := ObjectItem{Type: c.customerType, ExternalID: key, Parent: customer.Parent, Name: customer.Name, Home: true}
	changes := []Change{
		{Object: &item},
		{Group: &GroupItem{Slug: group}},
		{Ceiling: &CeilingItem{Slug: "only", Scope: home, Excepts: []string{group}}},
	}
	results, err := c.DryRun(ctx, changes...)
	if err != nil {
		return err
	}
	if isNew := results[len(results)-1].Outcome == Created; isNew {
		member := &MemberItem{Group: group, User: customer.Administrator}
		grant := &GrantItem{Subject: "user:" + customer.Administrator, Scope: home, Role: customer.Role}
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
	home, err := c.home(customer)
	if err != nil {
		return err
	}
	member := &MemberItem{Group: membersOf(home), User: user}
	if _, err := c.Apply(ctx, Change{Member: member, Remove: true}); err != nil {
		return err
	}
	application := &Client{transport: c.transport}
	_, err = application.Apply(ctx, Change{Leaver: &LeaverItem{Home: home, User: user, Heir: heir}})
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
	home, err := c.home(key)
	if err != nil {
		return step, err
	}
	read := func(body []byte) bool {
		step = removal{}
		return json.Unmarshal(body, &step) == nil && len(step.Changes) > 0
	}
	err = c.get(ctx, "homes/"+url.PathEscape(containerName(home))+"/removal", read)
	// An earlier release of Charter lacks the route, which must not read as a customer who is gone.
	var refusal *Error
	if errors.As(err, &refusal) && refusal.Code == "not_found" && refusal.Resource == "object" {
		return removal{}, nil
	}
	return step, err
}
