// Modules and agents, with the screens that modules describe: Minetest with the real game, and the module in Go.

import { appendFile, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Installation } from "../support/installation";
import { built, freePort, type Process } from "../support/programs";
import { expect, test } from "../support/test";
import type { User } from "../support/user";

const ISLAND = "/modules/minetest/api/servers/island";
const RULES = "Be kind.\n  <b onload=alert(1)>No griefing</b>\n";

const tabsOf = (user: User, object: string) => user.main.getByRole("navigation", { name: object });
const buttonsIn = (user: User, section: string) => user.section(section).getByRole("button");
const stateOf = (user: User) => user.section("Status").getByRole("heading");

const nodeFolder = (site: Installation) => join(site.folder, "node");
const runAgent = (site: Installation) => site.run([built("charter-agent"), "run", "--state", nodeFolder(site)]);

/** Returns the agent, and the port of its one game. */
async function enrollNode(site: Installation, ada: User) {
  await ada.open("/system/agents");
  await ada.press("Enroll a node");
  await ada.type("Name", "eu-1");
  const token = await ada.copySecret("Make its token");
  const state = nodeFolder(site);
  const port = await freePort();
  await site
    .run([built("charter-agent"), "enroll", "--state", state, "--server", site.agentAddress], {}, token)
    .succeeded();
  await mkdir(join(state, "runtimes/minetest"), { recursive: true });
  await writeFile(join(state, "runtimes/minetest/host.toml"), `first_port = ${port}\nlast_port = ${port}\n`);
  const agent = runAgent(site);
  await expect(ada.row(/eu-1/)).toContainText(/Connected.*minetest/);
  await ada.change("Rotate key: eu-1");
  return { agent, port };
}

async function changeSettings(site: Installation, ada: User) {
  await ada.follow("Game settings");
  await ada.press("Change: Game settings");
  await ada.type("Message of the day", "Welcome to the island");
  await ada.type("Most players at once", "12");
  await ada.select("Damage", "No");
  // What another user changes meanwhile stays.
  await site.api("PATCH", ISLAND, { enable_pvp: true });
  await ada.inspect("game-settings-dialog");
  await ada.confirm("Save");
  await expect(ada.section("Game settings")).toContainText(/Welcome to the island.*12.*DamageNo.*can fightYes/);
  expect(await site.api("GET", ISLAND)).toMatchObject({
    settings: { max_users: 12, enable_damage: false, enable_pvp: true, creative_mode: null },
  });
}

async function useConsole(site: Installation, ada: User) {
  const log = ada.main.getByRole("log");
  await expect(log).toContainText("listening on");
  await ada.type("Command", "status");
  await ada.press("Send");
  await expect(ada.section("Console").getByRole("listitem")).toContainText("Welcome to the island");
  await ada.type("Command", "shutdown");
  await ada.press("Send");
  await expect(ada.section("Console")).toContainText(/Failed.*no such command/);
  // No event announces what the game writes by itself. A user who reads further up is left there.
  const { id } = await site.api("GET", "/objects/minetest-server/island");
  const write = (text: string) => appendFile(join(nodeFolder(site), "runtimes/minetest/servers", id, "log"), text);
  await write("finn digs dirt\n".repeat(8));
  await expect(log).toContainText("finn digs dirt");
  await ada.tabTo(log);
  await ada.page.keyboard.press("Home");
  // The key scrolls in an animation. A late step of the animation would stop the log again after it was followed.
  await expect(log).toHaveJSProperty("scrollTop", 0);
  await write("finn leaves game\n");
  await ada.press("Follow the log");
  await expect(log).toContainText("finn leaves game");
}

