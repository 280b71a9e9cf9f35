// A row that its table marks as private has nothing from its parent.

import assert from "node:assert/strict";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { after, test } from "node:test";
import express from "express";
import { createGuard } from "../src/express.js";
import { Charter, DeniedError } from "../src/index.js";
import { startServer } from "./world.js";

const READ = "docs.doc.read";
const PLAIN = { object: "doc:plain", parent: "folder:team", private: false } as const;
const JUST_COMMITTED = { object: "doc:just-committed", parent: "folder:team", private: true } as const;
const SHARED = { object: "doc:shared", parent: "folder:team", private: true } as const;
const ROWS = [PLAIN, JUST_COMMITTED, SHARED];

const server = await startServer();
after(server.stop);
const charter = new Charter(server);
await charter.apply([
  { user: { external_id: "lena" } },
  { user: { external_id: "omar" } },
  { object: { type: "folder", external_id: "team", parent: "folder:docs" } },
  { object: { type: "doc", external_id: "shared", parent: "folder:team", inherits: false } },
  { grant: { subject: "user:lena", scope: "folder:team", permissions: [READ] } },
  { grant: { subject: "user:omar", scope: "doc:shared", permissions: [READ] } },
]);

test("a private row that Charter doesn't know yet is denied", async () => {
  assert.equal(await charter.can("lena", READ, PLAIN.object, PLAIN), true);
  assert.equal(await charter.can("lena", READ, JUST_COMMITTED.object, JUST_COMMITTED), false);
  await assert.rejects(charter.require("lena", READ, JUST_COMMITTED.object, JUST_COMMITTED), DeniedError);
  const { decision } = await charter.explain("lena", READ, JUST_COMMITTED.object, JUST_COMMITTED);
  assert.equal(decision.allowed, false);
});

test("a flag is a boolean, or what a driver returns for one", async () => {
  const can = (flag: unknown) => charter.can("lena", READ, PLAIN.object, { ...PLAIN, private: flag as boolean });
  assert.deepEqual(await Promise.all([0, null, 1].map(can)), [true, true, false]);
  for (const flag of [undefined, "N", "", 2]) {
    await assert.rejects(can(flag), { code: "invalid_argument", field: "private" });
  }
});

test("a batch judges each row by its own flag", async () => {
  const checks = ROWS.map((row) => ({ permission: READ, ...row }));
  assert.deepEqual(await charter.canEach("lena", checks), [true, false, false]);
  assert.deepEqual(await charter.canEach("omar", checks), [false, false, true]);
});

test("the guard denies a private row that Charter doesn't know yet", async (t) => {
  const guard = createGuard(charter, { user: (request) => request.get("X-User") });
  const guardOfRow = guard(READ, (request) => ROWS[Number(request.params.index)]);
  const app = express().get("/:index", guardOfRow, (_request, response) => void response.end());
  const listener = app.listen(0, "127.0.0.1");
  t.after(() => listener.close());
  await once(listener, "listening");
  const { port } = listener.address() as AddressInfo;

  async function statusesOf(user: string): Promise<number[]> {
    const requests = ROWS.map((_row, index) =>
      fetch(`http://127.0.0.1:${port}/${index}`, { headers: { "X-User": user } }),
    );
    return (await Promise.all(requests)).map((response) => response.status);
  }
  assert.deepEqual(await statusesOf("lena"), [200, 403, 403]);
  assert.deepEqual(await statusesOf("omar"), [403, 403, 200]);
});
