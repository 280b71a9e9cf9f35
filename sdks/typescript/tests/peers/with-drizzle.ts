// package.test.ts compiles and runs this program beside several versions of Drizzle, in both formats of modules.

import { Filter } from "charter-sdk";
import { drizzleFilter } from "charter-sdk/drizzle";
import * as pgCore from "drizzle-orm/pg-core";
import * as sqliteCore from "drizzle-orm/sqlite-core";
import { Client } from "pg";
import initSqlJs from "sql.js";

const TABLE = "CREATE TEMP TABLE tasks (id integer, project integer); INSERT INTO tasks VALUES (1,1),(2,1),(3,2),(4,2)";
const lists = { parents: [], containerParents: { project: ["1"] }, allow: ["3"], deny: ["2"] };
const filter = new Filter({
  ...lists,
  all: false,
  top: false,
  complete: true,
  policyVersion: 1,
  validUntil: undefined,
});

async function onPostgresql(): Promise<unknown[]> {
  const tasks = pgCore.pgTable("tasks", { id: pgCore.serial("id"), project: pgCore.integer("project") });
  const condition = drizzleFilter(filter, { id: tasks.id, parents: { project: tasks.project }, private: null });
  const query = new pgCore.QueryBuilder().select({ id: tasks.id }).from(tasks).where(condition).toSQL();
  const client = new Client(process.env.CHARTER_TEST_POSTGRES_URL);
  await client.connect();
  await client.query(TABLE);
  const { rows } = await client.query<{ id: number }>(query.sql, query.params);
  await client.end();
  return rows.map((row) => row.id);
}

async function onSqlite(): Promise<unknown[]> {
  const columns = { id: sqliteCore.integer("id"), project: sqliteCore.integer("project") };
  const tasks = sqliteCore.sqliteTable("tasks", columns);
  const condition = drizzleFilter(filter, { id: tasks.id, parents: { project: tasks.project }, private: null });
  const query = new sqliteCore.QueryBuilder().select({ id: tasks.id }).from(tasks).where(condition).toSQL();
  const database = new (await initSqlJs()).Database().run(TABLE);
  return database.exec(query.sql, query.params.map(String)).flatMap((result) => result.values.flat());
}

void Promise.all([onPostgresql(), onSqlite()]).then((ids) => console.log(JSON.stringify(ids)));
