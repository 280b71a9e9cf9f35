// The one form of a filter in SQL, which the adapters for plain SQL and Drizzle fill in.
//
// Columns are compared as text and byte by byte, as Charter compares keys, so a key that a column can't hold matches no
// row. Only the database knows a column's type. So the query itself fails if a denied key could miss its row. And
// because the exception `007` hides the row 7 of an integer column, each exception is sent once for text and once as a
// value, and the database picks by a prefix.

import { invalidArgument } from "./errors.js";
import { type KeyType, printedForms } from "./spellings.js";
import { firstMisfit, MISFIT_REMEDY, type TableFilter } from "./table.js";

/** The databases that a filter can be written for. */
export type Dialect = "postgresql" | "sqlite";

/** A piece of SQL: text, a column of the application, or a parameter. */
export type Piece<Column> = string | { column: Column } | { parameter: string };

interface Syntax {
  collation: string;
  /** Selects the keys of a parameter. A list is one parameter of JSON, however long it is. */
  keysOf: (list: Piece<never>) => Piece<never>[];
  /** The name of a column's type. */
  typeOf: <Column>(column: Column) => Piece<Column>[];
  /** The types that keep a key as it is written. */
  textTypes: string[];
  /** The types that `printedForms` knows. */
  valueTypes: { keyType: KeyType; names: string[] }[];
  /** Fails the query with a message. SQL has no expression for that, so this misuses the message as a value. */
  failure: <Column>(message: Piece<Column>[]) => Piece<Column>[];
}

const WRONG_TYPE = "'the id column of a Charter filter must be text, an integer or a UUID, and not '";
const MISFIT = "'a Charter filter denies an id that does not fit its column of the type '";

const DIALECTS: Record<Dialect, Syntax> = {
  postgresql: {
    collation: '"C"',
    // The cast to text keeps drivers from encoding the JSON a second time.
    keysOf: (list) => ["SELECT jsonb_array_elements_text(CAST(CAST(", list, " AS text) AS jsonb))"],
    // COALESCE turns a domain into its base type.
    typeOf: (column) => ["CAST(pg_typeof(COALESCE(", { column }, ", NULL)) AS text)"],
    textTypes: ["text", "character varying", "character", "citext"],
    valueTypes: [
      { keyType: "uuid", names: ["uuid"] },
      { keyType: "integer", names: ["bigint", "integer", "smallint"] },
    ],
    failure: (message) => ["CAST(CAST(", ...message, " AS integer) AS text)"],
  },
  sqlite: {
    collation: "BINARY",
    keysOf: (list) => ["SELECT value FROM json_each(", list, ")"],
    typeOf: (column) => ["typeof(", { column }, ")"],
    textTypes: ["text", "null"],
    valueTypes: [{ keyType: "integer", names: ["integer"] }],
    failure: (message) => ["json_extract('{}', ", ...message, ")"],
  },
};

export function conditionOf<Column>(table: TableFilter<Column>, dialect: Dialect): Piece<Column>[] {
  if (!Object.hasOwn(DIALECTS, dialect)) throw invalidArgument("dialect", "must be `postgresql` or `sqlite`");
  const syntax = DIALECTS[dialect];
  const id = table.allow.column;
  const exceptions = table.deny.keys.flatMap((key) => [
    `text:${key}`,
    ...printedForms(key).map((form) => `value:${form}`),
  ]);
  return [
    `(${truth(table.all)} OR `,
    ...refusalOfMisfits(syntax, table),
    ...among(syntax, asText(id), table.allow.keys),
    " OR (",
    ...parentAllows(syntax, table),
    " AND NOT (",
    ...among(syntax, [...prefixOfId(syntax, id), " || ", ...asText(id)], exceptions),
    ")))",
  ];
}

function truth(value: boolean): string {
  return value ? "1 = 1" : "1 = 0";
}

function asText<Column>(column: Column): Piece<Column>[] {
  return ["CAST(", { column }, " AS text)"];
}

function among<Column>(syntax: Syntax, text: Piece<Column>[], keys: readonly string[]): Piece<Column>[] {
  return [
    "(",
    ...text,
    `) COLLATE ${syntax.collation} IN (`,
    ...syntax.keysOf({ parameter: JSON.stringify(keys) }),
    ")",
  ];
}

// The condition is never NULL, because NULL would hide a row from the negation too.
function parentAllows<Column>(syntax: Syntax, { parents, top }: TableFilter<Column>): Piece<Column>[] {
  if (parents.length === 0) return [truth(top)];
  const cases = parents.flatMap(({ column, keys }) => [
    " WHEN ",
    { column },
    " IS NOT NULL THEN ",
    ...among(syntax, asText(column), keys),
  ]);
  return ["CASE", ...cases, ` ELSE ${truth(top)} END`];
}

// Returns an alternative that is false or fails. The database can't leave a row out without evaluating it.
function refusalOfMisfits<Column>(syntax: Syntax, table: TableFilter<Column>): Piece<Column>[] {
  const unfit = syntax.valueTypes.filter(({ keyType }) => firstMisfit(table, keyType) !== undefined);
  if (unfit.length === 0) return [];
  const names = unfit.flatMap((type) => type.names).join("', '");
  const type = syntax.typeOf(table.deny.column);
  const failure = syntax.failure([`${MISFIT} || `, ...type, ` || '. ${MISFIT_REMEDY}'`]);
  return ["CASE WHEN ", ...type, ` IN ('${names}') THEN `, ...failure, " END IS NOT NULL OR "];
}

// With any other type, such as bytes, an exception could miss its row.
function prefixOfId<Column>(syntax: Syntax, id: Column): Piece<Column>[] {
  return [
    "CASE ",
    ...syntax.typeOf(id),
    ...syntax.textTypes.map((name) => ` WHEN '${name}' THEN 'text:'`),
    ...syntax.valueTypes.flatMap((type) => type.names).map((name) => ` WHEN '${name}' THEN 'value:'`),
    " ELSE ",
    ...syntax.failure([`${WRONG_TYPE} || `, ...syntax.typeOf(id)]),
    " END",
  ];
}
