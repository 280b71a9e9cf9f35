// The outbox on a real PostgreSQL, whose transactions are made with plain `pg` and with Drizzle.

import assert from "node:assert/strict";
import { test } from "node:test";
import { OutboxError, UnavailableError } from "../src/index.js";
import { ADMINISTER, Gate, openApplication, READ } from "./outbox-application.js";
import { collect } from "./world.js";

const ACME = "organisation:1";
const ZENITH = "organisation:2";

async function failuresOf(sending: Promise<void>): Promise<OutboxError["failures"]> {
  const error: unknown = await sending.then(
    () => assert.fail("the outbox has reported nothing"),
    (reason: unknown) => reason,
  );
  assert.ok(error instanceof OutboxError, String(error));
  return error.failures;
}

for (const library of ["pg", "drizzle"] as const) {
  test(`a rolled-back promotion leaves no access, and a committed promotion arrives (${library})`, async (t) => {
    const app = await openApplication(t, library);
    await app.transaction((tx) => tx.signUp("bob", 1, "writer"));
    const outbox = app.newOutbox();

    const promotion = app.transaction(async (tx) => {
      await tx.setRole("bob", 1, "admin");
      await outbox.send();
      assert.equal(await app.charter.can("bob", ADMINISTER, ACME), false);
      throw new RangeError("the payment has failed");
    });
    await assert.rejects(promotion, RangeError);
    await outbox.send();
    assert.equal(await app.charter.can("bob", READ, ACME), true);
    assert.equal(await app.charter.can("bob", ADMINISTER, ACME), false);

    await app.transaction((tx) => tx.setRole("bob", 1, "admin"));
    await outbox.send();
    assert.equal(await app.charter.can("bob", ADMINISTER, ACME), true);
    assert.deepEqual(await app.marks(), []);
  });

  test(`a sign-up during an outage arrives later (${library})`, async (t) => {
    const app = await openApplication(t, library);
    const outbox = app.newOutbox();
    app.isCharterDown = true;
    await app.transaction((tx) => tx.signUp("ann", 1, "admin"));
    await assert.rejects(outbox.send(), UnavailableError);
    assert.deepEqual(await app.marks(), [ACME, "user:ann"]);

    app.isCharterDown = false;
    await outbox.send();
    assert.equal(await app.charter.can("ann", ADMINISTER, ACME), true);
    assert.deepEqual(await app.marks(), []);
  });

  test(`a slow deliverer of a promotion can't overtake the demotion that follows (${library})`, async (t) => {
    const app = await openApplication(t, library);
    await app.transaction((tx) => tx.signUp("bob", 1, "writer"));
    await app.newOutbox().send();
    await app.transaction((tx) => tx.setRole("bob", 1, "admin"));
    const hasRead = new Gate();
    const slow = app.newOutbox(hasRead).send();
    await hasRead.reached;

    await app.transaction((tx) => tx.setRole("bob", 1, "writer"));
    const fast = app.newOutbox().send();
    await app.untilWaitingForLock();
    hasRead.open();
    await Promise.all([slow, fast]);

    assert.equal(await app.charter.can("bob", ADMINISTER, ACME), false);
    assert.deepEqual(await app.marks(), []);
  });

  test(`a refused change blocks no later revocation, and is reported until it is mended (${library})`, async (t) => {
    const app = await openApplication(t, library);
    const outbox = app.newOutbox();
    await app.transaction(async (tx) => {
      await tx.signUp("bob", 1, "admin");
      await tx.signUp("zoe", 2, "admin");
    });
    await outbox.send();

    await app.transaction((tx) => tx.signUp("ann", 1, "auditor"));
    await app.transaction((tx) => tx.removeMember("bob", 1));
    await app.transaction((tx) => tx.setRole("zoe", 2, "writer"));
    for (const attempt of ["first", "second"]) {
      const failures = await failuresOf(outbox.send());
      const reported = failures.flatMap(({ key, refused }) =>
        refused.map(({ change, notRepaired }) => ({ key, change, code: notRepaired?.code })),
      );
      const change = { grant: { subject: "user:ann", scope: ACME, role: "auditor" } };
      assert.deepEqual(reported, [{ key: ACME, change, code: "not_found" }], attempt);
      assert.equal(await app.charter.can("bob", READ, ACME), false);
      assert.equal(await app.charter.can("zoe", ADMINISTER, ZENITH), false);
      assert.deepEqual(await app.marks(), [ACME]);
    }

    await app.charter.putRole("auditor", [READ]);
    await outbox.send();
    assert.equal(await app.charter.can("ann", READ, ACME), true);
  });
}

