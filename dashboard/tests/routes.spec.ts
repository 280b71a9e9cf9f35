// Every route that can change something was used with success by a screen, or is listed here with the reason.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "@playwright/test";
import { ROOT } from "./support/programs";
import { sentChanges } from "./support/test";

const UNUSED: [reason: string, routes: RegExp][] = [
  ["SCIM and AuthZEN are protocols of other programs", /^\w+ \/(scim|access)\//],
  ["the screen sends a handover, which states what it confirms", /\/identity\/confirm$/],
  ["the identity provider sends it", /\/oidc\/sign-out$/],
  ["the command line sends it, with the code that a screen has confirmed", /\/session\/terminal$/],
  ["they change nothing, and `explain` has their answer", /^POST \/api\/v1\/check\/batch/],
  ["it changes nothing, and is for the databases of applications", /^POST \/api\/v1\/filter$/],
  ["it changes nothing, and a screen needs the names too", /^POST \/api\/v1\/allowed-objects\/short$/],
  ["applications mirror their data by this", /^PUT \/api\/v1\/objects\//],
  ["only an application compares its data with Charter", /^POST \/api\/v1\/comparisons$/],
  ["only a token can renew itself, and a page has a session", /^POST \/api\/v1\/user\/me\/tokens\/renew/],
  ["the screen offers it for a stopped projection, and no request can make an event that stops one", /\/skip$/],
  ["components are built and deployed by jobs, with the command line", /^POST \/api\/v1\/apps\/.*\/deploy$/],
  ["an operator confirms a clock on its host, with the command line", /^POST \/api\/v1\/clock\//],
  ["an operator replaces keys with the command line", /^POST \/api\/v1\/keys\//],
  ["files are imported with the command line", /^POST \/api\/v1\/import-listings$/],
  ["a developer removes an object type with the command line", /^DELETE \/api\/v1\/catalog\/.*\/types\//],
  ["an operator frees the space of kept tables with the command line", /\/prune$/],
  ["the servers collect old versions by themselves", /^POST \/api\/v1\/apps\/.*\/collect$/],
  ["it changes nothing, and only nodes ask it", /^POST \/api\/v1\/apps\/check$/],
  ["the connector and the plug-in for Kubernetes send them", /\/(direct-escalations|confirm-end|cluster-links)/],
  ["a module's screen calls only that module, so the command line cancels jobs", /^POST \/api\/v1\/jobs\//],
];

test("every route that changes something is used by a screen's test", () => {
  const { paths } = JSON.parse(readFileSync(join(ROOT, "crates/server/openapi.json"), "utf8")) as {
    paths: Record<string, object>;
  };
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  );
  const sent = readFileSync(sentChanges(test.info().project.outputDir), "utf8");
  const isUsed = (route: string) =>
    new RegExp(`^${route.replace("{path}", ".+").replace(/\{\w+\}/g, "[^/\\n]+")}$`, "m").test(sent);

  const unused = routes.filter((route) => !route.startsWith("GET") && !isUsed(route));

  expect(unused.filter((route) => !UNUSED.some(([, listed]) => listed.test(route)))).toEqual([]);
  expect(UNUSED.filter(([, listed]) => !unused.some((route) => listed.test(route)))).toEqual([]);
});
