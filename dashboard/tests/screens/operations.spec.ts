// Catalog files, projections, backups, and a module that fails.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { built } from "../support/programs";
import { expect, test } from "../support/test";

test("a catalog file is taken as Windows saves it, or refused with the cause", async ({ ada }) => {
  const file = (buffer: Buffer) => ({ name: "wiki.yaml", mimeType: "text/yaml", buffer });
  const text = "namespace: wiki\r\npermissions:\r\n  - {key: wiki.page.edit, description: Seiten ändern}\r\n";
  await ada.go("Applications");
  await ada.press("Apply a file");
  await ada.chooseFile("YAML or JSON file", file(Buffer.from("namespace: wiki\npermissions: [\n\t- x")));
  await expect(ada.dialog.getByRole("alert")).toContainText(/line 3/);
  await ada.chooseFile("YAML or JSON file", file(Buffer.from(`\uFEFF${text}`, "utf16le")));
  await ada.seesPreview({ gains: "wiki.page.edit" });
  await ada.confirm("Apply");
  await expect(ada.section("wiki")).toContainText("Seiten ändern");

  await ada.press("Remove: wiki");
  await ada.type("Type “wiki” to confirm", "wiki");
  await ada.confirm("Remove");
  await expect(ada.section("wiki")).toBeHidden();
});

test("an operator rebuilds a projection, takes a backup, and notices an outage", async ({ site, ada, store }) => {
  await ada.go("System");
  await expect(ada.section("Stream on NATS")).toContainText(
    store === "postgres" ? "All events are published" : "Not set up",
  );
  await ada.press("Rebuild: directory");
  await ada.tick("Wait for me to switch to them");
  await ada.confirm("Rebuild");
  await ada.change("Switch: directory");
  await ada.change("Roll back: directory");
  await ada.change("Take a backup");
  await expect(ada.row(/^Backup/)).toContainText(/Done.*\.backup/);
  await expect(ada.row(/^Returning to earlier tables/)).toContainText("Done");
  await ada.inspect("system");

  await site.stopServer();
  await expect(ada.main.getByRole("alert")).toContainText("The server does not respond.");
  await expect(ada.row(/^Backup/)).toBeVisible();
  await ada.inspect("outage");
  await site.startServer();
  await expect(ada.main.getByRole("alert")).toBeHidden();
});

test("a module that no longer starts waits on the first screen, and its uninstallation can be abandoned", async ({
  site,
  ada,
}) => {
  const path = join(site.folder, "charter-module-fragile");
  const marker = join(site.folder, "broken");
  const script = `#!/bin/sh\n[ -e '${marker}' ] && exit 1\necho $$ > '${path}.pid'\nexec '${built("charter-module-notes")}'\n`;
  await writeFile(path, script, { mode: 0o755 });
  await site.api("POST", "/modules", { path });
  await expect.poll(() => site.api("GET", "/modules/notes")).toMatchObject({ status: "running" });
  await writeFile(marker, "");
  process.kill(Number(await readFile(`${path}.pid`, "utf8")), "SIGKILL");

  await ada.follow(/^Look: The module .* is not running/);
  await ada.press("Uninstall");
  await ada.type("Type “notes” to confirm", "notes");
  await ada.confirm("Uninstall");
  await expect(ada.main).toContainText("The uninstallation is running.");
  await ada.inspect("uninstalling");
  await ada.change("Abandon");
  await ada.press("Uninstall");
  await ada.tick("Don't ask the module, because it no longer starts");
  await ada.type("Type “notes” to confirm", "notes");
  await ada.confirm("Uninstall");
  await ada.sees("notes is not installed");
});

test("long work shows its progress with an estimate, and is stopped and resumed", async ({ site, ada }) => {
  await ada.page.goto("about:blank");
  const grant = (_: unknown, day: number) => ({
    subject: "user:kofi",
    role: "builder",
    scope: "server:lobby",
    expires_at: new Date(Date.UTC(2099, 0, day)),
  });
  // 81,000 events, so that the rebuild lasts much longer than the steps that stop it.
  for (let round = 0, revoke: string[] = []; round < 900; round++) {
    const issue = Array.from({ length: 90 }, grant).slice(round % 2 ? 45 : 0, round % 2 ? 90 : 45);
    const { issued } = await site.api<{ issued: { id: string }[] }>("POST", "/grants/batch", { issue, revoke });
    revoke = issued.map(({ id }) => id);
  }
  await ada.open("/system");

  const operation = ada.row(/audit_history\/2/);
  await site.withSlowServer(async () => {
    await ada.change("Rebuild: audit_history");
    await expect(operation).toContainText(/Running, [\d,]+ of [\d,]+, about .* left/);
    await ada.press(/^Stop/, operation);
    await ada.confirm("Stop");
  });
  await expect(operation).toContainText("Cancelled");
  await ada.press(/^Resume/, operation);
  await ada.confirm("Resume");
  await expect(operation).toContainText("Done", { timeout: 180_000 });
});
