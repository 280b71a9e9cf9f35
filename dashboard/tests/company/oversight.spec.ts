// What approvers and auditors read in the company: overruled denies, complete reports, and proofs.

import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { built, Process } from "../support/programs";
import { expect, test } from "../support/test";

const STOP = "minecraft.server.stop";
const LOBBY = "server:eu-staging-lobbies-1";

test("an approver confirms that a yes overrules a deny, and the history says so", async ({ site, company: ada }) => {
  await site.givePassword("carl.jensen");
  const wanted = { object: LOBBY, permissions: [STOP], reason: "It hangs" };
  const { id } = await site.api("POST", "/access-requests", wanted, await site.signIn("carl.jensen"));

  await ada.open(`/access-requests/${id}`);
  await expect(ada.main).toContainText("This overrules the deny for Contractors on Europe.");
  await expect(ada.main.getByRole("button", { name: "Approve" })).toBeDisabled();
  await ada.inspect("overruled-deny");
  await ada.overrule();
  await ada.press("Approve");
  await expect(ada.notice).toContainText("Carl Jensen has Stop a server.");

  expect(await site.allows("carl.jensen", STOP, LOBBY)).toBe(true);
  await ada.open("/history?q=overrules");
  await expect(ada.command("Carl Jensen")).toContainText(/Carl Jensen.*Confirmed that this overrules a deny/);

  // The kind Requests has the requests to owners, and those for temporary roles.
  await ada.open("/history");
  await ada.select("Kind", "Requests");
  await ada.sees(/^\d+ changes of the kind “Requests”/);
  await expect(ada.command("Ada granted the request of Carl Jensen")).toBeVisible();
  await expect(ada.command("Dev Patel asked for Server admin")).toBeVisible();
  expect(await ada.download("Export")).toMatch(
    /of the kind “Requests”.*access_request\.granted.*escalation\.requested/s,
  );
});

test("an auditor's report has the folders without inheritance, and another reader's says that it is incomplete", async ({
  site,
  useCompany,
  browse,
}) => {
  await useCompany();
  const { id } = await site.api("GET", "/users/mateo.dubois");
  const aisha = await browse("aisha.khan");
  await aisha.open(`/people/${id}`);
  await expect(aisha.row(/Player data/)).toHaveCount(2);
  const whole = await aisha.download("Export");
  expect(whole).toContain("Player data");
  expect(whole).not.toContain("incomplete");
  await aisha.inspect("auditor-report");
  await aisha.activate(
    aisha
      .row(/Player data/)
      .first()
      .getByRole("link")
      .first(),
  );
  await aisha.sees("Player data");
  await aisha.follow("Who may do what");
  await expect(aisha.main).toContainText(/\d+ users have/);

  const permissions = ["core.user.read", "core.group.read", "core.grant.read", "core.decision.read"];
  await site.api("POST", "/grants", { subject: "user:carl.jensen", permissions, scope: "global" });
  const carl = await browse("carl.jensen");
  await carl.open(`/people/${id}`);
  await expect(carl.main).toContainText("This list may be incomplete");
  const part = await carl.download("Export");
  expect(part).toContain("This list may be incomplete");
  expect(part).not.toContain("Player data");
});

test("one download from a row of the history proves what the event says", async ({ site, company: ada }) => {
  await site.api("POST", "/groups", { slug: "night-shift", name: "Night [shift] 夜" });
  const { head } = await site.api<{ head: number }>("GET", "/log");
  await ada.go("Audit");
  await ada.unfold("");
  await ada.inspect("history-of-company");
  const proof = await ada.download(`Prove: event ${head}`);
  const command = await ada.dialog.getByRole("textbox").inputValue();
  await ada.inspect("proof-saved");
  const check = async (text: string) => {
    await writeFile(join(site.folder, `event-${head}.proof`), text);
    const env = { HOME: site.folder, PATH: dirname(built("charter")) };
    return new Process(["/bin/sh", "-c", `cd && ${command} 2>&1; echo "exit $?"`], env).succeeded();
  };

  expect(await check(proof)).toContain(`The event given is at offset ${head}`);
  expect(await check(`\uFEFF${proof.replaceAll("\n", "\r\n")}`)).toContain("exit 0");
  expect(await check(proof.replace("night-shift", "early-shift"))).toMatch(/another event[^]*exit 1/);
});

