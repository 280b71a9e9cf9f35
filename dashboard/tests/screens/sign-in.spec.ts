// The ways in, the caller's own account, and what happens when a session or a permission ends.

import { findViolations } from "../support/accessibility";
import { PASSWORD } from "../support/installation";
import { signInAtProvider } from "../support/provider";
import { expect, HOME, test } from "../support/test";
import type { User } from "../support/user";

const NEW_PASSWORD = "another long passphrase";

async function invite(ada: User, name: string): Promise<string> {
  await ada.press("Add people");
  await ada.type("People", name);
  await ada.press("Add");
  const link = await ada.dialog.getByRole("textbox", { name: /^Link for/ }).inputValue();
  await ada.confirm("I have copied it");
  await ada.page.goBack();
  return link;
}

test("an invited person chooses a password, and gets in again by a reset", async ({ site, ada, browse }) => {
  await ada.open("/people?state=invited");
  const outdated = await invite(ada, "Grace Hopper");
  await invite(ada, "By Mistake");
  await ada.inspect("invitations");
  await ada.change("Withdraw: By Mistake");
  await ada.press("New link: Grace Hopper");
  const link = await ada.copySecret("New link");

  const grace = await browse();
  await grace.page.goto(outdated);
  await grace.type("Password", PASSWORD);
  await grace.press("Accept");
  await expect(grace.main.getByRole("alert")).toContainText(/link/);
  await grace.page.goto(link);
  await expect(grace.main.getByRole("alert")).toBeHidden();
  await expect(grace.page).toHaveURL(`${site.url}invitation`);
  await grace.inspect("invitation");
  await grace.type("Password", PASSWORD);
  await grace.press("Accept");
  await expect(grace.main).toContainText("Your username is grace-hopper.");
  await grace.follow("Open the dashboard");
  await grace.go("Requests");

  await ada.open("/people/grace-hopper/settings");
  await ada.press("Set a password");
  await ada.type("New password", "only for one sign-in");
  await ada.confirm("Set a password");
  await expect(grace.main).toContainText("Your session has ended.");
  await grace.signIn("grace-hopper", "a wrong password");
  await expect(grace.main.getByRole("alert")).toBeVisible();
  await expect(grace.page.getByLabel("Username")).toHaveValue("grace-hopper");
  await grace.inspect("sign-in");
  await grace.signIn("grace-hopper", "only for one sign-in");
  await grace.type("New password", NEW_PASSWORD);
  await grace.inspect("own-password");
  await grace.press("Save the password");
  await grace.sees("Requests");

  await ada.press("Make a reset link");
  await grace.page.goto(await ada.copySecret("Make a reset link"));
  await grace.inspect("reset");
  await grace.type("New password", PASSWORD);
  await grace.press("Save the password");
  await grace.follow("Sign in");
  await grace.signIn("grace-hopper");
  await grace.sees(HOME);
});

test("a user manages their password, sessions and tokens, and the next user sees nothing of theirs", async ({
  site,
  ada,
}) => {
  await site.givePassword("hugo");
  await ada.go("People");
  await ada.openAccount();
  await ada.press("New token");
  await ada.type("Name", "laptop");
  await ada.type("Only these permissions", "core.user.read, core.role.read");
  const token = await ada.copySecret("Create");
  expect(await site.api("GET", "/user/me", undefined, token)).toMatchObject({
    permissions: ["core.role.read", "core.user.read"],
  });
  await ada.inspect("account");
  await ada.change("Revoke: laptop");
  await ada.press(/^End:/);
  await ada.confirm("End");
  await expect(ada.section("Sessions").getByRole("row")).toHaveText([/Began/, /This session/]);
  await ada.press("Change password");
  await ada.type("Current password", PASSWORD);
  await ada.type("New password", NEW_PASSWORD);
  await ada.confirm("Change password");
  await ada.press("Sign out");
  await ada.signIn("ada", NEW_PASSWORD);
  await ada.openAccount();
  await ada.change("End all");

  await ada.signIn("hugo");
  await ada.sees("Hugo Haas");
  await ada.go("Objects");
  await expect(ada.page.getByRole("treeitem", { name: "Survival" })).toBeVisible();
  await expect(ada.main).not.toContainText("Europe");
});

