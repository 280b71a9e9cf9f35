// The SQL of a condition that differs between the databases. `{}` stands for a column, or for a list's parameter.

import type { Dialect } from "./parameters.js";
import type { KeyType } from "./spellings.js";

export const WRONG_KEY = "a key column of a Charter filter does not have its stated type";
export const WRONG_FLAG = "the private column of a Charter filter is not a boolean";

/** With this mode, MySQL returns a column of the type `char(n)` with spaces at its end. */
export const MYSQL_PADS = "FIND_IN_SET('PAD_CHAR_TO_FULL_LENGTH', @@sql_mode) > 0";
/** MariaDB would compare a column of decimals with a text as floating numbers, and so miss a long key. */
export const MYSQL_DECIMAL = "CAST({} AS DECIMAL(65, 10))";
// A column of bytes would make the result bytes too, for which MySQL refuses the collation.
const MYSQL_TEXT = "CONCAT({}, CONVERT('' USING utf8mb4)) COLLATE utf8mb4_bin";
// Only a number takes on this rare character set, so MySQL refuses the collation for a column of text or bytes.
const MYSQL_NUMBER = "CONCAT({}, _geostd8'') COLLATE geostd8_bin";

/** A column in the form in which it equals only the key that Charter has for it, whatever its collation. */
export const EXACT_FORMS: Record<Dialect, Record<KeyType, string>> = {
  // The collation also makes PostgreSQL refuse a column of another type that is stated to be text.
  postgresql: { text: 'CAST({} COLLATE "C" AS text)', bigint: "CAST({} AS text)", uuid: "CAST({} AS uuid)" },
  // The plus keeps SQLite from using an index for a long list, because it takes each list for a short one.
  sqlite: { text: "+{} COLLATE BINARY", bigint: "+{}", uuid: "+{} COLLATE NOCASE" },
  mysql: {
    text: `CAST(${MYSQL_TEXT} AS BINARY)`,
    bigint: `CAST(${MYSQL_NUMBER} AS BINARY)`,
    uuid: `CAST(LOWER(REPLACE(${MYSQL_TEXT}, '-', '')) AS BINARY)`,
  },
};

/** These are true for a value that does not have the stated type, in a column that the database does not refuse. */
export const WRONG_KEYS: Record<Dialect, Partial<Record<KeyType, string>>> = {
  postgresql: { bigint: "scale({}) > 0" },
  sqlite: {
    text: "typeof({}) NOT IN ('text', 'null')",
    bigint: "typeof({}) NOT IN ('integer', 'null')",
    uuid: "typeof({}) NOT IN ('text', 'null') OR length(replace({}, '-', '')) <> 32",
  },
  mysql: {
    text: `CHARSET({}) = 'binary' OR ${MYSQL_PADS} AND ASCII(RIGHT({}, 1)) = 32`,
    bigint: "CAST({} AS BINARY) <> CAST(CAST({} AS DECIMAL(65)) AS BINARY)",
    uuid: "CHAR_LENGTH(REPLACE({}, '-', '')) <> 32",
  },
};

/** The same for the column `private`. PostgreSQL itself refuses any other type than `boolean`. */
export const WRONG_FLAGS: Partial<Record<Dialect, string>> = {
  sqlite: "+{} NOT IN (0, 1)",
  mysql: "HEX({}) NOT IN ('0', '1')",
};

const SQLITE_NO_TEXT = "likelihood({} < '', 0.000001) OR likelihood({} >= x'', 0.000001)";
/** SQLite sorts numbers before texts, and texts before bytes. So an index finds the values of the other types. */
export const SQLITE_OTHER_TYPES: Record<KeyType, string> = {
  text: SQLITE_NO_TEXT,
  bigint: "likelihood({} >= '', 0.000001)",
  uuid: SQLITE_NO_TEXT,
};

/**
 * These fail the query if `{}` is true, and are false otherwise. SQL has no expression for that, so they provoke an
 * error that quotes the message: a text that is no number, a text that is no path, and a sum that is too large.
 */
export const REFUSALS: Record<Dialect, (message: string) => string> = {
  postgresql: (message) => `CAST(CASE WHEN {} THEN '${message}' END AS integer) IS NOT NULL`,
  sqlite: (message) => `json_extract('[]', CASE WHEN {} THEN '${message}' END) IS NOT NULL`,
  mysql: (message) => `LENGTH('${message}') * CASE WHEN {} THEN 1 END + ~0 IS NOT NULL`,
};

/** The subquery with the keys of a list. On PostgreSQL, `{}` is an array. */
export const ROWS: Record<Dialect, string> = {
  // The inner SELECT hides the length. PostgreSQL would search a very long list again for each row.
  postgresql: "(SELECT unnest((SELECT {})))",
  sqlite: "(SELECT value FROM json_each({}))",
  mysql: "(SELECT k FROM JSON_TABLE({}, '$[*]' COLUMNS (k VARBINARY(256) PATH '$')) AS charter_keys)",
};

/** Every driver can bind a text. PostgreSQL splits it once, but would parse an array in each row. */
export const POSTGRESQL_TEXTS = "string_to_array(CAST({} AS text), chr(10))";
