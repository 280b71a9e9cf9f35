// Matches the lists of a filter with the columns of a table, for every adapter. A filter that doesn't fit its table is
// an error, because the query would select the wrong rows.

import { invalidArgument } from "./errors.js";
import { Filter, parentsByType, requireParentType } from "./filter.js";
import { type KeyType, printedAs } from "./spellings.js";

/** The columns of a table. A table without a parent has only `id`. */
export interface Columns<Column> {
  /** The column with the row's id. */
  id: Column;
  /** The column with the id of the row's folder, if rows lie only in folders. */
  folder?: Column;
  /** A column for each type of parent, **nearest first**. A row lies in the first parent that is not NULL. */
  parents?: Readonly<Record<string, Column>>;
  /** The folder in which the rows without a parent lie, such as `docs`. */
  rootedAt?: string;
}

/** A list of a filter, with the column that it is compared with. */
export interface List<Column> {
  column: Column;
  keys: readonly string[];
  /** What a message calls a key: `row`, or the type of the parent. */
  noun: string;
  /** Whether the list hides rows. There `007` also stands for the row 7, in case it was meant for that row. */
  hides: boolean;
  /** The folders that are no rows of the application's database, so that no column needs to hold their keys. */
  roots: readonly (string | undefined)[];
}

export interface TableFilter<Column> {
  all: boolean;
  top: boolean;
  allow: List<Column>;
  parents: List<Column>[];
  deny: List<Column>;
}

export function tableFilter<Column>(filter: Filter, columns: Columns<Column>): TableFilter<Column> {
  if (!(filter instanceof Filter)) throw invalidArgument("filter", "must be the result of `await charter.filter(…)`");
  const parents = parentColumns(columns);
  const { id, rootedAt } = columns;
  requireSameTypes(filter, [...Object.keys(parents), ...(rootedAt === undefined ? [] : ["folder"])]);
  const roots = [filter.applicationFolder, rootedAt];
  const named = parentsByType(filter);
  return {
    all: filter.all,
    top: rootedAt === undefined ? filter.top : filter.parents.includes(rootedAt),
    allow: { column: id, keys: filter.allow, noun: "row", hides: false, roots },
    parents: Object.entries(parents).map(([type, column]) => ({
      column,
      keys: named.get(type) ?? [],
      noun: type,
      hides: false,
      roots,
    })),
    deny: { column: id, keys: filter.deny, noun: "row", hides: true, roots },
  };
}

export function listsOf<Column>(table: TableFilter<Column>): List<Column>[] {
  return [table.allow, ...table.parents, table.deny];
}

/** Returns a key of the list that a column of this type can't hold. */
export function firstMisfit(list: List<unknown>, type: KeyType): string | undefined {
  return list.keys.find((key) => storedForm(list, key, type) === undefined && !list.roots.includes(key));
}

export function requireKeysFit(list: List<unknown>, type: KeyType): void {
  const misfit = firstMisfit(list, type);
  if (misfit === undefined) return;
  const fault = `names the ${list.noun} \`${misfit}\`, which does not fit its column of the type ${type}`;
  throw invalidArgument("filter", `${fault}: tell Charter each id as the database prints it`);
}

/** Returns the keys of the list as a column of this type has them. */
export function storedKeys(list: List<unknown>, type: KeyType): string[] {
  requireKeysFit(list, type);
  return list.keys.flatMap((key) => storedForm(list, key, type) ?? []);
}

function storedForm(list: List<unknown>, key: string, type: KeyType): string | undefined {
  const printed = printedAs(key, type);
  return list.hides || printed === key ? printed : undefined;
}

function parentColumns<Column>({ folder, parents }: Columns<Column>): Readonly<Record<string, Column>> {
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
