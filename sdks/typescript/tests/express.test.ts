import assert from "node:assert/strict";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { after, test, type TestContext } from "node:test";
import express from "express";
import { createGuard, refusals } from "../src/express.js";
import { Charter, type UnavailableError } from "../src/index.js";
import { startServer } from "./world.js";

const server = await startServer();
after(server.stop);
await new Charter(server).apply([
  { user: { external_id: "alice" } },
  { user: { external_id: "bob" } },
  { object: { type: "doc", external_id: "plan", parent: "folder:docs", owner: "alice" } },
  { object: { type: "folder", external_id: "team", parent: "folder:docs", owner: "alice" } },
  { object: { type: "doc", external_id: "7", parent: "folder:team", inherits: false } },
]);

const ROWS = [
  { id: 1, folder: "team" },
  { id: 2, folder: "docs" },
  { id: 7, folder: "team" },
];

/** Starts an application, and returns what it has seen and a way to get its statuses. */
async function serve(t: TestContext, charter: Charter) {
  const served: string[] = [];
  const outages: UnavailableError[] = [];
  const onOutage = (error: UnavailableError) => outages.push(error);
  const guard = createGuard(charter, { user: (request) => Promise.resolve(request.get("X-User")), onOutage });
  const guards = {
    docs: guard("docs.doc.read", (request) => `doc:${request.params.id ?? ""}`),
    rows: guard("docs.doc.read", (request) => {
      const row = ROWS.find(({ id }) => id === Number(request.params.id));
      return row && { object: `doc:${row.id}`, parent: `folder:${row.folder}`, private: false };
    }),
    nameless: guard("docs.doc.read", () => "doc:"),
    mistyped: guard("docs.doc.raed", () => "doc:plan"),
    // eslint-disable-next-line @typescript-eslint/prefer-promise-reject-errors -- Express takes this for no error
    broken: guard("docs.doc.read", () => Promise.reject(undefined)),
  };
  const app = express().set("env", "test");
  for (const [name, middleware] of Object.entries(guards)) {
    app.get(`/${name}/:id`, middleware, (request, response) => {
      served.push(request.params.id);
      response.end();
    });
  }
  app.get("/create/:id", async (request, response) => {
    const client = request.query.itself ? charter : charter.actingFor(request.get("X-User") ?? "");
    await client.create(`doc:${request.params.id}`, { parent: "folder:docs" });
    response.end();
  });
  app.get("/move/:id", async (request, response) => {
    await charter.move(`doc:${request.params.id}`, "folder:docs");
    response.end();
  });
  app.use(refusals({ onOutage }));

  const listener = app.listen(0, "127.0.0.1");
  t.after(() => listener.close());
  await once(listener, "listening");
  const { port } = listener.address() as AddressInfo;
  const get = (user: string, path: string) => fetch(`http://127.0.0.1:${port}${path}`, { headers: { "X-User": user } });
  return { served, outages, get, status: async (user: string, path: string) => (await get(user, path)).status };
}

test("a guard passes only who is allowed", async (t) => {
  const { served, get, status } = await serve(t, new Charter(server));
  assert.equal(await status("", "/docs/plan"), 401);
  assert.equal(await status("stranger", "/docs/plan"), 403);
  // Only an integration gets a no for an unknown user.
  const administrator = await serve(t, new Charter({ url: server.url, token: server.adminToken }));
  assert.equal(await administrator.status("stranger", "/docs/plan"), 403);
  for (const id of ["unknown", "x".repeat(300), "%00", "%20plan"]) {
    assert.equal(await status("alice", `/docs/${id}`), 403, id);
  }
  assert.equal(await status("alice", "/nameless/plan"), 400);
  const denial = await get("bob", "/docs/plan");
  assert.equal(denial.status, 403);
  assert.deepEqual(await denial.json(), { code: "denied", missing: ["docs.doc.read"] });
  assert.deepEqual(served, []);
  assert.equal(await status("alice", "/docs/plan"), 200);
  assert.deepEqual(served, ["plan"]);
});

test("a guard judges the stored row, however the URL spells its id", async (t) => {
  const { served, status } = await serve(t, new Charter(server));
  assert.equal(await status("bob", "/rows/1"), 403);
  for (const id of ["2", "7", "007", "99"]) assert.equal(await status("alice", `/rows/${id}`), 403, id);
  assert.equal(await status("alice", "/rows/1"), 200);
  assert.deepEqual(served, ["1"]);
});

test("a fault of the application is 500, and not the user's", async (t) => {
  const working = await serve(t, new Charter(server));
  assert.equal(await working.status("alice", "/mistyped/plan"), 500);
  assert.equal(await working.status("alice", "/broken/plan"), 500);
  const signedOut = await serve(t, new Charter({ url: server.url, token: "wrong" }));
  assert.equal(await signedOut.status("alice", "/docs/plan"), 500);
  assert.equal(await signedOut.status("alice", "/create/new"), 500);
  assert.deepEqual([...working.served, ...signedOut.served], []);
});

test("a refused change gets the status of its kind", async (t) => {
  const { status } = await serve(t, new Charter(server));
  assert.equal(await status("", "/create/new"), 400);
  assert.equal(await status("stranger", "/create/new"), 403);
  assert.equal(await status("", "/move/unknown"), 404);
  assert.equal(await status("", "/create/plan?itself=1"), 409);
});

test("an outage is 503, and is reported", async (t) => {
  const stopped = await startServer();
  await stopped.stop();
  const { served, outages, status } = await serve(t, new Charter({ ...stopped, retries: 0 }));
  assert.equal(await status("alice", "/docs/plan"), 503);
  assert.equal(await status("alice", "/create/new"), 503);
  assert.deepEqual(served, []);
  assert.deepEqual(
    outages.map((error) => error.code),
    ["unreachable", "unreachable"],
  );
});
