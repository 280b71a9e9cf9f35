// What approvers and auditors read in the company: overruled denies, complete reports, and proofs.

import { expect, test } from "../support/test";

const STOP = "minecraft.server.stop";
const LOBBY = "server:eu-staging-lobbies-1";

test("an approver confirms that a yes overrules a deny, and the history says so", async ({ site, company: ada }) => {
  await site.givePassword("carl.jensen");
  const wanted = { object: LOBBY, permissions: [STOP], reason: "It hangs" };
  const { id } = await site.api("POST", "/access-requests", wanted, await site.signIn("carl.jensen"));

  await ada.open(`/access-requests/${id}`);
  await expect(ada.main).toContainText("This overrules the deny for Contractors on Europe.");
  await ada.press("Grant");
  await expect(ada.dialog.locator(".consequences > :first-child")).toContainText("This overrules the deny");
  await expect(ada.dialog.getByRole("button", { name: "Grant", exact: true })).toBeDisabled();
  await ada.inspect("overruled-deny");
  await ada.overrule();
  await ada.confirm("Grant");

  expect(await site.allows("carl.jensen", STOP, LOBBY)).toBe(true);
  await ada.open("/history?q=overrules");
  await expect(ada.row(/grant\.issued/)).toContainText(/Carl Jensen.*Confirmed that this overrules a deny/);
});
