import assert from "node:assert/strict";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import express from "express";
import initSqlJs from "sql.js";
import { waitForSync } from "../src/express.js";
import { Marks, NotInEffectError } from "../src/index.js";

/** The table has an earlier mark that stays, as another tenant's backlog does. A request leaves the mark it names. */
async function serve(t: TestContext, timeoutMs: number) {
  const database = new (await initSqlJs()).Database();
  database.run("CREATE TABLE charter_marks (id integer PRIMARY KEY AUTOINCREMENT, changed text)");
  database.run("INSERT INTO charter_marks (changed) VALUES ('team:1')");
  const query = (statement: string) =>
    database.exec(statement).flatMap(({ columns, values }) => values.map(([it]) => ({ [String(columns[0])]: it })));
  const marks = new Marks(query, { timeoutMs });
  const errors: unknown[] = [];
  const app = express().use(waitForSync(marks, { onFailure: (error) => errors.push(error) }));
  app.post("/:mark", (request, response) => {
    database.run("INSERT INTO charter_marks (changed) VALUES (?)", [request.params.mark]);
    if (request.params.mark === "done") setTimeout(() => database.run("DELETE FROM charter_marks WHERE id > 1"), 100);
    response.status(201).json({ id: 7 });
  });
  const server = app.listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { marks, errors, post: (mark: string) => fetch(`${url}/${mark}`, { method: "POST" }) };
}

test("a response leaves only when its mark is gone", async (t) => {
  const { marks, errors, post } = await serve(t, 30_000);
  const response = await post("done");
  assert.equal(await marks.newest(), 1n);
  assert.deepEqual([response.status, await response.json(), errors], [201, { id: 7 }, []]);
});

test("a failed wait is counted, and the response is still sent", async (t) => {
  const { marks, errors, post } = await serve(t, 50);
  for (const mark of ["!team:7", "team:7"]) assert.equal((await post(mark)).status, 201);
  assert.equal(marks.failures, 2);
  assert.ok(errors.every((error) => error instanceof NotInEffectError));
  await marks.wait(0n, ["team:8"]);
});
