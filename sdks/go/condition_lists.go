package charter

import (
	"fmt"
	"strings"
)

// keyList is a list of a filter, with the column that it is compared with.
type keyList struct {
	// Allow has the place 0. The parents follow, and then Deny.
	place   int
	column  string
	keyType KeyType
	keys    []string
}

func newKeyList(dialect Dialect, place int, column string, keyType KeyType, keys []string) (keyList, error) {
	if _, isKnown := syntaxes[dialect].exactForms[keyType]; !isKnown {
		const fault = "must have the type of each column in IDType and KeyTypes: Text, Integer or UUID"
		return keyList{}, invalidArgument("columns", fault)
	}
	for _, key := range keys {
		if strings.Contains(key, "\n") {
			return keyList{}, invalidArgument("filter", "has a key with a line break")
		}
		if keyType == Text && dialect != SQLite && strings.HasSuffix(key, " ") {
			return keyList{}, invalidArgument("filter", "has the key `"+key+"`, which ends with a space and so would "+
				"miss its row in a column of the type char(n). Tell Charter each id without spaces at its end")
		}
		// A column of text may print a UUID in any spelling, so the row of such a key would be missing from the list.
		if keyType == UUID && printedUUID(key) != "" && printedUUID(key) != key {
			const remedy = "Tell Charter each UUID in lower case with hyphens"
			return keyList{}, invalidArgument("filter", "has the key `"+key+"`. "+remedy)
		}
	}
	return keyList{place: place, column: column, keyType: keyType, keys: keys}, nil
}

// parameter returns the keys as the text for one placeholder: a line for each key on PostgreSQL, and otherwise JSON.
func (l keyList) parameter(dialect Dialect, isNarrowing bool) string {
	// On PostgreSQL, both parts of a condition share a parameter.
	if dialect == PostgreSQL {
		return strings.Join(l.soughtForms(dialect), "\n")
	}
	formsOf := l.exactForms
	if isNarrowing {
		formsOf = l.soughtForms
	}
	var values []string
	for _, form := range formsOf(dialect) {
		if dialect == SQLite && l.keyType == Integer && isInt64(form) {
			values = append(values, form)
		} else {
			values = append(values, jsonString(form))
		}
	}
	return "[" + strings.Join(values, ",") + "]"
}

// soughtForms returns what the narrowing part looks for. That includes keys which only a column of another type could
// hold.
func (l keyList) soughtForms(dialect Dialect) []string {
	switch {
	case l.keyType == Text:
		return l.keys
	case l.keyType == Integer:
		return l.keysThat(numberPattern.MatchString)
	case dialect == PostgreSQL:
		return l.fitting()
	}
	// A column of text may have a UUID without hyphens, or in upper case.
	uuids := l.fitting()
	digits := asDigits(uuids)
	forms := append(append([]string{}, l.keys...), digits...)
	for _, form := range append(uuids, digits...) {
		forms = append(forms, strings.ToUpper(form))
	}
	return forms
}

func (l keyList) exactForms(dialect Dialect) []string {
	forms := l.fitting()
	switch {
	case l.keyType != UUID:
		return forms
	case dialect == MySQL:
		return asDigits(forms)
	}
	return append(forms, asDigits(forms)...)
}

// fitting leaves out the keys that no row can have, such as the folder `acme` beside a column of integers.
func (l keyList) fitting() []string {
	return l.keysThat(func(key string) bool { return key != "" && l.keyType.printed(key) == key })
}

// needsNumeric says whether the list has a number for which PostgreSQL needs the type `numeric`.
func (l keyList) needsNumeric() bool {
	isNumeric := func(key string) bool { return numberPattern.MatchString(key) && !isInt64(key) }
	return l.keyType == Integer && len(l.keysThat(isNumeric)) > 0
}

func (l keyList) keysThat(matches func(key string) bool) (keys []string) {
	for _, key := range l.keys {
		if matches(key) {
			keys = append(keys, key)
		}
	}
	return keys
}

func asDigits(uuids []string) (digits []string) {
	for _, uuid := range uuids {
		digits = append(digits, strings.ReplaceAll(uuid, "-", ""))
	}
	return digits
}

// The package json would also escape `<` and `&`, so the parameter would differ from that of the other SDKs.
func jsonString(text string) string {
	escaped := make([]byte, 0, len(text))
	for _, character := range []byte(text) {
		switch {
		case character == '"' || character == '\\':
			escaped = append(escaped, '\\', character)
		case character < ' ':
			escaped = fmt.Appendf(escaped, `\u%04x`, character)
		default:
			escaped = append(escaped, character)
		}
	}
	return `"` + string(escaped) + `"`
}
