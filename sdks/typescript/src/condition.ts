// The one form of a filter in SQL, which the adapters for plain SQL and Drizzle fill in.

import { invalidArgument } from "./errors.js";
import { Filter } from "./filter.js";

/** The databases that a filter can be written for. */
export type Dialect = "postgresql" | "sqlite";

/** A piece of SQL: text, a column of the application, or a parameter. */
export type Piece = string | { column: "id" | "folder" } | { parameter: string };

// Columns are compared as text and byte by byte, as Charter compares keys. So a column may have any type or collation,
// and a key that doesn't fit its type is no error. A list is one parameter of JSON, however long it is. Its cast to
// text keeps drivers from encoding it a second time.
const DIALECTS = {
  postgresql: { collation: '"C"', before: "jsonb_array_elements_text(CAST(CAST(", after: " AS text) AS jsonb))" },
  sqlite: { collation: "BINARY", before: "value FROM json_each(", after: ")" },
};

export function conditionOf(filter: Filter, dialect: Dialect): Piece[] {
  if (!(filter instanceof Filter)) throw invalidArgument("filter", "must be the result of `await charter.filter(…)`");
  if (!Object.hasOwn(DIALECTS, dialect)) throw invalidArgument("dialect", "must be `postgresql` or `sqlite`");
  const { collation, before, after } = DIALECTS[dialect];
  const truth = (value: boolean) => (value ? "1 = 1" : "1 = 0");
  const among = (column: "id" | "folder", keys: readonly string[]): Piece[] => [
    "CAST(",
    { column },
    ` AS text) COLLATE ${collation} IN (SELECT ${before}`,
    { parameter: JSON.stringify(keys) },
    `${after})`,
  ];
  return [
    `(${truth(filter.all)} OR `,
    ...among("id", filter.allow),
    " OR ((",
    ...among("folder", filter.parents),
    ` OR (${truth(filter.top)} AND `,
    { column: "folder" },
    " IS NULL)) AND NOT (",
    ...among("id", filter.deny),
    ")))",
  ];
}
