// An application on another host, behind Caddy with the configuration of the manual.

import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import type { Installation } from "../support/installation";
import { freePort, listen, ROOT } from "../support/programs";
import { expect, test } from "../support/test";

/** Its pages say who visits them, with which cookies. */
const application = createServer(({ headers }, response) => {
  response.writeHead(200, { "content-type": "text/html" });
  response.end(`<h1>${String(headers["charter-user"])} with cookies [${headers.cookie ?? ""}]</h1>`);
});

test.use({ withProvider: true });
test.afterEach(() => application.close().closeAllConnections());

/** Returns the address of the application. */
async function startGateway(site: Installation): Promise<string> {
  const port = await freePort();
  const charter = `127.0.0.1:${await freePort()}`;
  const origin = `http://app.localhost:${port}`;
  const routes = join(site.folder, "routes.yaml");
  await writeFile(routes, `applications: ["${origin}"]\nroutes: [{request: GET /**, allow: signed-in}]`);
  await site.stopServer();
  await site.startServer({ CHARTER_GATEWAY_ROUTES: routes, CHARTER_GATEWAY_LISTEN: charter });

  const manual = await readFile(join(ROOT, "docs/integrate/gateways.md"), "utf8");
  const configuration = (/# Caddyfile\n([^`]+)/.exec(manual)?.[1] ?? "")
    .replace("http://app.example.org:8000", origin)
    .replace("127.0.0.1:7403", charter)
    .replace("127.0.0.1:8080", `127.0.0.1:${await listen(application)}`);
  const file = join(site.folder, "Caddyfile");
  await writeFile(file, `{\n admin off\n}\n${configuration}`);
  const home = { HOME: site.folder, XDG_CONFIG_HOME: site.folder, XDG_DATA_HOME: site.folder };
  await site.run(["caddy", "run", "--config", file], home).printed("serving initial configuration");
  return origin;
}

test("a visitor of an application signs in and comes back, and it sees no credential", async ({ site, browse }) => {
  await site.setUp();
  // The address is too long to be taken to the identity provider.
  const page = `${await startGateway(site)}/reports?q=a%20b&filter=${"x".repeat(600)}`;
  const ada = await browse();
  await ada.page.goto(page);
  await ada.sees("Sign in");
  await ada.signIn("ada");
  await ada.sees("ada with cookies []");
  await expect(ada.page).toHaveURL(page);
  expect(await ada.page.evaluate(() => document.cookie)).toBe("");

  await ada.open("/gateway?request=other.example~a~Lw");
  await ada.sees("The application can't be opened");
  await ada.inspect("gateway-refused");
  await ada.open("/account");
  await ada.press("Sign out");
  await ada.sees("Sign in");

  await site.api("POST", "/users", { username: "hugo" });
  await site.api("PUT", "/users/hugo/identity", { issuer: site.issuer, subject: "hugo-there" });
  await ada.page.goto(page);
  await ada.follow("Continue with Example");
  await ada.page.locator("[name=login]").fill("hugo-there");
  await ada.page.locator("[name=password]").fill("any");
  await ada.page.getByRole("button", { name: "Sign-in" }).click();
  await ada.page.getByRole("button", { name: "Continue" }).click();
  await ada.sees("hugo with cookies []");
  await expect(ada.page).toHaveURL(page);
});
