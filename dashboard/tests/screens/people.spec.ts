// People, groups, services, tokens and roles.

import { expect, test } from "../support/test";

test("a person joins a group, gets a grant that is extended and revoked, and leaves the company", async ({
  site,
  ada,
}) => {
  await ada.go("People");
  await ada.inspect("people");
  await ada.type("Find by name", "ibarra");
  await expect(ada.main.getByRole("row")).toHaveCount(2);
  await ada.follow("Inés Ibarra");
  await ada.press("Add to a group");
  await ada.pick("Group", "Support");
  await ada.seesPreview({ gains: "Inés Ibarra" });
  await ada.confirm("Add");

  await ada.press("Add a grant");
  await ada.pickPlace("Lobby");
  await ada.choose(/^One permission/);
  await ada.pick("Permission", "Stop a server", ada.dialog);
  await ada.choose("Until a time…");
  await ada.typeTime("Ends", "2099-05-17T09:30");
  await ada.confirm("Share");
  await ada.press(/^Change end: .*Lobby/);
  await ada.typeTime("Ends", "2099-06-01T08:00");
  await expect(ada.dialog).toContainText(/gains access.*Monday, June 1, 2099/);
  await ada.confirm("Change end");
  await expect(ada.row(/Lobby/)).toContainText(/until Jun 1, 2099.*08:00/);
  await ada.inspect("person");

  await ada.pick("Where", "Lobby");
  await expect(ada.row(/Stop a server/, ada.section("Check a place"))).toContainText("own grant, on Europe / Lobby");
  await ada.pick("Permission", "Stop a server");
  await expect(ada.section("Where Inés Ibarra has a permission").getByRole("row")).toHaveText([/Object/, /Lobby/]);
  await ada.inspect("person-permissions");
  await ada.change("Revoke: Inés Ibarra, Stop a server, Europe / Lobby");
  await ada.change("Remove: Support");
  expect(await site.allows("ines", "minecraft.server.read", "server:lobby")).toBe(false);

  await ada.follow("Account");
  await ada.inspect("person-account");
  await ada.press("Edit");
  await ada.type("E-mail address", "ines@example.org");
  await ada.confirm("Save");
  await ada.press("Suspend");
  await ada.seesPreview({ loses: "Starter base" });
  await ada.confirm("Suspend");
  await ada.press("Undo", ada.notice);
  await expect(ada.dialog.getByRole("listitem")).toHaveText([/Ada suspended Inés/, /ended all sessions/]);
  await ada.confirm("Cancel");
  await ada.change("Reactivate");
  await expect(ada.main).toContainText("Transfer or delete their objects first: North America / Starter base");
  await ada.press("Delete");
  await expect(ada.dialog.getByRole("alert")).toContainText(/owns/);
  await ada.inspect("refused");
  await site.api("DELETE", "/objects/factory/starter");
  await expect(ada.dialog.getByRole("alert")).toBeHidden();
  await ada.confirm("Delete");
  await ada.change("Restore");
  await ada.follow("History");
  await expect(ada.command().first()).toContainText("Ada restored Inés Ibarra");
  await expect((await ada.unfold("Ada restored")).getByRole("button", { name: /^Undo/ })).toBeVisible();
  // The suspension is no longer in effect.
  await expect(await ada.unfold("Ada suspended")).toContainText("You can't undo this change here.");
  expect(await site.api("GET", "/users/ines")).toMatchObject({
    status: "active",
    email: "ines@example.org",
    display_name: "Inés Ibarra",
  });
});

test("a service gets a token that is shown once, and a deleted group comes back by undo", async ({ site, ada }) => {
  await ada.go("Applications");
  await ada.inspect("services");
  await ada.press("New service");
  await ada.type("Name", "Робот 2");
  await expect(ada.dialog.getByRole("alert")).toContainText("a second name in Latin letters");
  await ada.type("Name", "Deploy bøt");
  await ada.confirm("Create");
  await ada.follow("Tokens");
  await ada.press("New token");
  await ada.type("Name", "pipeline");
  const token = await ada.copySecret("Create");
  expect(await site.api("GET", "/user/me", undefined, token)).toMatchObject({ user: { username: "deploy-bot" } });
  await expect(ada.row(/pipeline/)).toContainText("made by Ada");
  await ada.inspect("tokens");
  await ada.change("Revoke: pipeline");
  await expect(ada.main).toContainText("There is no token.");

  await ada.go("People");
  await ada.follow("Groups");
  await ada.inspect("groups");
  await ada.follow("Contractors");
  await ada.inspect("group");
  await ada.press("Rename");
  await ada.type("Name", "Freelancers");
  await ada.confirm("Rename");
  await ada.sees("Freelancers");
  await ada.press("Delete");
  // The group's deny goes with it.
  await ada.seesPreview({ gains: "Dmitri Danilov" });
  await ada.confirm("Delete");
  await ada.sees("Groups");
  await ada.change("Undo", ada.notice);
  await expect(ada.row(/Freelancers/)).toContainText("2 members");
});

test("the role editor ticks on two levels, compares, and says who is affected", async ({ site, ada }) => {
  await ada.go("People");
  await ada.follow("Roles");
  await ada.inspect("roles");
  await ada.follow("Game support");
  const tick = (name: string) => ada.main.getByRole("checkbox", { name, exact: true });
  await expect(tick("Player")).toBeChecked({ indeterminate: true });
  await ada.pick("Compare with", "Game operator");
  await expect(ada.row(/Stop a server/)).toContainText("has it");
  await expect(ada.row(/Throw a player out/)).toContainText("lacks it");

  await ada.tick("Player");
  await expect(tick("Ban a player")).toBeChecked();
  await ada.tick("Player");
  await expect(tick("Throw a player out")).not.toBeChecked();
  await ada.tick("All of “world”, now and later");
  await site.api("PATCH", "/roles/game-support", { permissions: ["minecraft.player.kick", "minecraft.server.stop"] });
  await expect(tick("Stop a server")).toBeChecked();
  await ada.seesPreview({ loses: /Bruno Bauer, Chiara Conti, Dmitri Danilov.*Throw a player out/, gains: "a world" });
  await ada.inspect("role");
  await ada.press("Save 2 changes");
  await expect(ada.notice).toContainText("2 changes saved.");
  expect(await site.api("GET", "/roles/game-support")).toMatchObject({
    permissions: ["minecraft.server.stop", "minecraft.world.*"],
  });

  await ada.follow("Who has it");
  await expect(ada.row(/Support/)).toContainText("Platform");
  await ada.inspect("role-grants");
  await ada.press("Copy role");
  await ada.type("Name", "Night shift");
  await ada.confirm("Create");
  await ada.sees("Night shift");
  await ada.press("Rename");
  await ada.type("Name", "Late shift");
  await ada.confirm("Rename");
  await ada.sees("Late shift");
  await ada.change("Delete");
  await ada.follow("Administrator");
  await expect(tick("Everything, now and later")).toBeDisabled();
  await ada.inspect("role-built-in");
});
