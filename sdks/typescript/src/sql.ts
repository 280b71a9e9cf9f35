import { nonEmpty, wholeNumber } from "./arguments.js";
import { conditionOf } from "./condition.js";
import { invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";
import type { ColumnType } from "./parameters.js";
import type { KeyType } from "./spellings.js";
import { type Columns, type List, tableFilter } from "./table.js";

// A name is plain, in double quotes, or in the backticks of MySQL.
const NAME = String.raw`(?:[A-Za-z_][A-Za-z0-9_]*|"[^"\0]+"|\x60[^\x60\0]+\x60)`;
const COLUMN = new RegExp(String.raw`^${NAME}(?:\.${NAME}){0,2}$`);
const KEY_TYPES: readonly string[] = ["text", "bigint", "uuid"];
const POSTGRESQL_PARAMETERS_MAX = 65_535;

/** The databases on which a query can find out the types of its columns. For MySQL, see `MysqlOptions`. */
export type Dialect = "postgresql" | "sqlite";

/** Where a filter is used. A column is written as `id` or `docs."Id"`. */
export interface SqlOptions extends Columns<string> {
  dialect: Dialect;
  /** For PostgreSQL: the number of the first parameter. The default is 1. */
  firstParameter?: number;
  /** The type of `id`. PostgreSQL needs it to use an index of integers or UUIDs. */
  idType?: KeyType;
  /** The same for the parents' columns, by the type of the parent, such as `{ folder: "uuid" }`. */
  keyTypes?: Readonly<Record<string, KeyType>>;
}

/** Where a filter is used on MySQL or MariaDB, which need the type of each column. */
export interface MysqlOptions extends Omit<SqlOptions, "dialect"> {
  dialect: "mysql";
  idType: KeyType;
}

/**
 * Returns a filter as a condition in parentheses. On PostgreSQL it has two parameters, and one more for each parent's
 * column. On the other databases their number depends on the filter.
 */
export function sqlFilter(filter: Filter, options: SqlOptions | MysqlOptions): { text: string; values: string[] } {
  const table = tableFilter(filter, options);
  requireColumnName("id", options.id);
  for (const { noun, column } of table.parents) requireColumnName(noun, column);
  if (table.private !== undefined) requireColumnName("private", table.private);
  const first = wholeNumber("firstParameter", options.firstParameter ?? 1, 1, POSTGRESQL_PARAMETERS_MAX);
  const keyTypes = new Map(Object.entries(options.keyTypes ?? {}));
  const typeOf = (list: List<string>) =>
    list === table.allow ? columnType("idType", options.idType) : columnType("keyTypes", keyTypes.get(list.noun));

  const values: string[] = [];
  let text = "";
  for (const piece of conditionOf(table, options.dialect, typeOf)) {
    if (typeof piece === "string") {
      text += piece;
    } else if ("column" in piece) {
      text += piece.column;
    } else if (options.dialect === "postgresql") {
      text += `$${first + piece.place}`;
      values[piece.place] = piece.parameter;
    } else {
      text += "?";
      values.push(piece.parameter);
    }
  }
  return { text, values };
}

function columnType(field: string, stated: KeyType | undefined): ColumnType {
  if (stated === undefined) return "unstated";
  if (!KEY_TYPES.includes(stated)) throw invalidArgument(field, "must be `text`, `bigint` or `uuid`");
  return stated;
}

function requireColumnName(field: string, name: string): void {
  if (!COLUMN.test(nonEmpty(field, name))) throw invalidArgument(field, "must name a column, such as `docs.id`");
}
