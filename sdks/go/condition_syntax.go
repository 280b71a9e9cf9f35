package charter

import (
	"fmt"
	"strings"
)

// template is SQL in which `{}` stands for a column, or for a list's parameter.
type template string

func (t template) around(sql string) string { return strings.ReplaceAll(string(t), "{}", sql) }

const (
	wrongKeyMessage  = "a key column of a Charter filter does not have its stated type"
	wrongFlagMessage = "the private column of a Charter filter is not a boolean"

	// Every driver can bind a text. PostgreSQL splits it once, while it plans, but would parse an array in each row.
	postgresqlTexts template = "string_to_array(CAST({} AS text), chr(10))"

	sqliteNoText = "likelihood({} < '', 0.000001) OR likelihood({} >= x'', 0.000001)"

	// With this mode, MySQL returns a column of the type char(n) with spaces at its end.
	mysqlPads = "FIND_IN_SET('PAD_CHAR_TO_FULL_LENGTH', @@sql_mode) > 0"
	// MariaDB would compare a column of decimals with a text as floating numbers, and so miss a long key.
	mysqlDecimal template = "CAST({} AS DECIMAL(65, 10))"
	// A column of bytes would make the result bytes too, for which MySQL refuses the collation.
	mysqlText = "CONCAT({}, CONVERT('' USING utf8mb4)) COLLATE utf8mb4_bin"
	// Only a number takes on this rare character set, so MySQL refuses the collation for a column of text or bytes.
	mysqlNumber = "CONCAT({}, _geostd8'') COLLATE geostd8_bin"
)

// syntax is the SQL of a condition that differs between the databases.
type syntax struct {
	// exactForms has a column in the form in which it equals only the key that Charter has for it, whatever its
	// collation.
	exactForms map[KeyType]template
	// rows is the subquery with the keys of a list. On PostgreSQL, it takes an array.
	rows template
	// wrongKeys are true for a value that does not have the stated type, in a column that the database does not refuse.
	wrongKeys map[KeyType]template
	// wrongFlag is the same for the column Private. PostgreSQL itself refuses any other type than boolean.
	wrongFlag template
	// otherTypes find the values that do not have the stated type by an index.
	otherTypes map[KeyType]template
	// refusal fails the query if `{}` is true, and is false otherwise. SQL has no expression for that, so it provokes
	// an error that quotes the message `%s`: a text that is no number, a text that is no path, or too large a sum.
	refusal string
}

var syntaxes = map[Dialect]syntax{
	PostgreSQL: {
		exactForms: map[KeyType]template{
			// The collation also makes PostgreSQL refuse a column of another type that is stated to be text.
			Text:    `CAST({} COLLATE "C" AS text)`,
			Integer: "CAST({} AS text)",
			UUID:    "CAST({} AS uuid)",
		},
		// The inner SELECT hides the length. PostgreSQL would search a very long list again for each row.
		rows:      "(SELECT unnest((SELECT {})))",
		wrongKeys: map[KeyType]template{Integer: "scale({}) > 0"},
		refusal:   "CAST(CASE WHEN {} THEN '%s' END AS integer) IS NOT NULL",
	},
	SQLite: {
		// The plus keeps SQLite from using an index for a long list, because it takes each list for a short one.
		exactForms: map[KeyType]template{Text: "+{} COLLATE BINARY", Integer: "+{}", UUID: "+{} COLLATE NOCASE"},
		rows:       "(SELECT value FROM json_each({}))",
		wrongKeys: map[KeyType]template{
			Text:    "typeof({}) NOT IN ('text', 'null')",
			Integer: "typeof({}) NOT IN ('integer', 'null')",
			UUID:    "typeof({}) NOT IN ('text', 'null') OR length(replace({}, '-', '')) <> 32",
		},
		wrongFlag: "+{} NOT IN (0, 1)",
		// SQLite sorts numbers before texts, and texts before bytes.
		otherTypes: map[KeyType]template{
			Text:    sqliteNoText,
			Integer: "likelihood({} >= '', 0.000001)",
			UUID:    sqliteNoText,
		},
		refusal: "json_extract('[]', CASE WHEN {} THEN '%s' END) IS NOT NULL",
	},
	MySQL: {
		exactForms: map[KeyType]template{
			Text:    "CAST(" + mysqlText + " AS BINARY)",
			Integer: "CAST(" + mysqlNumber + " AS BINARY)",
			UUID:    "CAST(LOWER(REPLACE(" + mysqlText + ", '-', '')) AS BINARY)",
		},
		rows: "(SELECT k FROM JSON_TABLE({}, '$[*]' COLUMNS (k VARBINARY(256) PATH '$')) AS charter_keys)",
		wrongKeys: map[KeyType]template{
			Text:    "CHARSET({}) = 'binary' OR " + mysqlPads + " AND ASCII(RIGHT({}, 1)) = 32",
			Integer: "CAST({} AS BINARY) <> CAST(CAST({} AS DECIMAL(65)) AS BINARY)",
			UUID:    "CHAR_LENGTH(REPLACE({}, '-', '')) <> 32",
		},
		wrongFlag: "HEX({}) NOT IN ('0', '1')",
		refusal:   "LENGTH('%s') * CASE WHEN {} THEN 1 END + ~0 IS NOT NULL",
	},
}

func (s syntax) refuse(fault, message string) string {
	return template(fmt.Sprintf(s.refusal, message)).around(fault)
}

func postgresqlArray(placeholder, element string) string {
	texts := postgresqlTexts.around(placeholder)
	if element == "text" {
		return texts
	}
	return "CAST(" + texts + " AS " + element + "[])"
}
