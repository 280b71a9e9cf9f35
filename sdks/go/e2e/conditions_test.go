package e2e

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"

	"charter.example/charter"
	_ "github.com/go-sql-driver/mysql"
)

type sharedCase struct {
	Name              string
	IDType            charter.KeyType `json:"id_type"`
	Private, All, Top bool
	Allow, Deny       []string
	AllowUpTo         int `json:"allow_up_to"`
	Parents           []struct {
		Type    string
		KeyType charter.KeyType `json:"key_type"`
		Keys    []string
	}
	Conditions map[charter.Dialect]struct {
		SQL        []string
		Parameters []any
	}
}

func (c sharedCase) filterAndColumns() (*charter.Filter, charter.Columns) {
	filter := &charter.Filter{All: c.All, Top: c.Top, Allow: c.Allow, Deny: c.Deny}
	filter.ContainerParents = map[string][]string{}
	for number := 1; number <= c.AllowUpTo; number++ {
		filter.Allow = append(filter.Allow, fmt.Sprint(number))
	}
	columns := charter.Columns{ID: "id", IDType: c.IDType, KeyTypes: map[string]charter.KeyType{}}
	columns.Private = charter.NoPrivateRows
	if c.Private {
		columns.Private = "is_private"
	}
	for _, parent := range c.Parents {
		filter.ContainerParents[parent.Type] = parent.Keys
		columns.Parents = append(columns.Parents, charter.ParentColumn{Type: parent.Type, Column: parent.Type + "_id"})
		columns.KeyTypes[parent.Type] = parent.KeyType
	}
	return filter, columns
}

func TestConditionIsThatOfTheSharedCases(t *testing.T) {
	file, err := os.ReadFile("../../cases/conditions.json")
	must(t, err)
	var cases []sharedCase
	must(t, json.Unmarshal(file, &cases))
	expect(t, "there are cases", len(cases) > 0, true)
	for _, shared := range cases {
		filter, columns := shared.filterAndColumns()
		for dialect, expected := range shared.Conditions {
			what := fmt.Sprint(shared.Name, " on ", dialect)
			where, err := filter.Where(dialect, columns)
			must(t, err)
			expect(t, what, where.SQL, strings.Join(expected.SQL, " "))
			if expected.Parameters != nil {
				expect(t, what, where.Args, expected.Parameters)
			}
		}
	}
}

// server is a connection to one of the four databases.
type server struct {
	name    string
	dialect charter.Dialect
	db      *sql.DB
}

// openServers creates the temporary table `docs` in each database, with a column `twin` and further columns.
func openServers(t *testing.T, columns string) []server {
	t.Setenv("PGSSLMODE", "disable")
	open := func(driver, source string) *sql.DB {
		db, err := sql.Open(driver, source)
		must(t, err)
		t.Cleanup(func() { must(t, db.Close()) })
		db.SetMaxOpenConns(1)
		_, err = db.Exec("CREATE TEMPORARY TABLE docs (twin integer, " + columns + ")")
		must(t, err)
		return db
	}
	openMySQL := func(variable string) *sql.DB {
		address, err := url.Parse(addressIn(t, variable))
		must(t, err)
		return open("mysql", fmt.Sprintf("%s@tcp(%s)%s", address.User, address.Host, address.Path))
	}
	return []server{
		{"PostgreSQL", charter.PostgreSQL, open("postgres", addressIn(t, "CHARTER_TEST_POSTGRES_URL"))},
		{"SQLite", charter.SQLite, open("sqlite3", ":memory:")},
		{"MySQL", charter.MySQL, openMySQL("CHARTER_TEST_MYSQL_URL")},
		{"MariaDB", charter.MySQL, openMySQL("CHARTER_TEST_MARIADB_URL")},
	}
}

func addressIn(t *testing.T, variable string) string {
	address := os.Getenv(variable)
	if address == "" {
		t.Fatal(variable, " names no server")
	}
	return address
}

// insert adds each row with a twin, which a query's own condition hides.
func (s server) insert(t *testing.T, rows ...string) {
	for _, row := range rows {
		_, err := s.db.Exec(fmt.Sprintf("INSERT INTO docs VALUES (0, %s), (1, %[1]s)", row))
		must(t, err)
	}
}

func (s server) selected(t *testing.T, filter *charter.Filter, columns charter.Columns) []string {
	if s.dialect == charter.PostgreSQL {
		where, err := filter.PostgreSQL(columns, 2)
		must(t, err)
		expect(t, "the number of parameters", len(where.Args), 2+len(columns.Parents))
		return selectIDs(t, s.db, "twin <> $1", where)
	}
	where, err := filter.Where(s.dialect, columns)
	must(t, err)
	return selectIDs(t, s.db, "twin <> ?", where)
}

func withTypes(columns charter.Columns, keyType charter.KeyType) charter.Columns {
	columns.IDType = keyType
	columns.KeyTypes = map[string]charter.KeyType{}
	for _, parent := range columns.Parents {
		columns.KeyTypes[parent.Type] = keyType
	}
	return columns
}

func TestPrivateRowGetsNothingFromItsParent(t *testing.T) {
	filter := &charter.Filter{Top: true, ContainerParents: map[string][]string{"project": {"9"}}, Allow: []string{"4"}}
	columns := withTypes(columnsFor("project"), charter.Integer)
	columns.Private = "is_private"
	for _, server := range openServers(t, "id integer, project_id integer, is_private boolean") {
		server.insert(t, "1, 9, FALSE", "2, 9, NULL", "3, 9, TRUE", "4, 9, TRUE", "5, NULL, TRUE", "6, NULL, FALSE")
		expect(t, server.name, server.selected(t, filter, columns), []string{"1", "2", "4", "6"})
	}
}

func TestTextsOfAnotherCaseAreOtherKeys(t *testing.T) {
	inAcme := map[string][]string{"project": {"acme"}}
	filter := &charter.Filter{ContainerParents: inAcme, Allow: []string{"plan"}, Deny: []string{"memo"}}
	// By default, MySQL and MariaDB ignore case.
	for _, server := range openServers(t, "id varchar(9), project_id varchar(9)") {
		server.insert(t, "'ours', 'acme'", "'memo', 'acme'", "'Memo', 'acme'")
		server.insert(t, "'theirs', 'Acme'", "'plan', 'other'", "'Plan', 'other'")
		selected := server.selected(t, filter, withTypes(columnsFor("project"), charter.Text))
		expect(t, server.name, selected, []string{"Memo", "ours", "plan"})
	}
}

func TestWhatDoesNotFitTheStatedTypesIsRefused(t *testing.T) {
	filter := &charter.Filter{Top: true, Deny: []string{"doc-7"}}
	for message, columns := range map[string]charter.Columns{
		"the type of each column": {ID: "`d`.id", IDType: charter.Text, Folder: "folder", Private: "hidden"},
		"or NoPrivateRows":        {ID: "id", IDType: charter.Text, Folder: "folder"},
		"Text, Integer or UUID":   {ID: "id", IDType: "real"},
		"denies the row `doc-7`":  {ID: "id", IDType: charter.Integer},
		"must name columns":       {ID: "id", IDType: charter.Text, Private: "1 OR 1"},
	} {
		for _, dialect := range []charter.Dialect{charter.PostgreSQL, charter.SQLite, charter.MySQL} {
			_, err := filter.Where(dialect, columns)
			expect(t, message, errors.Is(err, charter.ErrInvalid) && strings.Contains(err.Error(), message), true)
		}
	}
	_, err := filter.Where("oracle", inFolders(charter.Text))
	expect(t, "another database", errors.Is(err, charter.ErrInvalid), true)
}
