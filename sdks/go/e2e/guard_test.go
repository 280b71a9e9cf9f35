package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"charter.example/charter"
)

// guarded is a route behind a guard, with what it has seen.
type guarded struct {
	guard    charter.Guard
	served   int
	failures []error
}

func newGuarded(client *charter.Client) *guarded {
	route := &guarded{}
	route.guard = charter.Guard{
		Client:    client,
		User:      func(r *http.Request) string { return r.Header.Get("X-User") },
		OnFailure: func(_ *http.Request, err error) { route.failures = append(route.failures, err) },
	}
	return route
}

func (g *guarded) status(user, permission, id string) int {
	request := httptest.NewRequest(http.MethodGet, "/?id="+id, nil)
	request.Header.Set("X-User", user)
	response := httptest.NewRecorder()
	middleware := g.guard.Require(permission, func(r *http.Request) string { return "doc:" + r.FormValue("id") })
	middleware(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { g.served++ })).ServeHTTP(response, request)
	return response.Code
}

func (g *guarded) statusOf(err error) int {
	response := httptest.NewRecorder()
	g.guard.Refuse(response, httptest.NewRequest(http.MethodGet, "/", nil), fmt.Errorf("in a handler: %w", err))
	return response.Code
}

func TestGuard(t *testing.T) {
	server := startServer(t)
	client, err := charter.New(server.URL, server.Token, charter.WithRetries(0))
	must(t, err)
	apply(t, client, object("doc", "plan", "docs"), grant("allow", "alice", "doc:plan"))
	inDocs := charter.NewObject{Parent: server.Folder}

	t.Run("passes only who is allowed", func(t *testing.T) {
		route := newGuarded(client)
		expect(t, "no user", route.status("", read, "plan"), 401)
		expect(t, "an unknown user", route.status("stranger", read, "plan"), 403)
		// Only an integration gets a no for an unknown user.
		administrator, err := charter.New(server.URL, server.AdminToken)
		must(t, err)
		expect(t, "a user who is not found", newGuarded(administrator).status("stranger", read, "plan"), 403)
		expect(t, "no grant", route.status("bob", read, "plan"), 403)
		for _, id := range []string{"unknown", strings.Repeat("x", 300), "%00", "%20plan", "%ff"} {
			expect(t, "the id "+id, route.status("alice", read, id), 403)
		}
		expect(t, "no id", route.status("alice", read, ""), 400)
		expect(t, "served", route.served, 0)
		expect(t, "a grant", route.status("alice", read, "plan"), 200)
		expect(t, "served", route.served, 1)
		expect(t, "failures", route.failures, nil)
	})

	t.Run("answers a fault of the application with 500", func(t *testing.T) {
		route := newGuarded(client)
		expect(t, "a mistyped permission", route.status("alice", "docs.doc.raed", "plan"), 500)
		expect(t, "an error of its own", route.statusOf(errors.New("no database")), 500)
		route.guard.Client, err = charter.New(server.URL, "wrong")
		must(t, err)
		expect(t, "a wrong token", route.status("alice", read, "plan"), 500)
		expect(t, "a change with it", route.statusOf(route.guard.Client.Delete(ctx, "doc:plan")), 500)
		expect(t, "served", route.served, 0)
		expect(t, "failures", len(route.failures), 4)
	})

	t.Run("gives a refused change the status of its kind", func(t *testing.T) {
		route := newGuarded(client)
		expect(t, "invalid", route.statusOf(client.ActingFor("").Create(ctx, "doc:new", inDocs)), 400)
		expect(t, "denied", route.statusOf(client.ActingFor("alice").Delete(ctx, "doc:plan")), 403)
		expect(t, "not found", route.statusOf(client.Move(ctx, "doc:unknown", server.Folder)), 404)
		expect(t, "conflict", route.statusOf(client.Create(ctx, "doc:plan", inDocs)), 409)
	})

	t.Run("answers an outage with 503, and reports it", func(t *testing.T) {
		server.Stop()
		route := newGuarded(client)
		expect(t, "a check", route.status("alice", read, "plan"), 503)
		expect(t, "a change", route.statusOf(client.Delete(ctx, "doc:plan")), 503)
		expect(t, "served", route.served, 0)
		expect(t, "failures", len(route.failures), 2)
	})
}
