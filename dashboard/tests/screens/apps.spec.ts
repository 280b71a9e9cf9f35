// Apps: their versions, their differences, nodes that are behind, and rollbacks.

import { createHash } from "node:crypto";
import { cp, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { built, ROOT } from "../support/programs";
import { expect, test } from "../support/test";

const PROBE = join(ROOT, "crates/extensions/actors/tests/probe.wasm");

const sha256 = (content: string | Buffer) => createHash("sha256").update(content).digest("hex");

/** Switches the class `room` to a component that a server would refuse, as another tool can. */
async function switchInBucket(app: string, component: Buffer) {
  const [previous = "", sequence] = (await readFile(join(app, "current"), "utf8")).split(" ");
  const manifest = await readFile(join(app, previous, "manifest"), "utf8");
  const identity = `class room ${sha256(component)}\n${manifest.slice(manifest.indexOf("access room"))}`;
  const version = sha256(`${identity}previous ${previous}\n`).slice(0, 16);
  await cp(join(app, previous), join(app, version), { recursive: true });
  await writeFile(join(app, version, "room.wasm"), component);
  await writeFile(join(app, version, "manifest"), `wasmkeep-manifest 2\nprevious ${previous}\n${identity}`);
  await writeFile(join(app, "next"), `${version} ${Number(sequence) + 1} 2`);
  await rename(join(app, "next"), join(app, "current"));
}

test("a node falls behind, and an app is rolled back only as it was previewed", async ({ site, browse }) => {
  await site.setUp();
  const ada = await browse("ada");
  await ada.open("/system/deploys");
  await expect(ada.main).toContainText("This server has no bucket for apps.");
  await ada.inspect("apps-off");
  const bucket = join(site.folder, "bucket");
  await site.stopServer();
  await site.startServer({ CHARTER_BUCKET: bucket });
  await ada.page.reload();
  await expect(ada.main.getByRole("textbox")).toHaveValue(/^charter deploy --app/);
  await ada.inspect("apps-empty");

  const deploy = (...flags: string[]) => site.commandLine(["deploy", "--app", "acme/chat", ...flags], "");
  const values = join(site.folder, "room.env");
  await writeFile(values, "GREETING=not-for-the-screen\n");
  await deploy("--actor", `room=${PROBE}`, "--reason", "The first release");
  await deploy("--access", "room=existing", "--config", `room=${values}`, "--reason", "No more new rooms");
  await ada.follow("acme/chat");
  await expect(ada.section("Nodes")).toContainText("No node runs this app.");
  const flags = ["--app", "acme/chat", "--bucket", bucket, "--name", "eu-1", "--heartbeat", "500ms"];
  await site.run([built("charter-actors"), "serve", "--listen", "127.0.0.1:0", ...flags]).printed("listening on");
  await expect(ada.row(/^eu-1/)).toContainText("Up to date");

  await switchInBucket(join(bucket, "apps/acme/chat"), (await readFile(PROBE)).subarray(0, 1_000));
  await expect(ada.row(/^eu-1/)).toContainText(/Behind.*is refused/);
  await expect(ada.row(/^room/)).toContainText(/existing.*GREETING/);
  await expect(ada.row(/No more new rooms/)).toContainText(/In the bucket.*open -> existing.*Ada/);
  await expect(ada.main).not.toContainText("not-for-the-screen");
  await ada.inspect("app");
  await ada.follow("Differences: sequence 2");
  await expect(ada.row(/The access rule changes/)).toContainText("open → existing");
  await ada.open("/system/deploys");
  await expect(ada.row(/acme\/chat/)).toContainText("1 of 1 is behind");
  await ada.inspect("apps");
  await ada.follow("acme/chat");
  await ada.follow("Compare with now: sequence 1");
  await expect(ada.row(/Access becomes more open/)).toContainText("existing → open");
  await ada.inspect("app-differences");
  await ada.follow("acme/chat");

  // Another user is faster. A rollback would now lead to the truncated component, which this dialog has not shown.
  await ada.press("Roll back");
  await expect(ada.dialog).toContainText("The code changes");
  await deploy("--actor", `room=${PROBE}`);
  await expect(ada.page.locator(".beside")).toContainText("sequence 4");
  await ada.press("Roll back", ada.dialog);
  await expect(ada.dialog.getByRole("alert")).toContainText("The app has changed since this preview.");
  await ada.press("Cancel", ada.dialog);
  await expect(ada.row(/^eu-1/)).toContainText("Up to date");

  await deploy("--access", "room=internal");
  await ada.press("Roll back");
  await expect(ada.row(/Access becomes more open/, ada.dialog)).toContainText("internal → existing");
  await expect(ada.dialog.getByRole("button", { name: "Roll back" })).toBeDisabled();
  await ada.inspect("app-rollback");
  await ada.tick("Admit requests that the current access rules refuse");
  await ada.type("Reason, kept in the history", "Guests need their rooms");
  await ada.confirm("Roll back");
  await expect(ada.row(/Guests need their rooms/)).toContainText(/Current6Rollback/);
  await expect(ada.row(/^room/)).toContainText("Requests reach only actors that exist.");
  await ada.go("Audit");
  await expect(ada.command(/Ada rolled acme\/chat back/)).toContainText("Guests need their rooms");
  await ada.inspect("app-history");

  // The app is shared with a user who has no platform-wide permission. What was collected stays in its history.
  await site.commandLine(["deploy", "collect", "--app", "acme/chat", "--keep", "0", "--older-than", "0"], "");
  await site.api("POST", "/users", { username: "kofi" });
  const scope = "core-app:acme/chat";
  await site.api("POST", "/grants", { subject: "user:kofi", permissions: ["core.app.read"], scope });
  const kofi = await browse("kofi");
  await kofi.go("System");
  await kofi.follow("acme/chat");
  await expect(kofi.row(/No more new rooms/)).toContainText(/No longer in the bucket.*GREETING added/);
  await expect(kofi.main.getByRole("button", { name: "Roll back" })).toBeHidden();
});
