import assert from "node:assert/strict";
import { test } from "node:test";
import { Charter } from "../src/index.js";
import { collect, startServer } from "./world.js";

const READ = "docs.doc.read";
const CHOSEN_TOKEN = "token-of-the-tests";

test("after a reset, repeated ids inherit nothing, and the client keeps working", async (t) => {
  const server = await startServer(`--application-token=${CHOSEN_TOKEN}`);
  t.after(server.stop);
  const charter = new Charter({ url: server.url, token: CHOSEN_TOKEN });

  for (let round = 0; round < 3; round++) {
    const results = await charter.apply([
      { user: { external_id: "1" } },
      { user: { external_id: "2" } },
      { object: { type: "doc", external_id: "1", parent: "folder:docs" } },
    ]);
    assert.deepEqual(new Set(results.map((result) => result.outcome)), new Set(["created"]));
    assert.equal(await charter.can("1", READ, "doc:1"), false);
    await charter.apply([
      { grant: { subject: "user:1", scope: "doc:1", permissions: [READ] } },
      // A user who awaits deletion must not block the same id either.
      { user: { external_id: "2" }, remove: true },
    ]);
    assert.equal(await charter.can("1", READ, "doc:1"), true);

    await server.reset();
    assert.deepEqual(await collect(charter.users()), []);
  }
});
