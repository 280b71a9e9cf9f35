package charter

import (
	"fmt"
	"strings"
)

// keyList is a list of a filter, with only the keys that its column can hold.
type keyList struct {
	// Allow has the place 0. The parents follow, and then Deny.
	place   int
	column  string
	keyType KeyType
	keys    []string
	comparing
}

func newKeyList(dialect Dialect, place int, column string, keyType KeyType, keys []string) (keyList, error) {
	syntax, isKnown := comparingByType[dialect][keyType]
	if !isKnown {
		const fault = "must have the type of each column in IDType and KeyTypes: Text, Integer or UUID"
		return keyList{}, invalidArgument("columns", fault)
	}
	list := keyList{place: place, column: column, keyType: keyType, comparing: syntax}
	for _, key := range keys {
		if strings.Contains(key, "\n") {
			return keyList{}, invalidArgument("filter", "has a key with a line break")
		}
		if key != "" && keyType.printed(key) == key {
			list.keys = append(list.keys, key)
		}
	}
	return list, nil
}

// asPrinted lets the exception `007` hide the row 7, in case it was meant for that row.
func asPrinted(keys []string, keyType KeyType) (printed []string) {
	for _, key := range keys {
		printed = append(printed, keyType.printed(key))
	}
	return printed
}

// withPrefixes returns the exceptions for an id of an unstated type. `007` hides the row 7 only in a column of
// integers. So each key is sent once for text and once as a value, and the database picks by a prefix.
func withPrefixes(keys []string) (prefixed []string) {
	for _, key := range keys {
		prefixed = append(prefixed, "text:"+key)
		for _, form := range printedForms(key) {
			prefixed = append(prefixed, "value:"+form)
		}
	}
	return prefixed
}

// parameter returns the keys as the text for one placeholder: a line for each key on PostgreSQL, and otherwise JSON.
func (l keyList) parameter(dialect Dialect, isNarrowing bool) string {
	switch {
	case dialect == PostgreSQL:
		return strings.Join(l.keys, "\n")
	case dialect == MySQL && l.keyType == UUID:
		return jsonArray(asDigits(l.keys), nil)
	case dialect == MySQL:
		return jsonArray(l.keys, nil)
	case l.keyType == UUID && isNarrowing:
		return jsonArray(l.storedForms(), nil)
	case l.keyType == UUID:
		return jsonArray(withAndWithoutHyphens(l.keys), nil)
	case l.keyType == Integer:
		return jsonArray(nil, l.keys)
	}
	// A column without a type may hold a text key as an integer, and then doesn't convert a text.
	var integers []string
	for _, key := range l.keys {
		if printedInteger(key) == key {
			integers = append(integers, key)
		}
	}
	return jsonArray(l.keys, integers)
}

// storedForms returns what a column of text may have for the keys. Some libraries store a UUID without hyphens.
func (l keyList) storedForms() []string {
	if l.keyType != UUID {
		return l.keys
	}
	forms := withAndWithoutHyphens(l.keys)
	for _, form := range withAndWithoutHyphens(l.keys) {
		forms = append(forms, strings.ToUpper(form))
	}
	return forms
}

func withAndWithoutHyphens(uuids []string) []string {
	return append(append([]string{}, uuids...), asDigits(uuids)...)
}

func asDigits(uuids []string) (digits []string) {
	for _, uuid := range uuids {
		digits = append(digits, strings.ReplaceAll(uuid, "-", ""))
	}
	return digits
}

func jsonArray(texts, integers []string) string {
	var values []string
	for _, text := range texts {
		values = append(values, jsonString(text))
	}
	return "[" + strings.Join(append(values, integers...), ",") + "]"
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
