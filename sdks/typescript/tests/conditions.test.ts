// The text of a condition, the column `private`, and columns whose types are stated.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { after, test } from "node:test";
import { integer, pgTable } from "drizzle-orm/pg-core";
import { drizzleFilter } from "../src/drizzle.js";
import { Filter, type KeyType, type SqlOptions, sqlFilter } from "../src/index.js";
import { caseSensitiveField, prismaFilter } from "../src/prisma.js";
import { openServers } from "./servers.js";
import type { Prisma } from "./tasks.js";
import { PEERS_FOLDER, SDK_FOLDER } from "./world.js";

interface Case {
  name: string;
  id_type: KeyType;
  private: boolean;
  all: boolean;
  top: boolean;
  allow: string[];
  allow_up_to: number;
  deny: string[];
  parents: { type: string; key_type: KeyType; keys: string[] }[];
  conditions: Record<SqlOptions["dialect"], { sql: string[]; parameters?: string[] }>;
}

const CASES = JSON.parse(await readFile(join(SDK_FOLDER, "../cases/conditions.json"), "utf8")) as Case[];
const servers = await openServers();
after(async () => {
  for (const server of servers) await server.close();
});

function filterOf(members: Partial<Omit<Filter, "selects">>): Filter {
  const nothing = { all: false, top: false, parents: [], allow: [], deny: [] };
  return new Filter({ ...nothing, complete: true, policyVersion: 1, validUntil: undefined, ...members });
}

const TEXTS = { id: "id", idType: "text", folder: "folder", keyTypes: { folder: "text" }, private: null } as const;
const numbersUpTo = (last: number) => Array.from({ length: last }, (_, place) => String(place + 1));

/** The shared cases write each parameter as a question mark. */
function withQuestionMarks({ text, values }: ReturnType<typeof sqlFilter>): ReturnType<typeof sqlFilter> {
  const numbered = [...text.matchAll(/\$(\d+)/g)].flatMap(([, number]) => values[Number(number) - 1] ?? []);
  return { text: text.replaceAll(/\$\d+/g, "?"), values: numbered.length > 0 ? numbered : values };
}

for (const shared of CASES) {
  test(`the condition is that of the shared cases: ${shared.name}`, () => {
    const { folder = [], ...containerParents } = Object.fromEntries(shared.parents.map((it) => [it.type, it.keys]));
    const allow = [...shared.allow, ...numbersUpTo(shared.allow_up_to)];
    const { all, top, deny } = shared;
    const filter = filterOf({ all, top, allow, deny, parents: folder, containerParents });
    const columns = {
      id: "id",
      parents: Object.fromEntries(shared.parents.map((it) => [it.type, `${it.type}_id`])),
      keyTypes: Object.fromEntries(shared.parents.map((it) => [it.type, it.key_type])),
      idType: shared.id_type,
      private: shared.private ? "is_private" : null,
    };
    for (const [dialect, expected] of Object.entries(shared.conditions)) {
      const condition = withQuestionMarks(sqlFilter(filter, { dialect, ...columns } as SqlOptions));
      assert.equal(condition.text, expected.sql.join(" "));
      if (expected.parameters) assert.deepEqual(condition.values, expected.parameters);
    }
  });
}

test("on PostgreSQL, the number of parameters does not depend on the filter", () => {
  const options = { dialect: "postgresql", ...TEXTS } as const;
  for (const filter of [filterOf({}), filterOf({ all: true }), filterOf({ allow: ["a"], parents: ["f"] })]) {
    assert.equal(sqlFilter(filter, options).values.length, 3);
  }
});

test("the collation of a column does not count", async () => {
  const filter = filterOf({ parents: ["acme"], allow: ["plan"], deny: ["memo"] });
  const inAcme = "('ours', 'acme'), ('memo', 'acme'), ('Memo', 'acme')";
  const elsewhere = "('theirs', 'Acme'), ('plan', 'other'), ('Plan', 'other')";
  for (const server of servers) {
    await server.query(`CREATE TEMPORARY TABLE caseless (id ${server.caselessText}, folder ${server.caselessText})`);
    await server.query(`INSERT INTO caseless VALUES ${inAcme}, ${elsewhere}`);
    const rows = await server.select("caseless", filter, TEXTS);
    assert.deepEqual(rows.map((row) => row.id).sort(), ["Memo", "ours", "plan"], server.name);
  }
});

