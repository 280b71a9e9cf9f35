// The parts that need no browser, against naive models.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "@playwright/test";
import { get } from "../src/api/requests";
import type { CharterObject, Grant, GrantCreate, PermissionState } from "../src/api/types";
import { cellOf, tableOf } from "../src/components/reportColumns";
import { toCsv } from "../src/components/csv";
import { memberOf } from "../src/screens/modules/answers";
import { moduleRequest } from "../src/screens/modules/requests";
import { editableText } from "../src/screens/modules/text";
import { plan, stateIn } from "../src/screens/objects/sharingPlan";
import { findRow, layOut, type Page, pageKey, rowAt } from "../src/screens/objects/treeLayout";
import { arrange, barsOf, type Period, totalOf } from "../src/screens/periods/rows";
import { match } from "../src/shell/history";

const SOURCE = join(import.meta.dirname, "../src");

/** Returns a seeded source of whole numbers below a bound. */
function random(seed: number) {
  return (bound: number) => {
    seed = (Math.imul(seed, 1_103_515_245) + 12_345) >>> 0;
    return (seed >>> 8) % bound;
  };
}

test("a sharing plan leads to the wanted states, and keeps the terms of everything else", () => {
  const below = random(1);
  const keys = ["a", "b", "c", "d"];
  const states: PermissionState[] = ["allowed", "denied", "not_set"];
  const terms = (it: Grant | GrantCreate) => [it.effect, it.expires_at, it.affects ?? "all"].join();
  const termsOf = (grants: Grant[], key: string) =>
    new Set(grants.filter((it) => it.permissions?.includes(key)).map(terms));
  for (let round = 0; round < 2_000; round++) {
    const grant = (_: unknown, id: number) => ({
      id: String(id),
      subject: { user: { id: "u" } },
      scope: { kind: "global" },
      effect: below(2) ? "allow" : "deny",
      expires_at: below(2) ? "2099-01-01T00:00:00Z" : undefined,
      affects: below(2) ? "all" : "self_only",
      permissions: keys.filter(() => below(2)),
    });
    const before = Array.from({ length: below(5) }, grant) as Grant[];
    const wanted = new Map(keys.filter(() => below(2)).map((key) => [key, states[below(3)] ?? "not_set"]));

    const expires_at = below(2) ? "2099-01-01T00:00:00Z" : undefined;

    const { issue, revoke } = plan(before, wanted, { subject: "user:u", scope: "global", expires_at });

    const after = [...before.filter((it) => !revoke.includes(it)), ...(issue as unknown as Grant[])];
    const identity = (it: Grant | GrantCreate) => terms(it) + String(it.permissions);
    const isDuplicate = (it: GrantCreate) =>
      [...before, ...issue].some((other) => other !== it && identity(other) === identity(it));
    expect({
      states: keys.map((key) => stateIn(after, key)),
      untouched: keys.filter((key) => !wanted.has(key)).map((key) => termsOf(after, key)),
      outlasting: after.filter((it) => expires_at && !it.expires_at && it.permissions?.some((key) => wanted.has(key))),
      refused: issue.filter((it) => isDuplicate(it) || !it.permissions?.length),
    }).toEqual({
      states: keys.map((key) => wanted.get(key) ?? stateIn(before, key)),
      untouched: keys.filter((key) => !wanted.has(key)).map((key) => termsOf(before, key)),
      outlasting: [],
      refused: [],
    });
  }
});

test("the rows of the tree are those of a plain walk", () => {
  const below = random(2);
  for (let round = 0; round < 300; round++) {
    const pages = new Map<string, Page>();
    const open = new Set<string>();
    const expected = [] as string[];
    let count = 0;
    const fill = (parent: string | undefined, depth: number) => {
      for (let cursor: string | undefined, left = 1 + below(3); left > 0; left--) {
        if (below(8) === 0) return void expected.push(`${depth} not loaded`);
        const page: Page = { items: [], folders: [], next: left > 1 ? `c${left}` : undefined };
        pages.set(pageKey({ parent, cursor }), page);
        for (let size = below(4); size > 0; size--) {
          const id = String(count++);
          expected.push(`${depth} ${id}`);
          const index = page.items.push({ id, parent: parent && { id: parent } } as CharterObject) - 1;
          if (depth < 3 && below(2) && page.folders.push(index) && below(2)) fill((open.add(id), id), depth + 1);
        }
        cursor = page.next;
      }
    };
    fill(undefined, 0);

    const layout = layOut(pages, open);

    const rows = Array.from({ length: layout.rowCount }, (_, row) => rowAt(layout, row) ?? []).flat();
    expect(rows.map(({ lines, object }) => `${lines.length} ${object?.id ?? "not loaded"}`)).toEqual(expected);
    expect(rows.filter(({ object, row }) => object && findRow(layout, object) !== row)).toEqual([]);
    expect(rows.filter(({ address, parentRow }) => rows[parentRow]?.object?.id !== address.parent)).toEqual([]);
  }
});

