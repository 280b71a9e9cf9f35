// The first minutes: the screens arrive, also during an upgrade, and a button fills an empty installation.

import type { Schema } from "../../src/api/types";
import { companyData } from "../support/company";
import type { Installation } from "../support/installation";
import { expect, test } from "../support/test";

const SCREENS = /\/assets\/screens-[\w-]{8}\.js/;
/** The application's folder, and its three customers with four documents each. */
const OBJECTS_OF_APPLICATION = 16;
const USERS_OF_APPLICATION = 9;
const GROUPS_OF_APPLICATION = 3;

const total = async (site: Installation, path: string) => (await site.api<{ total: number }>("GET", path)).total;

/** Leaves out the servers and worlds that no later request names. A watched browser takes minutes for all of them. */
function withFewObjects(plan: Schema<"DemoPlan">): Schema<"DemoPlan"> {
  const requests = plan.stages.flatMap((stage) => stage.requests);
  const access = JSON.stringify(requests.filter(({ path }) => path !== "/objects"));
  const isNeeded = ({ path, body }: Schema<"DemoRequest">) => {
    if (path !== "/objects") return true;
    const { type, external_id } = body as { type: string; external_id: string };
    return type === "folder" || access.includes(`"${type}:${external_id}"`);
  };
  return { ...plan, stages: plan.stages.map((stage) => ({ ...stage, requests: stage.requests.filter(isNeeded) })) };
}

test("the command line loads the whole company, and only once", async ({ site }) => {
  await site.useCopyOf(await companyData());

  expect(await total(site, "/objects?sort=folders_first&limit=1")).toBe(2_000 + OBJECTS_OF_APPLICATION);
  expect(await total(site, "/users?kind=person&limit=1")).toBe(301 + USERS_OF_APPLICATION);
  expect((await site.api<{ items: unknown[] }>("GET", "/groups")).items).toHaveLength(25 + GROUPS_OF_APPLICATION);
  await expect(site.addDemo("--company")).rejects.toThrow("this installation is not empty");
});

test("an administrator loads the company, also after a lost response", async ({ site, browse }) => {
  await site.setUp();
  const ada = await browse("ada");
  await ada.go("Objects");
  await expect(ada.main).toContainText("Nothing here yet.");
  await ada.go("Home");
  await ada.press("Load the company");
  const plan = withFewObjects(await site.api("GET", "/demo/company"));
  await ada.page.route("**/api/v1/demo/company", (route) => route.fulfill({ json: plan }), { times: 1 });
  await ada.page.route(
    "**/api/v1/roles",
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
  await ada.go("Requests");
  await expect(ada.row(/Waits for approval/)).toHaveCount(2);
  const objects = plan.stages.flatMap((stage) => stage.requests).filter(({ path }) => path === "/objects");
  expect(await total(site, "/objects?sort=folders_first&limit=1")).toBe(objects.length + OBJECTS_OF_APPLICATION);
  expect(await total(site, "/users?kind=person&limit=1")).toBe(301 + USERS_OF_APPLICATION);
  expect(await site.allows("ana.souza", "minecraft.player.kick", "folder:na-production")).toBe(true);
});

test("the first page needs only files that servers of every build have", async ({ site, browse }) => {
  await site.setUp();
  const ada = await browse(undefined, { locale: "de-DE" });
  await ada.page.route(/\/assets\/(?!dashboard\.(js|css)$|de\.js$|icon\.svg$)/, (route) =>
    route.fulfill({ status: 404 }),
  );

  await ada.open("/");
  await ada.sees("Anmelden");

  await ada.page.route("**/assets/de.js", (route) => route.fulfill({ status: 404 }));
  await ada.page.reload();
  await ada.sees("Sign in");
});

test("an open page keeps to the screens of its build during an upgrade", async ({ site, browse }) => {
  await site.setUp();
  const ada = await browse("ada");
  await ada.go("People");
  await ada.follow("Roles");
  await ada.sees("Roles");
  // A server of another build does not have the file.
  let refusals = Infinity;
  await ada.page.route(SCREENS, (route) => (refusals-- > 0 ? route.fulfill({ status: 404 }) : route.fallback()));

  await ada.go("Audit");
  await ada.sees(/changes? in the last 7 days$/);

  await ada.go("Home");
  await ada.page.reload();
  await ada.sees("Welcome, Ada");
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
