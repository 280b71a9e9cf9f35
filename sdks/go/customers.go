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
	// KeepAdministrator makes a user's change fail with the code "last_administrator" if it would take away the
	// customer's last permanent holder of "core.grant.manage".
	KeepAdministrator bool
}

// Customer is a row of [Client.Customers]. ExternalID is the customer's key.
type Customer struct {
	ObjectRef
	KeepAdministrator bool `json:"keep_administrator"`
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

func homePath(home string) string { return "homes/" + url.PathEscape(containerName(home)) }

// CreateCustomer makes the customer a home that only its group "members" can enter. It is safe to repeat. It fails with
// the code "name_taken" if a container with this key is not that customer.
func (c *Client) CreateCustomer(ctx context.Context, key string, customer NewCustomer) error {
	_, err := c.home(key)
	if err := firstError(err, checkObject("parent", customer.Parent)); err != nil {
		return err
	}
	item := CustomerItem{
		Type:          c.customerType,
		ExternalID:    key,
		Parent:        customer.Parent,
		Name:          customer.Name,
		Administrator: customer.Administrator,
		Role:          customer.Role,
	}
	if customer.KeepAdministrator {
		item.KeepAdministrator = &customer.KeepAdministrator
	}
	_, err = c.Apply(ctx, Change{Customer: &item})
	return err
}

// RemoveMember ends a user's access to a customer. Then the application revokes their shares there, and gives their
// objects to the heir. If that clean-up fails, the user is no member all the same: call this again as the application.
func (c *Client) RemoveMember(ctx context.Context, customer, user, heir string) error {
	if user == "" || heir == "" {
		return invalidArgument("user", "and heir must not be empty")
	}
	home, err := c.home(customer)
	if err != nil {
		return err
	}
	change := Change{Member: &MemberItem{Customer: home, User: user, Heir: heir}, Remove: true}
	application := &Client{transport: c.transport}
	results, err := c.Apply(ctx, change)
	for err == nil && results[0].Unfinished {
		results, err = application.Apply(ctx, change)
	}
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
		if !step.More {
			_, err := c.Apply(ctx, Change{Customer: &CustomerItem{Type: c.customerType, ExternalID: key}, Remove: true})
			return err
		}
		if _, err := c.Apply(ctx, step.Changes...); err != nil {
			return err
		}
	}
}

// Customers returns all customers, or those of which the user who is acted for is a member.
func (c *Client) Customers(ctx context.Context) *List[Customer] {
	return listOf[Customer](ctx, c, "customers")
}

// GroupsOf returns the groups of a customer.
func (c *Client) GroupsOf(ctx context.Context, customer string) *List[NamedRef] {
	return listInHome[NamedRef](ctx, c, "groups", customer)
}

// RolesOf returns the roles that a customer has of their own.
func (c *Client) RolesOf(ctx context.Context, customer string) *List[Role] {
	return listInHome[Role](ctx, c, "roles", customer)
}

func listInHome[Row row](ctx context.Context, c *Client, route, customer string) *List[Row] {
	home, err := c.home(customer)
	fetch := pageFetcher[Row](ctx, c, route, url.Values{"home": {home}})
	return &List[Row]{pages[Row]{fetch: fetch, err: err}}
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
	err = c.get(ctx, homePath(home)+"/removal", read)
	// A 404 about anything else, such as a wrong address, must not read as a customer who is gone.
	var refusal *Error
	if errors.As(err, &refusal) && refusal.Code == "not_found" && refusal.Resource == "object" {
		return removal{}, nil
	}
	return step, err
}
