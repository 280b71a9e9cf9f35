// What the journey of a review leaves out: marks that are not saved, a deny, the focus, and German.

import { expect, test } from "../support/test";

test("marks outlast tabs and ask before they are lost, and lifting a deny says who gains", async ({
  site,
  ada,
  browse,
}) => {
  const { id } = await site.api("POST", "/access-reviews", { name: "<b onload=x>Europe</b>", scope: "folder:eu" });
  await ada.follow(/^Review: Access review: <b/);
  const deny = ada.row(/^Contractors.*Denied/);
  await ada.press("Lift", deny);
  await expect(deny).toContainText(/Not known.*1 user gains access/);
  await ada.follow("To revoke 1");
  await ada.go("Home");
  await ada.confirm("Stay");
  await ada.press("Close this review");
  await expect(ada.dialog.getByRole("button", { name: "Close this review" })).toBeDisabled();
  await ada.confirm("Cancel");
  expect(await site.allows("dmitri", "minecraft.server.restart", "server:lobby")).toBe(false);
  await ada.press("Preview and revoke");
  await ada.seesPreview({ gains: "Dmitri" });
  await ada.confirm("Revoke");
  expect(await site.allows("dmitri", "minecraft.server.restart", "server:lobby")).toBe(true);

  await ada.follow(/^For you/);
  await ada.press("Go to the next open");
  await ada.page.keyboard.press("Enter");
  await expect(ada.main.getByRole("link", { name: "Kept 1" })).toBeVisible();
  await ada.settled();
  await expect(ada.main.getByRole("button", { name: "Keep", pressed: true })).toBeFocused();

  const german = await browse(undefined, { locale: "de-DE", storageState: await ada.page.context().storageState() });
  await german.open(`/reviews/${id}`);
  await german.sees(/Einträge warten auf Ihre Entscheidung$/);
  await german.activate(german.main.getByRole("button", { name: "Widerrufen" }).first());
  await german.inspect("review-german");
});
