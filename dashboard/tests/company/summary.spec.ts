// Who gains and who loses by large changes, compared with what the server decides afterwards.

import type { Installation } from "../support/installation";
import { expect, test } from "../support/test";

const LINES_MAX = 10;

async function countAllowed(site: Installation, permission: string, object: string): Promise<number> {
  const question = { permission, object, limit: 1 };
  return (await site.api<{ details: { total: number } }>("POST", "/who-can?details=true", question)).details.total;
}

test("a move, a changed role and a revocation name all who gain and lose", async ({ site, company: ada }) => {
  const lines = ada.page.locator(".preview tr[data-change]:visible");

  await ada.open("/objects/folder/na-production/settings");
  await ada.press("Move");
  await ada.pick("Folder", "Europe");
  await ada.seesPreview({
    loses: /members of Moderators Americas.*Restart a server/,
    gains: /2\d\d members of Everyone/,
  });
  await expect(ada.dialog).toContainText("North America / Production");
  await expect(ada.dialog.getByRole("heading", { level: 3 })).toHaveText(/^\d+ people lose access, and 2\d\d gain/);
  expect(await lines.count()).toBeLessThanOrEqual(LINES_MAX);
  await ada.inspect("summary-move");
  await ada.confirm("Cancel");

  await ada.open("/groups/everyone");
  await ada.press(/^Revoke/);
  await ada.seesPreview({ loses: /2\d\d members of Everyone.*Game viewer.*Europe/ });
  expect(await lines.count()).toBeLessThanOrEqual(LINES_MAX);
  await ada.inspect("summary-revoke");
  await ada.confirm("Cancel");

  const mayStop = () => countAllowed(site, "minecraft.server.stop", "server:eu-staging-lobbies-1");
  const before = await mayStop();
  await ada.open("/roles/game-viewer");
  await ada.tick("Stop a server");
  await ada.tick("See a world");
  await ada.seesPreview({ loses: /Everyone.*See a world/, gains: /Everyone.*Stop a server/ });
  expect(await lines.count()).toBeLessThanOrEqual(LINES_MAX);
  const gains = await ada.page.locator(".preview tbody:has([data-change=gained]) th").allInnerTexts();
  await ada.inspect("summary-role");
  await ada.press("Save 2 changes");
  await expect(ada.notice).toContainText("2 changes saved.");
  expect(gains.join("\n")).toMatch(new RegExp(`^${(await mayStop()) - before} members of Everyone`, "m"));
});

test("an ordinary day is compared and exported, and warnings come before saving", async ({ site, company: ada }) => {
  await site.api("DELETE", "/groups/operations/members/olga.petrova");
  await site.api("POST", "/users/omar.haddad/suspend", {});
  const { policy_version: version } = await site.api<{ policy_version: number }>("GET", "/user/me");

  await ada.go("Audit");
  await ada.follow("Access over time");
  await ada.follow("Compare two moments");
  await expect(ada.section(/^From A to B: \d+ lose/)).toBeVisible();
  await expect(ada.row(/Ольга Петрова/).first()).toContainText(/Loses.*Left the group: Game operator for Operations/);
  await expect(ada.row(/عمر حداد.*No longer active/).first()).toBeVisible();
  await ada.inspect("summary-compare");
  await ada.pick("Person", "Ольга Петрова");
  await expect(ada.section("From A to B: 1 loses")).toBeVisible();
  const file = await ada.download("Export");
  expect(file).toMatch(new RegExp(`"lost",1,"olga.petrova",.*"Left the group: .*"20[^"]+",${version},`));

  await ada.open("/groups/legal");
  await ada.press("Add members");
  await ada.pick("People", "Priya Raman", ada.dialog);
  await expect(ada.dialog).toContainText("No one gains or loses access.");
  await ada.confirm("Cancel");
  await ada.open("/groups/operations");
  await ada.press("Add members");
  await ada.pick("People", "Priya Raman", ada.dialog);
  await ada.seesPreview({ gains: /Priya Raman.*after accepting the invitation.*Game operator/ });
  await ada.confirm("Cancel");

  await site.api("POST", "/roles", { slug: "all", name: "All games", scope: "both", permissions: ["minecraft.*"] });
  await ada.open("/people/noah.berg");
  await ada.press("Add a grant");
  await ada.pickPlace("Platform");
  await ada.pick("Role", "All games");
  await expect(ada.dialog).toContainText("beats every deny");
  await ada.confirm("Share");
  await ada.open("/objects/server/eu-staging-lobbies-1/sharing");
  await ada.follow(/Noah Berg/);
  await ada.set("Type into a server's console", "Denied");
  await expect(ada.page.locator(".consequences")).toContainText("still has");

  await ada.press("Discard");
  await ada.open("/roles");
  await ada.press("New role");
  await expect(ada.dialog.getByRole("combobox").locator("option:checked")).toHaveText("On objects");
});
