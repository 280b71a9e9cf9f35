package e2e

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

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

func codeOf(t *testing.T, err error) string {
	t.Helper()
	var refusal *charter.Error
	if !errors.As(err, &refusal) {
		t.Fatalf("got %v, want a *charter.Error", err)
	}
	return refusal.Code
}

// clientWithCustomer starts a server with the customer acme, whose only member is the administrator alice.
func clientWithCustomer(t *testing.T) *charter.Client {
	client := startServer(t).Client
	must(t, client.PutRole(ctx, "admin", "docs.*", "core.grant.manage"))
	customer := charter.NewCustomer{Parent: "folder:docs", Administrator: "alice", Role: "admin", KeepAdministrator: true}
	must(t, client.CreateCustomer(ctx, "acme", customer))
	return client
}

func TestLastAdministratorStaysIfTheCustomerAsksForIt(t *testing.T) {
	client := clientWithCustomer(t)
	apply(t, client, charter.Change{Member: &charter.MemberItem{Customer: "folder:acme", User: "bob"}})

	err := client.ActingFor("alice").RemoveMember(ctx, "acme", "alice", "bob")

	expect(t, "the refusal", codeOf(t, err), "last_administrator")
	customers := client.Customers(ctx)
	expect(t, "a listed customer", customers.Next(), true)
	expect(t, "the customer's option", customers.Row().KeepAdministrator, true)
}

func TestReadmesComparisonAdmitsTheMissingMember(t *testing.T) {
	client := clientWithCustomer(t)

	options := charter.CompareOptions{Container: "folder:acme", Kinds: []string{"member"}, Repair: true}
	comparison, err := client.Compare(ctx, options, func(statement *charter.Statement) error {
		// Query your database here, and not before the call.
		for _, user := range []string{"alice", "bob"} {
			member := charter.MemberItem{Customer: "folder:acme", User: user}
			if err := statement.Add(charter.Change{Member: &member}); err != nil {
				return err
			}
		}
		return nil
	})

	must(t, err)
	admission := charter.Change{Member: &charter.MemberItem{Customer: "folder:acme", User: "bob"}}
	expect(t, "the differences", comparison.Differences, []charter.Difference{{Outcome: charter.Created, Change: admission}})
	expect(t, "a customer of bob", client.ActingFor("bob").Customers(ctx).Next(), true)

	source, err := os.ReadFile("customers_test.go")
	must(t, err)
	withoutTabs := strings.NewReplacer("\t", "").Replace
	printed := 0
	for _, block := range readmeBlocks(t, "go") {
		if strings.Contains(block, "client.Compare") && strings.Contains(withoutTabs(string(source)), withoutTabs(block)) {
			printed++
		}
	}
	expect(t, "the README's copies of this comparison", printed, 1)
}

func TestIgnoredErrorOfAStatementRemovesNothing(t *testing.T) {
	client := startServer(t).Client
	apply(t, client, object("doc", "1", "docs"), object("doc", "2", "docs"))
	// JSON has no year with five digits.
	tooLate := time.Date(10_000, 1, 1, 0, 0, 0, 0, time.UTC)
	withoutJSON := charter.Change{Grant: &charter.GrantItem{ExpiresAt: &tooLate}}

	options := charter.CompareOptions{Types: []string{"doc"}, Repair: true}
	_, err := client.Compare(ctx, options, func(statement *charter.Statement) error {
		_ = statement.Add(object("doc", "1", "docs"), withoutJSON, object("doc", "2", "docs"))
		return nil
	})

	expect(t, "the failure", codeOf(t, err), "invalid_argument")
	var ids []string
	for documents := client.Objects(ctx, "doc"); documents.Next(); {
		ids = append(ids, documents.Row().ExternalID)
	}
	expect(t, "the documents", ids, []string{"1", "2"})
}

func TestStatementKeepsAnItemThatTheCallerReuses(t *testing.T) {
	client := startServer(t).Client
	apply(t, client, object("doc", "1", "docs"), object("doc", "2", "docs"))

	options := charter.CompareOptions{Types: []string{"doc"}}
	comparison, err := client.Compare(ctx, options, func(statement *charter.Statement) error {
		reused := object("doc", "1", "docs")
		must(t, statement.Add(reused))
		reused.Object.ExternalID = "2"
		return statement.Add(reused)
	})

	must(t, err)
	expect(t, "the differences", len(comparison.Differences), 0)
}

// A repair's item must name the same thing when Go has read it, or applying a reviewed dry run would miss it.
func TestDifferencesOfADryRunCanBeApplied(t *testing.T) {
	client := clientWithCustomer(t)
	must(t, client.PutRole(ctx, "acme/reader", read))
	apply(t, client,
		charter.Change{Group: &charter.GroupItem{Slug: "acme/team"}},
		charter.Change{Member: &charter.MemberItem{Customer: "folder:acme", User: "bob"}},
		charter.Change{Ceiling: &charter.CeilingItem{Slug: "frozen", Scope: "folder:acme", Permissions: []string{"docs.doc.manage"}}},
		object("doc", "1", "acme"),
		grant("deny", "bob", "folder:acme"))
	kinds := []string{"group", "member", "role", "grant", "ceiling"}
	options := charter.CompareOptions{Container: "folder:acme", Types: []string{"doc"}, Kinds: kinds}
	state := func(statement *charter.Statement) error {
		return statement.Add(
			charter.Change{Customer: &charter.CustomerItem{ExternalID: "acme", Parent: "folder:docs"}},
			charter.Change{Member: &charter.MemberItem{Customer: "folder:acme", User: "alice"}},
			charter.Change{Grant: &charter.GrantItem{Subject: "user:alice", Scope: "folder:acme", Role: "admin"}})
	}

	before, err := client.Compare(ctx, options, state)
	must(t, err)
	for _, difference := range before.Differences {
		apply(t, client, difference.Change)
	}
	after, err := client.Compare(ctx, options, state)
	must(t, err)

	expect(t, "the differences before", len(before.Differences), 6)
	expect(t, "the differences afterwards", after.Differences, nil)
}
