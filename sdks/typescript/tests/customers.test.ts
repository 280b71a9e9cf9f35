import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import initSqlJs from "sql.js";
import { tell } from "../examples/customers.js";
import { Tracker } from "../examples/tracker.js";
import { type Change, Charter } from "../src/index.js";
import { startDevServer } from "../src/testing.js";
import { collect, SDK_FOLDER, startTracker } from "./world.js";

const EXAMPLE = join(SDK_FOLDER, "../../examples/customers");

void test("the story of two customers prints what it prints in Python", async (t) => {
  const server = await startDevServer({ catalog: join(EXAMPLE, "catalog.yaml") });
  t.after(() => server.stop());
  const charter = new Charter({ url: server.url, token: server.token });
  await charter.applyCatalog(await readFile(join(EXAMPLE, "catalog.yaml")));
  const database = new (await initSqlJs()).Database();
  database.run(await readFile(join(EXAMPLE, "schema.sql"), "utf8"));
  const tracker = new Tracker(charter, database);
  const lines: string[] = [];
  await tell(tracker, (line) => lines.push(`${line}\n`));
  assert.equal(lines.join(""), await readFile(join(EXAMPLE, "output.txt"), "utf8"));
  assert.deepEqual(await tracker.charter.removeCustomer("1"), { objects: 0, groups: 0, roles: 0 });
});

test("a member and a customer with more than one request can handle are removed whole", async (t) => {
  const { charter } = await startTracker(t);
  await charter.apply([{ user: { external_id: "ann" } }, { user: { external_id: "bob" } }]);
  await charter.createCustomer("1", { parent: "folder:tracker", administrator: "ann", role: "admin" });
  await charter.apply([{ member: { customer: "organisation:1", user: "bob" } }]);
  const tasks = Array.from({ length: 1200 }, (_, index): Change => ({
    object: { type: "task", external_id: String(index), parent: "organisation:1", owner: "bob" },
  }));
  await charter.apply(tasks.slice(0, 600));
  await charter.apply(tasks.slice(600));

  await charter.actingFor("ann").removeMember("1", "bob", { heir: "ann" });
  const owners = (await collect(charter.objects("task"))).map((task) => task.owner?.external_id);
  assert.deepEqual(
    owners,
    tasks.map(() => "ann"),
  );

  assert.deepEqual(await charter.removeCustomer("1"), { objects: 1201, groups: 1, roles: 0 });
  assert.deepEqual(await collect(charter.objects("task")), []);
  assert.deepEqual(await collect(charter.customers()), []);
});
