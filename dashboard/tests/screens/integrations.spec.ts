// Integrations, and sharing with a built-in group.

import { expect, test } from "../support/test";

const CATALOG = `namespace: docs
permissions:
  - {key: docs.doc.read, description: Read a document, object_types: [doc]}
  - {key: docs.doc.create, description: Create a document, object_types: [folder]}
  - {key: docs.doc.manage, description: Delete a document, object_types: [doc]}
object_types:
  - {name: doc, read: docs.doc.read, create: docs.doc.create, manage: docs.doc.manage}
`;

test("an integration is created, acts for its user, and is changed and removed", async ({ site, ada }) => {
  await ada.go("Applications");
  await ada.follow("Add your application");
  await ada.tick("I have a catalog file already");
  await ada.chooseFile("YAML or JSON file", { name: "docs.yaml", mimeType: "text/yaml", buffer: Buffer.from(CATALOG) });
  await ada.press("Next: roles");
  await ada.press("Next: users");
  await ada.press("Create Docs");
  const token = (await ada.page.getByLabel("Variables").inputValue()).split("=").at(-1);
  await ada.go("Applications");

  const changes = [
    { user: { external_id: "u-17", username: "alice" } },
    { grant: { subject: "user:u-17", permissions: ["docs.doc.create"], scope: "folder:docs" } },
  ];
  await site.api("POST", "/changes", { changes }, token);
  await site.api("PUT", "/objects/doc/42", { parent: "folder:docs" }, token, { "charter-acting-for": "u-17" });
  await expect(ada.row(/Edit: docs/)).toContainText(/Active.*docs.*1.*1/);
  await ada.inspect("integrations");

  await ada.open("/objects/doc/42/history");
  await expect(ada.main).toContainText("docs:alice, through docs created");
  await ada.inspect("history-through");
  await ada.follow("Grants");
  await ada.pick("Add a person or group", "All users of docs");
  await ada.set("Read a document", "Allowed");
  await ada.press("Save 1 change");
  await expect(ada.notice).toContainText("1 change saved.");
  await ada.follow("All grants here");
  await ada.follow("docs:alice", ada.row(/alice/));
  await expect(ada.main).toContainText("User of docs");

  await ada.open("/applications");
  await ada.press("Edit: docs");
  await ada.type("Quota: Users", "50");
  await ada.inspect("integration-edit");
  await ada.confirm("Save");
  expect(await site.api("GET", "/integrations/docs")).toMatchObject({ quota: { users: 50 } });

  await ada.press("Remove: docs");
  await ada.type("Type “docs” to confirm", "docs");
  await ada.inspect("integration-remove");
  await ada.confirm("Remove");
  await expect(ada.main).toContainText("There is no application yet.");
});

test("all people are offered in sharing before their first grant, and take no deny", async ({ site, ada }) => {
  await ada.open("/objects/server/survival/sharing");
  await ada.pick("Add a person or group", "All people");
  const restart = ada.page.getByRole("radiogroup", { name: "Restart a server", exact: true });
  await expect(restart.getByRole("radio", { name: "Denied" })).toBeDisabled();
  await ada.set("See a server", "Allowed");
  await ada.seesPreview({ gains: "See a server" });
  await ada.inspect("sharing-all-people");
  await ada.press("Save 1 change");
  await expect(ada.notice).toContainText("1 change saved.");

  await site.api("POST", "/users", { username: "newcomer" });
  expect(await site.allows("newcomer", "minecraft.server.read", "server:survival")).toBe(true);
  await ada.open("/groups/@people");
  await ada.sees("All people");
  await expect(ada.main).toContainText("newcomer");
  await expect(ada.main.getByRole("button", { name: /Remove|Add members|Delete|Rename/ })).toHaveCount(0);
});
