import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { after, test } from "node:test";
import { type Change, Charter, Filter } from "../src/index.js";
import { startDevServer } from "../src/testing.js";
import { openTasks, type ParentType, type Task } from "./tasks.js";
import { SDK_FOLDER } from "./world.js";

interface World {
  users: string[];
  changes: Change[];
  ceilings: Change[];
  rows: Task[];
  registrations: Change[];
}

const READ = "tracker.task.read";
const CATALOG = join(SDK_FOLDER, "../../examples/customers/catalog.yaml");
const NEAREST_FIRST: ParentType[] = ["project", "folder", "organisation"];
const TWO_TASKS = [1, 2].map((id): Task => ({
  id,
  parent: "project:1",
  project_id: 1,
  folder_id: null,
  organisation_id: 1,
}));

const table = await openTasks();
after(table.close);

const idsOf = (rows: { id: number }[]) => rows.map((row) => row.id);

function filterOf(members: Partial<Omit<Filter, "selects">>): Filter {
  const nothing = { all: false, top: false, parents: [], allow: [], deny: [] };
  return new Filter({ ...nothing, complete: true, policyVersion: 1, validUntil: undefined, ...members });
}

async function assertSelects(filter: Filter, types: readonly ParentType[], expected: number[]): Promise<void> {
  for (const [name, select] of Object.entries(table.adapters)) {
    assert.deepEqual(idsOf(await select(filter, types)), expected, name);
  }
}

async function assertFails(filter: Filter, types: ParentType[], message: RegExp): Promise<void> {
  for (const [name, select] of Object.entries(table.adapters)) {
    await assert.rejects(async () => await select(filter, types), message, name);
  }
}

test("a check with a parent, the filter and a check after registering agree", async (t) => {
  const server = await startDevServer({ catalog: CATALOG });
  t.after(server.stop);
  const charter = new Charter(server);
  const worlds = execFileSync("python3", [join(SDK_FOLDER, "../cases/worlds.py")], { encoding: "utf8" });
  const counts = new Set<number>();
  for (const { users, changes, ceilings, rows, registrations } of JSON.parse(worlds) as World[]) {
    await charter.apply(changes);
    await charter.apply(ceilings);
    await table.fill(rows);
    const checks = rows.map((row) => ({
      permission: READ,
      object: `task:${row.id}` as const,
      parent: row.parent,
      private: false,
    }));
    const allowedBy = (answers: boolean[]) => idsOf(rows.filter((_, place) => answers[place]));
    const allowed = new Map<string, number[]>();
    for (const user of users) {
      const expected = allowedBy(await charter.canEach(user, checks));
      const filter = await charter.filter(user, READ, "task", { parentTypes: NEAREST_FIRST });
      assert.deepEqual(idsOf(rows.filter((row) => filter.selectsIn(row.id, row.parent))), expected);
      await assertSelects(filter, NEAREST_FIRST, expected);
      allowed.set(user, expected);
      counts.add(expected.length);
    }

    await charter.apply(registrations);
    const withoutParents = checks.map((check) => ({ ...check, parent: undefined }));
    for (const [user, expected] of allowed) {
      assert.deepEqual(allowedBy(await charter.canEach(user, withoutParents)), expected);
      for (const parentTypes of [["project"], []] as const) {
        await assertSelects(await charter.filter(user, READ, "task", { parentTypes }), parentTypes, expected);
      }
    }
  }
  assert.ok(counts.size > 10);
});

test("empty lists select nothing, and only the nearest parent counts", async () => {
  await table.fill(TWO_TASKS);
  for (const types of [NEAREST_FIRST, []]) {
    await assertSelects(filterOf({}), types, []);
    await assertSelects(filterOf({ all: true }), types, [1, 2]);
  }
  await assertSelects(filterOf({ top: true, deny: ["01"] }), [], [2]);
  await assertSelects(filterOf({ containerParents: { organisation: ["1"] } }), NEAREST_FIRST, []);
});

