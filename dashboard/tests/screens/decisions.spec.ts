// The decision log: its list, an explanation as it was decided, previews on real requests, and findings.

import { expect, test } from "../support/test";

const RESTART = "minecraft.server.restart";
const SURVIVAL = "server:survival";

test("recorded decisions are listed, tried in a preview, and explained after their grant is gone", async ({
  site,
  ada,
}) => {
  await ada.go("Audit");
  await ada.follow("Decisions");
  await expect(ada.main).toContainText(/The decision log is off\..*--decision-days 90/);
  await ada.inspect("decisions-off");

  await site.recordDecisions();
  for (const user of ["emeka", "emeka", "emeka", "alice", "dmitri", "jun"]) await site.allows(user, RESTART, SURVIVAL);
  await site.api("POST", "/allowed-objects", { user: "bruno", permission: RESTART, type: "server" });
  await site.hasRecorded(7);
  await ada.page.reload();
  await expect(ada.main.getByRole("link", { name: "What is not recorded" })).toBeVisible();
  await expect(ada.row(/Alice/)).toContainText(/Restart a server.*Survival.*Allowed.*Ada/);
  await ada.inspect("decisions");
  await ada.follow("Why", ada.row(/Bruno/));
  await ada.sees("Where did Bruno Bauer have “Restart a server”?");
  await expect(ada.row(/^Support/)).toContainText("Game support");
  await ada.inspect("decision-of-a-list");

  await ada.open("/objects/server/survival");
  await ada.follow("Decisions");
  await ada.select("Result", "Refused");
  await expect(ada.row(/Dmitri/)).toContainText("Refused");
  await expect(ada.row(/Alice/)).toBeHidden();

  await ada.open("/people/emeka");
  await ada.press(/^Revoke: Emeka Eze, Game operator/);
  await expect(ada.dialog).toContainText(/3 checks since .* would now be refused. This affects one person/);
  await ada.activate(ada.dialog.getByText("Show the checks"));
  await expect(ada.dialog.getByRole("link", { name: /^Emeka Eze ?: Restart a server on .*Survival/ })).toBeVisible();
  await ada.inspect("refused-requests");
  await ada.confirm("Revoke");

  await ada.follow("History");
  await ada.follow("Why");
  await ada.sees(/^Emeka Eze was allowed “Restart a server” on .*Survival\.$/);
  await expect(ada.row(/^Decides/)).toContainText("Game operator");
  await ada.inspect("decision");
  await ada.follow("Ask the same now");
  await ada.sees(/^No, Emeka Eze does not have/);
});

test("findings say what was not looked for, and are fixed through the preview", async ({ site, ada }) => {
  await site.api("POST", "/users/jun/suspend", {});
  await site.api("POST", "/eligibilities", {
    subject: "group:builders",
    role: "game-operator",
    scope: "folder:eu",
    rules: { approvals: 0 },
  });
  await site.api("POST", "/grants", { subject: "user:kofi", role: "administrator", scope: "global" });
  await ada.go("Audit");
  await ada.follow("Access reviews");
  await ada.follow("Findings");
  await expect(ada.main).toContainText("Unused access was not looked for");
  await ada.inspect("findings");

  await ada.press(/^Revoke: Jun Jeong/);
  await ada.confirm("Save");
  await expect(ada.section("Grants to suspended people")).toBeHidden();

  await ada.press(/^Require approval: Builders/);
  await ada.pick("Group that approves", "Operations");
  await ada.inspect("fix-approvers");
  await ada.press("Continue");
  await ada.confirm("Save");
  await expect(ada.section("Self-service roles")).toBeHidden();
  expect(await site.api("GET", "/eligibilities")).toMatchObject({ items: [{ rules: { approvals: 1 } }] });

  // Only a rarely used role has two steps, and finding one takes ten recorded days. So a fix gets another first step.
  const body = { subject: "user:kofi", role: "game-operator", scope: "folder:us", rules: { approvals: 0 } };
  const findings = await site.api<{ items: { fix: object[] }[] }>("GET", "/findings");
  for (const { fix } of findings.items) fix.unshift({ method: "POST", path: "/api/v1/eligibilities", body });
  await ada.page.route("**/api/v1/findings?*", (route) => route.fulfill({ json: findings }));
  await ada.page.reload();
  await ada.press(/^Revoke: Kofi.*Administrator/);
  await ada.seesPreview({ gains: /Kofi.*May (ask for|take)/ });
  await ada.press("Save and continue");
  await ada.seesPreview({ loses: "Kofi" });
  await ada.inspect("fix");
  await ada.confirm("Save");
  expect(await site.allows("kofi", "core.user.edit")).toBe(false);
  expect(await site.api("GET", "/eligibilities?user=kofi")).toMatchObject({ items: [{ role: "game-operator" }] });
});

// Use is known only after a whole day without a gap, and a stop of more than an hour is one. So this takes many starts.
if (process.env.CHARTER_TEST_FULL) {
  test.describe(() => {
    test.use({ store: "sqlite" });
    test("what a day did not use is found and comes first in a review, until there is a gap", async ({
      site,
      browse,
    }) => {
      await site.setUp();
      await site.addDemo();
      await site.recordDecisions();
      for (let starts = 0; starts < 30; starts++) await site.restartLater(55);
      await site.useAdministrator();
      await site.allows("alice", RESTART, SURVIVAL);
      await site.hasRecorded(1);
      const ada = await browse("ada");
      await ada.open("/findings?days=1");
      await expect(ada.section("Unused grants")).toContainText("Jun Jeong");
      await ada.inspect("findings-unused");
      await ada.press("Remove from the role: Game operator");
      await expect(ada.dialog).toContainText(/None of the checks recorded since .* would now be refused/);
      await ada.confirm("Save");
      expect(await site.allows("alice", RESTART, SURVIVAL)).toBe(true);
      expect(await site.allows("alice", "factorio.factory.read", "factory:megabase")).toBe(false);

      const { id } = await site.api("POST", "/access-reviews", { name: "Europe", scope: "folder:eu" });
      await ada.open(`/reviews/${id}`);
      await expect(ada.main.getByRole("rowgroup").nth(1)).toContainText(
        /^Look at these first.*Nightly backups.*Not used/,
      );
      await ada.inspect("review-unused");

      await site.restartLater(90);
      const later = await browse("ada");
      await later.open("/findings?days=1");
      await later.activate(later.main.locator("summary", { hasText: "The decision log has 1 gap." }));
      await expect(later.main).toContainText(/No server is known to have run.*Unused access was not looked for/);
      await later.inspect("findings-gap");
    });
  });
}
