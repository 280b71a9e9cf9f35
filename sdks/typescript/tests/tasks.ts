// A table of tasks with a column for each type of parent, and each adapter on that table. Prisma also has a table of
// documents, whose keys are UUIDs.

import { createRequire } from "node:module";
import { join } from "node:path";
import * as mysqlCore from "drizzle-orm/mysql-core";
import { drizzle as onMysql } from "drizzle-orm/mysql2";
import { drizzle } from "drizzle-orm/node-postgres";
import { bigint, boolean, integer, type PgColumn, pgTable, text } from "drizzle-orm/pg-core";
import mysql from "mysql2/promise";
import pg from "pg";
import { drizzleFilter } from "../src/drizzle.js";
import type { Filter, ObjectKey } from "../src/index.js";
import { caseSensitiveField, type PrismaField, prismaFilter, uuidField } from "../src/prisma.js";
import type { Columns } from "../src/table.js";
import { openServers, urlOf } from "./servers.js";
import { PEERS_FOLDER } from "./world.js";

export type ParentType = "project" | "folder" | "organisation";
export type Task = { id: number; parent: ObjectKey; is_private?: boolean } & Record<`${ParentType}_id`, number | null>;
type Fields<Column> = Record<"id" | "isPrivate" | `${ParentType}Id`, Column>;
type Doc = Record<"id" | "folderId", string>;
type Adapter = (filter: Filter, types: readonly ParentType[]) => Promise<{ id: number }[]>;

interface TaskModel {
  fields: Fields<PrismaField>;
  findMany: (query: object) => Promise<{ id: number }[]>;
}

/** What these tests use of Prisma. package.test.ts compiles the adapter with Prisma's own types. */
export interface Prisma {
  task: TaskModel;
  privateTask: TaskModel;
  doc: {
    fields: Record<keyof Doc, PrismaField>;
    createMany: (query: { data: Doc[] }) => Promise<unknown>;
    findMany: (query: object) => Promise<Doc[]>;
  };
  $executeRawUnsafe: (statement: string) => Promise<number>;
  $disconnect: () => Promise<void>;
}

/** One copy of the table, with the adapters that read it. */
interface Copy {
  run: (statement: string) => unknown;
  adapters: Record<string, Adapter>;
  close: () => Promise<void> | void;
}

const TABLE = "tasks (id integer, project_id integer, folder_id text, organisation_id bigint, is_private boolean)";
const NAMES = {
  id: "id",
  projectId: "project_id",
  folderId: "folder_id",
  organisationId: "organisation_id",
  isPrivate: "is_private",
};
const TYPES = { idType: "bigint", keyTypes: { project: "bigint", folder: "text", organisation: "bigint" } } as const;
const tasks = pgTable("tasks", {
  id: integer().notNull(),
  projectId: integer("project_id"),
  folderId: text("folder_id"),
  organisationId: bigint("organisation_id", { mode: "bigint" }),
  isPrivate: boolean("is_private"),
});
const mysqlTasks = mysqlCore.mysqlTable("tasks", {
  id: mysqlCore.int().notNull(),
  projectId: mysqlCore.int("project_id"),
  folderId: mysqlCore.text("folder_id"),
  organisationId: mysqlCore.bigint("organisation_id", { mode: "bigint" }),
  isPrivate: mysqlCore.boolean("is_private"),
});

function columnsOf<Column>(fields: Fields<Column>, types: readonly ParentType[]): Columns<Column> {
  const parents = Object.fromEntries(types.map((type) => [type, fields[`${type}Id`]]));
  return {
    id: fields.id,
    parents,
    private: fields.isPrivate,
    ...(types.includes("folder") && { rootedAt: "tracker" }),
  };
}

function openPrisma(connectionString: string, schema: string): Prisma {
  const load = createRequire(join(PEERS_FOLDER, "package.json"));
  const { PrismaClient } = load("@prisma/client") as { PrismaClient: new (options: object) => Prisma };
  const { PrismaPg } = load("@prisma/adapter-pg") as { PrismaPg: new (pool: object, options: object) => object };
  return new PrismaClient({ adapter: new PrismaPg({ connectionString }, { schema }) });
}

