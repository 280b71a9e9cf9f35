import assert from "node:assert/strict";
import { after, test } from "node:test";
import { singlestoreTable, text } from "drizzle-orm/singlestore-core";
import { drizzleFilter } from "../src/drizzle.js";
import { type Change, Charter, Filter, InvalidError, type KeyType, sqlFilter } from "../src/index.js";
import { type Dialect, openDatabases, type Row } from "./databases.js";
import { startServer } from "./world.js";

const READ = "docs.doc.read";
type Types = Partial<Record<Dialect, string>> & { stated: KeyType };
const TEXT: Types = { stated: "text", postgresql: "text", sqlite: "text COLLATE NOCASE" };
const INTEGERS: Types = { stated: "bigint", postgresql: "integer", sqlite: "integer" };
const UUIDS: Types = { stated: "uuid", postgresql: "uuid", sqlite: "text" };

const databases = await openDatabases();
after(async () => {
  for (const database of databases) await database.close();
});

function filterOf(members: Partial<Omit<Filter, "selects">>): Filter {
  const nothing = { all: false, top: false, parents: [], allow: [], deny: [] };
  return new Filter({ ...nothing, complete: true, policyVersion: 1, validUntil: undefined, ...members });
}

async function assertSelects(filter: Filter, rows: Row[], ids: string[], types = TEXT) {
  const expected = ids.toSorted();
  const inMemory = rows.filter((row) => filter.selects(row.id, row.folder)).map((row) => row.id);
  assert.deepEqual(inMemory.sort(), expected);
  await assertDatabasesSelect(filter, rows, expected, types);
}

async function assertDatabasesSelect(filter: Filter, rows: Row[], expected: string[], types: Types) {
  for (const database of databases) {
    const type = types[database.dialect];
    if (type === undefined) continue;
    await database.fill(type, rows);
    for (const [adapter, selected] of Object.entries(await database.select(filter, types.stated))) {
      assert.deepEqual(selected.map(String).sort(), expected, `${adapter} on ${database.name}`);
    }
  }
}

test("a server's filter selects the rows that its checks allow", async (t) => {
  const server = await startServer();
  t.after(server.stop);
  const charter = new Charter(server);
  const names = ["plan", "PLAN", "it's", 'a"b\\c', "{x,y}", "$1?", "a b", "a:b", "NULL"];
  const rows = ["docs", "team", "inner", "board"].flatMap((folder) =>
    names.map((name) => ({ id: `${folder}-${name}`, folder })),
  );
  const grant = (user: string, scope: `${string}:${string}`, effect: "allow" | "deny"): Change => ({
    grant: { subject: `user:${user}`, scope, effect, permissions: [READ] },
  });
  await charter.apply([
    ...["alice", "bob", "carol"].map((external_id) => ({ user: { external_id } })),
    { object: { type: "folder", external_id: "team", parent: "folder:docs" } },
    { object: { type: "folder", external_id: "inner", parent: "folder:team" } },
    { object: { type: "folder", external_id: "board", parent: "folder:docs" } },
    ...rows.map((row): Change => ({ object: { type: "doc", external_id: row.id, parent: `folder:${row.folder}` } })),
    { object: { type: "doc", external_id: "inner-plan", inherits: false } },
    grant("alice", "folder:team", "allow"),
    grant("bob", "folder:docs", "allow"),
    grant("bob", "folder:board", "deny"),
    ...names
      .slice(1)
      .flatMap((name) => [grant("alice", `doc:team-${name}`, "deny"), grant("alice", `doc:board-${name}`, "allow")]),
  ]);

  for (const [user, count] of Object.entries({ alice: 17, bob: 26, carol: 0 })) {
    const checks = rows.map((row) => ({ permission: READ, object: `doc:${row.id}` as const }));
    const answers = await charter.canEach(user, checks);
    const allowed = rows.filter((_, place) => answers[place]).map((row) => row.id);
    assert.equal(allowed.length, count);
    await assertSelects(await charter.filter(user, READ, "doc"), rows, allowed);
  }
});

test("each member counts, and empty lists select nothing", async () => {
  const rows = [
    { id: "a", folder: "f" },
    { id: "b", folder: "f" },
    { id: "c", folder: null },
    { id: "d", folder: null },
  ];
  await assertSelects(filterOf({}), rows, []);
  await assertSelects(filterOf({ all: true }), rows, ["a", "b", "c", "d"]);
  await assertSelects(filterOf({ top: true, deny: ["d"] }), rows, ["c"]);
  await assertSelects(filterOf({ parents: ["f"] }), rows, ["a", "b"]);
  await assertSelects(filterOf({ parents: ["F"], allow: ["A", "c"] }), rows, ["c"]);
});

test("a negation selects a refused row without a folder", async () => {
  for (const database of databases) {
    await database.fill("text", [
      { id: "a", folder: "f" },
      { id: "b", folder: null },
    ]);
    assert.deepEqual(await database.select(filterOf({ parents: ["f"] }), "text", true), {
      plain: ["b"],
      drizzle: ["b"],
    });
  }
});

test("each list may have more ids than a driver takes as parameters", async () => {
  const many = (prefix: string) => Array.from({ length: 66_000 }, (_, place) => `${prefix}${place}`);
  const rows = [
    { id: "a65999", folder: "other" },
    { id: "a66000", folder: "other" },
    { id: "d65999", folder: "f65999" },
    { id: "d66000", folder: "f65999" },
  ];
  const filter = filterOf({ allow: many("a"), parents: many("f"), deny: many("d") });
  await assertSelects(filter, rows, ["a65999", "d66000"]);
});