test("an administrator ends one session, those of a person, and everyone's", async ({ site, ada }) => {
  await site.givePassword("hugo");
  await site.signIn("hugo");
  await ada.open("/people/hugo");
  await ada.follow("Sign-ins");
  await ada.inspect("sessions");
  await ada.press(/^End:/);
  await ada.confirm("End");
  await expect(ada.section("Sessions")).toContainText("None");

  const statusOf = async (session: string) =>
    (await fetch(`${site.url}api/v1/user/me`, { headers: { authorization: `Bearer ${session}` } })).status;
  const second = await site.signIn("hugo");
  await ada.change("End all");
  expect(await statusOf(second)).toBe(401);

  const third = await site.signIn("hugo");
  await ada.go("People");
  await ada.change("Sign everyone out");
  expect(await statusOf(third)).toBe(401);
  await ada.openAccount();
  await expect(ada.section("Sessions").getByRole("row")).toHaveText([/Began/, /This session/]);
});

test("the check of accessibility finds a button without a name", async ({ browse }) => {
  const { page } = await browse();
  await page.setContent('<html lang="en"><title>A fault</title><button style="padding: 20px"></button></html>');
  expect(await findViolations(page)).toEqual([expect.stringMatching(/^button-name:/)]);
});

test("a refusal refreshes the permissions, and says what is missing", async ({ site, ada, browse }) => {
  await ada.page.close();
  const grant = await site.api("POST", "/grants", {
    subject: "user:hugo",
    permissions: ["core.user.read"],
    scope: "global",
  });
  const hugo = await browse("hugo");
  // The page does not learn of the change by itself, as in the seconds between two polls.
  await hugo.page.route("**/healthz", () => undefined);
  await site.api("DELETE", `/grants/${grant.id}`);

  await hugo.go("People");

  await hugo.sees("No permission");
  await expect(hugo.main).toContainText("You need core.user.read.");
  await expect(hugo.page.getByRole("link", { name: "People" })).toBeHidden();
});

test("the browser's language and the user's choices decide how it looks", async ({ ada, browse }) => {
  const german = await browse(undefined, { locale: "de-DE" });
  await german.open("/objects/server/survival/sharing?subject=group:contractors");
  await german.type("Benutzername", "ada");
  await german.type("Passwort", PASSWORD);
  await german.press("Anmelden");
  await german.set("Stop a server", "Verboten");
  await expect(german.main).toContainText("1 Änderung, nicht gespeichert");
  await german.inspect("german");

  await ada.openAccount();
  await ada.select("Theme", "Dark");
  await ada.select("Tables", "Compact");
  await ada.inspect("appearance");
  await ada.select("Language", "Deutsch");
  await expect(ada.section("Darstellung")).toBeVisible();
  await expect(ada.page.locator("html")).toHaveAttribute("lang", "de");
  await expect(ada.page.locator("body")).toHaveCSS("background-color", "rgb(17, 20, 22)");
  await ada.page.setViewportSize({ width: 390, height: 800 });
  await ada.press("Menü");
  await ada.follow("Personen", ada.page);
  await ada.sees("Personen");
});

test.describe("with a mail server", () => {
  test.use({ withMail: true });

  test("a forgotten password is reset by the link in an e-mail", async ({ site, browse }) => {
    await site.setUp();
    await site.api("POST", "/users", { username: "grace", email: "grace@example.org", password: PASSWORD });
    const grace = await browse();
    await grace.open("/");
    await grace.press("I forgot my password");
    await grace.type("Username", "grace");
    await grace.press("Send the link");
    await expect(grace.main).toContainText("the link is on its way");
    await grace.inspect("forgotten");

    const link = () => /http\S+reset-password#\S+/.exec(site.mails.join())?.[0];
    await expect.poll(link).toContain(site.url);
    await grace.page.goto(link() ?? "");
    await grace.type("New password", NEW_PASSWORD);
    await grace.press("Save the password");
    await grace.sees("Your password is changed");
  });
});

