package e2e

import (
	"context"
	"database/sql"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"charter.example/charter"
)

// team is an application on SQLite with the readers alice and bob. It counts how often its tables are read.
type team struct {
	t         *testing.T
	client    *charter.Client
	db        *sql.DB
	readCount int
}

func newTeam(t *testing.T) *team {
	db, err := sql.Open("sqlite3", filepath.Join(t.TempDir(), "team.db"))
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	app := &team{t: t, client: startServer(t).Client, db: db}
	app.execute("CREATE TABLE private_docs (id text); CREATE TABLE readers (id text)")
	app.execute("INSERT INTO readers VALUES ('alice'), ('bob')")
	apply(t, app.client, object("folder", "team", "docs"), teamReader("alice"), teamReader("bob"))
	return app
}

func teamReader(user string) charter.Change { return grant("allow", user, "folder:team") }

func repairOfTeam(spareSeconds int) charter.CompareOptions {
	options := defaultRepairOfTeam
	options.SpareSeconds = &spareSeconds
	return options
}

var defaultRepairOfTeam = charter.CompareOptions{
	Container: "folder:team",
	Types:     []string{"doc"},
	Kinds:     []string{"grant"},
	Repair:    true,
}

func (app *team) execute(statement string) {
	_, err := app.db.Exec(statement)
	must(app.t, err)
}

func (app *team) beginToAddSecretAndRemoveBob() *sql.Tx {
	transaction, err := app.db.Begin()
	must(app.t, err)
	_, err = transaction.Exec("INSERT INTO private_docs VALUES ('secret'); DELETE FROM readers WHERE id = 'bob'")
	must(app.t, err)
	revocation := teamReader("bob")
	revocation.Remove = true
	apply(app.t, app.client, privateDocument("secret", "team"), revocation)
	return transaction
}

func (app *team) idsIn(table string) (ids []string) {
	rows, err := app.db.Query("SELECT id FROM " + table + " ORDER BY id")
	must(app.t, err)
	for rows.Next() {
		var id string
		must(app.t, rows.Scan(&id))
		ids = append(ids, id)
	}
	must(app.t, rows.Err())
	return ids
}

// repair calls afterFirstRead once, when the tables have been read for the first time.
func (app *team) repair(options charter.CompareOptions, afterFirstRead func() error) []charter.Difference {
	comparison, err := app.client.Compare(ctx, options, func(statement *charter.Statement) error {
		for _, user := range app.idsIn("readers") {
			must(app.t, statement.Add(teamReader(user)))
		}
		for _, id := range app.idsIn("private_docs") {
			must(app.t, statement.Add(privateDocument(id, "team")))
		}
		app.readCount++
		if app.readCount > 1 {
			return nil
		}
		return afterFirstRead()
	})
	must(app.t, err)
	return comparison.Differences
}

func (app *team) readersOf(id string) (users []string) {
	for _, user := range []string{"alice", "bob", "carol"} {
		row := charter.StoredRow{Object: "doc:" + id, Parent: "folder:team", Private: false}
		allowed, err := app.client.CanRow(ctx, user, read, row)
		must(app.t, err)
		if allowed {
			users = append(users, user)
		}
	}
	return users
}

func TestByDefaultARepairExposesNoPrivateRowAndBringsBackNoRole(t *testing.T) {
	app := newTeam(t)

	differences := app.repair(defaultRepairOfTeam, app.beginToAddSecretAndRemoveBob().Commit)

	expect(t, "the differences", differences, nil)
	expect(t, "the reads", app.readCount, 2)
	expect(t, "the readers of the secret", app.readersOf("secret"), nil)
	expect(t, "the readers of a plain row", app.readersOf("plain"), []string{"alice"})
}

func TestWithoutSpareTimeARepairUndoesTheTransaction(t *testing.T) {
	app := newTeam(t)

	app.repair(repairOfTeam(0), app.beginToAddSecretAndRemoveBob().Commit)

	expect(t, "the reads", app.readCount, 1)
	expect(t, "the readers of the secret", app.readersOf("secret"), []string{"alice", "bob"})
}

func TestAfterARollbackTheResultHasEachDifferenceOnce(t *testing.T) {
	app := newTeam(t)
	app.execute("INSERT INTO private_docs VALUES ('missing')")

	differences := app.repair(repairOfTeam(2), app.beginToAddSecretAndRemoveBob().Rollback)

	removal := charter.Change{Object: &charter.ObjectItem{Type: "doc", ExternalID: "secret"}, Remove: true}
	expect(t, "the differences", differences, []charter.Difference{
		{Outcome: charter.Created, Change: teamReader("bob")},
		{Outcome: charter.Created, Change: privateDocument("missing", "team")},
		{Outcome: charter.Removed, Change: removal},
	})
	expect(t, "the reads", app.readCount, 2)
	expect(t, "the readers of a plain row", app.readersOf("plain"), []string{"alice", "bob"})
}

func TestRepairThatOnlyTakesAccessAwayReadsOnce(t *testing.T) {
	app := newTeam(t)
	apply(t, app.client, teamReader("carol"))
	app.execute("INSERT INTO private_docs VALUES ('missing')")

	app.repair(defaultRepairOfTeam, func() error { return nil })

	expect(t, "the reads", app.readCount, 1)
	expect(t, "the readers of a plain row", app.readersOf("plain"), []string{"alice", "bob"})
	expect(t, "the readers of the missing row", app.readersOf("missing"), nil)
}

func TestItemsThatAreUsedUpAtTheSecondReadRemoveNothing(t *testing.T) {
	app := newTeam(t)
	must(t, app.beginToAddSecretAndRemoveBob().Rollback())
	items := []charter.Change{teamReader("alice"), teamReader("bob")}
	options := repairOfTeam(2)
	options.AllowEmpty = true

	_, err := app.client.Compare(ctx, options, func(statement *charter.Statement) error {
		defer func() { items = nil }()
		return statement.Add(items...)
	})

	expect(t, "the failure", codeOf(t, err), "empty")
	expect(t, "the readers of a plain row", app.readersOf("plain"), []string{"alice"})
}

func TestContextEndsTheWaitOfARepair(t *testing.T) {
	app := newTeam(t)
	must(t, app.beginToAddSecretAndRemoveBob().Rollback())
	limited, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	_, err := app.client.Compare(limited, repairOfTeam(300), func(statement *charter.Statement) error {
		return statement.Add(teamReader("alice"))
	})

	expect(t, "the context's error", errors.Is(err, context.DeadlineExceeded), true)
}

func TestSpareTimeIsAtMost300Seconds(t *testing.T) {
	client := startServer(t).Client
	for _, seconds := range []int{-1, 301} {
		_, err := client.Compare(ctx, repairOfTeam(seconds), func(*charter.Statement) error { return nil })
		expect(t, "the failure", codeOf(t, err), "invalid_argument")
	}
}
