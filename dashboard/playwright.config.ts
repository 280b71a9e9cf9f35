import { defineConfig } from "@playwright/test";
import { findChromium } from "./tests/support/programs";
import type { Options } from "./tests/support/test";

const SCREENS = "screens/*.spec.ts";
// A test by keyboard takes half as long again as by mouse. These pass through most screens, and behind the proxy.
const KEYBOARD_SCREENS = process.env.CHARTER_TEST_FULL
  ? SCREENS
  : /screens\/(quickstart|gateway|first-application)\.spec/;
const KEYBOARD_JOURNEYS = process.env.CHARTER_TEST_FULL ? /./ : /an owner shares/;
const JOURNEYS = { testMatch: "journeys/*.spec.ts", dependencies: ["company-data"] };

// In `make test-long` every test of a screen runs twice: with both inputs, both databases and both themes.
export default defineConfig<Options>({
  testDir: "tests",
  fullyParallel: true,
  forbidOnly: true,
  workers: 2,
  timeout: 360_000,
  expect: { timeout: 20_000 },
  reporter: "list",
  use: {
    actionTimeout: 20_000,
    // A colour in the middle of a transition has another contrast.
    contextOptions: { reducedMotion: "reduce" },
    locale: "en-US",
    timezoneId: "Europe/Berlin",
    viewport: { width: 1440, height: 900 },
    screenshot: "only-on-failure",
    launchOptions: {
      executablePath: findChromium(),
      // No name of the internet resolves, so the browser can reach nothing but the servers of the tests.
      args: [
        "--host-resolver-rules=MAP localhost 127.0.0.1, MAP app.localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
        "--disable-quic",
        "--disable-gpu",
        "--disable-lcd-text",
      ],
    },
  },
  projects: [
    { name: "units", testMatch: ["units.spec.ts", "typed.spec.ts"] },
    { name: "mouse", testMatch: SCREENS, use: { input: "mouse", store: "sqlite", colorScheme: "light" } },
    {
      name: "keyboard",
      testMatch: KEYBOARD_SCREENS,
      use: { input: "keyboard", store: "postgres", prefix: "/tools/charter", colorScheme: "dark" },
    },
    // What only shows at a company's size runs once.
    { name: "company-data", testMatch: "company.setup.ts" },
    { name: "company", testMatch: "company/*.spec.ts", dependencies: ["company-data"], use: { colorScheme: "light" } },
    { name: "journeys-mouse", ...JOURNEYS, use: { colorScheme: "light" } },
    {
      name: "journeys-keyboard",
      ...JOURNEYS,
      // These journeys count the clicks of a mouse.
      testIgnore: "journeys/everyday.spec.ts",
      grep: KEYBOARD_JOURNEYS,
      use: { input: "keyboard", colorScheme: "dark" },
    },
    { name: "routes", testMatch: "routes.spec.ts", dependencies: ["mouse", "keyboard", "company", "journeys-mouse"] },
  ],
});
