// Roles for a time: asking, deciding, extending, ending, and break-glass.

import { expect, test } from "../support/test";
import type { User } from "../support/user";

async function ask(user: User, button: string | RegExp, reason: string) {
  await user.press(button);
  await user.type("Reason", reason);
  await expect(user.dialog).toContainText(/ends on \w+day, /);
}

test("a request is approved, started, extended and ended, and each sees the other's step at once", async ({
  site,
  ada,
  browse,
}) => {
  const greta = await browse("greta");
  const alice = await browse("alice");
  await ada.go("Requests");
  await ada.follow("Who may ask");
  await ada.press("Let someone ask");
  await ada.pick("Person or group", "Builders of the guild");
  await ada.pick("Role", "Game operator");
  await ada.pick("Scope", "Guild events");
  await ada.activate(ada.dialog.getByRole("radio", { name: /^After an approval/ }), "Space");
  await ada.pick("Group that approves", "Operations");
  await ada.type("Extensions", "1");
  await ada.type("Minutes to start it", "30");
  await ada.tick("A fresh proof is required");
  await ada.inspect("new-eligibility");
  await ada.confirm("Save");
  await expect(ada.row(/Builders/)).toContainText("up to 1 hour, 1 approval from ops, a fresh proof, 1 extension");
  await ada.inspect("eligibilities");

  await greta.go("Requests");
  await greta.follow("Ask for access");
  await ask(greta, /^Ask/, "Autumn tournament. I need to fix settings between rounds.");
  await greta.type("Minutes", "600");
  await expect(greta.dialog).toContainText("The rules shorten it to 1 hour.");
  await greta.type("Minutes", "30");
  await greta.inspect("ask");
  await greta.confirm("Ask");
  await alice.sees("1 thing waits for you");
  await alice.follow(/^Decide/);
  // Alice may not see folders.
  await alice.sees("Greta Grönlund asks for access to Guild events");
  await expect(alice.main).toContainText("Game operator on … / Guild events for 30 minutes");
  await expect(alice.section("If you approve")).toContainText("All of “minecraft.server”");
  await alice.inspect("request");
  await alice.press(/^Approve/);
  await expect(alice.notice).toContainText("You approved the request.");

  const mayConfigure = () => site.allows("greta", "minecraft.server.configure", "server:tournament");
  expect(await mayConfigure()).toBe(false);
  await greta.press("Start now");
  // Greta may not see the folder, before or after.
  await greta.seesPreview({ gains: "Greta Grönlund" });
  await greta.confirm("Start now");
  expect(await mayConfigure()).toBe(true);
  await expect(greta.page.getByRole("list", { name: "Times" })).toContainText(/Access ends\w+day, /);

  await ask(greta, "Extend", "The final takes longer.");
  await greta.confirm("Extend");
  await alice.go("Requests");
  await alice.follow(/Greta/, alice.row(/The final/));
  await expect(alice.section("Other requests of Greta Grönlund").getByRole("listitem")).toHaveText([
    /Game operator.*Active/,
  ]);
  await alice.type("Reason", "Finish tomorrow.");
  await alice.press("Decline");
  await expect(greta.section("Declined")).toContainText("Finish tomorrow.");
  await greta.go("Requests");
  await greta.inspect("requests");
  await greta.follow(/Greta/, greta.section("Active"));
  await greta.change("End now");
  expect(await mayConfigure()).toBe(false);
  await ada.press(/^Withdraw/);
  await ada.confirm("Withdraw");
  await expect(ada.main.getByRole("row")).toHaveCount(0);
});

test("today lists break-glass and grants that end, and leads to what settles them", async ({ site, ada, browse }) => {
  const rules = { break_glass: true, approvers: "ops" };
  await site.api("POST", "/eligibilities", { subject: "user:kofi", role: "game-operator", scope: "folder:us", rules });
  const expires_at = new Date(Date.now() + 2 * 3_600_000).toISOString();
  await site.api("POST", "/grants", { subject: "user:jun", role: "builder", scope: "folder:guild", expires_at });
  const kofi = await browse("kofi");
  await kofi.go("Requests");
  await kofi.follow("Ask for access");
  await ask(kofi, /^Break the glass/, "Megabase is down, and the players are waiting for it.");
  await kofi.confirm("Break the glass");
  await kofi.sees(/by break-glass/);

  await ada.sees("1 thing waits for you");
  await expect(ada.section("Grants that end this week").getByRole("listitem")).toContainText(["Kofi", "Jun", "Greta"]);
  await ada.inspect("today");
  await ada.press(/^Change end: Jun/);
  await ada.confirm("Change end");
  await ada.follow("Kofi Kuffour");
  await expect(ada.row(/Game operator/).getByRole("button")).toHaveCount(0);
  await ada.follow("From a request");
  await ada.go("Home");
  await ada.follow(/^Look: Kofi/);
  await ada.press("End now");
  await ada.type("Reason", "It runs again.");
  await ada.seesPreview({ loses: "Kofi Kuffour" });
  await ada.confirm("End now");
  await expect(ada.section(/^0 changes, and no record of checks/)).toContainText("The decision log was off");
  await ada.type("Note", "Needed, and nothing else was done.");
  await ada.press("Close the review");
  await expect(ada.notice).toContainText("The review is closed.");
  await ada.inspect("request-ended");
  await ada.go("Home");
  await ada.sees("Nothing waits for you");

  await ada.go("Audit");
  await ada.follow(/^Before/, await ada.unfold("Ada gave Jun"));
  await ada.go("Requests");
  await expect(ada.section("Active")).toContainText(/Kofi Kuffour.*Active/);
  await ada.inspect("requests-past");
});

test("a direct escalation is marked, and stays open until its cluster confirms the end", async ({ site, ada }) => {
  const key = "kubernetes.cluster.manage";
  await site.api("PUT", "/catalog/kubernetes", {
    permissions: [{ key, object_types: ["cluster"] }],
    object_types: [{ name: "cluster", read: key, create: key, manage: key }],
  });
  await site.api("POST", "/objects", { type: "cluster", name: "prod", external_id: "prod" });
  const report = {
    id: "6f1c2a9e-3b7d-4c58-9a10-5d2e8f4b7c31",
    scope: "cluster:prod",
    cluster_user: "omar",
    role: "edit",
    reason: "Payments fail.",
    began_at: new Date().toISOString(),
    expires_at: new Date(Date.now() + 3_600_000).toISOString(),
  };
  await site.api("POST", "/direct-escalations", report);

  await ada.follow(/^Look: omar/);
  await ada.sees("omar (no account) took edit on prod directly in the cluster");
  for (const action of ["End now", "Close the review"]) {
    await ada.press(action);
    await ada.type("Reason", "Not on call.");
    await ada.confirm(action);
  }
  await expect(ada.main).toContainText("Access may last until its original end");
  await ada.go("Requests");
  await expect(ada.section("Waiting for others")).toContainText(
    /Direct, without Charter.*The cluster has not confirmed/,
  );
  await site.api("POST", "/direct-escalations", { ...report, ended_at: new Date().toISOString() });
  await expect(ada.section("Ended")).toContainText("omar (no account)");
});
