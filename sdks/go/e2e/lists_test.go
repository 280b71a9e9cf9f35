package e2e

import (
	"database/sql"
	"errors"
	"fmt"
	"os"
	"sort"
	"strings"
	"testing"

	"charter.example/charter"
	_ "github.com/lib/pq"
	_ "github.com/mattn/go-sqlite3"
)

type row struct{ id, folder string }

type columnTypes struct {
	stated             charter.KeyType
	postgresql, sqlite string
}

var (
	text     = columnTypes{charter.Text, "text", "text COLLATE NOCASE"}
	integers = columnTypes{charter.Integer, "bigint", "integer"}
	uuids    = columnTypes{charter.UUID, "uuid", "text"}
)

func inFolders(keyType charter.KeyType) charter.Columns {
	columns := charter.Columns{ID: "d.id", IDType: keyType, Folder: `d."Folder"`, Private: charter.NoPrivateRows}
	columns.KeyTypes = map[string]charter.KeyType{"folder": keyType}
	return columns
}

func inProjects(keyType charter.KeyType) charter.Columns {
	parents := []charter.ParentColumn{{Type: "project", Column: `d."Folder"`}}
	return withTypes(charter.Columns{ID: "d.id", Parents: parents, Private: charter.NoPrivateRows}, keyType)
}

// table has the same rows in memory and in both databases. There each has a twin, which a query's own condition hides.
type table struct {
	rows               []row
	columns            charter.Columns
	postgresql, sqlite *sql.DB
}

func newTable(t *testing.T, types columnTypes, rows []row) table {
	url := os.Getenv("CHARTER_TEST_POSTGRES_URL")
	if url == "" {
		t.Fatal("CHARTER_TEST_POSTGRES_URL names no PostgreSQL")
	}
	t.Setenv("PGSSLMODE", "disable")
	open := func(driver, source, columnType string) *sql.DB {
		db, err := sql.Open(driver, source)
		must(t, err)
		t.Cleanup(func() { must(t, db.Close()) })
		db.SetMaxOpenConns(1)
		_, err = db.Exec(fmt.Sprintf(`CREATE TEMP TABLE docs (id %s, "Folder" %[1]s, twin integer)`, columnType))
		must(t, err)
		for _, row := range rows {
			folder := sql.NullString{String: row.folder, Valid: row.folder != ""}
			_, err = db.Exec("INSERT INTO docs VALUES ($1, $2, 0), ($1, $2, 1)", row.id, folder)
			must(t, err)
		}
		return db
	}
	postgresql, sqlite := open("postgres", url, types.postgresql), open("sqlite3", ":memory:", types.sqlite)
	return table{rows, inFolders(types.stated), postgresql, sqlite}
}

func (table table) expectSelected(t *testing.T, filter *charter.Filter, want ...string) {
	t.Helper()
	var inMemory []string
	for _, row := range table.rows {
		if filter.Selects(row.id, row.folder) {
			inMemory = append(inMemory, row.id)
		}
	}
	expect(t, "in memory", sorted(inMemory), sorted(want))
	where, err := filter.PostgreSQL(table.columns, 2)
	must(t, err)
	expect(t, "in PostgreSQL", selectIDs(t, table.postgresql, "twin <> $1", where), sorted(want))
	where, err = filter.SQLite(table.columns)
	must(t, err)
	expect(t, "in SQLite", selectIDs(t, table.sqlite, "twin <> ?", where), sorted(want))
}

func TestNegationSelectsARefusedRowWithoutAFolder(t *testing.T) {
	table := newTable(t, text, []row{{"a", "f"}, {"b", ""}})
	filter := &charter.Filter{Parents: []string{"f"}}
	where, err := filter.PostgreSQL(table.columns, 2)
	must(t, err)
	where.SQL = "NOT " + where.SQL
	expect(t, "in PostgreSQL", selectIDs(t, table.postgresql, "twin <> $1", where), []string{"b"})
	where, err = filter.SQLite(table.columns)
	must(t, err)
	where.SQL = "NOT " + where.SQL
	expect(t, "in SQLite", selectIDs(t, table.sqlite, "twin <> ?", where), []string{"b"})
}

func selectIDs(t *testing.T, db *sql.DB, noTwin string, where charter.Condition) (ids []string) {
	rows, err := db.Query("SELECT id FROM docs d WHERE "+noTwin+" AND "+where.SQL, append([]any{1}, where.Args...)...)
	must(t, err)
	for rows.Next() {
		var id string
		must(t, rows.Scan(&id))
		ids = append(ids, id)
	}
	must(t, rows.Err())
	return sorted(ids)
}

func sorted(ids []string) []string {
	sort.Strings(ids)
	return ids
}

