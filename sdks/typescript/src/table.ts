// Matches the lists of a filter with the columns of a table, for every adapter. A key that no row can have is left out
// where that only shortens a list, and is an error where it could show a private row.

import { invalidArgument } from "./errors.js";
import { Filter, parentsByType, requireParentType } from "./filter.js";
import { isPrefixedValue, type KeyType, printedAs } from "./spellings.js";

export const MISFIT_REMEDY =
  "The list could show a private row. Tell Charter each id as the database prints it, and delete an object that is " +
  "no row of this table, or give it another type";

/** The columns of a table. A table without a parent has only `id`. */
export interface Columns<Column> {
  /** The column with the row's id. */
  id: Column;
  /** The column with the id of the row's folder, if rows lie only in folders. */
  folder?: Column;
  /** A column for each type of parent, **nearest first**. A row lies in the first parent that is not NULL. */
  parents?: Readonly<Record<string, Column>>;
  /** A boolean column. A row in which it is true gets nothing from its parent. */
  private?: Column;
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
  /** Whether the id column must hold every denied key. With `folder`, programs rely on `readme` being left out. */
  isStrict: boolean;
}

export function tableFilter<Column>(filter: Filter, columns: Columns<Column>): TableFilter<Column> {
  if (!(filter instanceof Filter)) throw invalidArgument("filter", "must be the result of `await charter.filter(…)`");
  const parents = parentColumns(columns);
  const { id, rootedAt } = columns;
  requireSameTypes(filter, [...Object.keys(parents), ...(rootedAt === undefined ? [] : ["folder"])]);
  const named = parentsByType(filter);
  return {
    all: filter.all,
    top: rootedAt === undefined ? filter.top : filter.parents.includes(rootedAt),
    allow: { column: id, keys: filter.allow, noun: "row", hides: false },
    parents: Object.entries(parents).map(([type, column]) => ({
      column,
      keys: named.get(type) ?? [],
      noun: type,
      hides: false,
    })),
    deny: { column: id, keys: filter.deny, noun: "row", hides: true },
    private: columns.private,
    roots: [filter.applicationFolder, rootedAt],
    isStrict: columns.folder === undefined,
  };
}

export function listsOf<Column>(table: TableFilter<Column>): List<Column>[] {
  return [table.allow, ...table.parents, table.deny];
}

/**
 * Returns a denied key that may be meant for a row, although an id column of this type can't hold it and so can't hide
 * that row. That is a value with a prefix, such as `doc-7`. For a strict table, it is also any other key.
 */
export function firstMisfit(table: TableFilter<unknown>, type: KeyType): string | undefined {
  return table.deny.keys.find((key) => {
    if (printedAs(key, type) !== undefined || table.roots.includes(key)) return false;
    return table.isStrict || isPrefixedValue(key, type);
  });
}

export function requireExceptionsFit(table: TableFilter<unknown>, type: KeyType): void {
  const misfit = firstMisfit(table, type);
  if (misfit !== undefined) throw misfitError(misfit, type);
}

export function misfitError(key: string, typeName: string): Error {
  const cause = `denies the row \`${key}\`, which does not fit its column of the type ${typeName}`;
  return invalidArgument("filter", `${cause}. ${MISFIT_REMEDY}`);
}

/** Returns the keys of the list as a column of this type has them, without the keys that it can't hold. */
export function storedKeys(list: List<unknown>, type: KeyType): string[] {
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
