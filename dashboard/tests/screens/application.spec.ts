// An application's lasting page: from its first check to a second user and a second permission, and its customers.

import type { Installation } from "../support/installation";
import { expect, test } from "../support/test";
import type { User } from "../support/user";

const READ = "docs.document.read";
const PUBLISH = "docs.document.publish";

interface Application {
  token: string;
  /** Sends a check as the application. Returns its answer, or the code of its error. */
  asks: (user: string, permission: string, object?: string) => Promise<boolean | string>;
}

/** Takes the guided steps with their defaults, and runs the example. */
async function firstCheck(site: Installation, ada: User): Promise<Application> {
  await ada.open("/applications/new");
  await ada.type("Name of the application", "Docs");
  await ada.type("Kind of thing", "Document");
  await ada.press("Next: roles");
  await ada.press("Next: users");
  await ada.press("Create Docs");
  const variables = await ada.page.getByLabel("Variables").inputValue();
  const example = await ada.page.getByLabel("Example").inputValue();
  await site.run(["bash", "-ec", `${variables}\n${example}`]).succeeded();
  await ada.sees("Your application asked its first question");
  await ada.follow("Open the page of Docs");
  await ada.sees("Docs");
  const token = variables.split("=").at(-1) ?? "";
  return {
    token,
    async asks(user, permission, object = "document:welcome") {
      const response = await fetch(`${site.url}api/v1/check`, {
        method: "POST",
        headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
        body: JSON.stringify({ user, permission, object }),
      });
      const { allowed, code } = (await response.json()) as { allowed?: boolean; code: string };
      return allowed ?? code;
    },
  };
}

const newestCheck = (ada: User) => ada.page.getByRole("list", { name: "Recent checks" }).getByRole("listitem").first();
const tick = (ada: User, name: string) => ada.page.getByRole("checkbox", { name, exact: true });
const yamlFile = (text: string) => ({ name: "docs.yaml", mimeType: "text/yaml", buffer: Buffer.from(text) });
const policyVersion = async (site: Installation) =>
  (await site.api<{ policy_version: number }>("GET", "/integrations/docs")).policy_version;

test("after the first check come a second user, a no, a share, a second permission and the file", async ({
  site,
  browse,
}) => {
  await site.setUp();
  const ada = await browse("ada");
  const docs = await firstCheck(site, ada);

  await ada.go("People");
  await ada.addPerson("bob");
  await ada.open("/applications/docs");
  expect(await docs.asks("bob", READ)).toBe(false);
  await expect(newestCheck(ada)).toContainText("bob has an account in Charter, but was not among the users whom Docs");
  await expect(ada.section("Whom it serves")).toContainText("They get a no in Docs");

  await ada.follow("Open its folder");
  await ada.press("Share");
  await ada.pick("People or groups", "bob");
  await ada.choose("Docs editor");
  await expect(ada.dialog).toContainText("Docs does not serve bob, so they will still get a no there.");
  await ada.inspect("application-share");
  await ada.press("Let Docs serve “All people”");
  await expect(ada.dialog).not.toContainText("does not serve");
  await ada.confirm("Share");
  expect(await docs.asks("bob", READ)).toBe(true);

  await ada.open("/applications/docs");
  expect(await docs.asks("bob", "docs.document.manage")).toBe(false);
  await expect(newestCheck(ada)).toContainText("bob has the role Docs editor there, which lacks this permission.");
  expect(await docs.asks("u-2291", READ)).toBe(false);
  await expect(newestCheck(ada)).toContainText("Docs had not added a user with this id.");
  expect(await docs.asks("bob", PUBLISH)).toBe("unknown_permission");
  await expect(newestCheck(ada)).toContainText(`The permission ${PUBLISH} did not exist.`);
  await ada.inspect("application");

  await ada.follow("Add the permission");
  await ada.type("What it allows", "Publish a document");
  await ada.inspect("application-new-permission");
  await ada.confirm("Add to the table");
  await expect(tick(ada, "Admin: Publish a document")).toBeChecked();
  await ada.tick("Editor: Publish a document");
  await ada.seesPreview({ gains: "bob" });
  await ada.inspect("application-edit");
  await ada.press("Save 2 changes");
  await expect(ada.notice).toContainText("2 changes saved.");
  expect(await docs.asks("bob", PUBLISH)).toBe(true);

  const file = await ada.download("Download docs.yaml");
  expect(file).toContain(PUBLISH);
  const version = await policyVersion(site);
  await ada.press("Upload a file");
  await ada.chooseFile("YAML or JSON file", yamlFile(file));
  await ada.press("Show the changes");
  await expect(ada.dialog).toContainText("The file matches what is saved, so it changes nothing.");
  expect(await site.api("POST", "/catalog", { file }, docs.token)).toMatchObject({ changes: [] });
  expect(await policyVersion(site)).toBe(version);
});