test("the timeline has each user in one row and each period in one bar, and its discs never overlap", () => {
  const below = random(3);
  const span = { start: 100, end: 1_100 };
  const cause = (time: number) => ({ at: new Date(time).toISOString() });
  for (let round = 0; round < 200; round++) {
    const periods: Period[] = [];
    const totals: Record<string, number> = {};
    for (const id of ["a", "b", "c", "d", "e", "f"]) {
      for (let start = below(200); start < span.end;) {
        const end = Math.max(start, span.start) + below(below(3) ? 40 : 3_000);
        const ended = end < span.end ? cause(end) : undefined;
        periods.push({
          user: { id },
          permissions: ["docs.doc.read"],
          began: cause(start),
          ended,
          through: [{ group: { id: `group ${below(2)}` } }],
        } as Period);
        totals[id] = (totals[id] ?? 0) + Math.min(end, span.end) - Math.max(start, span.start);
        start = end + below(60);
      }
    }

    const { throughout, partly } = arrange(periods, span, false);

    const rows = [...throughout.flatMap((row) => row.members ?? row), ...partly].toSorted((a, b) =>
      a.id.localeCompare(b.id),
    );
    const bars = rows.map((row) => barsOf(row, span, 1_000));
    expect(rows.map((row) => [row.id, totalOf(row, span)])).toEqual(Object.entries(totals));
    expect(bars.flat().flatMap((bar) => bar.periods)).toEqual(periods);
    expect(
      bars.flatMap((own) => own.filter((bar, index) => (own[index + 1]?.start ?? Infinity) - bar.start < 24)),
    ).toEqual([]);
  }
});

test("an export guards the same formulas as the command line, and also numbers", () => {
  const file = join(SOURCE, "../../crates/data/import-files/formula-examples.json");
  const examples = JSON.parse(readFileSync(file, "utf8")) as { cell: string; written: string }[];
  for (const { cell, written } of [...examples, { cell: "00123", written: "'00123" }]) {
    expect(toCsv([[cell]])).toBe(`\uFEFF"${written.replaceAll('"', '""')}"\r\n`);
  }
});

test("an export reads the columns of a report as the command line reads them", () => {
  const file = join(SOURCE, "../../crates/api/api-types/report-column-examples.json");
  const { row, cells } = JSON.parse(readFileSync(file, "utf8")) as {
    row: unknown;
    cells: { from: string; cell: string | null }[];
  };
  for (const { from, cell } of cells) expect(cellOf(row, from)?.toString() ?? null, from).toBe(cell);
  const table = tableOf({ report: "groups" }, [{ slug: "ops", name: "Ops", members: 2, id: "g1" }]);
  expect(table).toEqual({ head: ["slug", "name", "member_count", "id"], rows: [["ops", "Ops", 2, "g1"]] });
});

test("a name from the address stays in its segment of a route", () => {
  for (const id of ["..", ".", "", "../session", "a?b#c"]) {
    const { pathname } = new URL(get("/users/{id}", { path: { id } }).path, "http://127.0.0.1");
    expect(pathname).toMatch(/^\/api\/v1\/users\/[^/]+$/);
  }
});

test("nothing that a module describes or answers leads out of its own API", () => {
  for (const text of ["..", ".", "", "../../../users", "/api/v1/users", "//127.0.0.1/a", "%2e%2e", "..\\..", "a?b#c"]) {
    const { path } = moduleRequest("GET", "echo", `${text}/{object}/{row}`, { object: text, row: text, below: [text] });
    const url = new URL(path, "http://127.0.0.1");
    expect(url.href).toBe(`http://127.0.0.1${path}`);
    expect(url.pathname).toMatch(/^\/api\/v1\/modules\/echo\/api\//);
    expect(url.search + url.hash).toBe("");
    expect(decodeURIComponent(path).split("/")).not.toContain("..");
  }
  expect([memberOf({ a: { b: 0 } }, "a.b"), memberOf({}, "constructor"), memberOf("text", "length")]).toEqual([
    0,
    undefined,
    undefined,
  ]);
});

test("a file is edited as text only if saving it again gives the same bytes", () => {
  const opened = (bytes: string) => editableText(Uint8Array.from(bytes, (it) => it.charCodeAt(0)).buffer);
  expect(opened("\xef\xbb\xbf a\r\nb\r\n")).toEqual({ text: "\uFEFF a\nb\n", lineEnd: "\r\n" });
  expect(opened("")).toEqual({ text: "", lineEnd: "\n" });
  expect(["a\r\nb\n", "a\rb", "a\0", "gr\xfcn"].map(opened).filter(Boolean)).toEqual([]);
});

test("the dashboard's source does not know the Minetest module", () => {
  const files = readdirSync(SOURCE, { recursive: true, encoding: "utf8" }).filter((name) => /\.\w+$/.test(name));
  expect(files).toContain("i18n/de.json");
  expect(files.filter((name) => /minetest/i.test(name + readFileSync(join(SOURCE, name), "utf8")))).toEqual([]);
});

test("an address finds its screen, whatever its segments hold", () => {
  expect(match("/people/:id/:tab?", "/people/a%2Fb+c&d")).toEqual({ id: "a/b+c&d", tab: undefined });
  expect(match("/people/:id/:tab?", "/people/100%/history")).toEqual({ id: "100%", tab: "history" });
  expect([match("/people", "/people/ada"), match("/people/:id", "/people/"), match("/", "/")]).toEqual([
    undefined,
    undefined,
    {},
  ]);
});

test("every German text is used, and has the values and forms of the English one", () => {
  const texts = JSON.parse(readFileSync(join(SOURCE, "i18n/de.json"), "utf8")) as Record<string, string>;
  const files = readdirSync(SOURCE, { recursive: true, encoding: "utf8" }).filter((name) => /\.tsx?$/.test(name));
  const source = files.map((name) => readFileSync(join(SOURCE, name), "utf8")).join();
  const shape = (text: string) =>
    text
      .split("|")
      .map((form) => [...form.matchAll(/\{\w+\}/g)].flat().sort())
      .join("|");

  const isWrong = ([english, german]: [string, string]) =>
    !german || shape(english) !== shape(german) || !source.includes(`"${english}"`);

  expect(Object.entries(texts).filter(isWrong)).toEqual([]);
});
