import { type Column, is, type SQL, sql } from "drizzle-orm";
import { PgColumn } from "drizzle-orm/pg-core";
import { SQLiteColumn } from "drizzle-orm/sqlite-core";
import { conditionOf, type Dialect } from "./condition.js";
import { invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";
import type { KeyType } from "./spellings.js";
import { type Columns, listsOf, requireExceptionsFit, tableFilter } from "./table.js";

const INTEGER_TYPES = ["smallint", "integer", "bigint", "smallserial", "serial", "bigserial"];

/** Returns a filter as a condition for `where`, given the columns with a row's id and with the ids of its parents. */
export function drizzleFilter(filter: Filter, columns: Columns<Column>): SQL {
  const dialect = dialectOf("id", columns.id);
  const table = tableFilter(filter, columns);
  for (const list of listsOf(table)) {
    if (dialectOf(list.noun, list.column) !== dialect) throw invalidArgument(list.noun, "must be of the same database");
  }
  // The query would fail too, but its message can't name the key.
  requireExceptionsFit(table, keyTypeOf(columns.id));
  const chunks = conditionOf(table, dialect).map((piece) => {
    if (typeof piece === "string") return sql.raw(piece);
    return "column" in piece ? piece.column : sql.param(piece.parameter);
  });
  return sql.join(chunks);
}

function keyTypeOf(column: Column): KeyType {
  const type = column.getSQLType();
  if (INTEGER_TYPES.includes(type)) return "integer";
  return type === "uuid" ? "uuid" : "text";
}

function dialectOf(field: string, column: Column): Dialect {
  if (is(column, PgColumn)) return "postgresql";
  if (is(column, SQLiteColumn)) return "sqlite";
  throw invalidArgument(field, "must be a column of a table for PostgreSQL or SQLite");
}