test("a private row gets nothing from its parent", async () => {
  const inProject = { parent: "project:1", project_id: 1, folder_id: null, organisation_id: 1 } as const;
  await table.fill([1, 2, 3].map((id) => ({ id, ...inProject, is_private: id > 1 })));
  await assertSelects(filterOf({ containerParents: { project: ["1"] }, allow: ["3"] }), ["project"], [1, 3]);
  await assertSelects(filterOf({ top: true }), [], [1]);
});

test("a parent or an allowed row that no column can hold is left out", async () => {
  await table.fill(TWO_TASKS);
  const strangers = ["readme", "task-1", "01", "9007199254740993", "9".repeat(30)];
  await assertSelects(filterOf({ containerParents: { project: strangers }, allow: strangers }), ["project"], []);
  await assertSelects(filterOf({ allow: [...strangers, "2"] }), ["project"], [2]);
  await assertSelects(filterOf({ containerParents: { project: [...strangers, "1"] } }), ["project"], [1, 2]);
});

test("Prisma lists UUIDs beside keys that are none", async () => {
  const key = (n: number) => `abcdef00-0000-4000-8000-00000000000${n}`;
  await table.fillDocs([1, 2, 3].map((n) => ({ id: key(n), folderId: key(n < 3 ? 8 : 9) })));
  const lists = {
    parents: ["docs", "acme", key(8)],
    allow: ["readme"],
    applicationFolder: "docs",
  };
  const deny = ["docs", key(2).toUpperCase()];
  assert.deepEqual(await table.selectDocs(filterOf({ ...lists, deny })), [key(1)]);
  await assert.rejects(table.selectDocs(filterOf({ allow: [key(3).toUpperCase()] })), { field: "filter" });
  for (const misfit of [`doc-${key(1)}`, "draft"]) {
    await assert.rejects(table.selectDocs(filterOf({ ...lists, deny: [misfit] })), /does not fit its column/);
  }
});

test("a filter that does not fit the table is an error", async () => {
  await table.fill(TWO_TASKS);
  const inOrganisation = filterOf({ containerParents: { organisation: ["1"] } });
  await assertFails(inOrganisation, ["project"], /`organisation`, and the table has no column/);
  await assertFails(filterOf({ parents: ["1"] }), [], /`folder`, and the table has no column/);
  await assertFails(filterOf({ parentTypes: [] }), ["project"], /leaves out parents of the type `project`/);
  for (const key of ["task-1", "readme"]) {
    await assertFails(filterOf({ deny: [key] }), ["project"], /does not fit its column.*private row.*delete an object/);
  }
  assert.throws(() => inOrganisation.selects(1, 1), /selectsIn/);
});

test("Prisma takes 30,000 ids, and a larger filter is refused", async () => {
  await table.fill(TWO_TASKS);
  const project = Array.from({ length: 29_999 }, (_, place) => String(place));
  await assertSelects(filterOf({ containerParents: { project }, deny: ["1"] }), ["project"], [2]);
  const larger = filterOf({ containerParents: { project }, deny: ["1", "2"] });
  assert.throws(() => table.adapters.prisma?.(larger, ["project"]), /has 30001 ids/);
});

test("a catalog that is read back can be applied, and so can the bytes of a file", async (t) => {
  const server = await startDevServer({ catalog: CATALOG });
  t.after(server.stop);
  const charter = new Charter(server);
  const { changes } = await charter.applyCatalog({ ...(await charter.catalog("tracker")), revision: 2 });
  assert.deepEqual(changes, [{ kind: "revision", name: "2", change: "changed", added: [], removed: [] }]);
  assert.equal((await charter.applyCatalog(await readFile(CATALOG))).outdated, true);
  await assert.rejects(charter.applyCatalog(Buffer.from("\ufeffnamespace: tracker", "utf16le")), /UTF-8/);
  await assert.rejects(charter.applyCatalog(CATALOG), /pass the file's content/);
});
