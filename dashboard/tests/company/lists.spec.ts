// What only shows with many objects and people: paths, long names, and lists that sort, search and select.

import { EventEmitter, once } from "node:events";
import type { Locator } from "@playwright/test";
import { expect, test } from "../support/test";

const PHONE = { width: 390, height: 844 };
const LINE_PIXELS = 16;

async function boxOf(element: Locator) {
  const box = await element.boundingBox();
  if (!box) throw new Error(`${String(element)} is not drawn`);
  return box;
}

/** Runs in the page. Returns the texts in the elements that take more than one line. */
function brokenTexts(elements: Element[]) {
  const isBroken = (text: Node) => {
    const range = document.createRange();
    range.selectNodeContents(text);
    return range.getClientRects().length > 1;
  };
  return elements.flatMap((element) => [...element.childNodes].filter(isBroken).map((text) => text.textContent));
}

test("objects of one name are told apart by their paths", async ({ company: ada }) => {
  const { page } = ada;
  await expect(ada.section("Grants that end this week")).toContainText("South America / Staging / Lobbies / Lobby 01");
  await ada.go("Requests");
  await expect(ada.row(/Dev Patel/)).toContainText("Europe / Production");

  await ada.open("/groups/legal");
  await ada.press("Add a grant");
  await ada.type("Where", "Lobbies");
  const lobbies = page.getByRole("option", { name: "Lobbies", exact: true });
  await expect(lobbies).toHaveCount(8);
  expect(new Set(await lobbies.allTextContents()).size).toBe(8);
  const gate = new EventEmitter();
  const opened = once(gate, "open");
  await page.route(/=south/, (route) => opened.then(() => route.fallback()));
  await ada.type("Where", "south staging lobbies");
  await expect(page.getByRole("listbox")).toHaveAttribute("aria-busy", "true");
  gate.emit("open");
  await expect(lobbies).toHaveText([/folder in South America \/ Staging/]);
  await lobbies.click({ scroll: "none" });
  const path = "South America / Staging / Lobbies";
  await expect(ada.dialog.getByRole("combobox", { name: "Where" })).toHaveValue(path);
  await ada.choose("Builder");
  await ada.seesPreview({ gains: path });
  await ada.confirm("Share");
  await ada.follow("History");
  await expect(ada.command(/Builder/)).toContainText(path);

  await ada.open("/objects/folder/sa-staging-lobbies");
  expect(await ada.download("Export")).toContain(path);

  await ada.open("/find?q=europe+lobby");
  await expect(ada.section("Objects")).toContainText("20 of 84.");
  await expect(ada.section("Objects").getByRole("listitem").filter({ hasText: "in Europe /" })).toHaveCount(20);
});

test("the tree is sorted, keeps its indent and its search, and has no dead end", async ({ company: ada }) => {
  const { page } = ada;
  await expect(ada.section("System")).toContainText("Projections");
  await expect(ada.section("System")).not.toContainText("NATS");

  await ada.go("System");
  await expect(ada.section("Stream on NATS")).toContainText("Not set up");
  await expect(ada.section("Stream on NATS").locator("svg")).toHaveCount(0);

  await ada.open("/objects/folder/eu-production-tournaments");
  const rows = page.getByRole("treeitem");
  await ada.press("New object");
  await ada.type("Name", "Qualifiers");
  await expect(ada.dialog.locator(".consequences")).not.toBeEmpty();
  await ada.settled();
  await expect(ada.dialog).not.toContainText("has no end");
  await ada.confirm("Create");
  await ada.sees("Qualifiers");
  await expect(rows.locator(".node-name")).toContainText([
    ...["Asia Pacific", "Europe", "Production", "Lobbies", "Minigames", "Player data", "Survival", "Tournaments"],
    ...["Qualifiers", "Arena 03", "Arena 04"],
  ]);
  await expect(rows.filter({ hasText: "Qualifiers" }).locator(".node-type")).toHaveText("folder");
  await expect(rows.filter({ hasText: "Arena 03" }).locator(".node-type")).toHaveText("server");

  await ada.open("/objects/server/eu-production-tournaments-1");
  const nameOf = (name: RegExp) => page.getByRole("treeitem", { name }).locator(".node-name");
  expect((await boxOf(nameOf(/^Grand final/))).x).toBe((await boxOf(nameOf(/^Arena 48/))).x);
  await expect(nameOf(/^Grand final/)).toHaveCSS("text-overflow", "ellipsis");
  await ada.inspect("company-tree");

  await ada.type("Find an object", "asia 東京");
  await expect(rows).toHaveText([/東京ロビー.*Asia Pacific \/ Production \/ Lobbies/]);
  await ada.selectInTree("東京ロビー");
  await ada.follow("Grants");
  await page.goBack();
  await expect(page.getByRole("searchbox", { name: "Find an object" })).toHaveValue("asia 東京");

  await page.setViewportSize(PHONE);
  await page.getByRole("banner").locator("summary").click();
  await ada.press("Sign out");
  await ada.sees("Sign in");
});