test("types, roles and an uploaded file are unsaved changes until they are saved together", async ({
  site,
  browse,
}) => {
  await site.setUp();
  const ada = await browse("ada");
  const docs = await firstCheck(site, ada);
  await ada.follow("Permissions and roles");
  await ada.inspect("application-permissions");
  const first = await ada.download("Download docs.yaml");

  await ada.press("Add a type");
  await ada.type("Kind of thing", "Template");
  await ada.confirm("Add to the table");
  await ada.press("Add a role");
  await ada.type("Name", "Designer");
  await ada.confirm("Add to the table");
  await ada.tick("Designer: Edit a template");
  await ada.press("Edit a document");
  await ada.confirm("Deprecate");
  expect(await docs.asks("alice", "docs.template.edit", "folder:docs")).toBe("unknown_permission");
  // Another user's change stays.
  await site.api("PATCH", "/roles/docs.viewer", { name: "Docs reader" });
  await expect(ada.page.getByRole("group", { name: "docs.yaml" })).toContainText("Docs reader");
  await ada.press(/^Save \d+ changes/);
  await expect(ada.notice).toContainText("changes saved.");
  const saved = await site.api<{ permissions: { key: string }[]; roles: object[] }>("GET", "/catalog/docs");
  expect(saved.permissions.map((it) => it.key)).not.toContain("docs.document.edit");
  expect(saved.roles).toContainEqual({ slug: "designer", name: "Docs Designer", permissions: ["docs.template.edit"] });
  expect(saved.roles).toContainEqual(expect.objectContaining({ name: "Docs reader" }));

  await ada.press("Upload a file");
  await ada.chooseFile("YAML or JSON file", yamlFile(first.replace("namespace: docs", "namespace: wiki")));
  await ada.press("Show the changes");
  await expect(ada.dialog).toContainText("This file is for “wiki”, and not for “docs”.");
  await ada.confirm("Cancel");
  const second = await ada.download("Download docs.yaml");
  await ada.press("Upload a file");
  await ada.chooseFile("YAML or JSON file", yamlFile(second.replace("Read a template", "Open a template")));
  await ada.confirm("Show the changes");
  await expect(tick(ada, "Admin: Open a template")).toBeChecked();
  await ada.press("Discard");
  await expect(tick(ada, "Admin: Read a template")).toBeChecked();
});

test("the page has the groups that it serves, its tokens, its customers and their history", async ({
  site,
  browse,
}) => {
  await site.setUp();
  await site.api("POST", "/groups", { slug: "support", name: "Support" });
  const ada = await browse("ada");
  const docs = await firstCheck(site, ada);
  await expect(ada.main.getByRole("link", { name: "Customers" })).toBeHidden();

  await ada.press("Change", ada.section("Whom it serves"));
  await ada.select("It serves", "Also the members of some groups");
  await ada.pick("Add a group", "Support");
  await ada.inspect("application-serves");
  await ada.confirm("Save");
  expect(await site.api("GET", "/integrations/docs")).toMatchObject({ acts_for: [{ slug: "support" }] });

  const acme = { external_id: "acme", name: "Acme", parent: "folder:docs", administrator: "ann", role: "admin" };
  const users = ["ann", "gus"].map((name) => ({ user: { external_id: name, username: name } }));
  await site.api("POST", "/changes", { changes: [...users, { customer: acme }] }, docs.token);
  await site.api("POST", "/changes", { changes: [{ customer: { ...acme, keep_administrator: true } }] }, docs.token);
  const guarded = {
    check: { permission: "docs.document.create", object: "folder:acme" },
    changes: [{ object: { type: "document", external_id: "plan", parent: "folder:acme" } }],
  };
  await site.api("POST", "/changes", guarded, docs.token, { "charter-acting-for": "ann" });
  expect(await docs.asks("gus", READ, "document:plan")).toBe(false);
  await expect(newestCheck(ada)).toContainText("gus was not a member of the customer Acme.");

  await ada.press("New token");
  await ada.type("Name", "production");
  const token = await ada.copySecret("Create");
  await site.api("GET", "/customers", undefined, token);
  await ada.change("Revoke: production");
  await expect(ada.section("Tokens")).not.toContainText("production");

  await ada.follow("Example code");
  await ada.press("Python");
  const install = await ada.page.getByLabel("Install the SDK").inputValue();
  const archive = await fetch(/"(.*)"/.exec(install)?.[1]?.replace("$CHARTER_URL/", site.url) ?? "");
  expect(archive.headers.get("content-type")).toBe("application/gzip");
  await ada.inspect("application-example");

  await ada.follow("Open the page of Docs");
  await ada.follow("Customers");
  await expect(ada.row(/Acme/).getByRole("cell")).toHaveText(["1", "1", "docs:ann", "None", /\d/]);
  await ada.inspect("application-customers");

  await ada.go("Audit");
  await expect(ada.main).toContainText(/required the customer .*Acme to keep an administrator/);
  const creation = await ada.unfold(/created .*plan/);
  await ada.activate(creation.getByText(/events, as recorded/));
  await expect(creation).toContainText(/passed the application's check for “Create a document” on .*Acme/);
  await ada.inspect("application-history");
});
