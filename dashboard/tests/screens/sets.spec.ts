// Access in files: a plan of the command line is applied here, and both then agree on what is managed.

import { expect, test } from "../support/test";

const FILE = "acl { 'server:lobby': permissions => [{ identity => 'user:jun', rights => [read] }] }";

test("a saved plan is applied, later changes are listed, and the apply is undone", async ({ site, ada }) => {
  const plan = () => site.commandLine(["acl", "plan", "-", "--set", "lobby", "-q", "-o", "json"], FILE);
  const choose = (text: string) =>
    ada.chooseFile("Plan", { name: "plan.json", mimeType: "application/json", buffer: Buffer.from(text) });
  const grant = (scope: string, user: string) =>
    site.api("POST", "/grants", { subject: `user:${user}`, permissions: ["minecraft.server.stop"], scope });
  const outdated = await plan();
  await grant("server:lobby", "hugo");

  await ada.go("History");
  await ada.follow("Access in files");
  await expect(ada.main).toContainText("No plan has been applied yet.");
  await ada.press("Apply a plan");
  await choose(FILE);
  await expect(ada.dialog).toContainText("This is not a plan for Charter's own objects.");
  await choose(JSON.stringify({ ...JSON.parse(outdated), lockouts: [{ user: "ada", path: "server:lobby" }] }));
  await expect(ada.dialog).toContainText("This plan locks its author out.");
  await choose(outdated);
  await expect(ada.dialog).toContainText("Another user changed this meanwhile.");
  await choose(await plan());
  await expect(ada.dialog).toContainText("Add: allow user:jun read");
  await ada.seesPreview({ gains: "Jun Jeong" });
  await ada.type("Reason, kept in the history", "Quarterly review");
  await ada.inspect("plan");
  await ada.confirm("Apply");
  expect(JSON.parse(await plan())).toMatchObject({ changes: [] });

  await grant("server:lobby", "kofi");
  await grant("server:survival", "ines");
  const drift = ada.section("Changed since the last apply").getByRole("row");
  await expect(drift).toHaveText([/When/, /Ada allowed Kofi Kuffour “Stop a server” on Lobby/]);
  await expect(ada.section("Applies").getByRole("row")).toHaveText([/When/, /Ada.*Quarterly review/]);
  await ada.inspect("sets");
  await ada.press(/^Undo/, ada.section("Applies"));
  await ada.seesPreview({ loses: "Jun Jeong" });
  await ada.confirm("Undo");
  expect(await site.allows("jun", "minecraft.server.read", "server:lobby")).toBe(false);
});
