// Mirrors a database that changes at random. Lists and checks then judge whether Charter equals the database.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Change, Charter, CompareOptions, Difference, ItemKind } from "../src/index.js";
import { factsOfCharter, factsOfDatabase } from "./mirroring/facts.js";
import {
  type Database,
  isAllowed,
  type Organisation,
  organisationItems,
  PERMISSIONS,
  userItems,
} from "./mirroring/model.js";
import { plantsFor } from "./mirroring/plants.js";
import { changeAtRandom, Random } from "./mirroring/random-changes.js";
import { collect, startTracker } from "./world.js";

const SEEDS = [1, 2, 3];
const ROUNDS = 6;
const KINDS: ItemKind[] = ["group", "member", "role", "grant", "ceiling"];

type Compare = (options?: CompareOptions) => Promise<Difference[]>;

async function comparisonOfAll(charter: Charter, database: Database): Promise<Compare> {
  const catalogRoles = await collect(charter.roles());
  function* read(): Generator<Change> {
    for (const { slug, permissions } of catalogRoles) yield { role: { slug, permissions } };
    yield* userItems(database);
    for (const org of database.organisations) yield* organisationItems(org);
  }
  const complete: CompareOptions = { types: ["project", "task"], kinds: [...KINDS, "user", "customer"] };
  return async (options) => (await charter.compare(read, { ...complete, ...options })).differences;
}

function comparisonOfOne(charter: Charter, org: Organisation): Compare {
  const complete: CompareOptions = { container: org.home, types: ["project", "task"], kinds: KINDS };
  return async (options) =>
    (await charter.compare(() => organisationItems(org), { ...complete, ...options })).differences;
}

async function repair(compare: Compare, spareSeconds = 0): Promise<void> {
  const refused = (await compare({ repair: true, spareSeconds })).filter((difference) => difference.notRepaired);
  assert.deepEqual(refused, []);
  assert.deepEqual(await compare(), []);
}

/** Asks for every user about every object. Returns the share of the answers that are a yes. */
async function assertChecksAgree(charter: Charter, database: Database, users: Iterable<string>): Promise<number> {
  const answers = [];
  for (const user of users) {
    for (const org of database.organisations) {
      const objects = [org.home, ...org.objects.keys()];
      const checks = objects.flatMap((object) => PERMISSIONS.map((permission) => ({ permission, object })));
      const expected = checks.map((check) => isAllowed(database, org, user, check));
      assert.deepEqual(await charter.canEach(user, checks), expected, `${user} in ${org.home}`);
      answers.push(...expected);
    }
  }
  return answers.filter(Boolean).length / answers.length;
}

for (const seed of SEEDS) {
  test(`Charter ends equal to a database that changes at random (seed ${seed})`, async (t) => {
    const { charter } = await startTracker(t);
    const random = new Random(seed);
    const database: Database = { users: new Map(), organisations: [] };
    const compareAll = await comparisonOfAll(charter, database);
    const presentAndDeletedUsers = new Set<string>();
    for (let round = 0; round < ROUNDS; round++) {
      changeAtRandom(database, random);
      // The previous round is recent, so this repair spares some differences and makes them in a second round.
      await repair(compareAll, 2);

      assert.deepEqual(await factsOfCharter(charter), factsOfDatabase(database), `round ${round}`);
      for (const user of database.users.keys()) presentAndDeletedUsers.add(user);
      const allowedShare = await assertChecksAgree(charter, database, presentAndDeletedUsers);
      assert.ok(allowedShare > 0, "a world in which nothing is allowed shows little");
    }
  });

  test(`every planted difference is found and repaired (seed ${seed})`, async (t) => {
    const { charter } = await startTracker(t);
    const random = new Random(seed);
    const database: Database = { users: new Map(), organisations: [] };
    const compareAll = await comparisonOfAll(charter, database);
    changeAtRandom(database, random);
    await repair(compareAll);
    const facts = factsOfDatabase(database);
    const org = random.pick(database.organisations);
    const compareOne = comparisonOfOne(charter, org);

    for (const plant of plantsFor(database, org, random)) {
      await charter.apply([plant.change]);
      const comparisons = plant.isInside ? [compareAll, compareOne] : [compareAll];
      for (const compare of comparisons) {
        const differences = await compare();
        const isPlant = ({ outcome, change }: Difference) =>
          outcome === plant.outcome && plant.names.every((name) => JSON.stringify(change).includes(name));
        assert.ok(differences.some(isPlant), `${plant.name} is not among ${JSON.stringify(differences)}`);
        // What was lost takes its grants and members with it, and a surplus customer has a group and a ceiling.
        const isSingle = plant.isInside && plant.outcome !== "created";
        if (isSingle) assert.equal(differences.length, 1, `${plant.name}: ${JSON.stringify(differences)}`);
      }
      assert.notDeepEqual(await factsOfCharter(charter), facts, `a dry run has repaired ${plant.name}`);

      await repair(random.pick(comparisons));
      assert.deepEqual(await factsOfCharter(charter), facts, plant.name);
    }
    await assertChecksAgree(charter, database, database.users.keys());
  });
}

test("a statement is sent in pages by number and by size, and so is what only Charter has", async (t) => {
  const { charter } = await startTracker(t);
  // Each item has almost 2,200 bytes, so 500 of them would not fit into one request.
  const parent = `project:${'"'.repeat(256)}` as const;
  const task = (index: number): Change => ({
    object: { type: "task", external_id: String(index).padStart(256, '"'), parent, name: "😀".repeat(128) },
  });
  const tasks = Array.from({ length: 1100 }, (_, index) => task(index));
  const project: Change = { object: { type: "project", external_id: '"'.repeat(256), parent: "folder:tracker" } };
  const options = { types: ["task"], repair: true, spareSeconds: 0 };

  const created = await charter.compare(() => [project, ...tasks], options);
  assert.deepEqual(
    created.differences.map((difference) => difference.change),
    [project, ...tasks],
  );
  assert.equal((await collect(charter.objects("task"))).length, tasks.length);

  const removed = await charter.compare(() => [project], options);
  assert.equal(removed.differences.length, tasks.length);
  assert.deepEqual(await collect(charter.objects("task")), []);
});
