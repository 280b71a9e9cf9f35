// The manual that the server has, and the links that lead to it. All of it runs below a path of a proxy.

import type { Page } from "@playwright/test";
import { QUESTIONS } from "../support/questions";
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

test("at least 36 of 40 everyday questions find a right page among the first three results", async ({
  site,
  browse,
}) => {
  const { page } = await browse();
  const search = page.getByRole("search");
  await page.goto(`${site.url}docs/`);
  const missed: string[] = [];

  for (const [question, rightPages] of Object.entries(QUESTIONS)) {
    await search.getByRole("searchbox").fill(question);
    await expect(search.getByRole("status")).not.toHaveText("Searching…");
    const links = await search.getByRole("link").evaluateAll((all) => all.map((it) => it.getAttribute("href") ?? ""));
    const pages = links.slice(0, 3).map((link) => link.replace(`${site.url}docs/`, "").replace(/\.html#.*/, ""));
    if (!pages.some((found) => rightPages.includes(found))) missed.push(`${question}: ${pages.join(", ")}`);
  }

  expect(Object.keys(QUESTIONS)).toHaveLength(40);
  expect(missed.length, missed.join("\n")).toBeLessThanOrEqual(4);
});

test("a reader copies an example of the API, and the commands of a transcript", async ({ site, browse }) => {
  const visitor = await browse(undefined, { permissions: ["clipboard-read", "clipboard-write"] });
  const { page } = visitor;
  const copy = async () => {
    await page.getByRole("button", { name: "Copy" }).first().click();
    await expect(page.getByRole("button", { name: "Copied" })).toBeVisible();
    return page.evaluate(() => navigator.clipboard.readText());
  };

  await page.goto(`${site.url}docs/api/groups.html`);
  expect(await copy()).toMatch(/^curl "\$CHARTER_SERVER\/api\/v1\/groups" \\\n {2}-H "Authorization: .*"$/);
  await visitor.inspect("manual-api");

  await page.goto(`${site.url}docs/administer/access.html`);
  expect(await copy()).toMatch(/^charter [^\n]+(\ncharter [^\n]+)+$/);
  await visitor.inspect("manual-guide");
  await page.emulateMedia({ colorScheme: "dark" });
  await page.goto(`${site.url}docs/integrate/example-app.html`);
  await expect(page.locator(".keyword").first()).toBeVisible();
  await visitor.inspect("manual-dark");
});

test("a screen leads to its section of the manual", async ({ site, ada }) => {
  await ada.open("/map/ceilings");
  await expect(ada.page.getByRole("link", { name: "Help for this screen" })).toHaveAttribute("href", /ceilings/);

  const manual = await followToNewTab(ada, "Help for this screen");

  await expect(manual).toHaveURL(`${site.url}docs/administer/ceilings.html`);
  await expect(manual.getByRole("heading", { level: 1 })).toHaveText(/ceiling/i);
});

test("requesters, approvers and reviewers are led to their short pages", async ({ ada }) => {
  const id = "019b0000-0000-7000-8000-000000000001";
  const pages = {
    "/requests": "use/asking",
    [`/requests/${id}`]: "use/approving",
    "/requests/eligibilities": "administer/escalation",
    [`/reviews/${id}`]: "use/reviewing",
  };
  const help = ada.page.getByRole("link", { name: "Help for this screen" });

  for (const [screen, page] of Object.entries(pages)) {
    await ada.open(screen);
    await expect(help).toHaveAttribute("href", `docs/${page}.html`);
  }
});

test("an error leads to the row of its code", async ({ site, browse }) => {
  await site.setUp();
  const visitor = await browse();
  await visitor.signIn("ada", "not her password");

  const manual = await followToNewTab(visitor, "About this error");

  await expect(manual.locator(":target")).toHaveText("sign_in_refused");
  await expect(manual.locator(":target")).toBeInViewport();
});