async function openOnPostgresql(): Promise<Copy & { prisma: Prisma }> {
  const schema = `tasks_${crypto.randomUUID().replaceAll("-", "")}`;
  const client = new pg.Client(urlOf("POSTGRES"));
  await client.connect();
  await client.query(`CREATE SCHEMA ${schema}; SET search_path = ${schema}; CREATE TABLE ${TABLE}`);
  await client.query("CREATE VIEW private_tasks AS SELECT * FROM tasks");
  await client.query("CREATE TABLE docs (id uuid, folder_id uuid)");
  const prisma = openPrisma(urlOf("POSTGRES"), schema);
  const adapters: Record<string, Adapter> = {
    drizzle(filter, types) {
      const condition = drizzleFilter(filter, columnsOf<PgColumn>(tasks, types));
      return drizzle(client).select().from(tasks).where(condition).orderBy(tasks.id);
    },
    prisma(filter, types) {
      const { fields } = prisma.privateTask;
      const stated = { ...fields, folderId: caseSensitiveField(fields.folderId) };
      const condition = prismaFilter(filter, columnsOf(stated, types));
      return prisma.privateTask.findMany({ where: { AND: [{ id: { gt: 0 } }, condition] }, orderBy: { id: "asc" } });
    },
  };
  async function close(): Promise<void> {
    await prisma.$disconnect();
    await client.query(`DROP SCHEMA ${schema} CASCADE`);
    await client.end();
  }
  return { run: (statement) => client.query(statement), adapters, close, prisma };
}

async function openOnMysql(name: "MYSQL" | "MARIADB"): Promise<Copy> {
  const client = await mysql.createConnection(urlOf(name));
  await client.query(`CREATE TEMPORARY TABLE ${TABLE}`);
  const adapter: Adapter = (filter, types) => {
    const condition = drizzleFilter(filter, columnsOf<mysqlCore.MySqlColumn>(mysqlTasks, types));
    return onMysql(client).select().from(mysqlTasks).where(condition).orderBy(mysqlTasks.id);
  };
  const adapters = { [`drizzle on ${name}`]: adapter };
  return { run: (statement) => client.query(statement), adapters, close: () => client.end() };
}

async function openForPlainSql(): Promise<Copy[]> {
  const copies: Copy[] = [];
  for (const { name, query, select, close } of await openServers()) {
    await query(`CREATE TEMPORARY TABLE ${TABLE}`);
    const adapter: Adapter = async (filter, types) => {
      const rows = await select("tasks", filter, { ...columnsOf(NAMES, types), ...TYPES });
      return rows.map((row) => ({ id: Number(row.id) }));
    };
    copies.push({ run: query, adapters: { [`plain SQL on ${name}`]: adapter }, close });
  }
  return copies;
}

export async function openTasks() {
  const onPostgresql = await openOnPostgresql();
  const { prisma } = onPostgresql;
  const copies = [onPostgresql, await openOnMysql("MYSQL"), await openOnMysql("MARIADB")];
  copies.push(...(await openForPlainSql()));
  const adapters = Object.fromEntries(copies.flatMap((copy) => Object.entries(copy.adapters)));

  async function fill(rows: Task[]): Promise<void> {
    const tuples = rows.map((row) => [row.id, row.project_id, row.folder_id, row.organisation_id, !!row.is_private]);
    const values = tuples.map((tuple) => `(${tuple.map(String).join()})`).join();
    for (const copy of copies) {
      await copy.run("DELETE FROM tasks");
      await copy.run(`INSERT INTO tasks VALUES ${values}`);
    }
  }

  async function fillDocs(data: Doc[]): Promise<void> {
    await prisma.doc.createMany({ data });
  }

  async function selectDocs(filter: Filter): Promise<string[]> {
    const { id, folderId } = prisma.doc.fields;
    const where = prismaFilter(filter, { id: uuidField(id), folder: uuidField(folderId), private: null });
    const docs = await prisma.doc.findMany({ where });
    return docs.map((doc) => doc.id);
  }

  async function close(): Promise<void> {
    for (const copy of copies) await copy.close();
  }

  return { adapters, fill, fillDocs, selectDocs, close };
}
