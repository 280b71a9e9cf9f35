import { invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";
import type { KeyType } from "./spellings.js";
import {
  type Columns,
  type List,
  listsOf,
  misfitError,
  requireExceptionsFit,
  storedKeys,
  tableFilter,
} from "./table.js";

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

/** Marks a field with `@db.Uuid`, which Prisma describes like any other `String`. */
export function uuidField(field: PrismaField): PrismaField {
  if (field.typeName !== "String") throw invalidArgument("field", "must have the type String, with `@db.Uuid`");
  return { name: field.name, typeName: "Uuid" };
}

/** Returns a filter as a condition for `where`, given the fields with a row's id and with the ids of its parents. */
export function prismaFilter(filter: Filter, fields: Columns<PrismaField>): PrismaCondition {
  const table = tableFilter(filter, fields);
  const count = listsOf(table).reduce((sum, list) => sum + list.keys.length, 0);
  if (count > KEYS_MAX) {
    throw invalidArgument("filter", `has ${count} ids, and Prisma takes ${KEYS_MAX}: use \`within\` or \`sqlFilter\``);
  }
  requireExceptionsFit(table, keyTypeOf(fields.id));
  const isNotPrivate = table.private === undefined ? [] : [isFalse(table.private)];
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
  const inherits = { AND: [...isNotPrivate, { OR: parentAllows }, comparison(table.deny, "notIn")] };
  return { OR: parentAllows.length === 0 ? [isAllowed] : [isAllowed, inherits] };
}

// Prisma doesn't say whether a field is optional, and refuses `null` for one that isn't. So NULL counts as private.
function isFalse(field: PrismaField): object {
  if (field.typeName !== "Boolean") throw invalidArgument("private", "must be a field of the type Boolean");
  return { [field.name]: false };
}

function comparison(list: List<PrismaField>, operator: "in" | "notIn"): object {
  return { [list.column.name]: { [operator]: valuesOf(list) } };
}

function keyTypeOf(field: PrismaField): KeyType {
  switch (field.typeName) {
    case "String":
      return "text";
    case "Uuid":
      return "uuid";
    case "BigInt":
    case "Int":
      return "bigint";
    default:
      throw invalidArgument("fields", "must have the type String, Int or BigInt, such as `prisma.task.fields.id`");
  }
}

function valuesOf(list: List<PrismaField>): (string | number | bigint)[] {
  const keys = storedKeys(list, keyTypeOf(list.column));
  if (list.column.typeName === "BigInt") return keys.map(BigInt);
  if (list.column.typeName !== "Int") return keys;
  // A number would round such a key, and so name another row.
  const inexact = keys.find((key) => !Number.isSafeInteger(Number(key)));
  if (list.hides && inexact !== undefined) throw misfitError(inexact, "Int");
  return keys.map(Number).filter(Number.isSafeInteger);
}
