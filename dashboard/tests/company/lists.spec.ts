// What only shows with many objects and people: paths, long names, and lists that sort, search and select.

import { expect, test } from "../support/test";

test("objects of one name are told apart by their paths, and long names break nothing", async ({ company: ada }) => {
  const { page } = ada;
  await expect(ada.main).toContainText("Server admin on Europe / Production");
  await expect(ada.main.getByText("Stream on NATS")).toHaveCount(0);

  await ada.open("/groups/legal");
  await ada.press("Add a grant");
  await ada.type("Scope", "Lobbies");
  await expect(page.getByRole("option").nth(0)).toContainText("folder in Europe / Production");
  await expect(page.getByRole("option").nth(2)).toContainText("folder in North America / Production");
  await ada.type("Scope", "south staging lobbies");
  await page.getByRole("option", { name: "Lobbies", exact: true }).click();
  await expect(ada.dialog.getByRole("combobox", { name: "Scope" })).toHaveValue("South America / Staging / Lobbies");
  await ada.press("Cancel");

  await ada.open("/find?q=europe+lobby");
  await expect(ada.section("Objects")).toContainText("20 of 84.");

  await ada.open("/objects");
  const rows = page.getByRole("treeitem");
  await expect(rows.locator(".node-name")).toHaveText(["Asia Pacific", "Europe", "North America", "South America"]);
  await ada.selectInTree("Europe", "Production", "Tournaments");
  await expect(rows.filter({ hasText: "Arena 03" }).locator(".node-type")).toHaveText("server");
  await ada.open("/objects/server/eu-production-tournaments-1");
  const left = async (name: RegExp) =>
    (await page.getByRole("treeitem", { name }).locator(".node-name").boundingBox())?.x;
  expect(await left(/^Grand final/)).toBe(await left(/^Arena 48/));
  await ada.inspect("company-tree");

  await ada.type("Find an object", "asia 東京");
  await expect(rows).toHaveText([/東京ロビー.*Asia Pacific \/ Production \/ Lobbies/]);
  await ada.selectInTree("東京ロビー");
  await ada.follow("Sharing");
  await page.goBack();
  await expect(page.getByRole("searchbox", { name: "Find an object" })).toHaveValue("asia 東京");

  await ada.open("/objects/server/eu-production-lobbies-1/sharing");
  await ada.follow(/Maximiliane/);
  await ada.set("Stop a server", "Allowed");
  await ada.inspect("company-sharing");
  await ada.press("Discard");
  await ada.open("/objects/server/eu-production-tournaments-2/sharing");
  await ada.sees(/^Donau/);
  await ada.inspect("company-long-name");
});

test("people are filtered, and several change their groups at once", async ({ site, company: ada }) => {
  const members = async (group: string) => (await site.api<{ members: number }>("GET", `/groups/${group}`)).members;
  await ada.open("/groups/everyone");
  await expect(ada.main.getByRole("heading", { level: 2 })).toHaveText(["Grants", "297 members"]);
  await expect(ada.main).toContainText("100 of 297");
  await ada.select("Status", "Suspended");
  await expect(ada.section("297 members").getByRole("row")).toHaveText([/Name/, /Victor Hale.*victor.hale.*Suspended/]);
  await ada.inspect("company-group");

  await ada.open("/people");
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
