// A repair beside a transaction of PostgreSQL that tells Charter before its commit.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import pg from "pg";
import { type Change, Charter, type CompareOptions } from "../src/index.js";
import { startServer } from "./world.js";

const READ = "docs.doc.read";
const TEAM = "folder:team";
const USERS = ["lena", "omar", "zoe"];
const WHOLE_TEAM: CompareOptions = { container: TEAM, types: ["doc"], kinds: ["grant"], repair: true };

const privateDoc = (id: string): Change => ({
  object: { type: "doc", external_id: id, parent: TEAM, inherits: false },
});
const reader = (name: string): Change => ({ grant: { subject: `user:${name}`, scope: TEAM, permissions: [READ] } });

/** Starts a team with the readers Lena and Omar. */
async function openApplication(t: TestContext) {
  const server = await startServer();
  t.after(server.stop);
  const charter = new Charter(server);
  await charter.apply([
    ...USERS.map((name) => ({ user: { external_id: name } })),
    { object: { type: "folder", external_id: "team", parent: "folder:docs" } },
    reader("lena"),
    reader("omar"),
  ]);

  const schema = `transactions_${randomUUID().replaceAll("-", "")}`;
  const settings = { connectionString: process.env.CHARTER_TEST_POSTGRES_URL, options: `-c search_path=${schema}` };
  const database = new pg.Client(settings);
  const writer = new pg.Client(settings);
  await Promise.all([database.connect(), writer.connect()]);
  t.after(async () => {
    await writer.end();
    await database.query(`DROP SCHEMA ${schema} CASCADE`);
    await database.end();
  });
  await database.query(`CREATE SCHEMA ${schema}; CREATE TABLE private_docs (id text); CREATE TABLE readers (id text)`);
  await database.query("INSERT INTO readers VALUES ('lena'), ('omar')");
  const idsIn = async (table: string) =>
    (await database.query<{ id: string }>(`SELECT id FROM ${table} ORDER BY id`)).rows.map((row) => row.id);

  return {
    charter,
    database,
    async beginToAddSecretAndRemoveOmar(): Promise<void> {
      await writer.query("BEGIN; INSERT INTO private_docs VALUES ('secret'); DELETE FROM readers WHERE id = 'omar'");
      await charter.apply([privateDoc("secret"), { ...reader("omar"), remove: true }]);
    },
    /** Repairs, and ends the open transaction after the first read. */
    async repair(ending: "COMMIT" | "ROLLBACK", options: CompareOptions = {}) {
      let readCount = 0;
      async function read(): Promise<Change[]> {
        const items = [...(await idsIn("readers")).map(reader), ...(await idsIn("private_docs")).map(privateDoc)];
        readCount += 1;
        await writer.query(ending);
        return items;
      }
      const { differences } = await charter.compare(read, { ...WHOLE_TEAM, ...options });
      return { differences, readCount };
    },
    async readersOf(id: string): Promise<string[]> {
      const answers = await Promise.all(
        USERS.map((user) => charter.can(user, READ, `doc:${id}`, { parent: TEAM, private: false })),
      );
      return USERS.filter((_user, index) => answers[index]);
    },
  };
}

test("by default, a repair exposes no private row and brings back no role", async (t) => {
  const app = await openApplication(t);
  await app.beginToAddSecretAndRemoveOmar();
  assert.deepEqual(await app.repair("COMMIT"), { differences: [], readCount: 2 });
  assert.deepEqual(await app.readersOf("secret"), []);
  assert.deepEqual(await app.readersOf("plain"), ["lena"]);
});

test("without spare time, a repair undoes the transaction", async (t) => {
  const app = await openApplication(t);
  await app.beginToAddSecretAndRemoveOmar();
  assert.equal((await app.repair("COMMIT", { spareSeconds: 0 })).readCount, 1);
  assert.deepEqual(await app.readersOf("secret"), ["lena", "omar"]);
});

test("after a rollback the second round repairs, and the result has each difference once", async (t) => {
  const app = await openApplication(t);
  await app.database.query("INSERT INTO private_docs VALUES ('missing')");
  await app.beginToAddSecretAndRemoveOmar();
  const { differences, readCount } = await app.repair("ROLLBACK", { spareSeconds: 2 });
  assert.deepEqual(
    differences.map(({ outcome, change, notRepaired }) => [outcome, change, notRepaired]),
    [
      ["created", reader("omar"), undefined],
      ["created", privateDoc("missing"), undefined],
      ["removed", { object: { type: "doc", external_id: "secret" }, remove: true }, undefined],
    ],
  );
  assert.equal(readCount, 2);
  assert.deepEqual(await app.readersOf("plain"), ["lena", "omar"]);
});

test("a repair that only takes access away reads once", async (t) => {
  const app = await openApplication(t);
  await app.charter.apply([reader("zoe")]);
  await app.database.query("INSERT INTO private_docs VALUES ('missing')");
  assert.equal((await app.repair("COMMIT")).readCount, 1);
  assert.deepEqual(await app.readersOf("plain"), ["lena", "omar"]);
  assert.deepEqual(await app.readersOf("missing"), []);
});

test("items that are used up at the second read remove nothing", async (t) => {
  const app = await openApplication(t);
  await app.beginToAddSecretAndRemoveOmar();
  const items = [reader("lena"), reader("omar")].values();
  const repair = app.charter.compare(() => items, { ...WHOLE_TEAM, allowEmpty: true, spareSeconds: 2 });
  await assert.rejects(repair, { code: "empty" });
  assert.deepEqual(await app.readersOf("plain"), ["lena"]);
});

test("the spare time is a whole number up to 300", async (t) => {
  const app = await openApplication(t);
  for (const spareSeconds of [-1, 301, 0.5]) {
    await assert.rejects(app.repair("COMMIT", { spareSeconds }), { code: "invalid_argument", field: "spareSeconds" });
  }
});
