// Second factors, and the fresh proof in the middle of a change.

import type { Page } from "@playwright/test";
import { oneTimeCode, plugInAuthenticator, scan, STEP_MILLISECONDS } from "../support/factors";
import { PASSWORD } from "../support/installation";
import { built } from "../support/programs";
import { enterLogin, signInAtProvider } from "../support/provider";
import { expect, HOME, test } from "../support/test";
import type { User } from "../support/user";

// A passkey needs a host name. Time passes by the server's clock, which on PostgreSQL is the database's.
test.use({ host: "localhost", store: "sqlite" });

const STALE_MINUTES = 6;
const REASON = "Typed before the proof";

const question = (user: User) => user.page.getByRole("dialog", { name: "Confirm that it is you" });

async function takeRecoveryCodes(user: User, picture?: string): Promise<string[]> {
  const codes = (await user.page.getByRole("textbox", { name: "Recovery codes" }).inputValue()).split("\n");
  expect(new Set(codes).size).toBe(10);
  if (picture) await user.inspect(picture);
  await user.press("I have copied it");
  return codes;
}

/** Opens a form whose saving needs a fresh proof, because it makes a credential of an administrator. */
async function fillAndSave(user: User) {
  await user.open("/people/deploys/sign-ins");
  await user.press("New token");
  await user.type("Name", "pipeline");
  await user.type("Reason, kept in the history", REASON);
  await user.press("Create");
}

/** Keeps the new cookie of the next step-up from the browser until a request with the old one was refused. */
async function delayNewCookie(page: Page, causeRequests: () => Promise<unknown>) {
  await page.route("**/session/step-up", async (route) => {
    const request = route.request();
    // The browser's own `route.fetch` would store the cookie at once.
    const response = await fetch(request.url(), {
      method: "POST",
      headers: await request.allHeaders(),
      body: request.postData(),
    });
    await Promise.all([
      page.waitForResponse((it) => it.url().endsWith("/user/me") && it.status() === 401),
      causeRequests(),
    ]);
    await route.fulfill({
      status: response.status,
      headers: Object.fromEntries(response.headers),
      body: await response.text(),
    });
  });
}

test("a passkey is added, signs in, and steps up in the middle of a filled form", async ({ site, browse }) => {
  await site.setUp();
  await site.api("POST", "/users", { username: "deploys", kind: "service" });
  await site.api("POST", "/grants", { subject: "user:deploys", role: "administrator", scope: "global" });
  const token = await site.api<{ secret: string }>("POST", "/user/me/tokens", { name: "tests" });
  const ada = await browse("ada");
  const setRecognised = await plugInAuthenticator(ada.page);
  await expect(ada.section("Recommended")).toContainText(/1 administrator signs in.*--require-factor/);
  await ada.follow("See your own factors");
  await ada.press("Add a passkey");
  await ada.type("Name", "Laptop");
  await ada.press("Save");
  await takeRecoveryCodes(ada, "recovery-codes");
  await expect(ada.section("Second factor").getByRole("rowheader")).toHaveText([/Laptop/, /10 are left/]);
  await expect(ada.notice).toContainText("Ada added a passkey");
  await ada.inspect("factors");

  await ada.press("Sign out");
  await ada.signIn("ada");
  await setRecognised(false);
  await ada.press("Use a passkey");
  await expect(ada.main.getByRole("alert")).toContainText("No passkey was used");
  await setRecognised(true);
  await ada.press("Use a passkey");
  await ada.go("Audit");
  await expect(ada.main).toContainText("Ada added a passkey");
  await ada.go("Home");
  await expect(ada.section("Recommended")).not.toContainText("with a password alone");

  await site.restartLater(STALE_MINUTES, { CHARTER_STEP_UP: "all" });
  await fillAndSave(ada);
  await expect(question(ada).getByRole("button", { name: "Use a passkey" })).toBeFocused();
  await ada.page.keyboard.press("Escape");
  await expect(ada.dialog.getByRole("alert")).toContainText("it needs a fresh proof");
  await ada.press("Create");
  await ada.page.addLocatorHandler(ada.page.getByText("Your session has ended."), () => {
    throw new Error("the step-up signed the user out");
  });
  await delayNewCookie(ada.page, () => site.api("POST", "/groups", { slug: "a", name: "A" }, token.secret));
  await ada.press("Use a passkey");
  await ada.confirm("I have copied it");
  await expect(ada.row(/pipeline/)).toBeVisible();
  expect(await site.api("GET", "/audit?limit=1", undefined, token.secret)).toMatchObject({
    items: [{ type: "credential.token_issued", reason: REASON }],
  });

  // The preview of an installation runs the program, so the proof comes before it.
  await site.restartLater(STALE_MINUTES);
  await ada.page.unrouteAll();
  await ada.open("/applications?install=1");
  await ada.press("Install");
  await ada.settled();
  await ada.select("Module", "Another program");
  await ada.type("Program on the server's host", built("charter-module-notes"));
  await ada.press("Install", ada.dialog);
  await ada.press("Use a passkey");
  await ada.seesPreview({ gains: "Ada" });
  await ada.press("Cancel");

  await ada.openAccount();
  await ada.change("Remove: Laptop");
  await expect(ada.section("Second factor")).toContainText("You have no second factor.");
});