test("an exception hides a UUID with and without hyphens", async () => {
  const key = (n: number) => `abcdef00-0000-4000-8000-00000000000${n}`;
  const stored = [key(1), key(2).replaceAll("-", ""), key(3).toUpperCase(), key(4)];
  const filter = filterOf({ top: true, deny: [1, 2, 3].map(key) });
  for (const server of servers) {
    await server.query("CREATE TEMPORARY TABLE uuids (id varchar(36))");
    await server.query(`INSERT INTO uuids VALUES ('${stored.join("'), ('")}')`);
    assert.deepEqual(await server.select("uuids", filter, { id: "id", idType: "uuid" }), [{ id: key(4) }], server.name);
  }
});

test("plain SQL needs the type of each column, and no other type is known", () => {
  for (const dialect of ["postgresql", "sqlite", "mysql"] as const) {
    // @ts-expect-error -- the id has no type
    assert.throws(() => sqlFilter(filterOf({}), { dialect, id: "`d`.id" }), { field: "idType" });
    assert.throws(() => sqlFilter(filterOf({}), { dialect, ...TEXTS, keyTypes: {} }), { field: "keyTypes" });
    assert.throws(() => sqlFilter(filterOf({}), { dialect, ...TEXTS, idType: "integer" as never }), {
      field: "idType",
    });
  }
});

test("a list with a parent says which rows are private", () => {
  const docs = pgTable("docs", { id: integer(), folder: integer() });
  const field = { name: "id", typeName: "Int" };
  const plain = { dialect: "sqlite", id: "id", idType: "text", keyTypes: { folder: "text" } } as const;
  for (const call of [
    // @ts-expect-error -- `private` is missing
    () => sqlFilter(filterOf({}), { ...plain, folder: "folder" }),
    // @ts-expect-error -- `private` is missing
    () => drizzleFilter(filterOf({}), { id: docs.id, parents: { folder: docs.folder } }),
    // @ts-expect-error -- `private` is missing
    () => prismaFilter(filterOf({}), { id: field, folder: field }),
    () => sqlFilter(filterOf({}), { ...plain, folder: "folder", private: "1 OR 1" }),
  ]) {
    assert.throws(call, { field: "private" });
  }
});

test("Prisma needs to be told how a String is compared, and refuses a padded key", () => {
  const id = { name: "id", typeName: "String" };
  assert.throws(() => prismaFilter(filterOf({}), { id }), { field: "fields" });
  const padded = filterOf({ top: true, deny: ["A-41    "] });
  assert.throws(() => prismaFilter(padded, { id: caseSensitiveField(id) }), { field: "filter" });
});

test("on SQLite, Prisma takes 900 ids and fails with 1,100", async (t) => {
  const load = createRequire(join(PEERS_FOLDER, "package.json"));
  const { PrismaClient } = load(".prisma/sqlite-client") as { PrismaClient: new (options: object) => Prisma };
  const { PrismaLibSql } = load("@prisma/adapter-libsql") as { PrismaLibSql: new (options: object) => object };
  const prisma = new PrismaClient({ adapter: new PrismaLibSql({ url: ":memory:" }) });
  t.after(() => prisma.$disconnect());
  await prisma.$executeRawUnsafe("CREATE TABLE tasks (id integer PRIMARY KEY, project_id integer)");
  await prisma.$executeRawUnsafe("INSERT INTO tasks VALUES (1, 1), (2, 1), (3, 5000)");

  function tasksIn(projectCount: number): Promise<{ id: number }[]> {
    const filter = filterOf({ containerParents: { project: numbersUpTo(projectCount) }, deny: ["2"] });
    const { id, projectId } = prisma.task.fields;
    const where = prismaFilter(filter, { id, parents: { project: projectId }, private: null });
    return prisma.task.findMany({ where, select: { id: true } });
  }
  assert.deepEqual(await tasksIn(900), [{ id: 1 }]);
  await assert.rejects(tasksIn(1100), { code: "P2029" });
});