test("columns may be numbers or UUIDs, beside keys that no row can have", async () => {
  const keyTypes = [
    { types: INTEGERS, key: (n: number) => `${n}` },
    { types: UUIDS, key: (n: number) => `abcdef00-0000-4000-8000-00000000000${n}` },
  ];
  for (const { types, key } of keyTypes) {
    const rows = [1, 2, 3, 4].map((n) => ({ id: key(n), folder: key(n < 3 ? 8 : 9) }));
    const strangers = ["readme", "8.5", "_", "Infinity", "9".repeat(30)];
    const filter = filterOf({
      parents: [key(8), `0${key(9)}`, `team-${key(9)}`, ...strangers],
      allow: [key(3), `0${key(4)}`, `doc-${key(4)}`, ...strangers],
      deny: [key(2)],
    });
    await assertSelects(filter, rows, [key(1), key(3)], types);
  }
});

test("integer columns are listed below a customer with a name", async (t) => {
  const server = await startServer();
  t.after(server.stop);
  const charter = new Charter(server);
  await charter.putRole("admin", ["docs.*"]);
  await charter.apply([{ user: { external_id: "ann" } }]);
  await charter.createCustomer("acme", { parent: "folder:docs", administrator: "ann", role: "admin" });
  await charter.apply([
    { object: { type: "folder", external_id: "17", parent: "folder:acme" } },
    { object: { type: "doc", external_id: "1", parent: "folder:17" } },
    { object: { type: "doc", external_id: "readme", parent: "folder:docs" } },
    { grant: { subject: "user:ann", scope: "doc:readme", permissions: [READ] } },
  ]);
  const filter = await charter.filter("ann", READ, "doc");
  assert.deepEqual([filter.parents.toSorted(), filter.allow], [["17", "acme"], ["readme"]]);

  const rows = [
    { id: "1", folder: "17" },
    { id: "2", folder: "18" },
  ];
  await assertSelects(filter, rows, ["1"], INTEGERS);
});

const inNoFolder = (ids: string[]) => ids.map((id) => ({ id, folder: null }));

test("an exception that the column can't hold is an error", async () => {
  const keyByType = { bigint: "7", uuid: "abcdef00-0000-4000-8000-000000000001" };
  for (const database of databases) {
    for (const type of ["bigint", "uuid"] as const) {
      const key = keyByType[type];
      for (const denied of [`doc-${key}`, `my_doc:${key}`, `T${key}`, "salaries"]) {
        const filter = filterOf({ parents: [key], deny: [denied] });
        await assert.rejects(database.select(filter, type), /does not fit its column.*private row.*database prints it/);
      }
    }
  }
});

test("an exception hides its row, however its number is spelled", async () => {
  const rows = inNoFolder(["0", "7", "8", "10", "31", "-5", "1000"]);
  const deny = ["007", "+010", "0x1F", "-05", "1e3"];
  await assertSelects(filterOf({ top: true, deny }), rows, ["0", "8"], INTEGERS);
  const long = filterOf({ top: true, deny: ["09007199254740993"] });
  assert.deepEqual([long.selects(9007199254740992n, null), long.selects(9007199254740993n, null)], [true, false]);
});

test("an exception hides its row, however its UUID is spelled", async () => {
  const key = (n: number) => `abcdef00-0000-4000-8000-00000000000${n}`;
  const filter = filterOf({ top: true, deny: [key(1).toUpperCase(), key(2).replaceAll("-", ""), `{${key(3)}}`] });
  await assertDatabasesSelect(filter, inNoFolder([1, 2, 3, 4].map(key)), [key(4)], UUIDS);
  assert.equal(filter.selects(key(1), null), false);
});

test("a text column keeps spellings apart", async () => {
  const filter = filterOf({ top: true, deny: ["007"] });
  // The last one is a domain.
  for (const postgresql of ["text", "varchar(9)", "information_schema.character_data"]) {
    await assertDatabasesSelect(filter, inNoFolder(["007", "7"]), ["7"], { ...TEXT, postgresql });
  }
});

test("an id column of another type fails the query", async () => {
  for (const database of databases) {
    await database.fill({ postgresql: "numeric(5, 2)", sqlite: "real" }[database.dialect], inNoFolder(["7"]));
    await assert.rejects(
      database.select(filterOf({ top: true, deny: ["7"] }), "bigint"),
      /does not have its stated type/,
    );
  }
});

test("what is no filter, column or key is refused", () => {
  const options = {
    dialect: "sqlite",
    id: "id",
    idType: "text",
    folder: "folder",
    keyTypes: { folder: "text" },
    private: null,
  } as const;
  const filter = filterOf({ parents: ["f"] });
  const onAnother = singlestoreTable("docs", { id: text(), folder: text() });
  assert.throws(() => sqlFilter(Promise.resolve(filter) as never, options), { field: "filter" });
  assert.throws(() => sqlFilter(filter, { ...options, id: "id OR 1" }), { field: "id" });
  assert.throws(() => sqlFilter(filter, { ...options, dialect: "oracle" as never }), { field: "dialect" });
  assert.throws(
    () => drizzleFilter(filter, { id: onAnother.id, folder: onAnother.folder, private: null }),
    InvalidError,
  );
  assert.throws(() => filter.selects(undefined as never, "f"), InvalidError);
});
