package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"

	"charter.example/charter"
	"charter.example/charter/chartertest"
)

const (
	trackerCatalog = "../../../examples/customers/catalog.yaml"
	readTask       = "tracker.task.read"
)

type task struct {
	ID           json.Number
	Parent       string
	Project      *int `json:"project_id"`
	Folder       *int `json:"folder_id"`
	Organisation *int `json:"organisation_id"`
}

type world struct {
	Users         []string
	Changes       []charter.Change
	Ceilings      []charter.Change
	Rows          []task
	Registrations []charter.Change
}

func (w world) fill(t *testing.T, servers []server) {
	sqlOf := func(key *int) string {
		if key == nil {
			return "NULL"
		}
		return fmt.Sprint(*key)
	}
	for _, server := range servers {
		_, err := server.db.Exec("DELETE FROM docs")
		must(t, err)
		for _, row := range w.Rows {
			values := []string{row.ID.String(), sqlOf(row.Project), sqlOf(row.Folder), sqlOf(row.Organisation)}
			server.insert(t, strings.Join(values, ", "))
		}
	}
}

func (w world) allowed(t *testing.T, client *charter.Client, user string, withParent bool) (ids []string) {
	checks := make([]charter.Check, len(w.Rows))
	for place, row := range w.Rows {
		checks[place] = charter.Check{Permission: readTask, Object: "task:" + row.ID.String()}
		if withParent {
			checks[place].Parent = row.Parent
			checks[place].Private = false
		}
	}
	answers, err := client.CanEach(ctx, user, checks)
	must(t, err)
	for place, row := range w.Rows {
		if answers[place] {
			ids = append(ids, row.ID.String())
		}
	}
	return sorted(ids)
}

func columnsFor(parentTypes ...string) charter.Columns {
	columns := charter.Columns{ID: "id", Private: charter.NoPrivateRows}
	for _, name := range parentTypes {
		columns.Parents = append(columns.Parents, charter.ParentColumn{Type: name, Column: name + "_id"})
		if name == "folder" {
			columns.RootedAt = "tracker"
		}
	}
	return columns
}

func TestCheckWithAParentAndFilterAndCheckAfterRegisteringAgree(t *testing.T) {
	client := chartertest.Start(t, trackerCatalog).Client
	printed, err := exec.Command("python3", "../../cases/worlds.py").Output()
	must(t, err)
	var worlds []world
	must(t, json.Unmarshal(printed, &worlds))
	counts := map[int]bool{}
	servers := openServers(t, "id integer, project_id integer, folder_id integer, organisation_id integer")
	for _, w := range worlds {
		w.fill(t, servers)
		allowed := map[string][]string{}
		expectListed := func(user string, parentTypes ...string) {
			filter, err := client.FilterTable(ctx, user, readTask, charter.Table{Type: "task", ParentTypes: parentTypes})
			must(t, err)
			for _, server := range servers {
				what := user + " in " + server.name
				columns := columnsFor(parentTypes...)
				expect(t, what, server.selected(t, filter, withTypes(columns, charter.Integer)), allowed[user])
			}
		}
		apply(t, client, w.Changes...)
		apply(t, client, w.Ceilings...)
		for _, user := range w.Users {
			allowed[user] = w.allowed(t, client, user, true)
			counts[len(allowed[user])] = true
			expectListed(user, "project", "folder", "organisation")
		}
		apply(t, client, w.Registrations...)
		for _, user := range w.Users {
			expect(t, user+" after registering", w.allowed(t, client, user, false), allowed[user])
			expectListed(user, "project")
			expectListed(user)
		}
	}
	expect(t, "the worlds differ", len(counts) > 10, true)
}

// startAcme lets ann read the tasks of organisation 1, except in "project:2" and except the private "task:7".
func startAcme(t *testing.T) *charter.Client {
	client := chartertest.Start(t, trackerCatalog).Client.WithCustomerType("organisation")
	apply(t, client, charter.Change{User: &charter.UserItem{ExternalID: "ann"}})
	customer := charter.NewCustomer{Parent: "folder:tracker", Administrator: "ann", Role: "admin"}
	must(t, client.CreateCustomer(ctx, "1", customer))
	for _, item := range []*charter.ObjectItem{
		{Type: "project", ExternalID: "1", Parent: "organisation:1"},
		{Type: "project", ExternalID: "2", Parent: "organisation:1", Inherits: new(bool)},
		{Type: "task", ExternalID: "7", Parent: "project:1", Inherits: new(bool)},
	} {
		apply(t, client, charter.Change{Object: item})
	}
	return client
}

func TestFilterAndTableMustHaveTheSameTypesOfParent(t *testing.T) {
	filter, err := startAcme(t).FilterTable(ctx, "ann", readTask, charter.Table{Type: "task", ParentTypes: []string{"project"}})
	must(t, err)
	for message, columns := range map[string]charter.Columns{
		"has no column":      {ID: "id", Folder: "project_id"},
		"leaves out parents": columnsFor("project", "organisation"),
		"their order counts": {ID: "id", Folder: "folder_id", Parents: columnsFor("project").Parents},
		"must name columns":  columnsFor("project OR 1"),
	} {
		_, err := filter.SQLite(columns)
		expect(t, message, errors.Is(err, charter.ErrInvalid) && strings.Contains(err.Error(), message), true)
	}
}

func TestGuardJudgesTheStoredRow(t *testing.T) {
	route := newGuarded(startAcme(t))
	rows := []row{{"1", "1"}, {"2", "2"}, {"7", "1"}}
	db := newTable(t, columnTypes{postgresql: "integer", sqlite: "integer"}, rows).postgresql
	mayRead := route.guard.RequireRow(readTask, func(r *http.Request) (*charter.StoredRow, error) {
		var id, project int
		err := db.QueryRow(`SELECT id, "Folder" FROM docs WHERE id = $1`, r.FormValue("id")).Scan(&id, &project)
		row := charter.StoredRow{Object: fmt.Sprint("task:", id), Parent: fmt.Sprint("project:", project), Private: false}
		return &row, err
	})
	for id, status := range map[string]int{"1": 200, "2": 403, "7": 403, "007": 403, "99": 403, "text": 500} {
		request := httptest.NewRequest(http.MethodGet, "/?project=1&id="+id, nil)
		request.Header.Set("X-User", "ann")
		response := httptest.NewRecorder()
		mayRead(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { route.served++ })).ServeHTTP(response, request)
		expect(t, "the task "+id, response.Code, status)
	}
	expect(t, "served", route.served, 1)
}

func TestOrganisationIsLeftAndRemovedAsACustomer(t *testing.T) {
	client := startAcme(t)
	apply(t, client, charter.Change{User: &charter.UserItem{ExternalID: "bob"}})
	must(t, client.ActingFor("ann").RemoveMember(ctx, "1", "ann", "bob"))
	err := client.RequireRow(ctx, "ann", readTask, charter.StoredRow{Object: "task:1", Parent: "project:1", Private: false})
	expect(t, "the leaver is denied", errors.Is(err, charter.ErrDenied), true)
	for _, want := range []charter.CustomerContent{{Objects: 4, Groups: 1}, {}} {
		content, err := client.PreviewCustomerRemoval(ctx, "1")
		must(t, err)
		expect(t, "the preview", content, want)
		must(t, client.RemoveCustomer(ctx, "1"))
	}
}
