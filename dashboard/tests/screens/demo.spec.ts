// The made-up company with its past, in a temporary installation.

import { built } from "../support/programs";
import { expect, HOME, test } from "../support/test";

test("a visitor is one of the company's people with a click, and finds weeks of history", async ({ site, browse }) => {
  const signIn = (...options: string[]) =>
    site.run(["curl", "-s", `${site.url}api/v1/demo/session`, "--json", '{"username": "ada"}', ...options]).succeeded();
  await site.setUp();
  expect(await signIn()).toContain("sign_in_refused");

  const demo = site.run([built("charter"), "serve", "--dev", "--company"]);
  await expect.poll(() => demo.output, { timeout: 240_000 }).toMatch(/^http.*\n|^error/m);
  expect(demo.output).not.toContain("error");
  site.url = /^http.*/m.exec(demo.output)?.[0] ?? "";
  expect(await signIn()).toContain("chs_");
  expect(await signIn("-H", "Host: another.example")).toContain("sign_in_refused");
  expect(await signIn("-H", "X-Forwarded-For: 192.0.2.1")).toContain("sign_in_refused");

  const ada = await browse();
  await ada.open("/");
  await ada.sees("Try Charter as…");
  await ada.inspect("try-as");
  await ada.press(/^Ada/);
  await ada.sees(/^\d things? waits? for you/);
  await expect(ada.page.getByRole("navigation", { name: "Main" }).getByRole("link")).toHaveCount(8);
  await ada.inspect("home");
  await ada.go("Requests");
  await expect(ada.section("Waiting for you")).toContainText(/Carl Jensen.*Approving overrules a deny/);
  await expect(ada.row(/Dev Patel.*Waits for approval/)).toBeVisible();
  await expect(ada.section("Ended")).toContainText(/Erin Walsh.*Dev Patel/);
  await ada.inspect("one-list");
  await ada.follow("Carl Jensen");
  await ada.inspect("one-request");
  await ada.go("Map");
  await expect(ada.main).toContainText(/Each bar covers \d+ (hour|day)/);
  await ada.go("Audit");
  await ada.follow("Findings");
  await expect(ada.main).toContainText("Marketing");
  await ada.follow("Access reviews");
  await expect(ada.main).toContainText(/Staging in Europe.*Player data in Europe/);

  await ada.open("/history/access?object=folder:eu-production-player-data");
  await ada.sees(/^\d+ users had “See a server” on Player data in the last 30 days$/);
  await expect(ada.section("Part of the time")).toContainText("offboarded");
  await expect(ada.section("Part of the time").locator(".period--denied")).toHaveCount(1);
  if (process.env.PICTURES) await ada.page.screenshot({ path: `${process.env.PICTURES}/access-over-time.png` });
  await ada.activate(
    ada
      .section("The whole time")
      .getByRole("button", { name: /users$/ })
      .first(),
  );
  await ada.inspect("month-of-company");

  const mia = await browse();
  await mia.open("/");
  await mia.press(/^Mia/);
  await mia.sees(HOME);
  await expect(mia.row(/In a hidden folder/)).toContainText("Staging");
  await mia.inspect("home-owner");
});
