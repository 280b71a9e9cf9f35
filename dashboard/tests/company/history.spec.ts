// The history, requests and unsaved work, at a company's size.

import { expect, test } from "../support/test";
import { User } from "../support/user";

/** Exports a list, and returns the name of the file and its lines. */
async function exported(user: User) {
  const [download, text] = await Promise.all([user.page.waitForEvent("download"), user.download("Export")]);
  return { name: download.suggestedFilename(), lines: text.trimEnd().split("\r\n") };
}

test("the history finds people, authors, inherited changes and deleted objects, and is exported", async ({
  site,
  company: ada,
  browse,
}) => {
  await site.api("DELETE", "/groups/operations/members/olga.petrova");
  await site.api("POST", "/users", { username: "007", display_name: "=Bond" });
  await site.api("POST", "/users/erin.walsh/suspend");
  const { id } = await site.api<{ id: string }>("POST", "/backups", {});
  // A backup gets only the time that other work leaves.
  await expect.poll(() => site.api("GET", `/operations/${id}`), { timeout: 180_000 }).toMatchObject({ state: "done" });
  await site.api("PATCH", "/objects/server/eu-production-lobbies-2", { name: "Old arena" });
  await site.api("DELETE", "/objects/server/eu-production-lobbies-2");

  await ada.go("Audit");
  await expect(ada.command("Ada created the account of =Bond")).toBeVisible();
  await expect(await ada.unfold("Ada deleted Old arena")).toContainText("You can't undo this change here.");
  const backup = await ada.unfold("Ada took a backup");
  await ada.activate(backup.getByText("The event, as recorded"));
  await expect(backup).toContainText("operations.backup_taken");
  await expect(backup).not.toContainText(/Undo|[0-9a-f]{32}/);
  await ada.filterBy("About", "Old arena");
  await ada.sees(/changes about Old arena/);
  await expect(ada.command().first()).toContainText("Ada deleted Old arena");
  await expect(ada.command("Ada removed Ольга Петрова from Operations")).toBeVisible();
  await ada.inspect("company-history");
  await ada.tick(/^With the changes on its folders/);
  await expect(ada.command("Ольга")).toHaveCount(0);

  await ada.open("/history");
  await ada.type("Search names and reasons", "Erin Wal");
  await ada.page.locator("[role=listbox][aria-busy=false]").getByRole("option", { name: "About Erin Walsh" }).click();
  await ada.sees(/^\d+ changes about Erin Walsh in the last 7 days$/);
  await expect(ada.command().first()).toContainText("Ada suspended Erin Walsh");
  await ada.press("Remove the filter: About");
  await ada.searchHistory("olga.petrova");
  await expect(ada.command("Ada suspended Erin Walsh")).toHaveCount(0);
  await ada.press(/^Undo/, await ada.unfold("Ada removed Ольга"));
  await ada.confirm("Undo");
  await expect(ada.notice).toContainText("Ada added Ольга Петрова to Operations");
  await ada.open("/history?type=group.member_added");
  await ada.sees(/changes of the kind “group.member_added”$/);
  const history = await exported(ada);
  const [newest] = (await site.api<{ items: { offset: number }[] }>("GET", "/audit?limit=1")).items;
  expect(history.name).toMatch(new RegExp(`^history_\\d{4}-\\d\\d-\\d\\dT\\d{6}Z_v${newest?.offset}\\.csv$`));
  expect(history.lines[1]).toContain("Filter: type=group.member_added");
  expect(history.lines[2]).toMatch(new RegExp(`"Ada".*"olga.petrova".*"Operations".*Z",${newest?.offset},""`));
  expect(history.lines[0]).toMatch(/"offset","time","type","author",.*"request_id",.*"as_of","policy_version","note"/);
  expect(history.lines.length, "more than one page").toBeGreaterThan(502);

  await ada.go("People");
  await expect(ada.notice).toBeEmpty();
  const people = await exported(ada);
  expect(people.lines.length).toBeGreaterThan(300);
  expect(people.lines).toContainEqual(expect.stringContaining(`"'007","'=Bond"`));
  for (const [page, heading, name, cells] of [
    ["/groups", "Groups", "groups", /"operations","Operations",13,/],
    ["/roles", "Roles", "roles", /"server-admin","Server admin","object","core\.folder\.read, minecraft\.\*"/],
    ["/requests", "Requests", "requests", /"Dev Patel","server-admin","Production","folder:eu-production"/],
    ["/requests/eligibilities", "Who may ask", "eligibilities", /"moderator","Production","folder:eu-production"/],
  ] as const) {
    await ada.open(page);
    await ada.sees(heading);
    const list = await exported(ada);
    expect(list.name).toMatch(new RegExp(`^${name}_20.*Z_v\\d+\\.csv$`));
    expect(list.lines).toContainEqual(expect.stringMatching(cells));
  }

  const auditor = await browse("aisha.khan");
  await auditor.open("/history?q=petrova");
  await expect(await auditor.unfold("Ada added Ольга Петрова to Operations")).toContainText("Prove");
  await expect(auditor.main.getByRole("button", { name: /^Undo/ })).toHaveCount(0);
});

