// The quickstart in the browser, as `docs/administer/dashboard.md` has it.
// `make pictures` takes that page's pictures here.

import { join } from "node:path";
import { PASSWORD } from "../support/installation";
import { ROOT } from "../support/programs";
import { expect, test } from "../support/test";
import type { User } from "../support/user";

async function picture({ page }: User, name: string) {
  const folder = process.env.PICTURES;
  if (!folder) return;
  await page.setViewportSize({ width: 1440, height: name === "why" || name === "history" ? 640 : 900 });
  await page.evaluate(() => scrollTo(0, 0));
  await page.mouse.move(0, 0);
  await page.screenshot({ path: join(folder, `${name}.png`), animations: "disabled" });
}

test("a new installation is set up, filled, asked and audited without the command line", async ({ site, browse }) => {
  const ada = await browse();
  await ada.open("/");
  await ada.sees("Set up Charter");
  await ada.inspect("setup");
  await ada.type("Setup code", site.setupCode);
  await ada.type("Username", "ada");
  await ada.type("Full name", "Ada");
  await ada.type("Password", "password");
  await ada.press("Become administrator");
  await expect(ada.page.getByLabel("Password")).toHaveAccessibleDescription(/common/);
  await ada.type("Password", PASSWORD);
  await ada.press("Become administrator");
  await ada.sees("Welcome, Ada");
  await ada.inspect("today-empty");

  await ada.go("Applications");
  await ada.press("Apply a file");
  await ada.chooseFile("YAML or JSON file", join(ROOT, "crates/cli/examples/minecraft.yaml"));
  await ada.seesPreview({ gains: "Ada" });
  await ada.confirm("Apply");
  await expect(ada.row("minecraft.server.restart")).toBeVisible();
  await ada.inspect("catalog");

  await ada.go("Objects");
  await ada.inspect("objects-empty");
  for (const [name, type, id] of [
    ["Europe", "folder", "eu"],
    ["Survival", "server", "survival"],
  ] as const) {
    await ada.press("New object");
    await ada.type("Name", name);
    await ada.select("Type", type);
    await ada.type("External id", id);
    await ada.confirm("Create");
    await ada.sees(name);
  }

  await ada.go("People");
  await ada.follow("Roles");
  await ada.press("New role");
  await ada.type("Name", "Game operator");
  await ada.confirm("Create");
  await ada.sees("Game operator");
  await ada.tick("All of “console”, now and later");
  await ada.press(/configure, create, manage, read, restart/);
  await ada.tick("See a server");
  await ada.tick("Restart a server");
  await ada.press("Save 3 changes");
  await expect(ada.notice).toContainText("3 changes saved.");

  for (const name of ["Alice", "Bob"]) {
    await ada.go("People");
    await ada.addPerson(name);
    await ada.sees(name);
  }
  await ada.go("People");
  await ada.follow("Groups");
  await ada.press("New group");
  await ada.type("Name", "Operations");
  await ada.confirm("Create");
  for (const name of ["Alice", "Bob"]) {
    await ada.press("Add members");
    await ada.pick("People", name, ada.dialog);
    await ada.confirm("Add");
  }
  await ada.press("Add a grant");
  await ada.pickPlace("Europe");
  await ada.choose("Game operator");
  await ada.seesPreview({ gains: "Alice, Bob" });
  await ada.inspect("add-grant");
  await picture(ada, "grant");
  await ada.confirm("Share");

  await ada.go("Objects");
  await ada.selectInTree("Europe", "Survival");
  await ada.follow("Grants");
  await ada.pick("Add a person or group", "Bob");
  await expect(ada.row(/Restart a server/)).toContainText("Game operator, through Operations, on Europe");
  await ada.set("Restart a server", "Denied");
  await ada.seesPreview({ loses: /Bob.*Restart a server.*Survival/ });
  await ada.type("Reason, kept in the history", "Bob is still learning");
  await picture(ada, "sharing");
  await ada.press("Save 1 change");
  await expect(ada.notice).toContainText("1 change saved.");
  await ada.press("Dismiss");

  await ada.follow("Ask why");
  await ada.pick("Person", "Bob");
  await ada.pick("Permission", "Restart a server");
  await ada.sees("No, Bob is denied “Restart a server” on Europe / Survival.");
  await expect(ada.row(/Overruled/)).toContainText(/Survival is nearer.*Europe.*Operations.*Allowed/);
  await picture(ada, "why");

  await ada.go("Audit");
  await expect(ada.command(/Bob is still learning/)).toContainText(
    "Ada denied Bob “Restart a server” on Europe / Survival",
  );
  await ada.unfold("Bob is still learning");
  await ada.seesEffects({ loses: "Bob lost access" });
  await picture(ada, "history");

  await site.useAdministrator();
  const mayRestart = (user: string) => site.allows(user, "minecraft.server.restart", "server:survival");
  expect([await mayRestart("alice"), await mayRestart("bob")]).toEqual([true, false]);
});
