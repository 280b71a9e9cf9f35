package main

import (
	"context"

	"charter.example/charter"
)

func performOnCustomers(ctx context.Context, client *charter.Client, c call) (any, error) {
	switch c.Call {
	case "create_customer":
		return nil, client.CreateCustomer(ctx, c.Key, charter.NewCustomer{
			Parent:            c.Parent,
			Administrator:     c.Administrator,
			Role:              c.Role,
			Name:              c.Name,
			KeepAdministrator: c.KeepAdministrator,
		})
	case "remove_member":
		return nil, client.RemoveMember(ctx, *c.Customer, c.User, *c.Heir)
	case "remove_customer":
		if !c.DryRun {
			return nil, client.RemoveCustomer(ctx, c.Key)
		}
		content, err := client.PreviewCustomerRemoval(ctx, c.Key)
		return members{"objects": content.Objects, "groups": content.Groups, "roles": content.Roles}, err
	default:
		return performOnLists(ctx, client, c)
	}
}
