// What a person gets by joining: the page of a group, and the dialog that adds people.

import { expect, test } from "../support/test";

test("the page of a group lists all that joining gives", async ({ company: ada }) => {
  const gifts = ada.page.getByRole("table", { name: "What joining gives" });

  await ada.open("/groups/on-call");
  await expect(ada.row(/Game operator/, gifts)).toContainText(/Player data.*30 minutes/);
  await expect(ada.section("4 members").getByRole("row")).toHaveCount(5);

  await ada.open("/groups/team-leads");
  await expect(ada.row(/^May (approve|review)/, gifts)).toHaveCount(3);
  await ada.inspect("group-that-approves");

  await ada.open("/groups/contractors");
  await expect(gifts.getByRole("row")).toContainText([/Denied.*Europe/, /May never.*Europe/]);
  await ada.inspect("group-that-limits");

  await ada.open("/groups/legal");
  await expect(ada.main).toContainText("Joining this group gives no access yet.");
});

test("a new person gets only the ticked parts of a colleague's access", async ({ site, company: ada }) => {
  await site.api("PUT", "/groups/data-protection/members/sam.okafor", undefined, undefined, {
    "x-reason": "Stands in for Yuki",
  });
  await ada.go("People");
  await ada.press("Add people");
  await ada.type("People", "Nora Nagel <nora@example.com>");
  await ada.tick("Send an invitation");
  await ada.pick("Same access as", "Sam Okafor");
  await expect(ada.row(/^Data protection/, ada.dialog)).toContainText(/Stands in for Yuki.*Game operator/);

  await expect(ada.dialog.getByRole("rowheader")).toContainText([/^Everyone/, /^Support/, /^Data protection/, /deny/]);
  await expect(ada.dialog).not.toContainText("About this error");
  await ada.tick("Data protection");
  await ada.inspect("add-person");
  await ada.confirm("Add");

  await ada.sees("Nora Nagel");
  await expect(ada.main.getByRole("link", { name: "Support" }).first()).toBeVisible();
  expect(await site.allows("nora", "minecraft.server.read", "folder:eu-production-player-data")).toBe(false);
});
