import { type Column, is, type SQL, sql } from "drizzle-orm";
import { PgColumn } from "drizzle-orm/pg-core";
import { SQLiteColumn } from "drizzle-orm/sqlite-core";
import { conditionOf, type Dialect } from "./condition.js";
import { invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";

/** Returns a filter as a condition for `where`, given the columns with an object's id and with that of its folder. */
export function drizzleFilter(filter: Filter, columns: { id: Column; folder: Column }): SQL {
  const dialect = dialectOf("id", columns.id);
  if (dialectOf("folder", columns.folder) !== dialect) throw invalidArgument("folder", "must be of the same database");
  const chunks = conditionOf(filter, dialect).map((piece) => {
    if (typeof piece === "string") return sql.raw(piece);
    return "column" in piece ? columns[piece.column] : sql.param(piece.parameter);
  });
  return sql.join(chunks);
}

function dialectOf(field: string, column: Column): Dialect {
  if (is(column, PgColumn)) return "postgresql";
  if (is(column, SQLiteColumn)) return "sqlite";
  throw invalidArgument(field, "must be a column of a table for PostgreSQL or SQLite");
}
