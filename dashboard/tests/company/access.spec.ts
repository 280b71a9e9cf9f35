// Who has access, and why not, at the size of a company.

import { expect, test } from "../support/test";

const RESTART = "minecraft.server.restart";
const LOBBY = "eu-production-lobbies-2";
const OMAR = "عمر حداد";

const inSeconds = (seconds: number) => new Date(Date.now() + seconds * 1_000).toISOString();

test("who may do what leaves no one out, a person's page has all they may do, and both are exported", async ({
  site,
  company: ada,
}) => {
  const grant = { permissions: [RESTART], expires_at: inSeconds(7_200) };
  await site.api("POST", "/grants", { ...grant, subject: "user:noah.berg", scope: "folder:eu-production" });
  await site.api("POST", "/grants", { ...grant, subject: "user:erin.walsh", scope: `server:${LOBBY}` });
  await site.api("POST", "/grants", { ...grant, subject: "user:omar.haddad", scope: "folder:eu", effect: "deny" });
  await site.api("POST", "/eligibilities", {
    subject: "group:playtesters",
    role: "game-operator",
    scope: "folder:eu",
    rules: { approvals: 0 },
  });
  await site.givePassword("minjun.park");
  const taken = { role: "game-operator", scope: "folder:eu", seconds: 1_800, reason: "A playtest" };
  await site.api("POST", "/escalations", taken, await site.signIn("minjun.park"));

  await ada.open(`/objects/folder/eu-production?permission=${RESTART}`);
  await expect(ada.row(/^Operations 12 users/)).toContainText("through Operations, on Europe");
  const timed = ada.main.getByRole("table", { name: "For a time" });
  await expect(ada.row(/^Noah Berg/, timed)).toContainText(/until.*own grant/);
  await expect(ada.row(/^박민준/, timed)).toContainText(/until.*from a request/);
  await expect(ada.section("Only inside")).toContainText(/Erin Walsh.*Lobbies \/ Lobby 02/);
  await expect(ada.section("Who can take it without approval")).toContainText("Playtesters");
  await expect(ada.section("Who may ask")).toContainText("Developers");
  await expect(ada.section("Denied")).toContainText(new RegExp(`${OMAR}.*Denied until`));
  await ada.inspect("who-can");

  await ada.open(`/objects/server/${LOBBY}`);
  await expect(
    ada.section(/^29\d users have “See a server”/).getByRole("row", { name: /^Everyone 2\d\d users/ }),
  ).toBeVisible();
  await ada.type("Find a person", "yuki");
  await expect(ada.section(/^29\d users/).getByRole("row")).toHaveText([/Person/, /田中 由紀.*through/]);
  const { id } = await site.api<{ id: string }>("GET", `/objects/server/${LOBBY}`);
  const [newest] = (await site.api<{ items: { offset: number }[] }>("GET", "/audit?limit=1")).items;
  await site.api("DELETE", "/groups/operations/members/omar.haddad");
  await site.api("PUT", "/groups/operations/members/omar.haddad");
  await ada.open(`/objects/server/${LOBBY}?at=${newest?.offset}`);
  await expect(ada.main).toContainText("You are looking at");
  const saved = ada.page.waitForEvent("download");
  const file = await ada.download("Export");
  expect((await saved).suggestedFilename()).toMatch(
    new RegExp(`^access_${id}_Europe-.*_20.*Z_v${newest?.offset}\\.csv$`),
  );
  const stamp = `"Europe / Production / Lobbies / Lobby 02","server:${id}","20[^"]+",${newest?.offset}`;
  expect(file).toMatch(new RegExp(`"omar.haddad","${OMAR}","${RESTART}","denied","[^"]+","20[^"]+",.*${stamp}`));
  expect(file).toContain('"erin.walsh","Erin Walsh","minecraft.console.read","allowed"');

  await ada.open("/people/omar.haddad");
  await expect(ada.section("Grants through groups")).toContainText("Game operator");
  const report = ada.main;
  await expect(report.getByRole("row", { name: /Allowed Game operator Operations no end/ })).toHaveCount(4);
  await expect(report.getByRole("row", { name: /Denied/ })).toContainText(/Restart a server.*Europe.*until/);
  await ada.inspect("person-report");
  await ada.open("/people/mia.novak");
  await expect(ada.section("What Mia Novák owns")).toContainText("Europe / Staging / Survival");
  await expect(ada.section("What Mia Novák may ask for")).toContainText("Server admin on Europe / Production");
  const own = await ada.download("Export");
  for (const access of ["allowed", "owner", "may_ask"]) expect(own).toContain(`"mia.novak","active","${access}"`);
});