test("many transactions and deliverers at once leave Charter equal to the database", async (t) => {
  const app = await openApplication(t, "pg");
  const users = ["ann", "bob", "cat", "dan"];
  const lastRoleOf = (user: string) => (user < "c" ? "admin" : "writer");
  const outboxes = [app.newOutbox(), app.newOutbox()];
  for (const user of users) await app.transaction((tx) => tx.signUp(user, 1, "writer"));

  const changeRoles = async (user: string) => {
    for (const role of ["admin", "writer", "admin", "writer", lastRoleOf(user)]) {
      await app.transaction((tx) => tx.setRole(user, 1, role));
      await Promise.all(outboxes.map((outbox) => outbox.send()));
      assert.equal(await app.charter.can(user, ADMINISTER, ACME), role === "admin");
    }
  };
  await Promise.all(users.map(changeRoles));
  assert.deepEqual(await app.marks(), []);
});

test("a member whose user was never marked blocks no revocation", async (t) => {
  const app = await openApplication(t, "pg");
  const outbox = app.newOutbox();
  await app.transaction((tx) => tx.signUp("bob", 1, "admin"));
  await outbox.send();

  await app.pool.query("INSERT INTO users VALUES ('ann'); INSERT INTO members VALUES (1, 'ann', 'writer')");
  await app.transaction((tx) => tx.removeMember("bob", 1));
  const [failure] = await failuresOf(outbox.send());

  assert.deepEqual(
    failure?.refused.map(({ notRepaired }) => notRepaired?.code),
    ["not_found", "not_found"],
  );
  assert.equal(await app.charter.can("bob", READ, ACME), false);
});

test("a transaction that marks first and commits last is delivered", async (t) => {
  const app = await openApplication(t, "pg");
  const outbox = app.newOutbox();
  await app.transaction((tx) => tx.signUp("bob", 1, "admin"));
  await app.transaction(async (slow) => {
    await slow.setRole("bob", 1, "writer");
    await app.transaction((tx) => tx.signUp("ann", 1, "admin"));
    await outbox.send();
    assert.equal(await app.charter.can("bob", ADMINISTER, ACME), true);
  });
  await outbox.send();
  assert.equal(await app.charter.can("bob", ADMINISTER, ACME), false);
});

test("a deliverer that loses its connection marks its key again", async (t) => {
  const app = await openApplication(t, "pg");
  await app.transaction((tx) => tx.signUp("bob", 1, "writer"));
  await app.newOutbox().send();
  await app.transaction((tx) => tx.setRole("bob", 1, "admin"));
  const hasRead = new Gate();
  const slow = app.newOutbox(hasRead).send();
  await hasRead.reached;

  await app.disconnectHolderOfLock();
  await app.transaction((tx) => tx.setRole("bob", 1, "writer"));
  await app.newOutbox().send();
  hasRead.open();
  await assert.rejects(slow);
  assert.deepEqual(await app.marks(), [ACME]);

  await app.newOutbox().send();
  assert.equal(await app.charter.can("bob", ADMINISTER, ACME), false);
});

test("a key that can't be read is reported, and deleted users and customers still leave Charter", async (t) => {
  const app = await openApplication(t, "pg");
  const outbox = app.newOutbox();
  await app.transaction(async (tx) => {
    await tx.signUp("ann", 1, "admin");
    await tx.signUp("zoe", 2, "admin");
  });
  await outbox.send();

  await app.pool.query(`
    INSERT INTO charter_outbox (key) VALUES ('organisation:x'), ('organisation:1'), ('user:ann');
    DELETE FROM users WHERE id = 'ann';
    DELETE FROM organisations WHERE id = 1`);
  const failures = await failuresOf(outbox.send());

  assert.deepEqual(
    failures.map((failure) => failure.key),
    ["organisation:x"],
  );
  assert.match(String(failures[0]?.error), /integer/);
  const customers = await collect(app.charter.customers());
  assert.deepEqual(
    customers.map((customer) => customer.external_id),
    ["2"],
  );
  const activeUsers = (await collect(app.charter.users())).filter((user) => user.status === "active");
  assert.deepEqual(
    activeUsers.map((user) => user.external_id),
    ["zoe"],
  );
});
