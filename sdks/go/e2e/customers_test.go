package e2e

import (
	"testing"

	"charter.example/charter"
)

func TestCustomerIsCreatedLeftAndRemoved(t *testing.T) {
	client := startServer(t).Client
	must(t, client.PutRole(ctx, "admin", "docs.*"))
	customer := charter.NewCustomer{Parent: "folder:docs", Administrator: "alice", Role: "admin"}
	must(t, client.CreateCustomer(ctx, "acme", customer))
	must(t, client.PutRole(ctx, "acme/reader", read))
	must(t, client.ActingFor("alice").Create(ctx, "doc:1", charter.NewObject{Parent: "folder:acme", Role: "admin"}))

	must(t, client.RemoveMember(ctx, "acme", "alice", "bob"))
	must(t, client.CreateCustomer(ctx, "acme", customer))
	allowed, err := client.Can(ctx, "alice", read, "doc:1")
	must(t, err)
	expect(t, "the access of the leaver", allowed, false)

	for _, want := range []charter.CustomerContent{{Objects: 2, Groups: 1, Roles: 1}, {}} {
		content, err := client.PreviewCustomerRemoval(ctx, "acme")
		must(t, err)
		expect(t, "the preview", content, want)
		must(t, client.RemoveCustomer(ctx, "acme"))
	}
}
