// The command line signs in and steps up through the browser.

import { join } from "node:path";
import { plugInAuthenticator } from "../support/factors";
import { built } from "../support/programs";
import { expect, test } from "../support/test";

// A passkey needs a host name. Time passes by the server's clock, which on PostgreSQL is the database's.
test.use({ host: "localhost", store: "sqlite" });

test("a user with only a passkey signs the command line in, and steps it up", async ({ site, browse }) => {
  await site.setUp();
  const ada = await browse("ada");
  await plugInAuthenticator(ada.page);
  await ada.openAccount();
  await ada.press("Add a passkey");
  await expect(ada.dialog).toContainText("charter login --browser");
  await ada.press("Save");
  await ada.press("I have copied it");

  const env = { CHARTER_SERVER: site.url, CHARTER_CONFIG: join(site.folder, "ada.toml") };
  const charter = (line: string) => site.run([built("charter"), ...line.split(" ")], env);
  const throughBrowser = async (line: string) => {
    const command = charter(`${line} --browser`);
    await command.printed("challenge=");
    const [, compared = "", address = "", port = ""] = /shows (\S+)\.\n(\S+port=(\d+)\S+)/.exec(command.output) ?? [];
    expect((await fetch(`http://127.0.0.1:${port}/?state=other&code=other`)).status).toBe(400);
    await ada.page.goto(address);
    await expect(ada.main).toContainText(`your terminal shows ${compared}`);
    return command;
  };

  const cancelled = await throughBrowser("login");
  await ada.inspect("terminal");
  await ada.follow("Cancel");
  await cancelled.printed("cancelled in the browser");
  await expect(ada.page.locator("body")).toContainText("You can close this tab");

  const login = await throughBrowser("login");
  await ada.press("Sign it in");
  expect(await login.succeeded()).toContain("Signed in as ada");

  await site.restartLater(6);
  await charter("account factor recovery-codes --yes").printed("fresh proof");
  const stepUp = await throughBrowser("account step-up");
  await ada.press("Sign it in");
  await ada.press(/passkey/, ada.dialog);
  await stepUp.succeeded();
  await charter("account factor recovery-codes --yes").succeeded();
});
