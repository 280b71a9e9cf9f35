// A quarterly review of the company: an administrator starts it, an owner answers, and the evidence is verified.

import { dirname, join } from "node:path";
import { writeFile } from "node:fs/promises";
import { built, Process } from "../support/programs";
import { expect, test } from "../support/test";
import type { User } from "../support/user";

const KICK = "minecraft.player.kick";
const LOBBY = "server:eu-production-lobbies-1";

/** Keeps all that waits for a user, page by page. */
async function keepTheRest(user: User) {
  const heading = user.page.getByRole("heading", { level: 1 });
  const items = user.page.getByRole("table", { name: "Items" });
  for (
    let title = await heading.innerText();
    /^\d.* for your decision$/.test(title);
    title = await heading.innerText()
  ) {
    const first = await items.locator(".changed button").first().getAttribute("id");
    await user.page.keyboard.press("Control+s");
    await user.press(/^Keep the \d+ open on this page$/);
    await user.press("Keep", user.dialog);
    await expect(user.dialog).toBeHidden();
    await expect(heading).not.toHaveText(title);
    await expect(user.page.locator(`#${first ?? ""}`)).toBeHidden();
  }
}

test("a quarterly review goes from its start to verified evidence", async ({ site, useCompany, browse }) => {
  await useCompany();
  await site.recordDecisions();
  for (const object of ["folder/eu", "folder/eu-production", LOBBY.replace(":", "/")])
    await site.api("POST", `/objects/${object}/transfer`, { owner: "noah.berg" });
  expect(await site.allows("maximiliane", KICK, LOBBY)).toBe(true);
  await site.hasRecorded(1);

  const ada = await browse("ada");
  await ada.go("Audit");
  await ada.follow("Access reviews");
  await ada.press("Start a review");
  await ada.type("Name", "Fourth quarter");
  await ada.pick("Scope", "Platform");
  await expect(ada.dialog).toContainText(/The review has \d{3} items\. \d+ for Ada.*\d+ for Noah Berg/);
  await ada.activate(ada.dialog.getByRole("checkbox", { name: "Repeat every quarter" }), "Space");
  await ada.inspect("start-review");
  await ada.confirm("Start the review");
  await ada.sees(/items wait for your decision$/);
  await expect(ada.notice).toContainText("Ada started the review Fourth quarter");
  await ada.press("Change the dates");
  const dayInAMonth = new Date(Date.now() + 30 * 86_400_000).toISOString().slice(0, 10);
  await ada.typeTime("Due", `${dayInAMonth}T09:30`);
  await ada.confirm("Save");
  await expect(ada.main).toContainText(/Its due date was extended from .* It starts again on/);

  const noah = await browse("noah.berg");
  await noah.follow(/^Review: .*Fourth quarter/);
  await expect(noah.main).toContainText("Only the items that you may see are counted.");
  await noah.press("Keep", noah.row(/^Moderators Europe/));
  await noah.press("Revoke", noah.row(/^Maximiliane/));
  await expect(noah.row(/^Maximiliane/)).toContainText(/\d\d:\d\d.*1 user loses access/);
  await expect(noah.page.getByRole("region", { name: "Your answers" })).toContainText("1 to revoke, 1 kept");
  await noah.inspect("review");
  await noah.page.evaluate(() => scrollTo(0, 0));
  if (process.env.PICTURES) await noah.page.screenshot({ path: `${process.env.PICTURES}/review.png` });
  await noah.press("Preview and revoke");
  await noah.type("Note, kept in the evidence", "Moved to another team");
  await expect(noah.dialog).toContainText(/One check since .* would now be refused. This affects one person/);
  await expect(noah.dialog).not.toContainText("Show the checks");
  await expect(noah.dialog).toContainText("keeps some of this access");
  await noah.inspect("review-revoke");
  await noah.confirm("Revoke");
  expect(await site.allows("maximiliane", KICK, LOBBY)).toBe(false);
  await expect(noah.row(/^Maximiliane/)).toBeHidden();
  await keepTheRest(noah);
  await noah.sees(/^You can answer \d+ items$/);
  await noah.page.close();

  await ada.page.keyboard.press("Control+s");
  await ada.press("Next page");
  await expect(ada.main).toContainText("Page 2");
  await ada.page.reload();
  await ada.select("Kind", "Grants");
  await ada.press("Revoke", ada.row(/^Rita Moss the account is not active Builder/));
  await ada.press("Preview and revoke");
  await ada.confirm("Revoke");
  await expect(ada.main.getByRole("link", { name: "Revoked 2" })).toBeVisible();
  await ada.page.reload();
  await ada.select("Kind", "Everything");
  await keepTheRest(ada);
  await ada.follow(/^Without a reviewer/);
  await expect(ada.row(/^Ada Administrator/)).toContainText("It is your own access.");
  await ada.change("Close this review");
  await ada.sees(/^\d{3} kept, 2 revoked, 1 not reviewed$/);
  await ada.follow("Revoked 2");
  await expect(ada.row(/^Maximiliane/)).toContainText(
    /Revoked Some of this access remains through .*Noah Berg.*Moved to another team/,
  );
  await ada.inspect("review-closed");
  const report = await ada.download("Export the report with names");
  expect(report).toMatch(
    /Maximiliane.*"revoked","Some of this access remains through .*"Noah Berg".*Moved to another team/,
  );
  expect(report).toMatch(/Can take .* without approval/);

  const command = await ada.page.getByRole("textbox", { name: "Command that verifies the evidence" }).inputValue();
  await writeFile(join(site.folder, /\S+\.json/.exec(command)?.[0] ?? ""), await ada.download("Download the evidence"));
  await ada.go("Audit");
  await ada.follow("Access reviews");
  await expect(ada.row(/^Fourth quarter/)).toContainText("closed");
  await ada.inspect("reviews");

  await site.stopServer();
  const env = { HOME: site.folder, PATH: dirname(built("charter")) };
  const verified = await new Process(["/bin/sh", "-c", `cd && ${command}`], env).succeeded();
  expect(verified).toContain("Fourth quarter");
});
