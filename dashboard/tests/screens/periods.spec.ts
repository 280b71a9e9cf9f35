// Access over time: who had access between two moments, also briefly, and who gave it.

import type { Schema } from "../../src/api/types";
import type { Installation } from "../support/installation";
import { expect, test } from "../support/test";

const STOP = "minecraft.server.stop";

/** Gives Nora a permission and takes it away again. Returns a time before that. */
async function haveIncident(site: Installation): Promise<string> {
  await site.api("POST", "/users", { username: "nora", display_name: "Nora Nagel" });
  const before = new Date().toISOString();
  await site.api("POST", "/users", { username: "bystander" });
  const grant = { subject: "user:nora", permissions: [STOP], scope: "server:lobby" };
  const { id } = await site.api("POST", "/grants", grant, undefined, { "x-reason": "The lobby hangs" });
  await site.api("DELETE", `/grants/${id}`, undefined, undefined, { "x-reason": "It runs again" });
  return before;
}

test("a brief access is drawn, explained, exported and printed", async ({ site, ada }) => {
  await haveIncident(site);
  await ada.go("Audit");
  await ada.follow("Access over time");
  await ada.pick("Object", "Lobby");
  await ada.sees(/^\d+ users had “See a server” on Lobby in the last 30 days$/);
  await ada.pick("Permission", "Stop a server");
  await ada.press(/^Nora Nagel: /);
  await ada.page.reload();

  const card = ada.main.getByRole("dialog");
  await expect(card.getByRole("listitem")).toHaveText([
    /^Began.*Ada allowed Nora Nagel.*The lobby hangs$/,
    /^Ended.*Ada revoked.*It runs again$/,
  ]);
  await ada.inspect("periods-card");
  await ada.press("Close", card);
  await ada.page.keyboard.press("ArrowUp");
  await ada.page.keyboard.press("Enter");
  await expect(card).toContainText("Did not end in this period");
  await ada.page.keyboard.press("Escape");
  await expect(card).toBeHidden();

  const file = await ada.download("Export");
  expect(file).toMatch(/Question: Who had “Stop a server” on Europe \/ Lobby\? Period: .*Not included: Actual use/);
  expect(file).toMatch(/"nora".*"grant.issued","Ada","The lobby hangs".*"grant.revoked","Ada","It runs again"/);
  await ada.page.pdf();
  await ada.page.emulateMedia({ media: "print" });
  await expect(ada.row(/^Nora Nagel/)).toContainText(/The lobby hangs.*It runs again/);
  await ada.page.emulateMedia({ media: "screen" });

  await ada.press(/^Nora Nagel: /);
  await ada.follow(/\d\d:\d\d$/, card);
  await ada.seesEffects({ gains: "Nora Nagel gained access" });
});

test("a comparison says that it has only two moments, and leads to the access between them", async ({ site, ada }) => {
  await ada.open(`/history/compare?user=nora&from=${await haveIncident(site)}`);
  await expect(ada.main).toContainText(
    /for Nora Nagel.*Only the two moments are compared.*Access is the same at A and at B/,
  );
  expect(await ada.download("Export")).toMatch(
    /for Nora Nagel\? Period: .*20\d\d.* to .*Only the two moments are compared.*The list is empty/,
  );

  await ada.follow("All access between");
  await ada.sees(/^The access of Nora Nagel from/);
  await expect(ada.section("Part of the time").getByRole("listitem")).toHaveText([/Europe \/ Lobby.*Stop a server/]);
  await ada.inspect("periods-of-person");
  await ada.pick("Person", "bystander");
  await expect(ada.main).toContainText(/Which permissions did bystander have.*The history has no such access/);
});

test("a report about a span with lost events says that it is incomplete", async ({ ada }) => {
  // The server's own tests restore a backup. Here its response only gets the gap that a restore leaves.
  await ada.page.route(/\/history\/periods/, async (route) => {
    const response = await route.fetch();
    const json = (await response.json()) as Schema<"AccessPeriods">;
    const hoursAgo = (hours: number) => new Date(Date.parse(json.to.at) - hours * 3_600_000).toISOString();
    await route.fulfill({
      response,
      json: { ...json, unknown: [{ from: hoursAgo(100), to: hoursAgo(69), restore: 9 }] },
    });
  });
  await ada.open(`/history/access?object=server:lobby&permission=${STOP}`);

  await ada.sees(/^At least \d+ users had/);
  await expect(ada.main).toContainText(/which were lost.*unknown time \(31 hours\)/);
  await ada.inspect("periods-unknown");
  expect((await ada.download("Export")).split("\r\n")[1]).toContain("which were lost");
});

test("any permission on a place, and the privileged users, are drawn and exported", async ({ site, ada }) => {
  await haveIncident(site);
  await site.api("POST", "/roles", { slug: "desk", name: "Desk", scope: "global", permissions: ["core.group.create"] });
  await site.api("POST", "/eligibilities", {
    subject: "user:nora",
    role: "desk",
    scope: "global",
    rules: { approvals: 0 },
  });

  await ada.open("/history/access?permission=*&object=server:lobby");
  await ada.sees(/users had “any permission” on/);
  await expect(ada.main).toContainText(/Nora Nagel.*Stop a server/);
  await ada.inspect("periods-any-permission");

  await ada.page.getByRole("combobox", { name: "Question" }).selectOption("Who was privileged");
  await ada.sees(/^2 users were privileged/);
  await expect(ada.main).toContainText(/Nora Nagel.*Could take Desk/);
  await ada.inspect("periods-privileged");
  const file = await ada.download("Export");
  expect(file).toMatch(/with the hash [0-9a-f]{64}/);
  expect(file).toMatch(/"nora".*"core.group.create".*"escalation.eligibility_given".*"escalate"/);
});
