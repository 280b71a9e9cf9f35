import { invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";
import { refusePadding } from "./parameters.js";
import { fitting, type KeyType } from "./spellings.js";
import {
  type Columns,
  exceptionsOf,
  type List,
  listsOf,
  misfitError,
  requireUsualSpelling,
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

/**
 * States that the database compares a `String` field exactly. Prisma writes the comparison itself, so a column that
 * ignores case would give `Acme` the access of `acme`. For such a column, call `sqlFilter`.
 */
export function caseSensitiveField(field: PrismaField): PrismaField {
  if (field.typeName !== "String") throw invalidArgument("field", "must have the type String");
  return { name: field.name, typeName: "CaseSensitiveString" };
}

/** Returns a filter as a condition for `where`, given the fields with a row's id and with the ids of its parents. */
export function prismaFilter(filter: Filter, fields: Columns<PrismaField>): PrismaCondition {
  const table = tableFilter(filter, fields);
  const count = listsOf(table).reduce((sum, list) => sum + list.keys.length, 0);
  if (count > KEYS_MAX) {
    throw invalidArgument("filter", `has ${count} ids, and Prisma takes ${KEYS_MAX}: use \`within\` or \`sqlFilter\``);
  }
  const deny = { ...table.deny, keys: exceptionsOf(table, keyTypeOf(fields.id)) };
  const misfit = deny.keys.find((key) => !canHold(fields.id, key));
  if (misfit !== undefined) throw misfitError(misfit, fields.id.typeName);
  const isNotPrivate = table.private === undefined ? [] : [isFalse(table.private)];
  const parentAllows: object[] = [];
  const nearerAreNull: object[] = [];
  for (const list of table.parents) {
    parentAllows.push({ AND: [...nearerAreNull, comparison(list, "in")] });
    nearerAreNull.push({ [list.column.name]: null });
  }
  // Prisma drops an empty condition wherever it stands, so this one stands for "true".
  const everyRow = comparison({ ...deny, keys: [] }, "notIn");
  if (table.all) return { OR: [everyRow] };
  if (table.top) parentAllows.push({ AND: [...nearerAreNull, everyRow] });
  const isAllowed = comparison(table.allow, "in");
  const inherits = { AND: [...isNotPrivate, { OR: parentAllows }, comparison(deny, "notIn")] };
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
      throw invalidArgument(
        "fields",
        `must have \`${field.name}\` in \`uuidField\` or \`caseSensitiveField\`. If its column ignores case, ` +
          "as MySQL's columns do by default, call `sqlFilter`",
      );
    case "CaseSensitiveString":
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

function canHold(field: PrismaField, key: string): boolean {
  // A number would round a larger key, and so name another row.
  if (field.typeName === "Int") return Number.isSafeInteger(Number(key));
  return field.typeName !== "BigInt" || (BigInt(key) >= -(2n ** 63n) && BigInt(key) < 2n ** 64n);
}

function valuesOf({ column, keys }: List<PrismaField>): (string | number | bigint)[] {
  requireUsualSpelling(keys, keyTypeOf(column));
  const values = fitting(keys, keyTypeOf(column)).filter((key) => canHold(column, key));
  refusePadding(values);
  if (column.typeName === "BigInt") return values.map(BigInt);
  return column.typeName === "Int" ? values.map(Number) : values;
}
