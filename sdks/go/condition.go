package charter

import (
	"encoding/json"
	"fmt"
	"strings"
)

// Condition is a filter in SQL.
type Condition struct {
	// SQL is in parentheses, so that it can be joined with AND.
	SQL string
	// Args has the values of its parameters: two, and one more for each parent's column.
	Args []any
}

// PostgreSQL returns the filter as a condition whose parameters are numbered from firstParameter.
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
		typeOf:    "CAST(pg_typeof(COALESCE(%s, NULL)) AS text)",
		textTypes: []string{"text", "character varying", "character", "citext"},
		valueTypes: []valueType{
			{names: []string{"uuid"}, printed: printedUUID},
			{names: []string{"bigint", "integer", "smallint"}, printed: printedInteger},
		},
		failure: "CAST(CAST(%s AS integer) AS text)",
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
		valueTypes: []valueType{{names: []string{"integer"}, printed: printedInteger}},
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
	valueTypes []valueType
	// failure is a format that fails the query. SQL has no expression for that, so it misuses a message as a value.
	failure string
}

type valueType struct {
	names []string
	// printed returns a key as such a column prints it, or "" if the key is no value of the type.
	printed func(key string) string
}

// keyList is a list of a filter, with the column that it is compared with.
type keyList struct {
	column string
	keys   []string
	// In a list that hides rows, `007` also stands for the row 7, in case it was meant for that row.
	hides bool
}

const (
	wrongType = "'the id column of a Charter filter must be text, an integer or a UUID, and not '"
	misfit    = "'a Charter filter names an id that does not fit its column of the type '"
)

// Columns are compared as text and byte by byte, as Charter compares keys.
func (f *Filter) condition(columns Columns, sql syntax) (Condition, error) {
	if f == nil {
		return Condition{}, invalidArgument("filter", "is nil: handle the error that came with it")
	}
	if err := columns.check(f); err != nil {
		return Condition{}, err
	}
	lists := []keyList{{column: columns.ID, keys: f.Allow}}
	for _, parent := range columns.parents() {
		lists = append(lists, keyList{column: parent.Column, keys: f.parentsByType()[parent.Type]})
	}
	lists = append(lists, keyList{column: columns.ID, keys: f.Deny, hides: true})

	// These folders are no rows of the application's database, so no column needs to hold their keys.
	roots := setOf([]string{f.ApplicationFolder, columns.RootedAt})
	alternatives := []string{truth(f.All)}
	var args []any
	for _, list := range lists {
		parameter, err := list.parameter()
		if err != nil {
			return Condition{}, invalidArgument("filter", "can't be written as JSON: "+err.Error())
		}
		args = append(args, string(parameter))
		alternatives = append(alternatives, sql.refusalOfMisfits(list, roots)...)
	}
	id := asText(columns.ID)
	isException := sql.among(sql.prefixOf(columns.ID)+" || "+id, len(lists)-1)
	inherits := fmt.Sprintf("(%s AND NOT (%s))", f.parentAllows(columns, sql), isException)
	alternatives = append(alternatives, sql.among(id, 0), inherits)
	return Condition{SQL: "(" + strings.Join(alternatives, " OR ") + ")", Args: args}, nil
}

// The condition is never NULL, because NULL would hide a row from the negation too.
func (f *Filter) parentAllows(columns Columns, sql syntax) string {
	top := f.Top
	if columns.RootedAt != "" {
		top = setOf(f.Parents)[columns.RootedAt]
	}
	if len(columns.parents()) == 0 {
		return truth(top)
	}
	text := "CASE"
	for place, parent := range columns.parents() {
		text += fmt.Sprintf(" WHEN %s IS NOT NULL THEN %s", parent.Column, sql.among(asText(parent.Column), 1+place))
	}
	return text + " ELSE " + truth(top) + " END"
}

// refusalOfMisfits returns an alternative that fails the query if the column's type can't hold a key, and is otherwise
// false. The database can't leave a row out without evaluating it.
func (sql syntax) refusalOfMisfits(list keyList, roots map[string]bool) []string {
	var unfit []string
	for _, candidate := range sql.valueTypes {
		if !list.fits(candidate, roots) {
			unfit = append(unfit, candidate.names...)
		}
	}
	if len(unfit) == 0 {
		return nil
	}
	columnType := fmt.Sprintf(sql.typeOf, list.column)
	failure := fmt.Sprintf(sql.failure, misfit+" || "+columnType)
	names := strings.Join(unfit, "', '")
	return []string{fmt.Sprintf("CASE WHEN %s IN ('%s') THEN %s END IS NOT NULL", columnType, names, failure)}
}

func (list keyList) fits(columnType valueType, roots map[string]bool) bool {
	for _, key := range list.keys {
		printed := columnType.printed(key)
		isHeld := printed == key || (list.hides && printed != "")
		if !isHeld && !roots[key] {
			return false
		}
	}
	return true
}

func (list keyList) parameter() ([]byte, error) {
	keys := list.keys
	if list.hides {
		keys = withPrefixes(keys)
	}
	return json.Marshal(append([]string{}, keys...))
}

func asText(column string) string { return "CAST(" + column + " AS text)" }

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
	for _, candidate := range sql.valueTypes {
		for _, name := range candidate.names {
			text += fmt.Sprintf(" WHEN '%s' THEN 'value:'", name)
		}
	}
	return text + " ELSE " + fmt.Sprintf(sql.failure, wrongType+" || "+columnType) + " END"
}

func truth(value bool) string {
	if value {
		return "1 = 1"
	}
	return "1 = 0"
}
