import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { tell } from "../examples/customers.js";
import { Charter } from "../src/index.js";
import { startDevServer } from "../src/testing.js";
import { SDK_FOLDER } from "./world.js";

const EXAMPLE = join(SDK_FOLDER, "../../examples/customers");

void test("the story of two customers prints what it prints in Python", async (t) => {
  const server = await startDevServer({ catalog: join(EXAMPLE, "catalog.yaml") });
  t.after(() => server.stop());
  const charter = new Charter({ url: server.url, token: server.token });
  const lines: string[] = [];
  await tell(charter, (line) => lines.push(`${line}\n`));
  assert.equal(lines.join(""), await readFile(join(EXAMPLE, "output.txt"), "utf8"));
  assert.deepEqual(await charter.removeCustomer("acme"), { objects: 0, groups: 0, roles: 0 });
});
