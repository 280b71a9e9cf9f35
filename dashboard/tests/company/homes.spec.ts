// A department of the company gets groups and roles of its own.

import { expect, test } from "../support/test";

const STOP = "minecraft.server.stop";

test("the manager of a folder gives it a group and a role", async ({ site, company: ada, browse }) => {
  await ada.open("/objects/folder/eu-staging/settings");
  await ada.change("Make it a home");
  const manages = [
    "group.create",
    "group.manage",
    "group.read",
    "grant.manage",
    "role.create",
    "role.edit",
    "role.read",
  ];
  const permissions = [...manages.map((key) => `core.${key}`), "core.folder.read", STOP];
  await site.api("POST", "/grants", { subject: "user:carl.jensen", permissions, scope: "folder:eu-staging" });
  await site.api("POST", "/users", { username: "newcomer" });
  // A share trusts no manager whom a ceiling binds.
  await site.api("DELETE", "/groups/contractors/members/carl.jensen");

  const carl = await browse("carl.jensen");
  await carl.open("/objects/folder/eu-staging");
  await carl.follow("Groups and roles");
  await carl.press("New group");
  await carl.type("Name", "On call");
  await carl.confirm("Create");
  // An owner has shared more with the group than its manager has, which must not freeze the group.
  await carl.sees("On call");
  const subject = `group:${carl.page.url().split("/").at(-1) ?? ""}`;
  await site.api("POST", "/objects/server/eu-staging-lobbies-1/transfer", { owner: "sam.okafor" });
  await site.api("POST", "/grants", {
    subject: "user:sam.okafor",
    permissions: ["core.group.read"],
    scope: "folder:eu-staging",
  });
  await site.givePassword("sam.okafor");
  const share = { subject, role: "server-admin", scope: "server:eu-staging-lobbies-1" };
  await site.api("POST", "/grants", share, await site.signIn("sam.okafor"));
  await carl.press("Add members");
  await carl.pick("People", "newcomer");
  // A manager who can't list users finds a colleague by name.
  await carl.pick("People", "Sam Okafor");
  await carl.inspect("home-members");
  await carl.confirm("Add");
  await expect(carl.row(/newcomer/)).toBeVisible();
  await expect(carl.row(/Sam Okafor/)).toBeVisible();
  await carl.inspect("home-group");

  // The company has a group of the same name.
  await carl.open("/objects/folder/eu-staging");
  await carl.press("Share");
  await carl.type("People or groups", "On call");
  const found = carl.page.locator("[role=listbox][aria-busy=false]");
  await found.getByRole("option", { name: "On call (eu-staging)", exact: true }).click();
  await carl.inspect("home-share");
  await carl.confirm(/^Share/);
  await expect(carl.notice).toContainText("Shared Staging with On call (eu-staging).");

  await carl.open("/objects/folder/eu-staging/groups-and-roles");
  await carl.press("New role");
  await carl.type("Name", "Stopper");
  await carl.confirm("Create");
  await carl.sees("Stopper");
  await carl.main.getByRole("searchbox").fill("stop");
  await carl.main.getByRole("checkbox", { name: "Stop a server" }).check();
  await carl.inspect("home-role");
  await carl.press(/^Save 1 change/);
  await expect(carl.notice).toContainText("1 change saved.");
  await carl.open("/objects/folder/eu-staging/groups-and-roles");
  await expect(carl.row(/eu-staging\/stopper/)).toContainText(STOP);
  await carl.inspect("home");
});

test("the owner of a home removes a user with an heir, and starts a review", async ({ site, company: ada, browse }) => {
  await ada.page.goto("about:blank");
  const server = "server:eu-staging-lobbies-1";
  const home = { type: "folder", external_id: "eu-staging", home: true, owner: "carl.jensen" };
  await site.api("POST", "/changes", { changes: [{ object: home }] });
  // A ceiling caps contractors, so as a contractor Carl would lack a permission that the heir gets.
  await site.api("DELETE", "/groups/contractors/members/carl.jensen");
  await site.api("POST", "/objects/server/eu-staging-lobbies-1/transfer", { owner: "sam.okafor" });
  const carl = await browse("carl.jensen");
  await carl.open("/objects/folder/eu-staging/groups-and-roles");

  await carl.press("Remove a user");
  await carl.pick("User", "Sam Okafor");
  await carl.pick("Heir", "Carl Jensen");
  await carl.inspect("home-remove-user");
  await carl.confirm(/^Remove/);
  expect(await site.allows("sam.okafor", "core.object.transfer", server)).toBe(false);

  await carl.press("Start a review");
  await carl.type("Name", "Spring");
  await carl.confirm("Start the review");
  await carl.sees(/ for your decision$/);
  await expect(carl.main).toContainText("Spring");
});