test("a deny never looks like access, and a set's grants are marked", async ({ site, company: ada }) => {
  const ending = ada.section("Grants that end this week").getByRole("listitem").filter({ hasText: "Sam Okafor" });
  await expect(ending).toContainText(/^Denied Sam Okafor .* on Europe \/ Production/);
  await expect(ending).toContainText("The deny ends, and Sam Okafor may then: Read a server's console, on Europe");
  await expect(ending).toContainText("Except: Player data.");
  // No other grant allows this, so its end gives nothing.
  const deny = { subject: "user:noah.berg", permissions: [RESTART], scope: "folder:eu", effect: "deny" };
  await site.api("POST", "/grants", { ...deny, expires_at: inSeconds(7_200) });
  const inVain = ada.section("Grants that end this week").getByRole("listitem").filter({ hasText: "Noah Berg" });
  await expect(inVain).toContainText("other grants decide again, and may allow it.");
  await ada.inspect("today-deny");
  await ada.press(/^Change end: Sam Okafor, denied/);
  await expect(ada.dialog).toContainText(/Change the end of a deny.*Denied Sam Okafor/);
  await ada.press("Cancel", ada.dialog);

  const issue = [{ subject: "group:playtesters", role: "builder", scope: "folder:eu-production" }];
  const { issued } = await site.api<{ issued: { id: string }[] }>("POST", "/grants/batch", { issue, set: "games" });
  // The undo issues the grant again, and the set still manages it.
  await site.api("DELETE", `/grants/${issued[0]?.id ?? ""}`);
  const { items } = await site.api<{ items: { offset: number }[] }>("GET", "/audit?type=grant.revoked&limit=1");
  await site.api("POST", "/history/undo", { offset: items[0]?.offset });
  await ada.open("/objects/folder/eu-production/sharing");
  const subjects = ada.page.getByRole("navigation", { name: "Who is allowed or denied" });
  await expect(subjects.getByRole("link", { name: /^Contractors Denied/ })).toBeVisible();
  await expect(subjects.getByRole("link", { name: "Operations Game operator" })).toBeVisible();
  await expect(ada.row(/Managed by the set “games”/)).toContainText("Playtesters");
  await ada.inspect("sharing-marks");
  await ada.press(/^Revoke: Playtesters, Builder/);
  await expect(ada.dialog).toContainText("applying them will bring the grant back");
  await ada.press("Cancel", ada.dialog);

  await ada.press(/^Lift the deny: Sam Okafor/);
  await ada.confirm("Lift the deny");
  await ada.follow("History");
  await expect(ada.command(/lifted the deny to Sam Okafor/)).toBeVisible();
});

test("every user can ask why not, and what an owner shares can be seen", async ({ site, company: ada, browse }) => {
  const grant = { subject: "user:mia.novak", permissions: [RESTART], scope: `server:${LOBBY}` };
  await site.api("POST", "/grants", { ...grant, expires_at: inSeconds(4) });
  await site.api("POST", "/grants", { ...grant, not_before: "2099-05-17T12:00:00Z" });
  await ada.open("/why?user=erin.walsh&permission=minecraft.server.read&object=folder:eu-production-player-data");
  await expect(ada.main).toContainText(
    "Inheritance is off on Europe / Production / Player data. The grant that allows it on Europe / Production therefore does not apply.",
  );

  const mia = await browse("mia.novak");
  await expect.poll(() => site.allows("mia.novak", RESTART, grant.scope)).toBe(false);
  await mia.open("/objects/server/eu-staging-lobbies-2");
  await expect(mia.row(/^Restart a server/, mia.section("What you may not do"))).toContainText("Ask Ada");
  await mia.open(`/objects/server/${LOBBY}`);
  await expect(mia.row(/^Restart a server/)).toContainText("Ask for it");
  await mia.inspect("own-access");
  await mia.follow("Ask why");
  await mia.pick("Permission", "Restart a server");
  await expect(mia.main).toContainText(/A grant that allowed it ended on \w+day.*A grant allows it from \w+day, May/);
  await expect(mia.section("Not yet or no longer active").getByRole("row")).toHaveText([/Time/, /^Begins/, /^Ended/]);
  await mia.inspect("why-not");
  await mia.press(/^Ask for it/);
  await expect(mia.dialog).toContainText("Ask for Server admin");
  await mia.press("Cancel", mia.dialog);

  const own = "eu-staging-survival-1";
  await mia.open(`/objects/server/${own}/sharing`);
  await mia.pick("Add a person or group", "Noah Berg");
  await mia.press("Share");
  await mia.pick("People or groups", "Noah Berg");
  await mia.choose("Another role");
  await mia.activate(mia.dialog.getByRole("button", { name: /^Show choices/ }).last());
  const roles = mia.page.getByRole("listbox").getByRole("option");
  await expect(roles.first()).toContainText(/a server/);
  await expect(roles.last()).toContainText(/^Viewer/);
  await roles.last().click();
  await expect(mia.dialog).toContainText("For that, also allow “See a server”.");
  await mia.inspect("add-grant-warning");
  await mia.press("Cancel", mia.dialog);
  await mia.set("Stop a server", "Allowed");
  await expect(mia.main).toContainText("2 changes, not saved");
  await mia.set("Stop a server", "Denied");
  await expect(mia.main).toContainText("1 change, not saved");
  await mia.set("Stop a server", "Not set");
  await mia.set("Restart a server", "Allowed");
  await mia.press("Save 2 changes");
  await expect(mia.page.getByRole("form", { name: "Unsaved changes" })).toBeHidden();
  expect(await site.allows("noah.berg", "minecraft.server.read", `server:${own}`)).toBe(true);
  await mia.open(`/why?user=noah.berg&permission=minecraft.server.stop&object=server:${own}`);
  await mia.sees(/^No, Noah Berg does not have “Stop a server”/);
});
