// The manual that the server has, and the links that lead to it. All of it runs below a path of a proxy.

import type { Page } from "@playwright/test";
import { expect, test } from "../support/test";
import type { User } from "../support/user";

test.use({ prefix: "/tools/charter" });

async function followToNewTab(user: User, name: string): Promise<Page> {
  const [tab] = await Promise.all([user.page.context().waitForEvent("page"), user.follow(name, user.page)]);
  await tab.waitForLoadState();
  return tab;
}

test("a visitor searches the manual without signing in", async ({ site, browse }) => {
  const visitor = await browse();
  const search = visitor.page.getByRole("search");
  await visitor.page.goto(`${site.url}docs`);
  await expect(visitor.page).toHaveURL(`${site.url}docs/`);
  await visitor.inspect("manual");

  await visitor.type("Search the manual", "qqqq");
  await expect(search.getByRole("status")).toHaveText("Nothing was found.");
  await visitor.type("Search the manual", "unknown_permission");
  await visitor.follow(/^Error codes › unknown_permission/, search);
  await visitor.sees("Error codes");
  await expect(visitor.page.locator(":target")).toHaveText("unknown_permission");

  const contents = visitor.page.getByRole("navigation", { name: "Contents" });
  await visitor.activate(contents.locator("[href$='/routes.html']"));
  await visitor.follow("POST /api/v1/access-requests");
  await expect(visitor.page.locator(":target")).toHaveText("POST /api/v1/access-requests");
});

test("a screen leads to its section of the manual", async ({ site, ada }) => {
  await ada.open("/map/ceilings");
  await expect(ada.page.getByRole("link", { name: "Help for this screen" })).toHaveAttribute("href", /ceilings/);

  const manual = await followToNewTab(ada, "Help for this screen");

  await expect(manual).toHaveURL(`${site.url}docs/administer/ceilings.html`);
  await expect(manual.getByRole("heading", { level: 1 })).toHaveText(/ceiling/i);
});

test("an error leads to the row of its code", async ({ site, browse }) => {
  await site.setUp();
  const visitor = await browse();
  await visitor.signIn("ada", "not her password");

  const manual = await followToNewTab(visitor, "About this error");

  await expect(manual.locator(":target")).toHaveText("sign_in_refused");
  await expect(manual.locator(":target")).toBeInViewport();
});