func TestServersFilterSelectsTheRowsThatItsChecksAllow(t *testing.T) {
	client := startServer(t).Client
	names := []string{"plan", "PLAN", "it's", `a"b\c`, "{x,y}", "$1?", "a b", "<a&b>", "NULL"}
	changes := []charter.Change{
		object("folder", "team", "docs"), object("folder", "inner", "team"), object("folder", "board", "docs"),
		grant("allow", "alice", "folder:team"), grant("allow", "bob", "folder:docs"), grant("deny", "bob", "folder:board"),
	}
	var rows []row
	var checks []charter.Check
	for _, folder := range []string{"docs", "team", "inner", "board"} {
		for _, name := range names {
			id := folder + "-" + name
			rows = append(rows, row{id, folder})
			checks = append(checks, charter.Check{Permission: read, Object: "doc:" + id})
			changes = append(changes, object("doc", id, folder))
		}
	}
	for _, name := range names[1:] {
		changes = append(changes, grant("deny", "alice", "doc:team-"+name), grant("allow", "alice", "doc:board-"+name))
	}
	sealed := charter.ObjectItem{Type: "doc", ExternalID: "inner-plan", Inherits: new(bool)}
	apply(t, client, append(changes, charter.Change{Object: &sealed})...)

	table := newTable(t, text, rows)
	for user, count := range map[string]int{"alice": 17, "bob": 26, "carol": 0} {
		answers, err := client.CanEach(ctx, user, checks)
		must(t, err)
		var allowed []string
		for place, row := range rows {
			if answers[place] {
				allowed = append(allowed, row.id)
			}
		}
		expect(t, user, len(allowed), count)
		filter, err := client.Filter(ctx, user, read, "doc")
		must(t, err)
		table.expectSelected(t, filter, allowed...)
	}
}

func TestEachMemberCountsAndEmptyListsSelectNothing(t *testing.T) {
	table := newTable(t, text, []row{{"a", "f"}, {"b", "f"}, {"c", ""}, {"d", ""}})
	table.expectSelected(t, &charter.Filter{})
	table.expectSelected(t, &charter.Filter{All: true}, "a", "b", "c", "d")
	table.expectSelected(t, &charter.Filter{Top: true, Deny: []string{"d"}}, "c")
	table.expectSelected(t, &charter.Filter{Parents: []string{"f"}}, "a", "b")
	table.expectSelected(t, &charter.Filter{Parents: []string{"F"}, Allow: []string{"A", "c"}}, "c")
}

func TestEachListMayHaveMoreIDsThanADriverTakesAsParameters(t *testing.T) {
	many := func(prefix string) (keys []string) {
		for place := 0; place < 66_000; place++ {
			keys = append(keys, fmt.Sprint(prefix, place))
		}
		return keys
	}
	rows := []row{{"a65999", "other"}, {"a66000", "other"}, {"d65999", "f65999"}, {"d66000", "f65999"}}
	filter := &charter.Filter{Allow: many("a"), Parents: many("f"), Deny: many("d")}
	newTable(t, text, rows).expectSelected(t, filter, "a65999", "d66000")
}

func TestColumnsMayBeNumbersOrUUIDsBesideKeysThatNoRowCanHave(t *testing.T) {
	for prefix, types := range map[string]columnTypes{
		"":                                    integers,
		"abcdef00-0000-4000-8000-00000000000": uuids,
	} {
		key := func(n int) string { return fmt.Sprint(prefix, n) }
		table := newTable(t, types, []row{{key(1), key(8)}, {key(2), key(8)}, {key(3), key(9)}, {key(4), key(9)}})
		strangers := []string{"readme", "8.5", "NaN", "Inf", strings.Repeat("9", 30)}
		filter := &charter.Filter{
			Parents: append([]string{key(8), "0" + key(9), "team-" + key(9)}, strangers...),
			Deny:    []string{key(2)},
			Allow:   append([]string{key(3), "0" + key(4), "doc-" + key(4)}, strangers...),
		}
		table.expectSelected(t, filter, key(1), key(3))
	}
}

func TestIntegerColumnsAreListedBelowACustomerWithAName(t *testing.T) {
	client := clientWithCustomer(t)
	apply(t, client, object("folder", "17", "acme"), object("doc", "1", "17"))
	apply(t, client, object("doc", "readme", "docs"), grant("allow", "alice", "doc:readme"))
	filter, err := client.Filter(ctx, "alice", read, "doc")
	must(t, err)
	expect(t, "the parents", sorted(filter.Parents), []string{"17", "acme"})
	expect(t, "the allowed rows", filter.Allow, []string{"readme"})

	table := newTable(t, integers, []row{{"1", "17"}, {"2", "18"}})
	table.expectSelected(t, filter, "1")
}