test("a required factor is added first, its codes sign in, and an administrator removes it", async ({
  site,
  browse,
}) => {
  await site.setUp();
  await site.api("POST", "/users", { username: "hugo" });
  const hugo = await browse("hugo");
  await site.restartLater(STALE_MINUTES, { CHARTER_REQUIRE_FACTOR: "everyone" });
  await hugo.page.reload();
  await hugo.sees("Add a second factor");
  await hugo.press("Add an authenticator app");
  await hugo.type("Password", PASSWORD, question(hugo));
  await hugo.press("Continue");
  const secret = await hugo.page.getByRole("textbox", { name: "Secret", exact: true }).inputValue();
  expect(await scan(hugo.page.getByRole("img", { name: "QR code" }))).toMatch(RegExp(`^otpauth://totp/.*=${secret}`));
  await hugo.inspect("authenticator-app");
  const spent = oneTimeCode(secret, site.now);
  await hugo.type("One-time code", spent);
  await hugo.press("Save");
  const [recoveryCode = ""] = await takeRecoveryCodes(hugo);

  await hugo.openAccount();
  await hugo.press("Sign out");
  await hugo.signIn("hugo");
  await hugo.type("One-time code", spent);
  await hugo.press("Continue");
  await expect(hugo.main.getByRole("alert")).toBeVisible();
  await hugo.inspect("second-step");
  await hugo.type("One-time code", oneTimeCode(secret, site.now + STEP_MILLISECONDS).replace(/^.../, "$& "));
  await hugo.press("Continue");
  await hugo.sees(HOME);

  await site.restartLater(STALE_MINUTES);
  await hugo.openAccount();
  await hugo.press("Replace: Recovery codes");
  await hugo.press("Replace", hugo.dialog);
  await hugo.press("Use a recovery code");
  await hugo.type("Recovery code", recoveryCode);
  await hugo.press("Continue");
  expect(await takeRecoveryCodes(hugo)).not.toContain(recoveryCode);
  await expect(hugo.row(/Wrong proof/)).toContainText("Refused");

  const ada = await browse();
  await plugInAuthenticator(ada.page);
  await ada.open("/history/sign-ins");
  await ada.signIn("ada");
  await ada.press("Add a passkey");
  await ada.press("Save");
  await takeRecoveryCodes(ada);
  await ada.select("Result", "Refused");
  await expect(ada.row(/Accepted/)).toHaveCount(0);
  await ada.inspect("sign-ins");
  await ada.follow("hugo", ada.row(/Wrong proof/));
  await ada.follow("Sign-ins");
  await expect(ada.row(/Wrong proof/)).toBeVisible();
  await ada.follow("Account");
  await expect(ada.main).toContainText("Authenticator app and Recovery codes (10 are left)");
  await ada.change("Remove all factors");
  await hugo.signIn("hugo");
  await hugo.sees("Add a second factor");
});

