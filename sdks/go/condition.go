package charter

import "fmt"

// Condition is a filter in SQL.
type Condition struct {
	// SQL is in parentheses, so that it can be joined with AND.
	SQL string
	// Args has the values of its parameters.
	Args []any
}

// Dialect is a database that a filter can be written for.
type Dialect string

// MySQL also stands for MariaDB.
const (
	PostgreSQL Dialect = "postgresql"
	SQLite     Dialect = "sqlite"
	MySQL      Dialect = "mysql"
)

// Where returns the filter as a condition whose parameters are question marks. GORM takes that form on every database.
// The number of parameters depends on the filter.
func (f *Filter) Where(dialect Dialect, columns Columns) (Condition, error) {
	w, err := newWriter(f, dialect, columns)
	if err != nil {
		return Condition{}, err
	}
	var args []any
	w.bind = func(_ int, value string) string {
		args = append(args, value)
		return "?"
	}
	sql := w.condition()
	return Condition{SQL: sql, Args: args}, nil
}

// PostgreSQL returns the filter as a condition whose parameters are numbered from firstParameter. It has two
// parameters, and one more for each parent's column.
func (f *Filter) PostgreSQL(columns Columns, firstParameter int) (Condition, error) {
	if firstParameter < 1 {
		return Condition{}, invalidArgument("firstParameter", "must be at least 1")
	}
	w, err := newWriter(f, PostgreSQL, columns)
	if err != nil {
		return Condition{}, err
	}
	args := make([]any, w.deny.place+1)
	w.bind = func(place int, value string) string {
		args[place] = value
		return fmt.Sprint("$", firstParameter+place)
	}
	return Condition{SQL: w.condition(), Args: args}, nil
}

// SQLite is Where for SQLite.
func (f *Filter) SQLite(columns Columns) (Condition, error) { return f.Where(SQLite, columns) }