test("self-service is a choice, alarms come first, and an approver sees what they give", async ({
  site,
  company: ada,
  browse,
}) => {
  await ada.open("/requests/eligibilities");
  await ada.press("Let someone ask");
  await ada.pick("Person or group", "Noah Berg");
  await ada.pick("Role", "Builder");
  await ada.pick("Scope", "Europe");
  await expect(ada.dialog).toContainText("Choose how they get the role.");
  await expect(ada.dialog.getByRole("button", { name: "Save" })).toBeDisabled();
  await ada.activate(ada.dialog.getByRole("radio", { name: /^Self-service/ }));
  await ada.inspect("company-eligibility");
  await ada.confirm("Save");
  await expect(ada.row(/Noah Berg/)).toContainText("without approval");

  const eligibility = { subject: "user:noah.berg", role: "moderator", scope: "folder:na" };
  await site.api("POST", "/eligibilities", { ...eligibility, rules: { break_glass: true, approvers: "team-leads" } });
  const expires_at = new Date(Date.now() + 3_600_000).toISOString();
  await site.api("POST", "/grants", { subject: "user:erin.walsh", role: "builder", scope: "folder:sa", expires_at });
  const noah = await browse("noah.berg");
  await noah.go("Requests");
  await noah.follow("Ask for access");
  await expect(noah.main.getByRole("listitem").filter({ hasText: "without approval" }).getByRole("button")).toHaveText(
    "Take",
  );
  await noah.press(/^Break the glass/);
  await noah.type("Reason", "All servers of the region are down for everyone.");
  await noah.confirm("Break the glass");
  await ada.go("Home");
  await ada.sees("1 thing waits for you");
  await expect(ada.page.getByRole("link", { name: "Home 1 waiting" })).toBeVisible();
  await expect(ada.section(/this week/)).toContainText("Erin Walsh Builder on South America");
  await ada.inspect("company-today");

  const lena = await browse("lena.fischer");
  await expect(lena.main.locator(".todo")).toHaveText([/^Alarm.*Noah Berg/, /Decide$/, /Decide$/]);
  await lena.follow(/^Decide: Dev Patel/);
  const added = lena.main.getByRole("table", { name: /are new to Dev Patel/ });
  await expect(lena.row(/delete a server/, added)).toContainText(/on 1\d\d objects/);
  await expect(lena.row(/^See a server/, lena.main.getByRole("table", { name: /^Not new/ }))).toBeVisible();
  await expect(lena.section("Other requests of Dev Patel")).toContainText("no others that you may see");
  await lena.inspect("company-request");
  await lena.select("For how long", "30 minutes");
  await lena.press(/^Approve until/);
  await expect(lena.notice).toContainText("Dev Patel has Server admin until");
  expect(await site.allows("dev.patel", "minecraft.server.manage", "server:eu-production-lobbies-1")).toBe(true);
  expect(await site.api("GET", "/escalations?user=dev.patel")).toMatchObject({ items: [{ seconds: 30 * 60 }] });
});

test("edits outlast a new sign-in of the same user, and never reach another", async ({ site, company: ada }) => {
  const server = "server:eu-production-lobbies-1";
  const reason = ada.page.getByLabel("Reason, kept in the history");
  const edit = async (permission: string) => {
    await ada.set(permission, "Denied");
    await ada.type("Reason, kept in the history", "Until the audit is over");
    await ada.settled();
  };
  const saveWithoutSession = async () => {
    await ada.page.context().clearCookies();
    await ada.page.keyboard.press("Control+s");
    await expect(ada.main).toContainText("Your unsaved changes are kept if you sign in as ada.");
    await expect(reason).toBeHidden();
  };
  await site.givePassword("mia.novak");
  await ada.open(`/objects/${server.replace(":", "/")}/sharing`);
  await ada.follow(/^Operations/);
  await edit("Restart a server");
  await saveWithoutSession();
  await ada.inspect("company-sign-in-again");
  await ada.signIn("ada");
  await expect(reason).toHaveValue("Until the audit is over");
  await ada.press("Save 1 change");
  await expect(ada.notice).toContainText("1 change saved.");
  expect(await site.allows("olga.petrova", "minecraft.server.restart", server)).toBe(false);

  await edit("Stop a server");
  await saveWithoutSession();
  await Promise.all([ada.page.waitForEvent("load"), ada.signIn("mia.novak")]);
  await expect(ada.page.getByRole("banner")).toContainText("Mia Novák");
  await expect(reason).toHaveCount(0);
  expect(await site.allows("olga.petrova", "minecraft.server.stop", server)).toBe(true);
});

test("a dialog waits behind the sign-in, and is gone once another user signs in in another tab", async ({
  site,
  company: ada,
}) => {
  const name = ada.page.getByLabel("Name", { exact: true });
  const otherTab = new User(await ada.page.context().newPage(), "mouse", site);
  const signOutInOtherTab = async () => {
    await otherTab.open("/account");
    await otherTab.press("Sign out", otherTab.main);
    await otherTab.sees("Sign in");
    await expect(ada.main).toContainText("Your unsaved changes are kept if you sign in as ada.");
    await expect(name).toBeHidden();
  };
  // Mia could save the same dialog, so only the page keeps it from them.
  const permissions = ["core.group.read", "core.group.create"];
  await site.api("POST", "/grants", { subject: "user:mia.novak", permissions, scope: "global" });
  await site.givePassword("mia.novak");
  await ada.open("/groups");
  await ada.press("New group");
  await ada.type("Name", "To be let go");
  await signOutInOtherTab();
  await ada.signIn("ada");
  await expect(name).toBeVisible();
  await expect(name).toHaveValue("To be let go");

  await otherTab.page.reload();
  await signOutInOtherTab();
  await otherTab.signIn("mia.novak");
  await otherTab.sees(/^You reach/);
  // A headless browser does not tell a tab that it is shown again.
  const comeBack = () =>
    ada.page.evaluate(() => document.dispatchEvent(new Event("visibilitychange", { bubbles: true })));
  await Promise.all([ada.page.waitForEvent("load"), comeBack()]);
  await expect(ada.page.getByRole("banner")).toContainText("Mia Novák");
  await ada.sees("Groups");
  await expect(name).toHaveCount(0);
});