test("a token after more than ten minutes asks for the password", async ({ site, ada }) => {
  await site.restartLater(11);
  await ada.openAccount();
  await ada.press("New token");
  await ada.type("Name", "laptop");
  await ada.press("Create");
  await question(ada).getByLabel("Password").fill(PASSWORD);
  await ada.page.keyboard.press("Enter");
  await expect(ada.dialog.getByRole("textbox", { name: "Token" })).toBeVisible();
});

test.describe("with an identity provider", () => {
  test.use({ withProvider: true });

  async function openProvider(user: User): Promise<Page> {
    const [tab] = await Promise.all([
      user.page.context().waitForEvent("page"),
      user.follow("Continue with Example", question(user)),
    ]);
    return tab;
  }

  test("a user without a password is sent to the provider for a token", async ({ site, browse }) => {
    await site.setUp();
    await site.api("POST", "/users", { username: "grace" });
    await site.api("PUT", "/users/grace/identity", { issuer: site.issuer, subject: "grace" });
    const user = await browse();
    await user.page.goto(site.url);
    await user.follow("Continue with Example");
    await signInAtProvider(user, "grace");
    await user.openAccount();
    await site.restartLater(11);

    await user.press("New token");
    await user.type("Name", "laptop");
    await user.press("Create");
    await expect(question(user).getByRole("link")).toHaveAttribute("href", /[?&]recent=true/);
    await expect(user.page.getByLabel(/password/i)).toHaveCount(0);
    // The provider's clock can't be set, so the server's clock has to be right again.
    await site.restartLater(-11);
    await enterLogin(await openProvider(user), "grace");
    await expect(user.dialog.getByRole("textbox", { name: "Token" })).toBeVisible();
  });

  test("only the same user's proof, in another tab or on another device, sends the form", async ({ site, browse }) => {
    await site.setUp();
    await site.api("POST", "/users", { username: "deploys", kind: "service" });
    for (const username of ["grace", "noor"]) {
      await site.api("POST", "/users", { username });
      await site.api("PUT", `/users/${username}/identity`, { issuer: site.issuer, subject: username });
    }
    for (const username of ["deploys", "grace", "noor"])
      await site.api("POST", "/grants", { subject: `user:${username}`, role: "administrator", scope: "global" });
    await site.restartLater(0, { CHARTER_STEP_UP: "administrator" });
    const tokens = async () => (await site.api<{ items: unknown[] }>("GET", "/users/deploys/tokens")).items;
    const user = await browse();
    const signIn = async () => {
      await user.page.context().clearCookies();
      await user.page.goto(site.url);
      await user.follow("Continue with Example");
      await signInAtProvider(user, "grace");
      await user.sees(HOME);
    };

    // Unless it is asked, this provider does not say when the user signed in. So the sign-in is no fresh proof.
    await signIn();
    await fillAndSave(user);
    await signInAtProvider({ page: await openProvider(user) }, "noor");
    await expect(user.page.getByRole("banner")).toContainText("noor");
    expect(await tokens()).toEqual([]);

    await signIn();
    await fillAndSave(user);
    await expect(question(user)).toBeVisible();
    await user.inspect("step-up");
    await enterLogin(await openProvider(user), "grace");
    await expect(user.dialog.getByRole("textbox", { name: "Token" })).toBeVisible();
    expect(await tokens()).toMatchObject([{ name: "pipeline" }]);
    await user.confirm("I have copied it");
    await user.change("Revoke: pipeline");

    await signIn();
    await fillAndSave(user);
    await user.press("Use Example on another device");
    const words = question(user).getByRole("alert").locator("strong");
    const phone = await browse();
    await phone.page.goto(`${await words.first().innerText()}?user_code=${await words.last().innerText()}`);
    await phone.page.getByRole("button", { name: "Continue" }).click();
    await signInAtProvider(phone, "grace");
    await expect(user.dialog.getByRole("textbox", { name: "Token" })).toBeVisible();
  });
});
