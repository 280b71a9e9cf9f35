package charter

import (
	"encoding/json"
	"fmt"
	"regexp"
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
			{names: []string{"uuid"}, printed: printedUUID, prefixed: prefixedUUID},
			{names: []string{"bigint", "integer", "smallint"}, printed: printedInteger, prefixed: prefixedInteger},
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
		valueTypes: []valueType{{names: []string{"integer"}, printed: printedInteger, prefixed: prefixedInteger}},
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
	// prefixed matches a value of the type with a word in front.
	prefixed *regexp.Regexp
}

// keyList is a list of a filter.
type keyList struct {
	keys []string
	// In a list that hides rows, `007` also stands for the row 7, in case it was meant for that row.
	hides bool
}

const (
	wrongType = "'the id column of a Charter filter must be text, an integer or a UUID, and not '"
	misfit    = "'a Charter filter denies an id that does not fit its column of the type '"
	remedy    = "'. The list could show a private row. Tell Charter each id as the database prints it, and delete an " +
		"object that is no row of this table, or give it another type'"
)

// Columns are compared as text and byte by byte, as Charter compares keys. So a key that a column can't hold
// matches no row.
func (f *Filter) condition(columns Columns, sql syntax) (Condition, error) {
	if f == nil {
		return Condition{}, invalidArgument("filter", "is nil: handle the error that came with it")
	}
	if err := columns.check(f); err != nil {
		return Condition{}, err
	}
	lists := []keyList{{keys: f.Allow}}
	for _, parent := range columns.parents() {
		lists = append(lists, keyList{keys: f.parentsByType()[parent.Type]})
	}
	lists = append(lists, keyList{keys: f.Deny, hides: true})

	var args []any
	for _, list := range lists {
		parameter, err := list.parameter()
		if err != nil {
			return Condition{}, invalidArgument("filter", "can't be written as JSON: "+err.Error())
		}
		args = append(args, string(parameter))
	}
	alternatives := append([]string{truth(f.All)}, f.refusalOfMisfits(columns, sql)...)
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

// refusalOfMisfits returns an alternative that fails the query if a denied key could miss its row, and is otherwise
// false. The database can't leave a row out without evaluating it.
func (f *Filter) refusalOfMisfits(columns Columns, sql syntax) []string {
	var unfit []string
	for _, candidate := range sql.valueTypes {
		if f.deniesMisfit(columns, candidate) {
			unfit = append(unfit, candidate.names...)
		}
	}
	if len(unfit) == 0 {
		return nil
	}
	columnType := fmt.Sprintf(sql.typeOf, columns.ID)
	failure := fmt.Sprintf(sql.failure, misfit+" || "+columnType+" || "+remedy)
	names := strings.Join(unfit, "', '")
	return []string{fmt.Sprintf("CASE WHEN %s IN ('%s') THEN %s END IS NOT NULL", columnType, names, failure)}
}

// deniesMisfit reports whether a denied key may be meant for a row, although an id column of this type can't hold it
// and so can't hide that row. That is a value with a prefix, such as `doc-7`. It is also any other key, such as
// `readme`, unless the columns have Folder: there, programs rely on such a key being left out.
func (f *Filter) deniesMisfit(columns Columns, idType valueType) bool {
	isStrict := columns.Folder == ""
	// These folders are no rows of the application's database, so no column needs to hold their keys.
	roots := setOf([]string{f.ApplicationFolder, columns.RootedAt})
	for _, key := range f.Deny {
		if idType.printed(key) != "" || roots[key] {
			continue
		}
		if isStrict || idType.prefixed.MatchString(key) {
			return true
		}
	}
	return false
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