func TestParentOrAllowedRowThatNoColumnCanHoldIsLeftOut(t *testing.T) {
	table := newTable(t, integers, []row{{"1", "17"}, {"2", "18"}, {"3", "18"}})
	filter := &charter.Filter{
		ContainerParents: map[string][]string{"project": {"17", "018", "archive"}},
		Allow:            []string{"02", "3", "readme"},
	}
	where, err := filter.PostgreSQL(inProjects(charter.Integer), 2)
	must(t, err)
	expect(t, "in PostgreSQL", selectIDs(t, table.postgresql, "twin <> $1", where), []string{"1", "3"})
	where, err = filter.SQLite(inProjects(charter.Integer))
	must(t, err)
	expect(t, "in SQLite", selectIDs(t, table.sqlite, "twin <> ?", where), []string{"1", "3"})
}

func TestExceptionHidesItsRowHoweverItsNumberIsSpelled(t *testing.T) {
	rows := []row{{"7", "1"}, {"8", "1"}, {"10", "1"}, {"31", "1"}, {"-5", "1"}, {"1000", "1"}, {"9007199254740993", "1"}}
	deny := []string{"007", "+010", "0x1F", "-05", "1e3", "09007199254740993"}
	table := newTable(t, integers, rows)
	table.expectSelected(t, &charter.Filter{Parents: []string{"1"}, Deny: deny}, "8")
}

func TestExceptionHidesItsRowHoweverItsUUIDIsSpelled(t *testing.T) {
	key := func(n int) string { return fmt.Sprint("abcdef00-0000-4000-8000-00000000000", n) }
	rows := []row{{key(1), ""}, {key(2), ""}, {key(3), ""}, {key(4), ""}}
	deny := []string{strings.ToUpper(key(1)), strings.ReplaceAll(key(2), "-", ""), "{" + key(3) + "}"}
	filter := &charter.Filter{Top: true, Deny: deny}
	newTable(t, uuids, rows).expectSelected(t, filter, key(4))
}

func TestTextColumnKeepsSpellingsApart(t *testing.T) {
	table := newTable(t, text, []row{{"007", ""}, {"7", ""}})
	filter := &charter.Filter{Top: true, Deny: []string{"007"}}
	where, err := filter.PostgreSQL(table.columns, 2)
	must(t, err)
	expect(t, "in PostgreSQL", selectIDs(t, table.postgresql, "twin <> $1", where), []string{"7"})
	where, err = filter.SQLite(table.columns)
	must(t, err)
	expect(t, "in SQLite", selectIDs(t, table.sqlite, "twin <> ?", where), []string{"7"})
}

func TestIDColumnOfAnotherTypeFailsTheQuery(t *testing.T) {
	table := newTable(t, columnTypes{charter.Integer, "numeric(5, 2)", "real"}, []row{{"7", ""}})
	filter := &charter.Filter{Top: true, Deny: []string{"7"}}
	expectFailure := func(db *sql.DB, where charter.Condition) {
		var id string
		err := db.QueryRow("SELECT id FROM docs d WHERE "+where.SQL, where.Args...).Scan(&id)
		expect(t, fmt.Sprint(err), strings.Contains(fmt.Sprint(err), "does not have its stated type"), true)
	}
	where, err := filter.PostgreSQL(table.columns, 1)
	must(t, err)
	expectFailure(table.postgresql, where)
	where, err = filter.SQLite(table.columns)
	must(t, err)
	expectFailure(table.sqlite, where)
}

func TestExceptionThatTheColumnCannotHoldIsAnError(t *testing.T) {
	keyByType := map[charter.KeyType]string{charter.Integer: "7", charter.UUID: "abcdef00-0000-4000-8000-000000000001"}
	for keyType, key := range keyByType {
		for _, denied := range []string{"doc-" + key, "my_doc:" + key, "T" + key, "salaries", "8.5"} {
			for _, columns := range []charter.Columns{inFolders(keyType), inProjects(keyType)} {
				_, err := (&charter.Filter{Top: true, Deny: []string{denied}}).SQLite(columns)
				isRefused := errors.Is(err, charter.ErrInvalid) && strings.Contains(err.Error(), "does not fit")
				expect(t, denied, isRefused, true)
			}
		}
	}
}

func TestWhatIsNoFilterOrColumnIsRefused(t *testing.T) {
	var none *charter.Filter
	columns := inFolders(charter.Text)
	onlyID := charter.Columns{ID: "id", IDType: charter.Text}
	_, withoutFilter := none.SQLite(columns)
	_, withExpression := new(charter.Filter).SQLite(charter.Columns{ID: "id OR 1", IDType: charter.Text})
	_, withoutFolder := (&charter.Filter{Parents: []string{"f"}}).SQLite(onlyID)
	_, fromZero := new(charter.Filter).PostgreSQL(columns, 0)
	for place, err := range []error{withoutFilter, withExpression, withoutFolder, fromZero} {
		expect(t, fmt.Sprint("call ", place), errors.Is(err, charter.ErrInvalid), true)
	}
}
