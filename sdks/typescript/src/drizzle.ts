import { type Column, is, type SQL, sql } from "drizzle-orm";
import { MySqlColumn } from "drizzle-orm/mysql-core";
import { PgColumn } from "drizzle-orm/pg-core";
import { SQLiteColumn } from "drizzle-orm/sqlite-core";
import { conditionOf } from "./condition.js";
import { invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";
import type { ColumnType, Database } from "./parameters.js";
import { type Columns, listsOf, tableFilter } from "./table.js";

const INTEGER_TYPE = /^(integer|(tiny|small|medium|big)?int( unsigned)?|(small|big)?serial)$/;

/** Returns a filter as a condition for `where`, given the columns with a row's id and with the ids of its parents. */
export function drizzleFilter(filter: Filter, columns: Columns<Column>): SQL {
  const dialect = dialectOf("id", columns.id);
  const table = tableFilter(filter, columns);
  for (const list of listsOf(table)) requireDialect(list.noun, list.column, dialect);
  if (table.private !== undefined) requireDialect("private", table.private, dialect);
  const pieces = conditionOf(table, dialect, (list) => typeOf(list.column, dialect));
  const chunks = pieces.map((piece) => {
    if (typeof piece === "string") return sql.raw(piece);
    return "column" in piece ? piece.column : sql.param(piece.parameter);
  });
  return sql.join(chunks);
}

// Any other type may be one of the application's own, so the query inspects it where the database can.
function typeOf(column: Column, dialect: Database): ColumnType {
  const type = column.getSQLType();
  if (INTEGER_TYPE.test(type)) return "bigint";
  if (type === "uuid") return "uuid";
  return dialect === "mysql" ? "text" : "unstated";
}

function requireDialect(field: string, column: Column, dialect: Database): void {
  if (dialectOf(field, column) !== dialect) throw invalidArgument(field, "must be of the same database");
}

function dialectOf(field: string, column: Column): Database {
  if (is(column, PgColumn)) return "postgresql";
  if (is(column, SQLiteColumn)) return "sqlite";
  if (is(column, MySqlColumn)) return "mysql";
  throw invalidArgument(field, "must be a column of a table for PostgreSQL, SQLite or MySQL");
}
