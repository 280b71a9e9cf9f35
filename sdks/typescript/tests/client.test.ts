// What only this language can get wrong. The shared cases test the rest of the client.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { inspect } from "node:util";
import { Charter } from "../src/index.js";
import { startDevServer } from "../src/testing.js";
import { startServer } from "./world.js";

const INVALID = { name: "InvalidError", code: "invalid_argument" };
const MISSING = undefined as never;

const server = await startServer();
after(server.stop);
const charter = new Charter<"docs.doc.read", "doc">(server);
await charter.apply([
  { user: { external_id: "alice" } },
  { object: { type: "doc", external_id: "plan", parent: "folder:docs" } },
]);

test("a missing argument does not widen a call to the application or the platform", async () => {
  assert.throws(() => charter.actingFor(MISSING), INVALID);
  await assert.rejects(charter.can(MISSING, "docs.doc.read", "doc:plan"), INVALID);
  await assert.rejects(charter.can("alice", "docs.doc.read", MISSING), INVALID);
  await assert.rejects(charter.filter(MISSING, "docs.doc.read", "doc"), INVALID);
  await assert.rejects(charter.move("doc:plan", MISSING), INVALID);
  await assert.rejects(charter.move("doc:\ud800", "folder:docs"), INVALID);
});

test("an invalid date does not give a grant without an end", async () => {
  const access = { permissions: ["docs.doc.read"], expiresAt: new Date("soon") } as const;
  await assert.rejects(charter.share("doc:plan", "user:alice", access), INVALID);
  assert.equal(await charter.can("alice", "docs.doc.read", "doc:plan"), false);
});

test("seconds that are no number do not ask for access without an end, or grant it", async () => {
  const alice = charter.actingFor("alice");
  const permissions = ["docs.doc.read"] as const;
  const request = await alice.requestAccess("doc:plan", { permissions });
  for (const seconds of [NaN, Infinity, null as never]) {
    await assert.rejects(alice.requestAccess("doc:other", { permissions, seconds }), INVALID);
    await assert.rejects(charter.grantRequest(request.id, { seconds }), INVALID);
  }
  await assert.rejects(charter.accessRequest(MISSING), INVALID);
  assert.equal((await charter.accessRequest(request.id)).state, "pending");
});

test("the end of a grant comes back in its filter and in the list of grants", async () => {
  const expiresAt = new Date("2099-01-02T03:04:05.678Z");
  await charter.create("doc:timed", { parent: "folder:docs" });
  await charter.share("doc:timed", "user:alice", { permissions: ["docs.doc.read"], expiresAt });
  assert.deepEqual((await charter.filter("alice", "docs.doc.read", "doc")).validUntil, expiresAt);
  const grants = [];
  for await (const grant of charter.grants("doc:timed")) {
    grants.push({ user: grant.subject.user?.external_id, end: grant.expires_at, active: grant.active });
  }
  assert.deepEqual(grants, [{ user: "alice", end: expiresAt.toISOString(), active: true }]);
});

test("users get folders of their own, which are checked and listed with Charter's permissions", async () => {
  const grant = { subject: "group:@users", permissions: ["core.folder.create"], scope: "folder:docs" } as const;
  await charter.apply([{ user: { external_id: "bob" } }, { grant: { ...grant, affects: "self_only" } }]);
  await charter.actingFor("bob").create("folder:acme", { parent: "folder:docs" });
  await assert.rejects(charter.actingFor("alice").create("folder:x", { parent: "folder:acme" }), { status: 404 });
  assert.equal(await charter.can("bob", "core.grant.manage", "folder:acme"), true);
  assert.equal((await charter.filter("bob", "core.folder.read", "folder")).selects("acme", "docs"), true);
  assert.equal((await charter.filter("alice", "core.folder.read", "folder")).selects("acme", "docs"), false);
});

test("bad options are refused, and nothing printed has a secret", () => {
  const faults = [
    { url: undefined },
    { url: "127.0.0.1:7400" },
    { url: "http://app:secret@127.0.0.1" },
    { token: undefined },
    { token: "secret\n" },
    { timeoutMs: 0 },
    { retries: NaN },
    { maxWaitMs: -1 },
  ];
  for (const fault of faults) {
    assert.throws(
      () => new Charter({ ...server, ...fault }),
      (error: Error) => error.name === "InvalidError" && !inspect(error).includes("secret"),
    );
  }
  const printed = inspect(charter.actingFor("alice"), { showHidden: true, depth: null }) + JSON.stringify(charter);
  assert.ok(!printed.includes(server.token));
});

test("the compiler or the linter reports a mistyped key and a missing await", async () => {
  // @ts-expect-error -- the catalog has no such permission
  await assert.rejects(charter.can("alice", "docs.doc.raed", "doc:plan"), { name: "InvalidError" });
  // @ts-expect-error -- a grant has a role or permissions
  await assert.rejects(charter.share("doc:plan", "user:alice", { role: "reader", permissions: [] }), INVALID);
  const answer = charter.can("alice", "docs.doc.read", "doc:plan");
  // The linter fails if a rule that is turned off has nothing to report.
  // eslint-disable-next-line @typescript-eslint/no-misused-promises, @typescript-eslint/no-unnecessary-condition
  if (!answer) assert.fail("a promise is truthy");
  assert.equal(await answer, false);
});

test("a server that does not start says why", async () => {
  await assert.rejects(startDevServer({ catalog: "absent.yaml" }), /did not start: .*absent\.yaml/s);
  await assert.rejects(startDevServer({ catalog: "docs.yaml", program: "./absent" }), /set CHARTER_PROGRAM/);
});
