// The one form of a filter in SQL, which the adapters for plain SQL and Drizzle fill in.
//
// Columns are compared as text and byte by byte, as Charter compares keys, so a key that doesn't fit its column is no
// error. `007` is another object than `7`, and allows no row of an integer column. But it denies the row 7 there, in
// case it was meant for it. Only the database knows the column's type. So each exception is sent once for text and once
// as a value, and the database picks by a prefix.

import { invalidArgument } from "./errors.js";
import { Filter } from "./filter.js";
import { printedForms } from "./spellings.js";

/** The databases that a filter can be written for. */
export type Dialect = "postgresql" | "sqlite";

/** A piece of SQL: text, a column of the application, or a parameter. */
export type Piece = string | { column: "id" | "folder" } | { parameter: string };

interface Syntax {
  collation: string;
  /** Selects the keys of a parameter. A list is one parameter of JSON, however long it is. */
  keysOf: (list: Piece) => Piece[];
  /** The name of the type of a row's id. */
  idType: Piece[];
  /** The types that keep a key as it is written. */
  textTypes: string[];
  /** The types that `printedForms` knows. */
  valueTypes: string[];
  /** Fails the query with a message. SQL has no expression for that, so this misuses the message as a value. */
  failure: (message: Piece[]) => Piece[];
}

const ID: Piece = { column: "id" };
const FOLDER: Piece = { column: "folder" };
const WRONG_TYPE = "'the id column of a Charter filter must be text, an integer or a UUID, and not '";

const DIALECTS: Record<Dialect, Syntax> = {
  postgresql: {
    collation: '"C"',
    // The cast to text keeps drivers from encoding the JSON a second time.
    keysOf: (list) => ["SELECT jsonb_array_elements_text(CAST(CAST(", list, " AS text) AS jsonb))"],
    // COALESCE turns a domain into its base type.
    idType: ["CAST(pg_typeof(COALESCE(", ID, ", NULL)) AS text)"],
    textTypes: ["text", "character varying", "character", "citext"],
    valueTypes: ["uuid", "bigint", "integer", "smallint"],
    failure: (message) => ["CAST(CAST(", ...message, " AS integer) AS text)"],
  },
  sqlite: {
    collation: "BINARY",
    keysOf: (list) => ["SELECT value FROM json_each(", list, ")"],
    idType: ["typeof(", ID, ")"],
    textTypes: ["text", "null"],
    valueTypes: ["integer"],
    failure: (message) => ["json_extract('{}', ", ...message, ")"],
  },
};

export function conditionOf(filter: Filter, dialect: Dialect): Piece[] {
  if (!(filter instanceof Filter)) throw invalidArgument("filter", "must be the result of `await charter.filter(…)`");
  if (!Object.hasOwn(DIALECTS, dialect)) throw invalidArgument("dialect", "must be `postgresql` or `sqlite`");
  const syntax = DIALECTS[dialect];
  const truth = (value: boolean) => (value ? "1 = 1" : "1 = 0");
  const asText = (column: Piece) => ["CAST(", column, " AS text)"];
  const among = (text: Piece[], keys: readonly string[]): Piece[] => [
    "(",
    ...text,
    `) COLLATE ${syntax.collation} IN (`,
    ...syntax.keysOf({ parameter: JSON.stringify(keys) }),
    ")",
  ];
  const exceptions = filter.deny.flatMap((key) => [`text:${key}`, ...printedForms(key).map((form) => `value:${form}`)]);
  return [
    `(${truth(filter.all)} OR `,
    ...among(asText(ID), filter.allow),
    " OR ((",
    ...among(asText(FOLDER), filter.parents),
    // For a row without a folder the condition must be true or false. NULL would hide the row from a negation too.
    ...(filter.top ? [" OR ", FOLDER, " IS NULL"] : [" AND ", FOLDER, " IS NOT NULL"]),
    ") AND NOT (",
    ...among([...prefixOfId(syntax), " || ", ...asText(ID)], exceptions),
    ")))",
  ];
}

// With any other type, such as bytes, an exception could miss its row.
function prefixOfId(syntax: Syntax): Piece[] {
  return [
    "CASE ",
    ...syntax.idType,
    ...syntax.textTypes.map((type) => ` WHEN '${type}' THEN 'text:'`),
    ...syntax.valueTypes.map((type) => ` WHEN '${type}' THEN 'value:'`),
    " ELSE ",
    ...syntax.failure([`${WRONG_TYPE} || `, ...syntax.idType]),
    " END",
  ];
}
