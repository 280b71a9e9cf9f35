// Access in files: a plan of the command line is applied here, and both then agree on what is managed.

import { expect, test } from "../support/test";

const FILE = "acl { 'server:lobby': permissions => [{ identity => 'user:jun', rights => [read] }] }";

test("a saved plan is applied, later changes are listed, and the apply is undone", async ({ site, ada }) => {
  const plan = (file = FILE) => site.commandLine(["acl", "plan", "-", "--set", "lobby", "-q", "-o", "json"], file);
  const choose = (text: string) =>
    ada.chooseFile("Plan", { name: "plan.json", mimeType: "application/json", buffer: Buffer.from(text) });
  const grant = (scope: string, user: string) =>
    site.api("POST", "/grants", { subject: `user:${user}`, permissions: ["minecraft.server.stop"], scope });
  const outdated = await plan();
  await grant("server:lobby", "hugo");

  await ada.go("Audit");
  await ada.settled();
  await expect(ada.main.getByRole("link", { name: "Access in files" })).toBeHidden();
  await ada.open("/history/sets");
  await expect(ada.main).toContainText("No plan has been applied yet.");
  await ada.press("Apply a plan");
  await choose(FILE);
  await expect(ada.dialog).toContainText("This is not a plan for Charter's own objects.");
  await choose(JSON.stringify({ ...JSON.parse(outdated), lockouts: [{ user: "ada", path: "server:lobby" }] }));
  await expect(ada.dialog).toContainText("This plan locks its author out.");
  await choose(outdated);
  await expect(ada.dialog).toContainText("Another user changed this meanwhile.");
  const honest = await plan();
  const { steps } = JSON.parse(honest) as { steps: { issue: object[] } };
  const issuing = (issue: object[]) => JSON.stringify({ ...JSON.parse(honest), steps: { ...steps, issue } });
  const later = { subject: "user:hugo", scope: "global", role: "administrator", not_before: "2099-01-01T00:00:00Z" };
  await choose(issuing([...steps.issue, later]));
  await expect(ada.dialog).toContainText("This file does not show what its steps would do.");
  await expect(ada.dialog.getByRole("button", { name: "Apply", exact: true })).toBeDisabled();
  await choose(issuing([{ ...steps.issue[0], permissions: ["minecraft.server.manage"] }]));
  await expect(ada.dialog).toContainText("The set or its users have changed since this plan.");
  const elsewhere = await plan(FILE.replace("lobby", "survival"));
  await choose(honest);
  await expect(ada.dialog).toContainText(/Lobby.*Add.*Allowed Jun Jeong: See a server/);
  await ada.seesPreview({ gains: "Jun Jeong" });
  await ada.type("Reason, kept in the history", "Quarterly review");
  await ada.inspect("plan");
  await ada.confirm("Apply");
  expect(JSON.parse(await plan())).toMatchObject({ changes: [] });
  await ada.press("Apply a plan");
  await choose(elsewhere);
  await expect(ada.dialog).toContainText("The set or its users have changed since this plan.");
  await ada.press("Cancel", ada.dialog);

  await grant("server:lobby", "kofi");
  await grant("server:survival", "ines");
  const drift = ada.command("", ada.section("Changed since the last apply"));
  await expect(drift).toHaveText([/Ada allowed Kofi Kuffour “Stop a server” on Europe \/ Lobby/]);
  await expect(ada.section("Applies").getByRole("row")).toHaveText([/When/, /Ada.*Quarterly review/]);
  await ada.inspect("sets");
  await ada.press(/^Undo/, ada.section("Applies"));
  await ada.seesPreview({ loses: "Jun Jeong" });
  await ada.confirm("Undo");
  expect(await site.allows("jun", "minecraft.server.read", "server:lobby")).toBe(false);
});
