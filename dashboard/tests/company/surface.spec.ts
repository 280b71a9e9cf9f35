// Earlier addresses, the palette, and what stays in reach on small screens.

import { expect, test } from "../support/test";

const MOVED = {
  "/access-requests": "/requests",
  "/ask?object=folder:eu": "/requests?ask=1&object=folder:eu",
};

test("earlier addresses lead on with their query, and a move warns of a namesake", async ({ site, company: ada }) => {
  for (const [earlier, present] of Object.entries(MOVED)) {
    await ada.open(earlier);
    await expect(ada.page).toHaveURL(`${site.url}#${present}`);
    await expect(ada.page.getByRole("heading", { level: 1 })).not.toHaveText(/no such page|page failed/);
  }

  await ada.open("/find?q=invite");
  await ada.follow("Add or invite people");
  await expect(ada.main.getByRole("button", { name: "Add people" })).toBeVisible();
  await ada.open("/find?q=who can stop lobby 01");
  await ada.follow(/^Who has “Stop a server”/);
  await expect(ada.main).toContainText("Operations");

  await ada.open("/objects/folder/na-production/settings");
  await ada.page.setViewportSize({ width: 1440, height: 600 });
  await ada.press("Move");
  await ada.pick("Folder", "Europe", ada.dialog);
  await expect(ada.dialog).toContainText("That folder has a “Production” already.");
  await expect(ada.dialog).toContainText("Except: ");
  await expect(ada.dialog.getByRole("button", { name: /^Move/ })).toBeInViewport({ ratio: 1 });
  await ada.press("Cancel");

  await ada.open("/people/mia.novak");
  await ada.press("Offboard");
  await expect(ada.dialog).toContainText("New owner");
  await ada.press(/^Offboard/, ada.dialog);
  await expect(ada.dialog.getByRole("alert")).toContainText("A choice is missing.");
});

test("on a phone, an ordinary user sees the object first, and a no leads to a request", async ({
  useCompany,
  browse,
}) => {
  await useCompany();
  const sam = await browse("sam.okafor", { viewport: { width: 390, height: 844 } });
  await sam.open("/objects/server/eu-staging-lobbies-1");
  await sam.sees("Lobby 01");
  expect((await sam.page.getByRole("heading", { level: 1 }).boundingBox())?.y).toBeLessThan(150);
  await expect(sam.row(/minecraft.server.restart/)).toBeVisible();
  await expect(sam.row(/core\./)).toHaveCount(0);

  await sam.open("/find?q=can I restart staging lobby 01");
  await expect(sam.section("Answers")).toContainText("No.");
  await sam.press(/^Ask: /);
  await sam.type("Why you need it", "It hangs");
  await sam.confirm("Ask");
  await sam.open("/requests");
  await expect(sam.section("Waiting for others")).toContainText("Restart a server");

  await sam.follow("Ask for access");
  await sam.pick("Object", "Europe");
  await expect(sam.dialog.getByRole("radio").last()).toHaveAccessibleName("Game viewer You have this already.");
  await sam.choose(/^Server admin/);
  await sam.activate(sam.dialog.getByText(/^All \d+ permissions of Server admin/));
  await expect(sam.dialog.locator("details[open]")).toContainText("delete a server");
  await sam.inspect("ask-roles");
});
