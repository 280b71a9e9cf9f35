// Matches the lists of a filter with the columns of a table, for every adapter. A key that no row can have is left out
// where that only shortens a list, and is an error where it could show a private row.

import { invalidArgument } from "./errors.js";
import { Filter, parentsByType, requireParentType } from "./filter.js";
import { type KeyType, printedAs } from "./spellings.js";

const KEY_TYPES: readonly string[] = ["text", "bigint", "uuid"];

/** The columns of a table. A table without a parent needs only `id`. */
export type Columns<Column> = AnyColumns<Column> & (WithoutParent | { private: Column | null });

interface AnyColumns<Column> {
  /** The column with the row's id. */
  id: Column;
  /** The column with the id of the row's folder, if rows lie only in folders. */
  folder?: Column;
  /** A column for each type of parent, **nearest first**. A row lies in the first parent that is not NULL. */
  parents?: Readonly<Record<string, Column>>;
  /**
   * A boolean column. A row in which it is true gets nothing from its parent. A table with a parent's column needs
   * this member, which is `null` if the table has no private rows.
   */
  private?: Column | null;
  /** The folder in which the rows without a parent lie, such as `docs`. */
  rootedAt?: string;
}

interface WithoutParent {
  folder?: never;
  parents?: never;
}

/** A list of a filter, with the column that it is compared with. */
export interface List<Column> {
  column: Column;
  keys: readonly string[];
  /** What a message calls a key: `row`, or the type of the parent. */
  noun: string;
}

/** The types of a table's columns. */
export interface StatedTypes {
  /** The type of `id`. */
  idType?: KeyType;
  /** The types of the parents' columns, by the type of the parent, such as `{ folder: "uuid" }`. */
  keyTypes?: Readonly<Record<string, KeyType>>;
}

export interface TableFilter<Column> {
  all: boolean;
  top: boolean;
  allow: List<Column>;
  parents: List<Column>[];
  deny: List<Column>;
  private: Column | undefined;
  /** The folders that are no rows of the application's database, so that no column needs to hold their keys. */
  roots: readonly (string | undefined)[];
}

export function tableFilter<Column>(filter: Filter, columns: Columns<Column>): TableFilter<Column> {
  if (!(filter instanceof Filter)) throw invalidArgument("filter", "must be the result of `await charter.filter(…)`");
  const parents = parentColumns(columns);
  const { id, rootedAt } = columns;
  requireSameTypes(filter, [...Object.keys(parents), ...(rootedAt === undefined ? [] : ["folder"])]);
  if (Object.keys(parents).length > 0 && columns.private === undefined) {
    throw invalidArgument("private", "must be the column that marks private rows, or `null` if the table has none");
  }
  const named = parentsByType(filter);
  return {
    all: filter.all,
    top: rootedAt === undefined ? filter.top : filter.parents.includes(rootedAt),
    allow: { column: id, keys: filter.allow, noun: "row" },
    parents: Object.entries(parents).map(([type, column]) => ({
      column,
      keys: named.get(type) ?? [],
      noun: type,
    })),
    deny: { column: id, keys: filter.deny, noun: "row" },
    private: columns.private ?? undefined,
    roots: [filter.applicationFolder, rootedAt],
  };
}

export function listsOf<Column>(table: TableFilter<Column>): List<Column>[] {
  return [table.allow, ...table.parents, table.deny];
}

/** Returns the type that is stated for a list's column, or else the type that a library knows. */
export function keyTypeOf(
  table: TableFilter<unknown>,
  list: List<unknown>,
  stated: StatedTypes,
  known?: KeyType,
): KeyType {
  const isId = list === table.allow;
  const type = (isId ? stated.idType : new Map(Object.entries(stated.keyTypes ?? {})).get(list.noun)) ?? known;
  if (type !== undefined && KEY_TYPES.includes(type)) return type;
  const column = isId ? "the id" : `the column for \`${list.noun}\``;
  throw invalidArgument(
    isId ? "idType" : "keyTypes",
    `must state the type of ${column}: \`text\`, \`bigint\` or \`uuid\``,
  );
}

/** Returns the denied keys as the column prints them. `007` denies the row 7, in case it was meant for that row. */
export function exceptionsOf(table: TableFilter<unknown>, type: KeyType): string[] {
  return table.deny.keys.flatMap((key) => {
    const printed = printedAs(key, type);
    if (printed === undefined && !table.roots.includes(key)) throw misfitError(key, type);
    return printed ?? [];
  });
}

/** A column of text may print a UUID in any spelling, so the row of such a key would be missing from the list. */
export function requireUsualSpelling(keys: readonly string[], type: KeyType): void {
  const respelled = type === "uuid" ? keys.find((key) => (printedAs(key, type) ?? key) !== key) : undefined;
  if (respelled === undefined) return;
  throw invalidArgument("filter", `has the key \`${respelled}\`. Tell Charter each UUID in lower case with hyphens`);
}

export function misfitError(key: string, typeName: string): Error {
  return invalidArgument(
    "filter",
    `denies the row \`${key}\`, which does not fit its column of the type ${typeName}. The list could show a private ` +
      "row. Tell Charter each id as the database prints it, and delete an object that is no row of this table, or " +
      "give it another type",
  );
}

function parentColumns<Column>({ folder, parents }: AnyColumns<Column>): Readonly<Record<string, Column>> {
  if (folder === undefined) return parents ?? {};
  if (parents !== undefined) throw invalidArgument("folder", "must be given in `parents`, because their order counts");
  return { folder };
}

function requireSameTypes(filter: Filter, typesOfTable: string[]): void {
  for (const [type, keys] of parentsByType(filter)) {
    if (keys.length === 0 || typesOfTable.includes(type)) continue;
    const fault = `names a parent of the type \`${type}\`, and the table has no column for that type`;
    const option = `parentTypes: ${JSON.stringify(typesOfTable)}`;
    throw invalidArgument(
      "filter",
      `${fault}: add the column to \`parents\`, or ask for the filter with \`${option}\``,
    );
  }
  for (const type of typesOfTable) requireParentType(filter, type);
}
