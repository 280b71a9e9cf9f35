// The journeys in an ordinary Firefox, which is driven over WebDriver BiDi. Playwright 1.65 and later send a command
// that Firefox 157 does not have.

import { defineConfig } from "@playwright/test";
import inChromium from "./playwright.config";
import { FIREFOX_DOWNLOADS } from "./tests/support/downloads";
import { findFirefox, ROOT } from "./tests/support/programs";
import type { Options } from "./tests/support/test";

export default defineConfig<Options>({
  ...inChromium,
  use: {
    ...inChromium.use,
    browserName: "firefox",
    channel: "moz-firefox",
    // Taking one adds a style to the page, which its content security policy refuses.
    screenshot: "off",
    launchOptions: {
      executablePath: findFirefox(),
      downloadsPath: FIREFOX_DOWNLOADS,
      firefoxUserPrefs: {
        // Every name leads to this machine, so the browser can reach nothing but the servers of the tests.
        "network.dns.forceResolve": "127.0.0.1",
        // Pages need the fonts that were set up with it.
        "security.sandbox.content.read_path_whitelist": `${ROOT}/target/tools/firefox/`,
      },
    },
  },
  projects: [
    { name: "company-data", testMatch: "company.setup.ts" },
    { name: "firefox", testMatch: "journeys/*.spec.ts", dependencies: ["company-data"] },
  ],
});
