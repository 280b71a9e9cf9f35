// A new colleague's first day in the company: they are refused, ask, are granted on a phone, act, and see it end.

import { expect, test } from "../support/test";

const RESTART = "minecraft.server.restart";
const SERVER = "eu-staging-survival-1";
const PHONE = { viewport: { width: 390, height: 844 } };

test("a colleague is refused, asks, is granted, and sees it end", async ({ site, useCompany, browse }) => {
  await useCompany();
  await site.api("POST", "/users", { username: "noor", display_name: "Noor Haddad" });
  await site.api("PUT", "/groups/everyone/members/noor");
  await site.api("PUT", "/groups/developers/members/noor");
  const noor = await browse("noor");
  await noor.sees(/^You reach \d+ objects\./);
  await expect(noor.row(/^Europe/)).toContainText(/Game viewer.*Everyone.*No end/);

  await noor.open(`/objects/server/${SERVER}`);
  await noor.press("Ask Mia Novák: Restart a server");
  await expect(noor.dialog.getByRole("radio").first()).toHaveAccessibleName("Only this Restart a server");
  await noor.type("Why you need it", "Players are stuck on the loading screen.");
  await noor.inspect("ask");
  await noor.page.setViewportSize({ width: 1440, height: 720 });
  if (process.env.PICTURES) await noor.page.screenshot({ path: `${process.env.PICTURES}/asking.png` });
  await noor.confirm("Ask");
  await noor.sees("Noor Haddad asks for access to Survival 01");
  await expect(noor.main).toContainText(/Restart a server on Europe \/ Staging \/ Survival \/ .* for 4 hours/);

  const mia = await browse("mia.novak", PHONE);
  await mia.follow(/^Decide: Noor Haddad asks for Restart a server/);
  await mia.inspect("access-request");
  await mia.page.setViewportSize(PHONE.viewport);
  await expect(mia.main.getByRole("button", { name: "Approve" })).toBeInViewport();
  await mia.select("For how long", "1 hour");
  await mia.seesPreview({ gains: "Noor Haddad" });
  await mia.page.setViewportSize({ width: 1440, height: 720 });
  if (process.env.PICTURES) await mia.page.screenshot({ path: `${process.env.PICTURES}/approving.png` });
  await mia.page.setViewportSize(PHONE.viewport);
  await mia.press(/^Approve until/);
  await expect(mia.main).toContainText("Approved by Mia Novák");

  await noor.go("Home");
  await noor.sees(/1 grant ends within a week\.$/);
  await expect(noor.row(/^Survival/)).toContainText(/Restart a server.*your request/);
  await noor.inspect("my-access");
  await noor.page.setViewportSize({ width: 1440, height: 720 });
  if (process.env.PICTURES) await noor.page.screenshot({ path: `${process.env.PICTURES}/my-access.png` });
  await noor.open(`/objects/server/${SERVER}`);
  await expect(noor.page.getByRole("table", { name: "Allowed" })).toContainText("Restart a server");
  const session = await site.signIn("noor");
  const check = { permission: RESTART, object: `server:${SERVER}` };
  expect(await site.api("POST", "/check", check, session)).toMatchObject({ allowed: true });

  // An hour is too long for a test, so the second yes is for a few seconds.
  const ask = { object: `server:${SERVER}`, permissions: ["minecraft.server.stop"], seconds: 8 };
  await noor.go("Home");
  await site.api("POST", `/access-requests/${(await site.api("POST", "/access-requests", ask, session)).id}/grant`, {});
  await expect(noor.section("Your access")).toContainText("Stop a server");
  await expect(noor.section("Your requests")).toContainText("Approved by Ada, and ended since");
  await expect(noor.section("Your access")).not.toContainText("Stop a server");
});

test("a dead link leads to a request, whose no stays hidden", async ({ site, company: ada, browse }) => {
  const noah = await browse("noah.berg");
  await noah.sees("You reach no object yet.");
  for (const address of [
    "/objects/folder/eu-production-player-data",
    "/ask?object=server:gone&permission=" + RESTART,
  ]) {
    await noah.open(address);
    await noah.press("Ask for access");
    await expect(noah.dialog).toContainText("You can't see this object, or it does not exist.");
    await noah.type("Why you need it", "For the report");
    await noah.confirm("Ask");
    await noah.sees(/^Noah Berg asks for/);
  }

  await ada.follow(/^Decide: Noah Berg asks for .* Player data/);
  await ada.type("Reason", "Not for reports");
  await ada.press("Decline");
  await expect(ada.notice).toContainText("declined");
  await ada.go("Requests");
  await expect(ada.section("Ended")).toContainText("Declined by Ada");
  await ada.inspect("access-requests");

  await noah.go("Home");
  await expect(noah.section("Your requests").getByText("Waits for an answer")).toHaveCount(2);
  await noah.press(/^Withdraw: .*player-data$/);
  await noah.confirm("Withdraw");
  await expect(noah.section("Your requests")).toContainText("Withdrawn");
  expect(await site.allows("noah.berg", "core.folder.read", "folder:eu-production-player-data")).toBe(false);
});
