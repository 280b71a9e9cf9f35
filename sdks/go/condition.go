package charter

import (
	"encoding/json"
	"fmt"
	"regexp"
)

// Columns names the columns with an object's id and with that of its folder, such as `docs.id` or `d."FolderId"`.
type Columns struct {
	ID     string
	Folder string
}

// Condition is a filter in SQL.
type Condition struct {
	// SQL is in parentheses, so that it can be joined with AND.
	SQL string
	// Args has the values of its three parameters.
	Args []any
}

// PostgreSQL returns the filter as a condition whose parameters are numbered from firstParameter: 1 gives $1 to $3.
func (f *Filter) PostgreSQL(columns Columns, firstParameter int) (Condition, error) {
	if firstParameter < 1 {
		return Condition{}, invalidArgument("firstParameter", "must be at least 1")
	}
	return f.condition(columns, syntax{
		among: func(text string, place int) string {
			list := fmt.Sprintf("jsonb_array_elements_text(CAST(CAST($%d AS text) AS jsonb))", firstParameter+place)
			return fmt.Sprintf(`(%s) COLLATE "C" IN (SELECT %s)`, text, list)
		},
		// COALESCE turns a domain into its base type.
		typeOf:     "CAST(pg_typeof(COALESCE(%s, NULL)) AS text)",
		textTypes:  []string{"text", "character varying", "character", "citext"},
		valueTypes: []string{"uuid", "bigint", "integer", "smallint"},
		failure:    "CAST(CAST(%s AS integer) AS text)",
	})
}

// SQLite returns the filter as a condition whose parameters are question marks.
func (f *Filter) SQLite(columns Columns) (Condition, error) {
	return f.condition(columns, syntax{
		among: func(text string, _ int) string {
			return fmt.Sprintf("(%s) COLLATE BINARY IN (SELECT value FROM json_each(?))", text)
		},
		typeOf:     "typeof(%s)",
		textTypes:  []string{"text", "null"},
		valueTypes: []string{"integer"},
		failure:    "json_extract('{}', %s)",
	})
}

type syntax struct {
	// among tests whether a text is in the list at a place. A list is one parameter of JSON, however long it is.
	among func(text string, place int) string
	// typeOf is a format for the name of a column's type.
	typeOf string
	// textTypes keep a key as it is written.
	textTypes []string
	// valueTypes are those that printedForms knows.
	valueTypes []string
	// failure is a format that fails the query. SQL has no expression for that, so it misuses a message as a value.
	failure string
}

const (
	namePattern = `([A-Za-z_][A-Za-z0-9_]*|"[^"\x00]+")`
	wrongType   = "'the id column of a Charter filter must be text, an integer or a UUID, and not '"
)

var columnPattern = regexp.MustCompile(`^` + namePattern + `(\.` + namePattern + `){0,2}$`)

// Columns are compared as text and byte by byte, as Charter compares keys, so a key that doesn't fit its column is no
// error. `007` is another object than `7`, and allows no row of an integer column. But it denies the row 7 there, in
// case it was meant for it.
func (f *Filter) condition(columns Columns, sql syntax) (Condition, error) {
	if f == nil {
		return Condition{}, invalidArgument("filter", "is nil: handle the error that came with it")
	}
	if !columnPattern.MatchString(columns.ID) || !columnPattern.MatchString(columns.Folder) {
		return Condition{}, invalidArgument("columns", "must name two columns, such as `docs.id`")
	}
	var args []any
	for _, keys := range [][]string{f.Allow, f.Parents, withPrefixes(f.Deny)} {
		list, err := json.Marshal(append([]string{}, keys...))
		if err != nil {
			return Condition{}, invalidArgument("filter", "can't be written as JSON: "+err.Error())
		}
		args = append(args, string(list))
	}
	id := fmt.Sprintf("CAST(%s AS text)", columns.ID)
	folder := fmt.Sprintf("CAST(%s AS text)", columns.Folder)
	// For a row without a folder the condition must be true or false. NULL would hide the row from a negation too.
	top := fmt.Sprintf("AND %s IS NOT NULL", columns.Folder)
	if f.Top {
		top = fmt.Sprintf("OR %s IS NULL", columns.Folder)
	}
	folderAllows := sql.among(folder, 1) + " " + top
	inherited := fmt.Sprintf("(%s) AND NOT (%s)", folderAllows, sql.among(sql.prefixOf(columns.ID)+" || "+id, 2))
	text := fmt.Sprintf("(%s OR %s OR (%s))", truth(f.All), sql.among(id, 0), inherited)
	return Condition{SQL: text, Args: args}, nil
}

// Only the database knows a column's type. So each exception is sent once for text and once as a value, and the
// database picks by a prefix.
func withPrefixes(keys []string) (prefixed []string) {
	for _, key := range keys {
		prefixed = append(prefixed, "text:"+key)
		for _, form := range printedForms(key) {
			prefixed = append(prefixed, "value:"+form)
		}
	}
	return prefixed
}

// With any other type, such as bytes, an exception could miss its row.
func (sql syntax) prefixOf(column string) string {
	columnType := fmt.Sprintf(sql.typeOf, column)
	text := "CASE " + columnType
	for _, name := range sql.textTypes {
		text += fmt.Sprintf(" WHEN '%s' THEN 'text:'", name)
	}
	for _, name := range sql.valueTypes {
		text += fmt.Sprintf(" WHEN '%s' THEN 'value:'", name)
	}
	return text + " ELSE " + fmt.Sprintf(sql.failure, wrongType+" || "+columnType) + " END"
}

func truth(value bool) string {
	if value {
		return "1 = 1"
	}
	return "1 = 0"
}
