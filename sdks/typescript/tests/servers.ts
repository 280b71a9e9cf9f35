// A connection to each of the four databases, for plain SQL.

import assert from "node:assert/strict";
import mysql from "mysql2/promise";
import pg from "pg";
import initSqlJs from "sql.js";
import { type Dialect, type Filter, sqlFilter, type SqlOptions } from "../src/index.js";

type Row = Record<string, unknown>;
type WithoutDialect<Options> = Options extends unknown ? Omit<Options, "dialect"> : never;
type Query = (text: string, values?: string[]) => Promise<Row[]>;

export interface Server {
  name: string;
  dialect: Dialect;
  /** The type of a column of text that ignores case. */
  caselessText: string;
  query: Query;
  /** Returns the ids of the rows that a filter selects, in their order. */
  select: (table: string, filter: Filter, columns: WithoutDialect<SqlOptions>) => Promise<Row[]>;
  close: () => Promise<void> | void;
}

export function urlOf(server: "POSTGRES" | "MYSQL" | "MARIADB"): string {
  const url = process.env[`CHARTER_TEST_${server}_URL`];
  assert.ok(url, `CHARTER_TEST_${server}_URL names no server`);
  return url;
}

function selecting(dialect: Dialect, query: Query): Pick<Server, "dialect" | "query" | "select"> {
  const select: Server["select"] = (table, filter, columns) => {
    const { text, values } = sqlFilter(filter, { dialect, ...columns });
    return query(`SELECT id FROM ${table} WHERE ${text} ORDER BY id`, values);
  };
  return { dialect, query, select };
}

async function openPostgresql(): Promise<Server> {
  const client = new pg.Client(urlOf("POSTGRES"));
  await client.connect();
  const options = "provider = icu, locale = 'und-u-ks-level2', deterministic = false";
  await client.query(`CREATE COLLATION pg_temp.nocase (${options})`);
  const query: Query = async (text, values) => (await client.query<Row>(text, values)).rows;
  const caselessText = "text COLLATE pg_temp.nocase";
  return { name: "PostgreSQL", caselessText, ...selecting("postgresql", query), close: () => client.end() };
}

async function openSqlite(): Promise<Server> {
  const client = new (await initSqlJs()).Database();
  const query: Query = (text, values) => {
    const rows = client.exec(text, values).flatMap((result) => result.values);
    return Promise.resolve(rows.map(([id]) => ({ id })));
  };
  const caselessText = "text COLLATE NOCASE";
  return { name: "SQLite", caselessText, ...selecting("sqlite", query), close: () => client.close() };
}

async function openMysql(name: "MYSQL" | "MARIADB"): Promise<Server> {
  const client = await mysql.createConnection(urlOf(name));
  // `execute` prepares the statement on the server, whereas Drizzle lets the driver write the values into the text.
  const query: Query = async (text, values) => (await client.execute<mysql.RowDataPacket[]>(text, values))[0];
  const caselessText = "varchar(9) COLLATE utf8mb4_general_ci";
  return { name, caselessText, ...selecting("mysql", query), close: () => client.end() };
}

export async function openServers(): Promise<Server[]> {
  return [await openPostgresql(), await openSqlite(), await openMysql("MYSQL"), await openMysql("MARIADB")];
}
