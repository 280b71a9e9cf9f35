// People leave, a help desk helps, and a successor takes over.

import { expect, test } from "../support/test";

test("a help desk resets a password and stops a leaver, and a finding has what is left", async ({
  site,
  ada,
  browse,
}) => {
  const permissions = ["read", "edit", "recover", "suspend"].map((action) => `core.user.${action}`);
  await site.api("POST", "/users", { username: "desk" });
  await site.api("POST", "/grants", { subject: "user:desk", permissions, scope: "global" });
  await site.api("POST", "/objects/server/lobby/transfer", { owner: "hugo" });
  const desk = await browse("desk");
  await desk.open("/people/hugo/settings");
  await desk.press("Make a reset link");
  expect(await desk.copySecret("Make a reset link")).toContain("reset-password");

  await desk.press("Offboard");
  await desk.pick("New owner of their objects", "Ada");
  await desk.press("Take away what I can");
  await expect(desk.dialog.getByRole("alert")).toContainText("suspended");
  await desk.inspect("offboard-partly");
  expect(await site.allows("hugo", "minecraft.server.read", "server:lobby")).toBe(false);

  await ada.open("/findings");
  await expect(ada.row(/Hugo Haas/, ada.section("Unfinished leaving"))).toContainText("They still own 1 object.");
  await ada.inspect("unfinished-leaving");
  await ada.follow("Hugo Haas", ada.section("Unfinished leaving"));
  await ada.follow("Account");
  await ada.change("Keep inactive");
  await ada.press("Offboard");
  await ada.pick("New owner of Europe / Lobby", "Ada");
  await ada.confirm("Offboard");
  await ada.open("/findings");
  await expect(ada.main).toContainText("Unused access was not looked for");
  await expect(ada.section("Unfinished leaving")).toBeHidden();
});

test("a successor accepts the accounts that a former administrator created", async ({ site, ada }) => {
  await site.api("POST", "/users", { username: "founder" });
  await site.api("POST", "/grants", { subject: "user:founder", role: "administrator", scope: "global" });
  await site.givePassword("founder");
  const session = await site.signIn("founder");
  for (const username of ["known", "stranger"]) await site.api("POST", "/users", { username }, session);

  await ada.open("/people/founder");
  await ada.change("Offboard");
  await ada.press("Accept accounts");
  await ada.tick(/^stranger/);
  await ada.inspect("accept-accounts");
  await ada.confirm("Accept 1 account");

  await expect(ada.notice).toContainText("Ada accepted the account of known");
  await expect(ada.main).toContainText("(1 in all) until each is accepted or handed over: stranger");
  expect(await site.api("GET", "/users/known")).toMatchObject({ keepers: [{ user: { username: "ada" } }] });

  await site.api("POST", "/users/founder/reactivate");
  await expect(ada.main).not.toContainText("Has left");
  await ada.follow("Account");
  await ada.press("Accept accounts");
  await ada.confirm("Accept 1 account");
  await expect(ada.notice).toContainText("Ada accepted the account of stranger");
});
