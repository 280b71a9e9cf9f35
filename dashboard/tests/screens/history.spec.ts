// The audit history, the past, and the evidence for auditors.

import { expect, test } from "../support/test";

test("the history is filtered by its address, and undoes a change", async ({ site, ada }) => {
  await ada.go("Audit");
  await ada.inspect("history");
  await ada.filterBy("About", "Hugo Haas");
  await ada.select("Kind", "Grants");
  await ada.filterBy("Made by", "Ada");
  await ada.select("Period", "Other period");
  await ada.typeTime("Since", "2020-01-02T03:04:05");
  await ada.page.reload();

  await ada.sees(/^1 change of the kind “Grants” by Ada about Hugo Haas from Jan 2, 2020/);
  await expect(ada.command()).toHaveText([/Ada denied Hugo Haas “Download a world” on .*Arena/]);
  await ada.press(/^Undo/, await ada.unfold("Ada denied"));
  await ada.seesPreview({ gains: "Hugo Haas" });
  await ada.confirm("Undo");
  expect(await site.allows("hugo", "minecraft.world.download", "world:arena")).toBe(true);
  await expect(ada.command()).toHaveText([/which undid an earlier change/, /Undone/]);
  await ada.searchHistory("nowhere");
  await expect(ada.main).toContainText("No change in this period matches.");
  await ada.press("Search the whole history");
  await expect(ada.main).toContainText("No change matches. The whole history was searched.");

  await ada.follow("Proofs");
  await ada.inspect("proofs");
  const { log_id } = await site.api<{ log_id: string }>("GET", "/log");
  expect(await ada.download("Save a checkpoint")).toContain(`charter/${log_id}\n`);
  await ada.type("Event", "12");
  expect(await ada.download("Prove: event 12")).toContain("index 11\n");
});

test("screens show the past without a way to change it, and two moments are compared", async ({ site, ada }) => {
  await site.api("DELETE", "/objects/server/lobby");
  await site.api("DELETE", "/groups/contractors/members/dmitri");
  await ada.go("Audit");
  await ada.follow(/^Before/, await ada.unfold("Ada deleted Lobby"));
  const bar = ada.main.getByRole("status").filter({ hasText: "You are looking at" });
  await expect(bar).toBeVisible();

  await ada.selectInTree("Europe", "Lobby");
  await ada.follow("Grants");
  await ada.follow(/^Contractors Denied/);
  await expect(ada.row(/Restart a server/)).toContainText(/Denied.*on Europe/);
  await expect(ada.main.getByRole("radio").or(ada.main.getByRole("button", { name: /Add|Revoke/ }))).toHaveCount(0);
  await ada.inspect("past");
  await ada.go("People");
  await ada.follow("Dmitri Danilov");
  await expect(ada.section("Groups")).toContainText("Contractors");
  await ada.page.keyboard.press("Escape");
  await expect(bar).toBeHidden();
  await expect(ada.section("Groups")).not.toContainText("Contractors");
  await ada.page.goBack();

  await ada.follow("Compare with now");
  await ada.pick("Person", "Dmitri Danilov");
  await ada.pick("Permission", "Restart a server");
  await expect(ada.row(/Europe and the/)).toContainText(/Gains.*Left the group: the deny/);
  await ada.inspect("compare");
  await ada.activate(ada.main.getByRole("slider", { name: "Event of B" }), "Home");
  await ada.page.keyboard.press("Home");
  await expect(ada.main).toContainText("Access is the same at A and at B.");

  await ada.press("Look at the past");
  await ada.typeTime("Moment", "2020-01-02T03:04:05");
  await ada.inspect("choose-moment");
  await ada.confirm("Show");
  await ada.go("People");
  await ada.follow("Roles");
  await expect(ada.main.getByRole("alert")).toContainText(/before/);
  await ada.press("Back to now");
  await expect(ada.row(/Game support/)).toBeVisible();
});
