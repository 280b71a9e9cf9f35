// A table of tasks with a column for each type of parent, and each adapter on that table. Prisma also has a table of
// documents, whose keys are UUIDs.

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { drizzle } from "drizzle-orm/node-postgres";
import { bigint, integer, type PgColumn, pgTable, text } from "drizzle-orm/pg-core";
import pg from "pg";
import initSqlJs from "sql.js";
import { drizzleFilter } from "../src/drizzle.js";
import { type Filter, type ObjectKey, sqlFilter } from "../src/index.js";
import { type PrismaField, prismaFilter, uuidField } from "../src/prisma.js";
import type { Columns } from "../src/table.js";
import { PEERS_FOLDER } from "./world.js";

export type ParentType = "project" | "folder" | "organisation";
export type Task = { id: number; parent: ObjectKey } & Record<`${ParentType}_id`, number | null>;
type Fields<Column> = Record<"id" | `${ParentType}Id`, Column>;
type Doc = Record<"id" | "folderId", string>;
type Adapter = (filter: Filter, types: readonly ParentType[]) => Promise<{ id: number }[]>;

/** What these tests use of Prisma. package.test.ts compiles the adapter with Prisma's own types. */
interface Prisma {
  task: { fields: Fields<PrismaField>; findMany: (query: object) => Promise<{ id: number }[]> };
  doc: {
    fields: Record<keyof Doc, PrismaField>;
    createMany: (query: { data: Doc[] }) => Promise<unknown>;
    findMany: (query: object) => Promise<Doc[]>;
  };
  $disconnect: () => Promise<void>;
}

const CREATE_TABLE = "CREATE TABLE tasks (id integer, project_id integer, folder_id text, organisation_id bigint)";
const NAMES = { id: "id", projectId: "project_id", folderId: "folder_id", organisationId: "organisation_id" };
const tasks = pgTable("tasks", {
  id: integer().notNull(),
  projectId: integer("project_id"),
  folderId: text("folder_id"),
  organisationId: bigint("organisation_id", { mode: "bigint" }),
});

function columnsOf<Column>(fields: Fields<Column>, types: readonly ParentType[]): Columns<Column> {
  const parents = Object.fromEntries(types.map((type) => [type, fields[`${type}Id`]]));
  return { id: fields.id, parents, ...(types.includes("folder") && { rootedAt: "tracker" }) };
}

function openPrisma(connectionString: string, schema: string): Prisma {
  const load = createRequire(join(PEERS_FOLDER, "package.json"));
  const { PrismaClient } = load("@prisma/client") as { PrismaClient: new (options: object) => Prisma };
  const { PrismaPg } = load("@prisma/adapter-pg") as { PrismaPg: new (pool: object, options: object) => object };
  return new PrismaClient({ adapter: new PrismaPg({ connectionString }, { schema }) });
}

export async function openTasks() {
  const url = process.env.CHARTER_TEST_POSTGRES_URL;
  assert.ok(url, "CHARTER_TEST_POSTGRES_URL names no PostgreSQL");
  const schema = `tasks_${crypto.randomUUID().replaceAll("-", "")}`;
  const postgresql = new pg.Client(url);
  await postgresql.connect();
  await postgresql.query(`CREATE SCHEMA ${schema}; SET search_path = ${schema}; ${CREATE_TABLE}`);
  await postgresql.query("CREATE TABLE docs (id uuid, folder_id uuid)");
  const sqlite = new (await initSqlJs()).Database().run(CREATE_TABLE);
  const prisma = openPrisma(url, schema);

  const adapters: Record<"postgresql" | "sqlite" | "drizzle" | "prisma", Adapter> = {
    async postgresql(filter, types) {
      const { text, values } = sqlFilter(filter, { dialect: "postgresql", ...columnsOf(NAMES, types) });
      return (await postgresql.query<Task>(`SELECT id FROM tasks WHERE ${text} ORDER BY id`, values)).rows;
    },
    sqlite(filter, types) {
      const { text, values } = sqlFilter(filter, { dialect: "sqlite", ...columnsOf(NAMES, types) });
      const [result] = sqlite.exec(`SELECT id FROM tasks WHERE ${text} ORDER BY id`, values);
      return Promise.resolve(result?.values.map(([id]) => ({ id: Number(id) })) ?? []);
    },
    drizzle(filter, types) {
      const condition = drizzleFilter(filter, columnsOf<PgColumn>(tasks, types));
      return drizzle(postgresql).select().from(tasks).where(condition).orderBy(tasks.id);
    },
    prisma(filter, types) {
      const condition = prismaFilter(filter, columnsOf(prisma.task.fields, types));
      return prisma.task.findMany({ where: { AND: [{ id: { gt: 0 } }, condition] }, orderBy: { id: "asc" } });
    },
  };

  async function fill(rows: Task[]): Promise<void> {
    const tuples = rows.map((row) => [row.id, row.project_id, row.folder_id, row.organisation_id].map(String).join());
    const statements = `DELETE FROM tasks; INSERT INTO tasks VALUES (${tuples.join("), (")})`;
    sqlite.run(statements);
    await postgresql.query(statements);
  }

  async function fillDocs(data: Doc[]): Promise<void> {
    await prisma.doc.createMany({ data });
  }

  async function selectDocs(filter: Filter): Promise<string[]> {
    const { id, folderId } = prisma.doc.fields;
    const where = prismaFilter(filter, { id: uuidField(id), folder: uuidField(folderId) });
    const docs = await prisma.doc.findMany({ where });
    return docs.map((doc) => doc.id);
  }

  async function close(): Promise<void> {
    sqlite.close();
    await prisma.$disconnect();
    await postgresql.query(`DROP SCHEMA ${schema} CASCADE`);
    await postgresql.end();
  }

  return { adapters, fill, fillDocs, selectDocs, close };
}
