package charter

import "strings"

// With more keys, a page is found sooner by reading the table in its order, and planning the query takes too long.
const narrowingKeysMax = 1000

// writer writes a filter's condition. All SDKs write the same text, which sdks/cases/conditions.json holds.
//
// A condition has two parts. The exact part decides about each row, but no database can use an index for it. So a
// filter with few keys also gets a narrowing part, which compares the bare columns with the same keys and so finds the
// user's rows by the indexes. A collation may let that part find further rows, which the exact part then refuses.
//
// A column may not have its stated type. The exact part fails the query at such a row, so the narrowing part must find
// that row too.
type writer struct {
	filter      *Filter
	dialect     Dialect
	syntax      syntax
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
	syntax, isKnown := syntaxes[dialect]
	if !isKnown {
		return nil, invalidArgument("dialect", "must be PostgreSQL, SQLite or MySQL")
	}
	if err := columns.check(filter); err != nil {
		return nil, err
	}
	w := &writer{filter: filter, dialect: dialect, syntax: syntax, columns: columns, top: filter.Top}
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
	exceptions, err := columns.exceptions(filter)
	if err != nil {
		return nil, err
	}
	w.deny, err = newKeyList(dialect, 1+len(w.parents), columns.ID, columns.IDType, exceptions)
	return w, err
}

func (w *writer) condition() string {
	selectsAnyRow := w.filter.All || (w.top && len(w.parents) == 0)
	keyCount := len(w.allow.keys)
	for _, list := range w.parents {
		keyCount += len(list.keys)
	}
	if selectsAnyRow || keyCount > narrowingKeysMax {
		return w.exact()
	}
	narrowing := w.narrowing()
	return "(" + narrowing + " AND " + w.exact() + ")"
}

// selecting returns Allow and the parents.
func (w *writer) selecting() []keyList { return append([]keyList{w.allow}, w.parents...) }

func (w *writer) narrowing() string {
	var alternatives []string
	nearerAreNull := ""
	hasTexts := false
	for _, list := range w.selecting() {
		if len(list.keys) > 0 {
			alternatives = append(alternatives, nearerAreNull+w.isFound(list))
			if otherTypes, canFind := w.syntax.otherTypes[list.keyType]; canFind {
				alternatives = append(alternatives, otherTypes.around(list.column))
			}
			hasTexts = hasTexts || list.keyType != Integer
		}
		if list.place > 0 {
			nearerAreNull += list.column + " IS NULL AND "
		}
	}
	if w.top {
		alternatives = append(alternatives, strings.TrimSuffix(nearerAreNull, " AND "))
	}
	if w.dialect == MySQL && hasTexts {
		alternatives = append(alternatives, mysqlPads)
	}
	if len(alternatives) == 0 {
		alternatives = append(alternatives, truth(false))
	}
	return "(" + strings.Join(alternatives, " OR ") + ")"
}

func (w *writer) isFound(list keyList) string {
	if w.dialect == MySQL {
		return list.column + " IN (" + w.bindEach(list) + ")"
	}
	keys := w.bind(list.place, list.parameter(w.dialect, true))
	if w.dialect == SQLite {
		return list.column + " IN " + w.syntax.rows.around(keys)
	}
	value, element := list.column, string(list.keyType)
	if list.keyType != Integer {
		// PostgreSQL drops a cast to the type that the column has. Some libraries keep a UUID as 32 characters.
		value = "CAST(" + value + " AS " + element + ")"
	}
	if list.needsNumeric() {
		element = "numeric"
	}
	return value + " = ANY(" + postgresqlArray(keys, element) + ")"
}

// bindEach is for MySQL, which uses an index only for keys that stand in the query one by one.
func (w *writer) bindEach(list keyList) string {
	var values []string
	for _, form := range list.soughtForms(w.dialect) {
		value := w.bind(list.place, form)
		if list.keyType == Integer {
			value = mysqlDecimal.around(value)
		}
		values = append(values, value)
	}
	// Without NULL, MySQL would put a single key in the place of the column in the exact part.
	return strings.Join(append(values, "NULL"), ", ")
}

// This part is never NULL, because NULL would hide a row from the negation too.
func (w *writer) exact() string {
	var alternatives []string
	if w.filter.All {
		alternatives = append(alternatives, truth(true))
	}
	alternatives = append(alternatives, w.refusals()...)
	alternatives = append(alternatives, w.comparison(w.allow, "IN"))
	alternatives = append(alternatives, w.inherits())
	return "(" + strings.Join(alternatives, " OR ") + ")"
}

// refusals returns alternatives that are false, or fail the query at a row with a value of the wrong type.
func (w *writer) refusals() (refusals []string) {
	var faults []string
	for _, list := range w.selecting() {
		if wrongKey, isNeeded := w.syntax.wrongKeys[list.keyType]; isNeeded {
			faults = append(faults, wrongKey.around(list.column))
		}
	}
	if len(faults) > 0 {
		refusals = append(refusals, w.syntax.refuse(strings.Join(faults, " OR "), wrongKeyMessage))
	}
	if w.columns.hasPrivate() && w.syntax.wrongFlag != "" {
		refusals = append(refusals, w.syntax.refuse(w.syntax.wrongFlag.around(w.columns.Private), wrongFlagMessage))
	}
	return refusals
}

func (w *writer) inherits() string {
	var parts []string
	if w.columns.hasPrivate() {
		parts = append(parts, w.columns.Private+" IS NOT TRUE")
	}
	parts = append(parts, w.parentAllows())
	parts = append(parts, w.comparison(w.deny, "NOT IN"))
	return "(" + strings.Join(parts, " AND ") + ")"
}

func (w *writer) parentAllows() string {
	if len(w.parents) == 0 {
		return truth(w.top)
	}
	text := "CASE"
	for _, list := range w.parents {
		text += " WHEN " + list.column + " IS NOT NULL THEN " + w.comparison(list, "IN")
	}
	return text + " ELSE " + truth(w.top) + " END"
}

func (w *writer) comparison(list keyList, operator string) string {
	keys := w.bind(list.place, list.parameter(w.dialect, false))
	if w.dialect == PostgreSQL && list.keyType == UUID {
		keys = postgresqlArray(keys, "uuid")
	} else if w.dialect == PostgreSQL {
		keys = postgresqlArray(keys, "text")
	}
	return w.syntax.exactForms[list.keyType].around(list.column) + " " + operator + " " + w.syntax.rows.around(keys)
}

func truth(value bool) string {
	if value {
		return "1 = 1"
	}
	return "1 = 0"
}
