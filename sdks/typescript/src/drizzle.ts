import { type Column, is, type SQL, sql } from "drizzle-orm";
import { MySqlColumn } from "drizzle-orm/mysql-core";
import { PgColumn } from "drizzle-orm/pg-core";
import { SQLiteColumn } from "drizzle-orm/sqlite-core";
import { conditionOf } from "./condition.js";
import { invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";
import type { Dialect } from "./parameters.js";
import type { KeyType } from "./spellings.js";
import { type Columns, keyTypeOf, listsOf, type StatedTypes, tableFilter } from "./table.js";

const NUMBER_TYPE = /^(integer|(tiny|small|medium|big)?int[248]?|(small|big)?serial|numeric|decimal)\b/i;

/**
 * Returns a filter as a condition for `where`, given the columns with a row's id and with the ids of its parents. State
 * a column's type only if Drizzle doesn't know it, as for a domain.
 */
export function drizzleFilter(filter: Filter, columns: Columns<Column> & StatedTypes): SQL {
  const dialect = dialectOf("id", columns.id);
  const table = tableFilter(filter, columns);
  for (const list of listsOf(table)) requireDialect(list.noun, list.column, dialect);
  if (table.private !== undefined) requireDialect("private", table.private, dialect);
  const pieces = conditionOf(table, dialect, (list) => keyTypeOf(table, list, columns, typeOf(list.column)));
  const chunks = pieces.map((piece) => {
    if (typeof piece === "string") return sql.raw(piece);
    return "column" in piece ? piece.column : sql.param(piece.parameter);
  });
  return sql.join(chunks);
}

// If a column that is taken for text has another type, the query fails.
function typeOf(column: Column): KeyType {
  const type = column.getSQLType();
  if (NUMBER_TYPE.test(type)) return "bigint";
  return type === "uuid" ? "uuid" : "text";
}

function requireDialect(field: string, column: Column, dialect: Dialect): void {
  if (dialectOf(field, column) !== dialect) throw invalidArgument(field, "must be of the same database");
}

function dialectOf(field: string, column: Column): Dialect {
  if (is(column, PgColumn)) return "postgresql";
  if (is(column, SQLiteColumn)) return "sqlite";
  if (is(column, MySqlColumn)) return "mysql";
  throw invalidArgument(field, "must be a column of a table for PostgreSQL, SQLite or MySQL");
}
