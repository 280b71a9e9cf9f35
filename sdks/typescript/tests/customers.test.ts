import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import initSqlJs from "sql.js";
import { tell } from "../examples/customers.js";
import { Tracker } from "../examples/tracker.js";
import { Charter } from "../src/index.js";
import { startDevServer } from "../src/testing.js";
import { SDK_FOLDER } from "./world.js";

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
