// Package gorm tests a condition inside a query of GORM. It is a module of its own, because GORM needs a recent Go.
package gorm

import (
	"fmt"
	"net/url"
	"os"
	"slices"
	"testing"

	"charter.example/charter"
	"gorm.io/driver/mysql"
	"gorm.io/driver/postgres"
	"gorm.io/gorm"
)

type Task struct {
	ID, ProjectID, Year int
	IsPrivate           bool
}

var tasks = []Task{
	{ID: 1, ProjectID: 1, Year: 2030},
	{ID: 2, ProjectID: 1, Year: 2030},
	{ID: 3, ProjectID: 1, Year: 2030, IsPrivate: true},
	{ID: 4, ProjectID: 2, Year: 2030},
	{ID: 5, ProjectID: 2, Year: 2030},
	{ID: 6, ProjectID: 1, Year: 2029},
	{ID: 7, ProjectID: 1, Year: 2030},
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func addressIn(t *testing.T, variable string) *url.URL {
	address, err := url.Parse(os.Getenv(variable))
	if err != nil || address.Host == "" {
		t.Fatal(variable, " names no server")
	}
	return address
}

func expectFiltered(t *testing.T, driver gorm.Dialector, dialect charter.Dialect) {
	filter := &charter.Filter{
		ContainerParents: map[string][]string{"project": {"1", "acme"}},
		Allow:            []string{"4"},
		Deny:             []string{"2"},
	}
	where, err := filter.Where(dialect, charter.Columns{
		ID:       "tasks.id",
		IDType:   charter.Integer,
		Parents:  []charter.ParentColumn{{Type: "project", Column: "tasks.project_id"}},
		KeyTypes: map[string]charter.KeyType{"project": charter.Integer},
		Private:  "tasks.is_private",
	})
	must(t, err)
	db, err := gorm.Open(driver)
	must(t, err)

	// A temporary table belongs to one connection.
	must(t, db.Transaction(func(tx *gorm.DB) error {
		const columns = "id integer, project_id integer, year integer, is_private boolean"
		must(t, tx.Exec("CREATE TEMPORARY TABLE tasks ("+columns+")").Error)
		must(t, tx.Create(tasks).Error)
		query := tx.Model(&Task{}).Where("year = ?", 2030).Where(where.SQL, where.Args...).Where("id <> ?", 7)
		var ids []int
		must(t, query.Order("id").Limit(50).Pluck("id", &ids).Error)
		if want := []int{1, 4}; !slices.Equal(ids, want) {
			t.Errorf("got %v, want %v", ids, want)
		}
		return nil
	}))
}

func TestConditionStandsBetweenOtherConditionsOnPostgreSQL(t *testing.T) {
	address := addressIn(t, "CHARTER_TEST_POSTGRES_URL").String()
	expectFiltered(t, postgres.Open(address), charter.PostgreSQL)
}

func TestConditionStandsBetweenOtherConditionsOnMySQLAndMariaDB(t *testing.T) {
	for _, variable := range []string{"CHARTER_TEST_MYSQL_URL", "CHARTER_TEST_MARIADB_URL"} {
		address := addressIn(t, variable)
		source := fmt.Sprintf("%s@tcp(%s)%s", address.User, address.Host, address.Path)
		expectFiltered(t, mysql.Open(source), charter.MySQL)
	}
}
