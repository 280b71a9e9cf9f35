// Sharing an object, and asking why.

import { expect, test } from "../support/test";

const RESTART = "minecraft.server.restart";

test("sharing shows where each permission comes from, previews a change, saves it and undoes it", async ({
  site,
  ada,
}) => {
  await ada.go("Objects");
  await ada.selectInTree("Europe", "The guild", "Survival");
  await ada.follow("Grants");
  await ada.inspect("sharing-grants");
  await ada.follow(/^Support/);
  await expect(ada.row(/^Restart a server minecraft/)).toContainText("Game support, platform-wide");

  await ada.set("Restart a server", "Denied");
  await ada.set("Ban a player", "Allowed");
  // Dmitri is denied the restart already, as a contractor.
  await ada.seesPreview({
    loses: /^Bruno Bauer, Chiara Conti.*Restart/,
    gains: /Bruno Bauer, Chiara Conti.*Ban a player.*Dmitri Danilov.*Ban a player/,
  });
  await ada.inspect("sharing");
  await ada.go("Home");
  await ada.confirm("Stay");
  await ada.page.goBack();
  await ada.confirm("Stay");
  expect(await site.allows("chiara", RESTART, "server:survival")).toBe(true);

  await ada.type("Reason, kept in the history", "Neustarts nur über Operations 🚒");
  await ada.page.keyboard.press("Control+s");
  await expect(ada.notice).toContainText("2 changes saved.");
  await expect(ada.row(/^Restart a server minecraft/)).toContainText(/overruled: Allowed.*Denied.*on .*Survival/);
  expect(await site.allows("chiara", RESTART, "server:survival")).toBe(false);
  expect(await site.api("GET", "/audit?limit=1")).toMatchObject({
    items: [{ reason: "Neustarts nur über Operations 🚒" }],
  });
  await ada.inspect("sharing-saved");

  await ada.press("Undo", ada.notice);
  await ada.seesPreview({ loses: "Ban a player", gains: "Restart a server" });
  await ada.confirm("Undo");
  await expect(ada.row(/^Restart a server minecraft/)).toContainText("Game support, platform-wide");
  expect(await site.allows("chiara", "minecraft.player.ban", "server:survival")).toBe(false);
});

test("an edit survives another user's change, and says so", async ({ site, ada }) => {
  await ada.open("/objects/server/tournament/sharing?subject=user:greta");
  await ada.set("Ban a player", "Not set");
  await ada.set("Stop a server", "Allowed");
  await site.api("POST", "/grants", {
    subject: "user:greta",
    scope: "server:tournament",
    effect: "deny",
    permissions: ["minecraft.server.stop"],
  });

  await expect(ada.row(/^Stop a server minecraft/)).toContainText("Changed meanwhile to “Denied”");
  // Half a time must not be saved as no end.
  const end = ada.page.getByLabel("What you set ends");
  await end.pressSequentially("0517");
  await ada.settled();
  await ada.press("Save 2 changes");
  await expect(end).toBeFocused();
  await ada.typeTime("What you set ends", "2099-05-17T09:30");
  await ada.seesPreview({ loses: "Ban a player", gains: "Stop a server" });
  await ada.press("Save 2 changes");

  // The restart was in one grant with the ban, and keeps its end.
  const grants = ada.section("Their grants on Autumn tournament").getByRole("row");
  await expect(grants).toHaveText([/What/, /Restart a server.*until/, /Stop a server.*until May 17, 2099.*09:30/]);
  await ada.set("Stop a server", "Denied");
  await ada.go("Home");
  await ada.confirm("Leave and discard");
  await ada.sees(/for you/);
});