test.describe("with an identity provider", () => {
  test.use({ withProvider: true });

  test("people sign in there, accept invitations there, and use a code on another device", async ({
    site,
    ada,
    browse,
  }) => {
    const hugo = await browse();
    await hugo.open("/requests");
    await hugo.inspect("sign-in-provider");
    await hugo.follow("Continue with Example");
    await signInAtProvider(hugo, "hugo-there");
    await expect(hugo.main.getByRole("alert")).toContainText("No active account is linked to your identity");

    await ada.open("/people/hugo/settings");
    await ada.press("Link an identity");
    await ada.type("URL of the provider", site.issuer);
    await ada.type("Their id at the provider", "hugo-there");
    await ada.confirm("Link an identity");
    await hugo.open("/requests");
    await hugo.follow("Continue with Example");
    await hugo.sees("Requests");

    const kiosk = await browse();
    const phone = await browse();
    await kiosk.open("/");
    await kiosk.press("Use Example on another device");
    const [address = "", code = ""] = await kiosk.main
      .getByRole("alert")
      .locator("strong")
      .first()
      .waitFor()
      .then(() => kiosk.main.locator("strong").allTextContents());
    await kiosk.inspect("device-code");
    await phone.page.goto(`${address}?user_code=${code}`);
    await phone.page.getByRole("button", { name: "Continue" }).click();
    await signInAtProvider(phone, "hugo-there");
    await kiosk.sees(HOME);
    await ada.change("Unlink");
    await kiosk.sees("Sign in");

    await ada.open("/people?state=invited");
    const grace = await browse();
    await grace.page.goto(await invite(ada, "Grace Hopper"));
    await grace.press("Continue with Example");
    await signInAtProvider(grace, "grace-there");
    await grace.sees(HOME);
  });

  test("the accounts that a leaver has opened are handed over", async ({ site, ada }) => {
    await site.api("POST", "/grants", { subject: "user:kofi", permissions: ["core.user.edit"], scope: "global" });
    await site.givePassword("kofi");
    const helpDesk = await site.signIn("kofi");
    for (const username of ["noor", "omar"]) await site.api("POST", "/users", { username });
    await site.api("PUT", "/users/omar/identity", { issuer: site.issuer, subject: "kofi" }, helpDesk);
    await site.api("PATCH", "/users/noor", { email: "kofi@example.org" }, helpDesk);
    await site.api("POST", "/users/kofi/suspend");

    await ada.open("/people/kofi");
    await expect(ada.main).toContainText("(2 in all) until each is accepted or handed over: noor, omar");
    await ada.inspect("still-kept");
    await ada.follow("omar");
    await expect(ada.main).toContainText("Kofi Kuffour (not trusted)");
    await ada.press("Hand over");
    await ada.type("Their id at the provider", "omar");
    await ada.inspect("hand-over");
    await ada.confirm("Hand over");

    await expect(ada.main).not.toContainText("Kofi Kuffour");
    expect(await site.api("GET", "/users/omar")).toMatchObject({ identity: { subject: "omar" } });

    await ada.open("/people/noor/settings");
    await ada.press("Hand over");
    await ada.type("E-mail address (optional)", "noor@example.org");
    await ada.type("Password for one sign-in", "for one sign-in only");
    await ada.confirm("Hand over");
    const handedOver = { email: "noor@example.org", has_password: true, keepers: [{ trusted: true }] };
    expect(await site.api("GET", "/users/noor")).toMatchObject(handedOver);
  });
});