test("long names break neither the sharing screen nor the phone", async ({ company: ada }) => {
  const { page } = ada;
  await ada.open("/objects/server/eu-production-tournaments-1/sharing");
  await ada.follow(/^Contractors/);
  const heads = ada.main.locator("thead .tk span");
  await expect(heads).toContainText([/^Grand final/, "Europe", "Platform"]);
  for (const head of await heads.all()) expect((await boxOf(head)).height).toBeLessThan(2 * LINE_PIXELS);
  const keys = ada.main.locator(".perm .key");
  await expect(keys).not.toHaveCount(0);
  expect(await keys.evaluateAll(brokenTexts)).toEqual([]);

  await ada.open("/objects/folder/eu-production/sharing");
  await ada.follow(/^Contractors/);
  await expect(heads).toHaveText(["Production", "Europe", "Platform"]);
  expect(await heads.first().evaluate((head) => head.scrollWidth - head.clientWidth)).toBe(0);

  await ada.open("/objects/server/eu-production-lobbies-1/sharing");
  await ada.follow(/Maximiliane/);
  await ada.set("Stop a server", "Allowed");
  await ada.inspect("company-sharing");
  await page.setViewportSize(PHONE);
  await expect(page.getByRole("button", { name: /not saved/ })).toBeInViewport({ ratio: 1 });
  await ada.press("Discard");

  await ada.open("/objects/server/eu-production-tournaments-2/sharing");
  await ada.sees(/^Donau/);
  await ada.inspect("company-long-name");
});

test("people are filtered, and several change their groups at once", async ({ site, company: ada }) => {
  const members = async (group: string) => (await site.api<{ members: number }>("GET", `/groups/${group}`)).members;
  await ada.open("/groups/everyone");
  await expect(ada.main.getByRole("heading", { level: 2 })).toHaveText(["What joining gives", "297 members"]);
  await ada.type("Find by name", "alex kim");
  await expect(ada.section("297 members").getByRole("row")).toHaveText([/Name/, /alex\.kim/, /alex\.kim/]);
  await ada.inspect("company-group");

  await ada.open("/people");
  await expect(ada.main.getByRole("rowheader")).toContainText(["Ada", "Aisha Khan", "Alex Kim", "Amara Adeyemi"]);
  await ada.pick("Group", "Moderators Americas");
  await expect(ada.main).toContainText("12 of 12");
  await ada.press("Select all that are shown");
  await ada.tick("Select tom.reyes");
  await ada.inspect("company-people");
  await ada.press("Add to a group");
  await ada.pick("Group", "Legal", ada.dialog);
  await ada.confirm("Add");
  expect(await members("legal")).toBe(3 + 11);

  await ada.open("/groups/legal");
  await ada.press("Add members");
  for (const name of ["Noah Berg", "Erin Walsh"]) await ada.pick("People", name, ada.dialog);
  await ada.inspect("company-add-members");
  await ada.confirm("Add");
  await ada.open("/people?group=legal");
  for (const name of ["noah.berg", "erin.walsh", "ana.souza"]) await ada.tick(`Select ${name}`);
  await ada.press("Remove from the group");
  await ada.confirm("Remove");
  expect(await members("legal")).toBe(3 + 11 + 2 - 3);

  await ada.open("/people");
  await ada.tick("Only administrators");
  await expect(ada.main.getByRole("row")).toHaveText([/Name/, /Ada/]);
  await ada.page.getByRole("banner").getByText("Ada", { exact: true }).click();
  await ada.press("Sign out");
  await ada.sees("Sign in");
});
