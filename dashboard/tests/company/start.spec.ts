// The first minutes: the screens arrive, also during an upgrade, and a button fills an empty installation.

import { expect, test } from "../support/test";

const SCREENS = /\/assets\/screens-[\w-]{8}\.js/;

test("an administrator loads the company, also after a lost response", async ({ site, browse }) => {
  await site.setUp();
  const ada = await browse("ada");
  await ada.go("Objects");
  await expect(ada.main).toContainText("Nothing here yet.");
  await ada.go("Today");
  await ada.press("Load the company");
  await ada.page.route(
    "**/api/v1/groups",
    async (route) => {
      await route.fetch();
      await route.abort();
    },
    { times: 1 },
  );

  await ada.press("Load", ada.dialog);
  await expect(ada.dialog).toContainText("The company is incomplete.");
  await ada.inspect("company-incomplete");
  await ada.press("Continue");

  await expect(ada.dialog.getByRole("status")).toHaveText("The company is there.", { timeout: 240_000 });
  await ada.press("Look around");
  await ada.sees("2 things wait for you");
  const total = async (path: string) => (await site.api<{ total: number }>("GET", path)).total;
  expect(await total("/objects?sort=folders_first&limit=1")).toBe(2_000);
  expect(await total("/users?kind=person&limit=1")).toBe(301);
  expect((await site.api<{ items: unknown[] }>("GET", "/groups")).items).toHaveLength(25);
  await expect(site.addDemo("--company")).rejects.toThrow("this installation is not empty");
});

test("an open page keeps to the screens of its build during an upgrade", async ({ site, browse }) => {
  await site.setUp();
  const ada = await browse("ada");
  await ada.go("Roles");
  await ada.sees("Roles");
  // A server of another build does not have the file.
  let refusals = Infinity;
  await ada.page.route(SCREENS, (route) => (refusals-- > 0 ? route.fulfill({ status: 404 }) : route.fallback()));

  await ada.go("History");
  await ada.sees("History");

  await ada.go("Today");
  await ada.page.reload();
  await ada.sees("Nothing waits for you");
  await ada.go("People");
  await ada.sees("This page could not be loaded");
  await ada.inspect("screens-missing");

  refusals = 3;
  await ada.press("Try again");
  await ada.sees("People");

  refusals = Infinity;
  await ada.page.reload();
  await ada.sees("This page could not be loaded");
  refusals = 0;
  await ada.press("Load the dashboard again");
  await ada.sees("People");
});
