// What every test of a screen gets: an installation of its own, and people with browsers whose pages are watched.

import { appendFileSync, existsSync, mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { type BrowserContext, type BrowserContextOptions, test as base, expect } from "@playwright/test";
import { companyData } from "./company";
import { Installation, type Settings } from "./installation";
import { ROOT } from "./programs";
import { type Input, User } from "./user";

export { expect };

/** The heading of Home. */
export const HOME = /waits? for you|^You reach|^Welcome/;

export interface Options extends Settings {
  input: Input;
}

interface Fixtures {
  /** A server that is not set up yet. */
  site: Installation;
  /** Opens another browser. With a name, that user chooses a password if they have none, and signs in. */
  browse: (username?: string, options?: BrowserContextOptions) => Promise<User>;
  /** The administrator, signed in to an installation with the example of `charter demo`. */
  ada: User;
  /** Gives the server the company of `charter demo --company`. */
  useCompany: () => Promise<void>;
  /** The administrator, signed in to an installation with the company of `charter demo --company`. */
  company: User;
}

/** The changes that pages sent with success, one a line. `routes.spec.ts` reads them. */
export const sentChanges = (outputDir: string) => join(outputDir, "changes.txt");

function watch(context: BrowserContext, site: Installation, faults: string[], outputDir: string) {
  context.on("weberror", (error) => faults.push(String(error.error().stack)));
  context.on("dialog", (dialog) => {
    if (dialog.type() !== "beforeunload") faults.push(`a script opened a dialog: ${dialog.message()}`);
    void dialog.accept();
  });
  context.on("console", (message) => {
    // Refusals are normal, and the browser logs each. A violation of the content security policy is not.
    const isOurs = message.page()?.url().startsWith(site.url);
    if (isOurs && message.type() === "error" && !message.text().startsWith("Failed to load resource"))
      faults.push(message.text());
  });
  context.on("request", (request) => {
    const isOurs = !request.isNavigationRequest() && request.frame().url().startsWith(site.url);
    if (isOurs && !request.url().startsWith(site.url)) faults.push(`a request to ${request.url()}`);
  });
  mkdirSync(outputDir, { recursive: true });
  context.on("response", (response) => {
    const method = response.request().method();
    const url = response.url();
    if (method !== "GET" && response.ok() && url.startsWith(site.url)) {
      appendFileSync(sentChanges(outputDir), `${method} /${url.slice(site.url.length).split("?")[0] ?? ""}\n`);
    }
  });
}

/** Lets a developer try the build of the dashboard in `folder` without compiling the server again. */
async function serveFromDisk(context: BrowserContext, folder: string) {
  await context.route(/\/assets\/[^/]+$/, (route) => {
    const path = resolve(ROOT, folder, "assets", route.request().url().split("/").at(-1) ?? "");
    return existsSync(path) ? route.fulfill({ path }) : route.fallback();
  });
}

export const test = base.extend<Options & Fixtures>({
  input: ["mouse", { option: true }],
  store: ["sqlite", { option: true }],
  host: ["127.0.0.1", { option: true }],
  prefix: ["", { option: true }],
  withProvider: [false, { option: true }],
  withMail: [false, { option: true }],

  async site({ store, host, prefix, withProvider, withMail }, use, info) {
    const site = new Installation();
    try {
      await site.start({ store, host, prefix, withProvider, withMail });
      await use(site);
      if (info.status !== "passed") await info.attach("server", { body: site.log.slice(-2_000) });
    } finally {
      await site.close();
    }
  },

  async browse({ browser, site, input }, use, info) {
    const contexts: BrowserContext[] = [];
    const faults: string[] = [];
    const known = new Set(["ada"]);
    await use(async (username, options) => {
      const context = await browser.newContext(options);
      contexts.push(context);
      watch(context, site, faults, info.project.outputDir);
      if (process.env.ASSETS_FROM_DISK) await serveFromDisk(context, process.env.ASSETS_FROM_DISK);
      const user = new User(await context.newPage(), input, site);
      if (username === undefined) return user;
      if (!known.has(username)) await site.givePassword(username);
      known.add(username);
      await user.signIn(username);
      await user.sees(HOME);
      return user;
    });
    for (const context of contexts) await context.close();
    expect(faults).toEqual([]);
  },

  async ada({ site, browse }, use) {
    await site.setUp();
    await site.addDemo();
    await use(await browse("ada"));
  },

  async useCompany({ site }, use) {
    await use(async () => site.useCopyOf(await companyData()));
  },

  async company({ useCompany, browse }, use) {
    await useCompany();
    await use(await browse("ada"));
  },
});
