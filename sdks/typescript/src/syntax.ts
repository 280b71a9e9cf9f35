// The SQL of a condition that differs between the databases. `{}` stands for a column, or for a list's parameter.

import type { ColumnType, Database } from "./parameters.js";
import type { KeyType } from "./spellings.js";

/** How a column of one type is compared with keys. */
export interface Comparison {
  /** The column in a form that an index has. */
  indexed: string;
  /** Follows `indexed`, and finds the keys of a list by the index. */
  isFound: string;
  /** The column in a form that equals only the key that Charter has for it, whatever its collation. */
  exact: string;
  /** The same for the exceptions, where it differs. */
  denied?: string;
  /** The subquery with the keys of a list. */
  rows: string;
  /** Hides a row whose id no denied key could equal, such as a UUID in bytes. PostgreSQL refuses such a column. */
  hasItsType?: string;
}

/** How a query finds out the type of an id. */
export interface Inspection {
  typeOf: string;
  /** The types that keep a key as it is written. */
  textTypes: string[];
  /** The types that `printedForms` knows. */
  valueTypes: { keyType: KeyType; names: string[] }[];
  /** Fails the query with the message `{}`. SQL has no expression for that, so this misuses the message as a value. */
  failure: string;
}

// Every driver can bind a text. PostgreSQL splits it once, while it plans, but would parse an array in each row.
const POSTGRESQL_TEXTS = "string_to_array(CAST({} AS text), chr(10))";

function onPostgresql(array: string, indexed: string, exact: string): Comparison {
  // The inner SELECT hides the length. PostgreSQL would search a very long list again for each row.
  return { indexed, isFound: `= ANY(${array})`, exact, rows: `(SELECT unnest((SELECT ${array})))` };
}

const SQLITE_ROWS = "(SELECT value FROM json_each({}))";
const ON_SQLITE = { indexed: "{}", isFound: `IN ${SQLITE_ROWS}`, rows: SQLITE_ROWS };
const SQLITE_TEXT = "CAST({} AS text) COLLATE BINARY";

const MYSQL_ROWS = "(SELECT k FROM JSON_TABLE({}, '$[*]' COLUMNS (k VARBINARY(256) PATH '$')) AS charter_keys)";
const ON_MYSQL = { indexed: "{}", isFound: "IN ({})", rows: MYSQL_ROWS };

export const COMPARISONS: Record<Database, Partial<Record<ColumnType, Comparison>>> = {
  // PostgreSQL drops a cast to the type that the column has.
  postgresql: {
    // The collation also makes PostgreSQL refuse a column of integers that is taken for text.
    text: onPostgresql(POSTGRESQL_TEXTS, "CAST({} AS text)", 'CAST({} COLLATE "C" AS text)'),
    bigint: onPostgresql(`CAST(${POSTGRESQL_TEXTS} AS bigint[])`, "{}", "{}"),
    uuid: onPostgresql(`CAST(${POSTGRESQL_TEXTS} AS uuid[])`, "CAST({} AS uuid)", "CAST({} AS uuid)"),
    unstated: onPostgresql(POSTGRESQL_TEXTS, "CAST({} AS text)", 'CAST({} AS text) COLLATE "C"'),
  },
  sqlite: {
    text: {
      ...ON_SQLITE,
      exact: SQLITE_TEXT,
      // Without the cast, `007` still hides the row 7 of a column that has integers.
      denied: "{} COLLATE BINARY",
      hasItsType: "typeof({}) IN ('text', 'integer')",
    },
    // The plus keeps SQLite from using an index for a long list, because it takes each list for a short one.
    bigint: { ...ON_SQLITE, exact: "+{}", hasItsType: "typeof({}) = 'integer'" },
    uuid: { ...ON_SQLITE, exact: "+{} COLLATE NOCASE", hasItsType: "typeof({}) = 'text' AND length({}) IN (32, 36)" },
    unstated: { ...ON_SQLITE, exact: SQLITE_TEXT },
  },
  mysql: {
    text: { ...ON_MYSQL, exact: "CAST(CONVERT({} USING utf8mb4) AS BINARY)", hasItsType: "CHARSET({}) <> 'binary'" },
    bigint: {
      ...ON_MYSQL,
      // As a number, the text `7th` would equal the key 7.
      exact: "CAST({} AS BINARY)",
      hasItsType: "CAST({} AS BINARY) = CAST(CAST({} AS SIGNED) AS BINARY)",
    },
    uuid: {
      ...ON_MYSQL,
      exact: "CAST(LOWER(REPLACE(CONVERT({} USING utf8mb4), '-', '')) AS BINARY)",
      hasItsType: "CHAR_LENGTH(REPLACE({}, '-', '')) = 32",
    },
  },
};

export const INSPECTIONS: Partial<Record<Database, Inspection>> = {
  postgresql: {
    // COALESCE turns a domain into its base type.
    typeOf: "CAST(pg_typeof(COALESCE({}, NULL)) AS text)",
    textTypes: ["text", "character varying", "character", "citext"],
    valueTypes: [
      { keyType: "uuid", names: ["uuid"] },
      { keyType: "bigint", names: ["bigint", "integer", "smallint"] },
    ],
    failure: "CAST(CAST({} AS integer) AS text)",
  },
  sqlite: {
    typeOf: "typeof({})",
    textTypes: ["text", "null"],
    valueTypes: [{ keyType: "bigint", names: ["integer"] }],
    failure: "json_extract('[]', {})",
  },
};