async function editFiles(site: Installation, ada: User) {
  await ada.follow("Files");
  await ada.press("New file");
  await ada.type("Name", "notes/rules.txt");
  await ada.type("Content", RULES);
  await ada.confirm("Save");
  await expect(ada.row(/^world\.mt/)).toBeVisible();
  await ada.inspect("game-files");
  await ada.follow("notes/");
  await ada.press("Upload: notes");
  await ada.chooseFile("File", { name: "map #1.png", mimeType: "image/png", buffer: Buffer.from([0, 255, 13, 200]) });
  await ada.confirm("Upload");
  await expect(ada.row(/^map #1\.png/)).toContainText("4 B");
  await ada.press("map #1.png");
  await expect(ada.dialog).toContainText("This file is not plain text.");
  await ada.confirm("Close");
  await ada.change("Delete: map #1.png");
  await expect(ada.row(/^map/)).toBeHidden();

  await ada.press("rules.txt");
  await ada.type("Content", "Anything goes.");
  await ada.inspect("game-file");
  await site.api("PUT", `${ISLAND}/files/notes/rules.txt`, "by another user");
  await ada.press("Save", ada.dialog);
  await expect(ada.dialog.getByRole("alert")).toContainText("The file has changed since you opened it.");
  await ada.confirm("Cancel");
  await ada.press("rules.txt");
  await ada.type("Content", RULES);
  await ada.confirm("Save");
  expect(await ada.download("Download: rules.txt")).toBe(RULES);
}

/** Takes a backup, loses a file, and gets it back from a copy that went through the browser in several parts. */
async function restoreBackup(site: Installation, ada: User) {
  for (const name of "abcde") await site.api("PUT", `${ISLAND}/files/${name}`, name.repeat(900_000));
  await ada.follow("Game");
  await ada.press("Back up");
  await expect(ada.row(/\.tar/)).toContainText("MiB");
  await expect(ada.section("Backups")).toContainText("A backup can be restored while the game is stopped.");
  await expect(ada.main.getByRole("button", { name: /^Restore/ })).toBeHidden();
  const [download] = await Promise.all([ada.page.waitForEvent("download"), ada.press(/^Download: /)]);
  await ada.press("Upload: Backups");
  await ada.chooseFile("File", { name: "copy.tar", mimeType: "", buffer: await readFile(await download.path()) });
  await ada.confirm("Upload");
  await site.api("DELETE", `${ISLAND}/files/notes/rules.txt`);

  await ada.press("Stop");
  await expect(ada.dialog).toContainText("All players are disconnected.");
  expect(await site.api("GET", ISLAND)).toMatchObject({ state: "running" });
  await ada.confirm("Stop");
  await expect(stateOf(ada)).toHaveText("Stopped");
  await expect(ada.main.getByRole("log")).toContainText("finn leaves game");
  await expect(ada.section("Console")).toContainText("The game takes commands while it runs.");
  await ada.press("Restore: copy.tar");
  await ada.type("Type “island” to confirm", "island");
  await ada.confirm("Restore");
  await expect(ada.main.getByRole("log")).toContainText("The backup copy.tar was restored.");
  await ada.inspect("game-stopped");
  await ada.change("Delete: copy.tar");
  await expect(ada.row(/\.tar/)).toHaveCount(1);

  expect(await site.api("GET", `${ISLAND}/files/notes`)).toMatchObject({ items: ["rules.txt"] });
}

async function backUpWhileNodeIsAway(site: Installation, ada: User, agent: Process) {
  await agent.stop();
  await expect(ada.section("Console")).toContainText("What you see may be out of date.");
  await expect(stateOf(ada)).toHaveText("The state is not known");
  await ada.press("Back up");
  await expect(ada.notice).toContainText("The job is not finished yet.");
  await expect(ada.section("Jobs on its node")).toContainText(/Backup.*Waits for its node/);
  runAgent(site);
  await expect(ada.row(/\.tar/)).toHaveCount(2);
}

/** A user who may see the server, restart it and use its console, and nothing of agents or modules. */
async function visitAsFriend(site: Installation, browse: (username: string) => Promise<User>) {
  await site.api("POST", "/users", { username: "finn" });
  const permissions = ["read", "restart", "console"].map((action) => `minetest.server.${action}`);
  await site.api("POST", "/grants", { subject: "user:finn", permissions, scope: "minetest-server:island" });
  const finn = await browse("finn");
  await finn.go("Objects");
  await expect(finn.row(/island/)).toContainText("Running");
  await finn.selectInTree("island");
  await expect(finn.page.getByRole("treeitem", { name: "island" })).toContainText("Running");
  await expect(finn.main.getByRole("log")).toContainText("listening on");
  await expect(buttonsIn(finn, "Status")).toHaveText(["Restart"]);
  await expect(finn.section("Backups")).toBeHidden();
  await expect(tabsOf(finn, "island").getByRole("link")).toHaveText([
    "Game",
    "Game settings",
    "What you may do",
    "Settings",
  ]);
  await finn.follow("Game settings");
  await expect(finn.section("Game settings")).toContainText("Welcome to the island");
  await expect(buttonsIn(finn, "Game settings")).toHaveCount(0);
  await finn.page.close();
}

test("a game server runs on an enrolled node with all its screens, and its module is uninstalled by its name", async ({
  site,
  browse,
  input,
}) => {
  await site.setUp();
  const ada = await browse("ada");
  await ada.go("Applications");
  await expect(ada.main).not.toContainText("Modules");
  await ada.open("/applications?install=1");
  await ada.press("Install");
  await ada.settled();
  await ada.select("Module", "minetest");
  await ada.press("Install", ada.dialog);
  await ada.seesPreview({ gains: "Ada" });
  await ada.confirm("Install");
  await expect(ada.row(/Minetest/)).toContainText("Running");
  await ada.inspect("modules");
  const { agent, port } = await enrollNode(site, ada);

  await ada.press("New game server");
  await ada.type("Name", "island");
  await ada.settled();
  await ada.select("Node", "eu-1");
  await ada.confirm("Create");
  await expect(stateOf(ada)).toHaveText("Stopped");
  await changeSettings(site, ada);
  await ada.follow("Game");
  await ada.press("Start");
  await expect(ada.section("Status")).toContainText(`127.0.0.1:${port}`, { timeout: 60_000 });
  await expect(ada.main.getByRole("list", { name: "Steps" })).toContainText(/was queued.*began.*succeeded/);
  await useConsole(site, ada);
  await ada.inspect("game");
  // These have no control of their own, so one input is enough for each.
  if (input === "mouse") await visitAsFriend(site, browse);
  await editFiles(site, ada);
  await restoreBackup(site, ada);
  if (input === "mouse") await backUpWhileNodeIsAway(site, ada, agent);

  await ada.open("/system/agents");
  await expect(ada.row(/island/)).toContainText(/Stopped.*eu-1/);
  await ada.inspect("agents");
  await ada.press("New game server");
  await ada.type("Name", "mistake");
  await ada.confirm("Create");
  await ada.sees("mistake");
  await ada.follow("Settings");
  await ada.press("Delete");
  await expect(ada.dialog).toContainText("The world and its backups are deleted too.");
  await ada.type("Type “mistake” to confirm", "mistake");
  await ada.confirm("Delete");

  await ada.go("Applications");
  await ada.follow("Minetest");
  await ada.press("Upgrade");
  await ada.confirm("Upgrade");
  await expect(ada.section("Uninstalling deletes 1 object for good")).toContainText("island");
  await ada.inspect("module");
  await ada.press("Uninstall");
  await ada.type("Type “minetest” to confirm", "minetes");
  await expect(ada.dialog.getByRole("button", { name: "Uninstall" })).toBeDisabled();
  await ada.inspect("uninstall");
  await ada.type("Type “minetest” to confirm", "minetest");
  await ada.confirm("Uninstall");
  await ada.sees("minetest is not installed");

  await ada.open("/system/agents");
  for (const action of ["Revoke", "Remove"]) {
    await ada.press(`${action}: eu-1`);
    await ada.type("Type “eu-1” to confirm", "eu-1");
    await ada.confirm(action);
  }
  await expect(ada.main).toContainText("No node is enrolled.");
});

test("the module in Go gets its screen from its description, in the user's language", async ({ site, browse }) => {
  await site.setUp();
  await site.api("POST", "/objects", { type: "folder", name: "Lab", external_id: "lab" });
  const ada = await browse("ada");
  await ada.open("/applications?install=1");
  await ada.press("Install");
  await ada.settled();
  await ada.select("Module", "Another program");
  await ada.type("Program on the server's host", built("charter-module-echo"));
  await ada.press("Install", ada.dialog);
  await ada.seesPreview({ gains: "Ada" });
  await ada.confirm("Install");
  await expect(ada.row(/Echo/)).toContainText("Running");

  await ada.open("/objects/folder/lab");
  await ada.press("New echo server");
  await ada.type("Name", "canyon");
  await ada.confirm("Create");
  await expect(stateOf(ada)).toHaveText("Silent");
  expect(await site.api("GET", "/objects/echo-server/canyon")).toMatchObject({ parent: { name: "Lab" } });
  await ada.press("Open the port");
  await expect(stateOf(ada)).toHaveText("Answering");
  await expect(ada.page.getByRole("treeitem", { name: "canyon" })).toContainText("Answering");
  await ada.type("Command", "<img src=x onload=alert(1)>");
  await ada.press("Send");
  await expect(ada.main.getByRole("log")).toContainText("heard <img src=x onload=alert(1)>");
  await expect(ada.section("What it heard")).toContainText("Even <img src=x onerror=alert(1)> stays text.");
  await ada.press("Change: Protection");
  await ada.tick("Object to an uninstallation");
  await ada.confirm("Save");
  await expect(ada.section("Protection")).toContainText("Yes");
  await ada.inspect("echo");

  await ada.follow("Who may do what");
  await expect(ada.section("Status")).toBeHidden();
  await ada.follow("Port");
  await ada.page.evaluate(() => localStorage.setItem("charter.language", "de"));
  await ada.page.reload();
  await expect(stateOf(ada)).toHaveText("Antwortet");
  // A text without a translation is shown in English.
  await expect(buttonsIn(ada, "Status")).toHaveText(["Take another port"]);

  await ada.follow("Einstellungen");
  await ada.press("Löschen");
  await ada.type("Zum Bestätigen „canyon“ eingeben", "canyon");
  const deleted = ada.page.waitForResponse((response) => response.request().method() === "DELETE");
  await ada.confirm("Löschen");
  expect((await deleted).url()).toContain("/modules/echo/api/servers/");
  await ada.sees("Lab");
});
