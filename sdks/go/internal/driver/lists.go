package main

import (
	"context"

	"charter.example/charter"
)

func performOnLists(ctx context.Context, client *charter.Client, c call) (any, error) {
	switch c.Call {
	case "users":
		return names[charter.User](client.Users(ctx), func(user charter.User) any { return user.ExternalID })
	case "groups":
		return groups(ctx, client, c)
	case "roles":
		return roles(ctx, client, c)
	case "members":
		return names[charter.UserRef](client.Members(ctx, c.Group), externalID)
	case "objects":
		return names[charter.Object](client.Objects(ctx, c.Type), func(row charter.Object) any { return row.ExternalID })
	case "customers":
		reference := func(row charter.Customer) any { return row.Type + ":" + row.ExternalID }
		return names[charter.Customer](client.Customers(ctx), reference)
	case "history":
		typeOf := func(entry charter.HistoryEntry) any { return entry.Type }
		return names[charter.HistoryEntry](client.History(ctx, *c.Customer), typeOf)
	case "who_can":
		userOf := func(row charter.UserAccess) any { return externalID(row.User) }
		return names[charter.UserAccess](client.WhoCan(ctx, c.Permission, c.Object), userOf)
	case "grants":
		return grantIDs(client.Grants(ctx, c.Object))
	default:
		return performOnRequests(ctx, client, c)
	}
}

func groups(ctx context.Context, client *charter.Client, c call) ([]any, error) {
	rows := client.Groups(ctx)
	if c.Customer != nil {
		rows = client.GroupsOf(ctx, *c.Customer)
	}
	return names[charter.NamedRef](rows, func(group charter.NamedRef) any { return group.Slug })
}

func roles(ctx context.Context, client *charter.Client, c call) ([]any, error) {
	rows := client.Roles(ctx)
	if c.Customer != nil {
		rows = client.RolesOf(ctx, *c.Customer)
	}
	return names[charter.Role](rows, func(role charter.Role) any { return role.Slug })
}

func externalID(user charter.UserRef) any {
	if user.ExternalID == "" {
		return nil
	}
	return user.ExternalID
}

type list[Row any] interface {
	Next() bool
	Row() Row
	Err() error
}

func names[Row any](rows list[Row], nameOf func(Row) any) ([]any, error) {
	found := []any{}
	for rows.Next() {
		found = append(found, nameOf(rows.Row()))
	}
	return found, rows.Err()
}

func grantIDs(grants *charter.Grants) ([]string, error) {
	ids := []string{}
	for grants.Next() {
		ids = append(ids, grants.Grant().ID)
	}
	return ids, grants.Err()
}
