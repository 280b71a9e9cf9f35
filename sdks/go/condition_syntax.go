package charter

import "strings"

// template is SQL in which `{}` stands for a column, or for a list's parameter.
type template string

func (t template) around(sql string) string { return strings.ReplaceAll(string(t), "{}", sql) }

// comparing says how a column of one type is compared with keys.
type comparing struct {
	// indexed is the column in a form that an index has.
	indexed template
	// isFound follows indexed, and finds the keys of a list by the index.
	isFound template
	// exact is the column in a form that equals only the key that Charter has for it, whatever its collation.
	exact template
	// rows is the subquery with the keys of a list.
	rows template
	// hasItsType hides a row whose id no denied key could equal, such as a UUID in bytes. PostgreSQL refuses such a
	// column.
	hasItsType template
}

// Every driver can bind a text. PostgreSQL splits it once, while it plans, but would parse an array in each row.
const postgresqlTexts = "string_to_array(CAST({} AS text), chr(10))"

func onPostgreSQL(array, indexed, exact template) comparing {
	// The inner SELECT hides the length. PostgreSQL would search a very long list again for each row.
	rows := "(SELECT unnest((SELECT " + array + ")))"
	return comparing{indexed: indexed, isFound: "= ANY(" + array + ")", exact: exact, rows: rows}
}

func onSQLite(exact, hasItsType template) comparing {
	const rows = "(SELECT value FROM json_each({}))"
	return comparing{indexed: "{}", isFound: "IN " + rows, exact: exact, rows: rows, hasItsType: hasItsType}
}

func onMySQL(exact, hasItsType template) comparing {
	const rows = "(SELECT k FROM JSON_TABLE({}, '$[*]' COLUMNS (k VARBINARY(256) PATH '$')) AS charter_keys)"
	return comparing{indexed: "{}", isFound: "IN ({})", exact: exact, rows: rows, hasItsType: hasItsType}
}

var comparingByType = map[Dialect]map[KeyType]comparing{
	// PostgreSQL drops a cast to the type that the column has.
	PostgreSQL: {
		// The collation also makes PostgreSQL refuse a column of integers that is taken for text.
		Text:     onPostgreSQL(postgresqlTexts, "CAST({} AS text)", `CAST({} COLLATE "C" AS text)`),
		Integer:  onPostgreSQL("CAST("+postgresqlTexts+" AS bigint[])", "{}", "{}"),
		UUID:     onPostgreSQL("CAST("+postgresqlTexts+" AS uuid[])", "CAST({} AS uuid)", "CAST({} AS uuid)"),
		unstated: onPostgreSQL(postgresqlTexts, "CAST({} AS text)", `CAST({} AS text) COLLATE "C"`),
	},
	SQLite: {
		Text: onSQLite("CAST({} AS text) COLLATE BINARY", "typeof({}) IN ('text', 'integer')"),
		// The plus keeps SQLite from using an index for a long list, because it takes each list for a short one.
		Integer:  onSQLite("+{}", "typeof({}) = 'integer'"),
		UUID:     onSQLite("+{} COLLATE NOCASE", "typeof({}) = 'text' AND length({}) IN (32, 36)"),
		unstated: onSQLite("CAST({} AS text) COLLATE BINARY", ""),
	},
	MySQL: {
		Text: onMySQL("CAST(CONVERT({} USING utf8mb4) AS BINARY)", "CHARSET({}) <> 'binary'"),
		// As a number, the text `7th` would equal the key 7.
		Integer: onMySQL("CAST({} AS BINARY)", "CAST({} AS BINARY) = CAST(CAST({} AS SIGNED) AS BINARY)"),
		UUID: onMySQL(
			"CAST(LOWER(REPLACE(CONVERT({} USING utf8mb4), '-', '')) AS BINARY)",
			"CHAR_LENGTH(REPLACE({}, '-', '')) = 32",
		),
	},
}

// inspection says how a query finds out the type of an id.
type inspection struct {
	typeOf template
	// textTypes keep a key as it is written.
	textTypes []string
	// valueTypes are those that printedForms knows.
	valueTypes []valueType
	// failure fails the query with a message. SQL has no expression for that, so it misuses the message as a value.
	failure template
}

type valueType struct {
	keyType KeyType
	names   []string
}

var inspections = map[Dialect]inspection{
	PostgreSQL: {
		// COALESCE turns a domain into its base type.
		typeOf:     "CAST(pg_typeof(COALESCE({}, NULL)) AS text)",
		textTypes:  []string{"text", "character varying", "character", "citext"},
		valueTypes: []valueType{{UUID, []string{"uuid"}}, {Integer, []string{"bigint", "integer", "smallint"}}},
		failure:    "CAST(CAST({} AS integer) AS text)",
	},
	SQLite: {
		typeOf:     "typeof({})",
		textTypes:  []string{"text", "null"},
		valueTypes: []valueType{{Integer, []string{"integer"}}},
		failure:    "json_extract('[]', {})",
	},
}

// prefixOf picks one of the prefixes of withPrefixes. With any other type, such as bytes, an exception could miss its
// row.
func (i inspection) prefixOf(id string) string {
	const wrongType = "'the id column of a Charter filter must be text, an integer or a UUID, and not '"
	idType := i.typeOf.around(id)
	text := "CASE " + idType
	for _, name := range i.textTypes {
		text += " WHEN '" + name + "' THEN 'text:'"
	}
	for _, candidate := range i.valueTypes {
		for _, name := range candidate.names {
			text += " WHEN '" + name + "' THEN 'value:'"
		}
	}
	return text + " ELSE " + i.failure.around(wrongType+" || "+idType) + " END"
}
