import { invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";
import { type Columns, type List, listsOf, storedKeys, tableFilter } from "./table.js";

// Prisma binds each id by itself, and takes 32,766 parameters on PostgreSQL. The rest is left for the query's own.
const KEYS_MAX = 30_000;

/** A field of a model, such as `prisma.task.fields.projectId`. */
export interface PrismaField {
  readonly name: string;
  readonly typeName: string;
}

/** A condition for Prisma's `where`. Join it with your own conditions in `AND`. */
export interface PrismaCondition {
  OR: object[];
}

/** Returns a filter as a condition for `where`, given the fields with a row's id and with the ids of its parents. */
export function prismaFilter(filter: Filter, fields: Columns<PrismaField>): PrismaCondition {
  const table = tableFilter(filter, fields);
  const count = listsOf(table).reduce((sum, list) => sum + list.keys.length, 0);
  if (count > KEYS_MAX) {
    throw invalidArgument("filter", `has ${count} ids, and Prisma takes ${KEYS_MAX}: use \`within\` or \`sqlFilter\``);
  }
  const parentAllows: object[] = [];
  const nearerAreNull: object[] = [];
  for (const list of table.parents) {
    parentAllows.push({ AND: [...nearerAreNull, comparison(list, "in")] });
    nearerAreNull.push({ [list.column.name]: null });
  }
  // Prisma drops an empty condition wherever it stands, so this one stands for "true".
  const everyRow = comparison({ ...table.deny, keys: [] }, "notIn");
  if (table.all) return { OR: [everyRow] };
  if (table.top) parentAllows.push({ AND: [...nearerAreNull, everyRow] });
  const isAllowed = comparison(table.allow, "in");
  const inherits = { AND: [{ OR: parentAllows }, comparison(table.deny, "notIn")] };
  return { OR: parentAllows.length === 0 ? [isAllowed] : [isAllowed, inherits] };
}

function comparison(list: List<PrismaField>, operator: "in" | "notIn"): object {
  return { [list.column.name]: { [operator]: valuesOf(list) } };
}

function valuesOf(list: List<PrismaField>): (string | number | bigint)[] {
  switch (list.column.typeName) {
    case "String":
      return storedKeys(list, "text");
    case "BigInt":
      return storedKeys(list, "integer").map(BigInt);
    case "Int":
      return storedKeys(list, "integer").map(exactNumber);
    default:
      throw invalidArgument("fields", "must have the type String, Int or BigInt, such as `prisma.task.fields.id`");
  }
}

function exactNumber(key: string): number {
  if (Number.isSafeInteger(Number(key))) return Number(key);
  throw invalidArgument("filter", `names the id \`${key}\`, which does not fit its column of the type Int`);
}
