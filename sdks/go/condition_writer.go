package charter

import (
	"fmt"
	"strings"
)

const (
	// With more keys, a page is found sooner by reading the table in its order, and planning the query takes too long.
	narrowingKeysMax = 1000

	misfitRemedy = "The list could show a private row. Tell Charter each id as the database prints it, and delete an " +
		"object that is no row of this table, or give it another type"
)

// writer writes a filter's condition. All SDKs write the same text, which sdks/cases/conditions.json holds.
//
// A condition has two parts. The exact part decides about each row, but no database can use an index for it. So a
// filter with few keys also gets a narrowing part, which compares the bare columns with the same keys and so finds the
// user's rows by the indexes. A collation may let that part find further rows, which the exact part then refuses.
type writer struct {
	filter      *Filter
	dialect     Dialect
	columns     Columns
	top         bool
	allow, deny keyList
	parents     []keyList
	// bind returns the placeholder for a value of the list at a place. It is called in the order of the text.
	bind func(place int, value string) string
}

func newWriter(filter *Filter, dialect Dialect, columns Columns) (*writer, error) {
	if filter == nil {
		return nil, invalidArgument("filter", "is nil: handle the error that came with it")
	}
	if comparingByType[dialect] == nil {
		return nil, invalidArgument("dialect", "must be PostgreSQL, SQLite or MySQL")
	}
	if err := columns.check(filter); err != nil {
		return nil, err
	}
	if key, isFound := columns.firstMisfit(filter, columns.IDType); isFound {
		const cause = "denies the row `%s`, which does not fit its column of the type %s. %s"
		return nil, invalidArgument("filter", fmt.Sprintf(cause, key, columns.IDType, misfitRemedy))
	}
	w := &writer{filter: filter, dialect: dialect, columns: columns, top: filter.Top}
	if columns.RootedAt != "" {
		w.top = setOf(filter.Parents)[columns.RootedAt]
	}
	var err error
	if w.allow, err = newKeyList(dialect, 0, columns.ID, columns.IDType, filter.Allow); err != nil {
		return nil, err
	}
	for index, parent := range columns.parents() {
		keys := filter.parentsByType()[parent.Type]
		list, err := newKeyList(dialect, 1+index, parent.Column, columns.KeyTypes[parent.Type], keys)
		if err != nil {
			return nil, err
		}
		w.parents = append(w.parents, list)
	}
	exceptions := asPrinted(filter.Deny, columns.IDType)
	w.deny, err = newKeyList(dialect, 1+len(w.parents), columns.ID, columns.IDType, exceptions)
	return w, err
}

func (w *writer) condition() string {
	selectsAnyRow := w.filter.All || (w.top && len(w.parents) == 0)
	keyCount := len(w.allow.keys)
	for _, list := range w.parents {
		keyCount += len(list.keys)
	}
	// Such a filter selects no row, but the exact part must still get to refuse an exception that doesn't fit.
	hasOnlyExceptions := keyCount == 0 && !w.top && len(w.deny.keys) > 0
	if selectsAnyRow || hasOnlyExceptions || keyCount > narrowingKeysMax {
		return w.exact()
	}
	narrowing := w.narrowing()
	return "(" + narrowing + " AND " + w.exact() + ")"
}

func (w *writer) narrowing() string {
	var alternatives []string
	if len(w.allow.keys) > 0 {
		alternatives = append(alternatives, w.isFound(w.allow))
	}
	nearerAreNull := ""
	for _, list := range w.parents {
		if len(list.keys) > 0 {
			alternatives = append(alternatives, nearerAreNull+w.isFound(list))
		}
		nearerAreNull += list.column + " IS NULL AND "
	}
	if w.top {
		alternatives = append(alternatives, strings.TrimSuffix(nearerAreNull, " AND "))
	}
	if len(alternatives) == 0 {
		alternatives = append(alternatives, truth(false))
	}
	return "(" + strings.Join(alternatives, " OR ") + ")"
}