test("the starter of a review chooses its reviewers, and leaves out memberships", async ({ site, company: ada }) => {
  await site.api("POST", "/objects/folder/eu-staging/transfer", { owner: "noah.berg" });
  await site.api("POST", "/invitations", { username: "newcomer" });
  await site.api("POST", "/grants", { subject: "user:newcomer", permissions: [STOP], scope: LOBBY });
  await ada.go("Audit");
  await ada.follow("Access reviews");
  await ada.press("Start a review");
  await ada.type("Name", "Europe");
  await ada.pick("Scope", "Europe");
  await expect(ada.dialog).toContainText(/The review has \d{3} items/);
  await ada.activate(ada.dialog.getByRole("checkbox", { name: "Leave out the memberships of groups" }), "Space");
  await ada.pick("Reviewers", "Noah Berg");
  await expect(ada.dialog).toContainText(/The review has \d\d items.* [1-9]\d* for Noah Berg/);
  await ada.confirm("Start the review");
  await ada.follow(/^All \d/);
  await expect(ada.row(/^newcomer invited/)).toContainText("It waits for Noah Berg.");

  await ada.change("Close this review");
  expect(await ada.download("Export the report with names")).toMatch(
    /Question: .*Europe.*Period: .*The memberships of groups are left out.*until 20\d\d-[^"]*Z/s,
  );
  await ada.follow("Printable report");
  await ada.sees("Access review “Europe”");
  await ada.inspect("review-report");
  await ada.page.emulateMedia({ media: "print" });
  await expect(ada.main.locator(".terms dd:visible")).toHaveText([
    /“Europe”/,
    /20\d\d.*Europe\/Berlin/,
    /The memberships of groups are left out/,
    /^By Ada/,
  ]);
  const items = await ada.section("Not reviewed").getByRole("rowheader").count();
  await expect(ada.main.locator(".report-totals")).toContainText(
    new RegExp(`^Items${items}Revoked0.*Not reviewed${items}`),
  );
  await expect(ada.page.getByRole("button")).toHaveCount(0);
});

test("an owner who shares reads how many users have access, and nothing about recorded requests", async ({
  site,
  useCompany,
  browse,
}) => {
  await useCompany();
  await site.recordDecisions();
  await site.api("POST", "/objects/folder/eu-staging/transfer", { owner: "noah.berg" });
  const noah = await browse("noah.berg");
  await noah.open("/objects/folder/eu-staging");
  await noah.press("Share");
  await expect(noah.dialog).toContainText(/29\d users can see it/);
  await noah.pick("People or groups", "Carl Jensen");
  await noah.choose(/^Game operator/);
  await expect(noah.dialog).toContainText("This overrules a deny.");
  await expect(noah.dialog).not.toContainText("recorded");
  await noah.inspect("share-over-deny");
});

test("an owner learns where the deny lies that an approval would overrule", async ({ site, useCompany, browse }) => {
  await useCompany();
  await site.api("POST", "/objects/folder/eu-staging/transfer", { owner: "mia.novak" });
  await site.givePassword("carl.jensen");
  const wanted = { object: LOBBY, permissions: [STOP], reason: "It hangs", seconds: 3_600 };
  const { id } = await site.api("POST", "/access-requests", wanted, await site.signIn("carl.jensen"));

  const mia = await browse("mia.novak");
  await mia.open(`/requests/${id}`);

  await expect(mia.main).toContainText("This overrules a deny. The access is denied on Europe.");
  await expect(mia.main).toContainText("Ask an administrator, or the owner");
  await expect(mia.main.getByRole("list", { name: "Times" })).toContainText("Lapses if nothing happens");
  await mia.seesPreview({ gains: /\+/ });
  await mia.inspect("owner-over-deny");
});
