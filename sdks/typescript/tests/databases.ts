// Each way to use a filter, on a real database.

import assert from "node:assert/strict";
import { and, ne, not, type SQL } from "drizzle-orm";
import { drizzle as onPg } from "drizzle-orm/node-postgres";
import * as pgCore from "drizzle-orm/pg-core";
import { drizzle as onPostgres } from "drizzle-orm/postgres-js";
import { drizzle as onSqlJs } from "drizzle-orm/sql-js";
import * as sqliteCore from "drizzle-orm/sqlite-core";
import pg from "pg";
import postgres from "postgres";
import initSqlJs from "sql.js";
import { drizzleFilter } from "../src/drizzle.js";
import { type Filter, type KeyType, sqlFilter } from "../src/index.js";

export type Dialect = "postgresql" | "sqlite";

export interface Row {
  id: string;
  folder: string | null;
}

export interface Database {
  name: string;
  dialect: Dialect;
  /** Makes the table `docs` have these rows, in columns of a type. */
  fill(columnType: string, rows: Row[]): Promise<void>;
  /** Returns the ids that each adapter selects. Each joins the filter with a condition that hides every row's twin. */
  select(filter: Filter, type: KeyType, isNegated?: boolean): Promise<{ plain: unknown[]; drizzle: unknown[] }>;
  close(): Promise<void> | void;
}

const pgDocs = pgCore.pgTable("docs", { id: pgCore.text(), folder: pgCore.text("Folder"), twin: pgCore.integer() });
const sqliteDocs = sqliteCore.sqliteTable("docs", {
  id: sqliteCore.text(),
  folder: sqliteCore.text("Folder"),
  twin: sqliteCore.integer(),
});
const COLUMNS = { id: "d.id", folder: 'd."Folder"' };
const stated = (type: KeyType) => ({ idType: type, keyTypes: { folder: type }, private: null });

const createTable = (type: string) => `CREATE TEMP TABLE docs (id ${type}, "Folder" ${type}, twin integer)`;
const withTwins = (rows: Row[]) =>
  JSON.stringify(rows.flatMap((row) => [0, 1].map((twin) => ({ id: row.id, Folder: row.folder, twin }))));
const negatedIf = (isNegated: boolean, condition: SQL) => (isNegated ? not(condition) : condition);
const idsOf = (rows: readonly object[]) => rows.map((row) => (row as Row).id);

type Query = (text: string, values?: string[]) => Promise<readonly object[]>;

function onPostgresql<Result extends pgCore.PgQueryResultHKT>(
  query: Query,
  db: pgCore.PgDatabase<Result>,
): Pick<Database, "dialect" | "fill" | "select"> {
  return {
    dialect: "postgresql",
    async fill(columnType, rows) {
      await query("DROP TABLE IF EXISTS pg_temp.docs");
      await query(createTable(columnType));
      await query("INSERT INTO docs SELECT * FROM json_populate_recordset(NULL::docs, $1::text::json)", [
        withTwins(rows),
      ]);
    },
    async select(filter, type, isNegated = false) {
      const { text, values } = sqlFilter(filter, {
        dialect: "postgresql",
        ...COLUMNS,
        ...stated(type),
        firstParameter: 2,
      });
      const condition = and(
        ne(pgDocs.twin, 1),
        negatedIf(isNegated, drizzleFilter(filter, { id: pgDocs.id, folder: pgDocs.folder, ...stated(type) })),
      );
      return {
        plain: idsOf(
          await query(`SELECT id FROM docs d WHERE twin <> $1 AND ${isNegated ? "NOT" : ""} ${text}`, ["1", ...values]),
        ),
        drizzle: idsOf(await db.select({ id: pgDocs.id }).from(pgDocs).where(condition)),
      };
    },
  };
}

async function withPg(url: string): Promise<Database> {
  const client = new pg.Client(url);
  await client.connect();
  const query: Query = async (text, values) => (await client.query<object>(text, values)).rows;
  return { name: "pg", ...onPostgresql(query, onPg(client)), close: () => client.end() };
}

function withPostgres(url: string): Database {
  const client = postgres(url, { max: 1, onnotice: () => undefined });
  const encoders = { ...client.options.serializers };
  const db = onPostgres(client);
  // Drizzle turns off the driver's encoding of JSON, which users of plain SQL have.
  Object.assign(client.options.serializers, encoders);
  const query: Query = (text, values) => client.unsafe(text, values);
  return { name: "postgres", ...onPostgresql(query, db), close: () => client.end() };
}

async function withSqlJs(): Promise<Database> {
  const client = new (await initSqlJs()).Database();
  return {
    name: "sql.js",
    dialect: "sqlite",
    fill(columnType, rows) {
      client.run(`DROP TABLE IF EXISTS docs; ${createTable(columnType)}`);
      const members = "value ->> 'id', value ->> 'Folder', value ->> 'twin'";
      client.run(`INSERT INTO docs SELECT ${members} FROM json_each(?)`, [withTwins(rows)]);
      return Promise.resolve();
    },
    async select(filter, type, isNegated = false) {
      const { text, values } = sqlFilter(filter, { dialect: "sqlite", ...COLUMNS, ...stated(type) });
      const [result] = client.exec(`SELECT id FROM docs d WHERE twin <> ? AND ${isNegated ? "NOT" : ""} ${text}`, [
        1,
        ...values,
      ]);
      const condition = and(
        ne(sqliteDocs.twin, 1),
        negatedIf(isNegated, drizzleFilter(filter, { id: sqliteDocs.id, folder: sqliteDocs.folder, ...stated(type) })),
      );
      const rows = await onSqlJs(client).select({ id: sqliteDocs.id }).from(sqliteDocs).where(condition);
      return { plain: result?.values.flat() ?? [], drizzle: idsOf(rows) };
    },
    close: () => client.close(),
  };
}

export async function openDatabases(): Promise<Database[]> {
  const url = process.env.CHARTER_TEST_POSTGRES_URL;
  assert.ok(url, "CHARTER_TEST_POSTGRES_URL names no PostgreSQL");
  return [await withPg(url), withPostgres(url), await withSqlJs()];
}
