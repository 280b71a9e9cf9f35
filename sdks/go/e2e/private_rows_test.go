package e2e

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"charter.example/charter"
)

func privateDocument(id, folder string) charter.Change {
	document := object("doc", id, folder)
	document.Object.Inherits = new(bool)
	return document
}

func TestPrivateRowIsDeniedUntilCharterKnowsIt(t *testing.T) {
	client := startServer(t).Client
	apply(t, client, object("folder", "team", "docs"), grant("allow", "alice", "folder:team"))
	apply(t, client, privateDocument("shared", "team"), grant("allow", "bob", "doc:shared"))
	plain := charter.StoredRow{Object: "doc:plain", Parent: "folder:team", Private: false}
	justCommitted := charter.StoredRow{Object: "doc:just-committed", Parent: "folder:team", Private: true}
	shared := charter.StoredRow{Object: "doc:shared", Parent: "folder:team", Private: true}

	var checks []charter.Check
	for _, row := range []charter.StoredRow{plain, justCommitted, shared} {
		checks = append(checks, charter.Check{Permission: read, Object: row.Object, Parent: row.Parent, Private: row.Private})
	}
	for user, expected := range map[string][]bool{"alice": {true, false, false}, "bob": {false, false, true}} {
		allowed, err := client.CanEach(ctx, user, checks)
		must(t, err)
		expect(t, "the answers for "+user, allowed, expected)
	}
	expect(t, "the parent in the caller's check", checks[1].Parent, "folder:team")
	expect(t, "the refusal", codeOf(t, client.RequireRow(ctx, "alice", read, justCommitted)), "denied")
	explanation, err := client.ExplainRow(ctx, "alice", read, justCommitted)
	must(t, err)
	expect(t, "the explained decision", explanation.Decision.Allowed, false)

	statusOf := func(user string, row charter.StoredRow) int {
		guard := charter.Guard{Client: client, User: func(*http.Request) string { return user }}
		guard.OnFailure = func(_ *http.Request, err error) { expect(t, "the failure", codeOf(t, err), "invalid_argument") }
		middleware := guard.RequireRow(read, func(*http.Request) (*charter.StoredRow, error) { return &row, nil })
		response := httptest.NewRecorder()
		route := middleware(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		route.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/", nil))
		return response.Code
	}
	expect(t, "the plain row", statusOf("alice", plain), http.StatusOK)
	expect(t, "the row that was just committed", statusOf("alice", justCommitted), http.StatusForbidden)
	expect(t, "the shared row", statusOf("bob", shared), http.StatusOK)
	for _, flag := range []any{nil, "N", 0} {
		plain.Private = flag
		expect(t, "a row whose flag is no bool", statusOf("alice", plain), http.StatusInternalServerError)
	}
}