test("an owner without any other permission shares, undoes, and sees nothing else", async ({ site, ada, browse }) => {
  const ines = await browse("ines");
  const hugo = await browse("hugo");
  await expect(ines.page.getByRole("navigation", { name: "Main" }).getByRole("link")).toHaveText([
    "Home",
    "Objects",
    "Requests",
  ]);
  await ines.go("Objects");
  await expect(ines.page.getByRole("treeitem")).toHaveCount(1);
  await ines.selectInTree("Starter base");
  await ines.inspect("owner-object");
  await hugo.go("Objects");

  await ines.follow("Grants");
  await ines.pick("Add a person or group", "Hugo Haas");
  await ines.set("See a factory", "Allowed");
  await ines.seesPreview({ gains: "Hugo Haas" });
  await ines.inspect("owner-sharing");
  await ines.press("Save 1 change");
  // Hugo may not read the log, and still sees it without a reload.
  await hugo.selectInTree("Starter base");
  await expect(hugo.row("factorio.factory.read")).toContainText("Allowed");
  await hugo.inspect("own-access");

  await ines.change("Undo", ines.notice);
  await expect(hugo.main).toContainText(/No object .* or you can't see it/);
  expect(await site.allows("hugo", "factorio.factory.read", "factory:starter")).toBe(false);
  await ines.open("/roles");
  await ines.sees("No permission");
  await expect(ines.main).toContainText("core.role.read");
  await ines.inspect("no-permission");
  await ada.open("/roles/missing");
  await expect(ada.main).toContainText("“missing”");
});

test("why gives the verdict, the line of scopes, what lost, and a way to change it", async ({ ada }) => {
  await ada.open("/why");
  await ada.inspect("why-empty");
  await ada.pick("Person", "Dmitri Danilov");
  await ada.pick("Scope", "Survival");
  await ada.pick("Permission", "Restart a server");

  await ada.sees("No, Dmitri Danilov is denied “Restart a server” on Europe / The guild / Survival.");
  const stops = ada.page.getByRole("list", { name: "Scopes, nearest first" }).getByRole("listitem");
  await expect(stops).toHaveText([
    /SurvivalSays nothing/,
    /The guildSays nothing/,
    /DecidesEuropeDenied to Contractors/,
    /Not checkedPlatformAllowed to Support/,
  ]);
  await expect(ada.row(/Overruled/)).toContainText("Europe is nearer");
  await ada.inspect("why");

  await ada.press(/^Prepare/);
  await ada.seesPreview({ gains: "Dmitri Danilov" });
  await ada.overrule();
  await ada.confirm("Allow it");
  await ada.sees("Yes, Dmitri Danilov has “Restart a server” on Europe / The guild / Survival.");
  await ada.pick("Scope", "Evidence");
  await ada.sees("No, Dmitri Danilov does not have “Restart a server” on North America / The vault / Evidence.");
  await expect(stops.last()).toContainText(/The vault.*Inheritance is off here/);
  await ada.inspect("why-not-set");
  await ada.pick("Person", "Ada");
  await expect(ada.main).toContainText("No scope is checked, and no deny counts.");
  await ada.inspect("why-administrator");
});

test("slow responses lose no edit, and show no answer under another question", async ({ ada }) => {
  const held: (() => Promise<void>)[] = [];
  const hold = (pattern: string) =>
    ada.page.route(pattern, (route) => void held.push(() => route.continue()), { times: 1 });
  await ada.open("/objects/server/survival/sharing?subject=user:jun");
  await hold("**/grants/batch");
  // This also lets Jun see the server.
  await ada.set("Ban a player", "Allowed");
  await ada.press("Save 2 changes");
  await expect.poll(() => held.length).toBe(1);

  await ada.set("Stop a server", "Denied");
  await held.pop()?.();

  await expect(ada.section("Their grants on Survival")).toContainText("Ban a player");
  await ada.press("Save 1 change");
  await expect(ada.section("Their grants on Survival")).toContainText("Stop a server");
  await expect(ada.page.getByRole("form", { name: "Unsaved changes" })).toBeHidden();

  // What is saved can be left, even before the page has read it again.
  await ada.set("Stop a server", "Not set");
  await ada.settled();
  await hold("**/grants?*subject=*limit=500*");
  await ada.press("Save 1 change");
  await expect(ada.notice).toContainText("1 change saved.");
  await expect.poll(() => held.length).toBe(1);
  await ada.follow("Who may do what");
  await expect(ada.row(/Farah/)).toBeVisible();
  // Every answer is held back, because a refresh after the save can repeat the earlier question at any moment.
  await ada.page.route("**/who-can?*", () => undefined);
  await ada.pick("Permission", "Ban a player");
  await expect(ada.main.getByRole("status", { name: "Loading" })).toBeVisible();
  await expect(ada.row(/Farah/)).toBeHidden();
});

test("a page can be left at the very moment when it says that it is saved", async ({ ada }) => {
  await ada.open("/objects/server/survival/sharing?subject=user:jun");
  await ada.set("Stop a server", "Denied");
  await ada.page.evaluate(() => {
    const observer = new MutationObserver(() => {
      if (!document.body.innerText.includes("1 change saved.")) return;
      observer.disconnect();
      location.hash = "/roles";
    });
    observer.observe(document.body, { childList: true, characterData: true, subtree: true });
  });

  await ada.press("Save 1 change");

  await ada.sees("Roles");
  await expect(ada.dialog).toBeHidden();
});
