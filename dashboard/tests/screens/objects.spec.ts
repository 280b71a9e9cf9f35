// The tree of objects, who may do what, and what is done to an object.

import { expect, test } from "../support/test";

test("the tree leads to who may do what, and an object is renamed, moved, transferred and deleted", async ({
  site,
  ada,
}) => {
  await ada.go("Objects");
  await expect(ada.row(/Support/)).toContainText("Game support");
  await ada.inspect("platform");
  await ada.selectInTree("Europe", "The guild", "Survival");
  await ada.pick("Permission", "Restart a server");
  await expect(ada.section("5 users have “Restart a server”").getByRole("row")).toHaveText([
    /Person/,
    /Operations.*Alice.*Bruno.*through Operations, on Europe/,
    /Ada.*Administrator/,
    /Chiara.*through Support, platform-wide/,
    /Emeka.*own grant, on .*The guild/,
  ]);
  await ada.inspect("objects");
  expect(await ada.download("Export")).toContain('"alice","Alice Arnold","minecraft.server.restart","allowed"');

  await ada.follow("Settings");
  await ada.inspect("object-settings");
  await ada.press("Rename");
  await ada.type("Name", "Hardcore");
  await site.api("PATCH", "/objects/server/survival", { name: "Survival 2" });
  await expect(ada.dialog).toContainText("Another user changed this meanwhile.");
  await ada.confirm("Cancel");
  await ada.sees("Survival 2");
  await ada.press("Rename");
  await ada.type("Name", "Hardcore");
  await ada.confirm("Rename");
  await ada.sees("Hardcore");

  await ada.press("Move");
  await ada.pick("Folder", "North America");
  await ada.seesPreview({ loses: "Emeka Eze", gains: "Dmitri Danilov" });
  await ada.inspect("move");
  await ada.confirm("Move");
  await expect(ada.page.getByRole("list", { name: /Lies in/ })).toHaveText("PlatformNorth America");
  await ada.change("Turn off");
  expect(await site.allows("alice", "minecraft.server.read", "server:survival")).toBe(false);
  await ada.press("Transfer");
  await ada.pick("New owner", "Kofi Kuffour");
  await ada.confirm("Transfer");
  await ada.follow("History");
  await expect(ada.command(/transferred/)).toContainText("Ada transferred North America / Hardcore to Kofi Kuffour");
  await ada.inspect("object-history");

  await ada.follow("Settings");
  await ada.press("Delete");
  await expect(ada.dialog.getByRole("button", { name: "Cancel" })).toBeFocused();
  await expect(ada.dialog.getByRole("button", { name: "Delete" })).toBeDisabled();
  await ada.type("Type “Hardcore” to confirm", "Hardcore");
  await ada.confirm("Delete");
  await ada.sees("North America");
  await expect(ada.notice.getByRole("button")).toHaveText(["Dismiss"]);
});

test("a long list draws only the rows in sight, loads as it scrolls, and is searched by the server", async ({
  site,
  ada,
}) => {
  for (let first = 0; first < 1_200; first += 40) {
    const create = (_: unknown, index: number) =>
      site.api("POST", "/objects", { type: "server", name: `Shard ${first + index}`, parent: "folder:vault" });
    await Promise.all(Array.from({ length: 40 }, create));
  }
  await site.api("POST", "/objects", { type: "server", name: "The last one", parent: "folder:vault" });
  await ada.open("/objects/folder/vault");
  const tree = ada.page.getByRole("tree");
  const last = ada.page.getByRole("treeitem", { name: "The last one" });
  await expect(tree).toContainText("Shard");

  await ada.tabTo(tree);
  await expect(async () => {
    await ada.page.keyboard.press("End");
    await expect(last).toBeInViewport({ timeout: 500 });
  }).toPass();

  expect(await ada.page.getByRole("treeitem").count()).toBeLessThan(60);
  await expect(last).toHaveAttribute("aria-posinset", "1202");
  await ada.type("Find an object", "shard 777");
  await expect(ada.page.getByRole("treeitem")).toHaveText([/Shard 777serverNorth America \/ The vault/]);
  await ada.selectInTree("Shard 777");
  await ada.page.keyboard.press("/");
  await ada.type("A name, or a question", "guild");
  await expect(ada.section("Objects").getByRole("link")).toHaveText(["Guild events", "The guild"]);
  await ada.inspect("find");
  await ada.follow("Builders of the guild");
  await ada.sees("Builders of the guild");
});

test("names that look like markup or formulas stay text", async ({ site, ada }) => {
  const name = "<svg onload=alert(1)>";
  const formula = `=1+1 ${name}`;
  await site.api("PATCH", "/users/alice", { display_name: formula });
  for (const path of ["/groups/ops", "/roles/game-operator", "/objects/folder/eu"])
    await site.api("PATCH", path, { name });

  for (const address of [
    "/objects/folder/eu/sharing?subject=user:alice",
    "/why?user=alice&permission=minecraft.server.restart&object=server:lobby",
    "/history",
    "/groups/ops",
    "/roles/game-operator/grants",
    "/objects/server/lobby",
  ]) {
    await ada.open(address);
    await expect(ada.main).toContainText(name);
    await ada.inspect(`markup-${address.split(/[/?]/)[1] ?? ""}`);
  }
  expect(await ada.download("Export")).toContain(`"'${formula}"`);
});