func (w *writer) isFound(list keyList) string {
	// MySQL uses an index only for keys that stand in the query one by one.
	values := list.storedForms()
	if w.dialect != MySQL {
		values = []string{list.parameter(w.dialect, true)}
	}
	var placeholders []string
	for _, value := range values {
		placeholders = append(placeholders, w.bind(list.place, value))
	}
	return list.indexed.around(list.column) + " " + list.isFound.around(strings.Join(placeholders, ", "))
}

// This part is never NULL, because NULL would hide a row from the negation too.
func (w *writer) exact() string {
	var alternatives []string
	if w.filter.All {
		alternatives = append(alternatives, truth(true))
	}
	alternatives = append(alternatives, w.refusalOfMisfits()...)
	alternatives = append(alternatives, w.isListed(w.allow))
	alternatives = append(alternatives, w.inherits())
	return "(" + strings.Join(alternatives, " OR ") + ")"
}

func (w *writer) inherits() string {
	var parts []string
	if w.columns.Private != "" {
		isNotPrivate := template("{} IS NOT TRUE")
		if w.dialect == SQLite {
			// A column of SQLite may hold a text such as `true`, which `IS TRUE` takes for false.
			isNotPrivate = "COALESCE({}, 0) = 0"
		}
		parts = append(parts, isNotPrivate.around(w.columns.Private))
	}
	if w.deny.hasItsType != "" {
		parts = append(parts, w.deny.hasItsType.around(w.deny.column))
	}
	parts = append(parts, w.parentAllows())
	parts = append(parts, w.isNoException())
	return "(" + strings.Join(parts, " AND ") + ")"
}

func (w *writer) parentAllows() string {
	if len(w.parents) == 0 {
		return truth(w.top)
	}
	text := "CASE"
	for _, list := range w.parents {
		text += " WHEN " + list.column + " IS NOT NULL THEN " + w.isListed(list)
	}
	return text + " ELSE " + truth(w.top) + " END"
}

func (w *writer) isListed(list keyList) string {
	return list.exact.around(list.column) + " IN " + w.rows(list)
}

func (w *writer) isNoException() string {
	list := w.deny
	id := list.exact.around(list.column)
	switch {
	case list.keyType == unstated:
		id = "(" + inspections[w.dialect].prefixOf(list.column) + " || " + id + ")"
		list.keys = withPrefixes(list.keys)
	case list.keyType == Text && w.dialect == SQLite:
		// Without the cast, `007` still hides the row 7 of a column that has integers.
		id = list.column + " COLLATE BINARY"
	}
	return id + " NOT IN " + w.rows(list)
}

func (w *writer) rows(list keyList) string {
	return list.rows.around(w.bind(list.place, list.parameter(w.dialect, false)))
}

// refusalOfMisfits returns an alternative that is false or fails, if the id may have a type with which an exception
// misses its row.
func (w *writer) refusalOfMisfits() []string {
	mayHaveAnotherType := w.deny.keyType == unstated || (w.deny.keyType == Text && w.dialect == SQLite)
	if !mayHaveAnotherType {
		return nil
	}
	inspection := inspections[w.dialect]
	var unfit []string
	for _, candidate := range inspection.valueTypes {
		if _, isFound := w.columns.firstMisfit(w.filter, candidate.keyType); isFound {
			unfit = append(unfit, candidate.names...)
		}
	}
	if len(unfit) == 0 {
		return nil
	}
	const cause = "'a Charter filter denies an id that does not fit its column of the type '"
	idType := inspection.typeOf.around(w.deny.column)
	failure := inspection.failure.around(cause + " || " + idType + " || '. " + misfitRemedy + "'")
	names := strings.Join(unfit, "', '")
	return []string{fmt.Sprintf("CASE WHEN %s IN ('%s') THEN %s END IS NOT NULL", idType, names, failure)}
}

func truth(value bool) string {
	if value {
		return "1 = 1"
	}
	return "1 = 0"
}
