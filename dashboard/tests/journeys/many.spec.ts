// An owner shares, and an administrator lets many join and one leave.

import { expect, test } from "../support/test";

const SERVER = "server:eu-staging-survival-1";

test("an owner shares with a person and a group, and takes it back", async ({ site, useCompany, browse }) => {
  await useCompany();
  const mia = await browse("mia.novak");
  await mia.open(`/objects/${SERVER.replace(":", "/")}`);
  await mia.press("Share");
  await mia.pick("People or groups", "Noah Berg");
  await mia.pick("People or groups", "Legal");
  await mia.choose("Moderator");
  await mia.choose("7 days");
  await expect(mia.dialog).toContainText("You may not see the members of groups.");
  await expect(mia.dialog.getByRole("group", { name: "Who has access now" })).toContainText(/Mia Novák.*Owner/);
  await expect(mia.dialog.getByRole("textbox", { name: "Link" })).toHaveValue(/#\/objects\/server\//);
  await mia.inspect("share");
  await mia.confirm("Share");
  expect(await site.allows("noah.berg", "minecraft.player.kick", SERVER)).toBe(true);

  await mia.follow("Grants");
  await mia.follow(/^Noah Berg/);
  await expect(mia.row(/minecraft\.player\.kick/).getByRole("radio", { name: "By role" })).toBeChecked();
  await mia.inspect("advanced");

  await mia.press("Share");
  await mia.press(/^Remove: Noah Berg, Moderator/, mia.dialog);
  await mia.seesPreview({ loses: "Noah Berg" });
  await mia.confirm("Remove");
  expect(await site.allows("noah.berg", "minecraft.server.read", SERVER)).toBe(false);
});

test("a pasted list is invited, and a leaver is offboarded in one step", async ({ site, company: ada }) => {
  await ada.go("People");
  await ada.press("Add people");
  await ada.type("People", "Starters\ndisplayName,mail,city,accountEnabled\nOmar Odeh,omar@example.net,Bonn,False");
  await expect(ada.dialog.getByRole("group", { name: "Omar Odeh" })).toContainText("This account is disabled");
  await expect(ada.dialog).toContainText("Skipped: Line 1, city.");
  await ada.inspect("add-export");
  await ada.type("People", 'Jo Doe <jo@example.org>; "Roe, Al" <al@example.org>, Ada <ada@example.org>');
  await ada.pick("Groups", "Support");
  await ada.seesPreview({ gains: /Support.*May take Moderator/ });
  await ada.press("Add");
  await expect(ada.dialog.getByRole("group", { name: "Ada" })).toContainText(/already has this name/);
  await expect(ada.dialog.getByRole("textbox", { name: "Links" })).toHaveValue(/^jo\thttp\S+\nal\thttp\S+$/);
  await ada.inspect("add-many");
  await ada.confirm("I have copied it");
  expect(await site.api("GET", "/users/al")).toMatchObject({ display_name: "Roe, Al", groups: [{ slug: "support" }] });

  await ada.open("/people/noah.berg");
  await ada.press("Same access as…");
  await ada.pick("Colleague", "Mia Novák");
  await ada.seesPreview({ gains: "Noah Berg" });
  await ada.confirm("Copy the access");
  expect(await site.allows("noah.berg", "minecraft.world.download", SERVER)).toBe(true);

  await ada.open("/people/mia.novak");
  await ada.press("Offboard");
  await ada.pick("New owner of Europe / Staging / Survival / Survival 01", "Dev Patel");
  await ada.seesPreview({ loses: /Mia Novákloses all access.*Builder/, gains: /Dev Patel.*Owner/ });
  // A leaver keeps nothing, so no place may read as kept.
  await expect(ada.dialog.locator("[data-change=lost]").filter({ hasText: /^(?!.*May ask).*Except/ })).toHaveCount(0);
  await ada.activate(ada.dialog.getByText("Show it on the map"));
  await expect(ada.dialog.getByRole("row", { name: /^Europe/ })).toContainText(/Game viewer, set here.*Not set/);
  await ada.inspect("offboard");
  await ada.confirm("Offboard");
  expect(await site.api("GET", "/users/mia.novak")).toMatchObject({ status: "suspended", groups: [] });
  expect(await site.allows("dev.patel", "core.grant.manage", SERVER)).toBe(true);
  await expect(ada.main).toContainText("mia.novak · Has left");

  // The history has the offboarding as one sentence, with one button that undoes all of it.
  await ada.go("Audit");
  await expect(ada.command().first()).toContainText("Ada offboarded Mia Novák");
  await expect(ada.command().nth(1)).toContainText("Noah Berg");
  const offboarding = await ada.unfold("Ada offboarded");
  await ada.seesEffects({ loses: "Mia Novák lost access", gains: "Dev Patel gained access" });
  await ada.activate(offboarding.getByText(/events, as recorded/));
  await expect(offboarding).toContainText("Ada removed Mia Novák from Developers");
  await expect(offboarding).not.toContainText(/[0-9a-f]{8}-[0-9a-f]{4}/);
  await ada.inspect("history-offboarding");
  await ada.press(/^Undo/, offboarding);
  await ada.confirm("Undo");
  expect(await site.api("GET", "/users/mia.novak")).toMatchObject({ status: "active" });
});
