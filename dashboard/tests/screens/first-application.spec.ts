// From an empty installation to the first answered check, and the first share and service beside it.

import { type Installation, PASSWORD } from "../support/installation";
import { expect, test } from "../support/test";

const paste = (site: Installation, ...lines: string[]) => site.run(["bash", "-ec", lines.join("\n")]).succeeded();

test("the address in the banner leads to an answered check, with the snippet as shown", async ({ site, browse }) => {
  const ada = await browse();
  await ada.open(/http\S+#(\S+)/.exec(site.log)?.[1] ?? "");
  await ada.type("Username", "ada");
  await ada.type("Password", PASSWORD);
  await ada.press("Become administrator");
  await ada.sees("Welcome, ada");
  expect(ada.page.url()).not.toContain(site.setupCode);
  await ada.inspect("first-welcome");

  await ada.follow("Add your application");
  await ada.type("Name of the application", "Docs");
  await ada.type("Kind of thing", "Folder");
  await expect(ada.main.getByRole("alert")).toContainText("comes with Charter");
  await ada.type("Kind of thing", "Document");
  await ada.type("Further actions", "edit, comment");
  await expect(ada.section("That makes 5 permissions")).toContainText("docs.document.comment");
  await ada.inspect("first-describe");
  await ada.press("Next: roles");
  await ada.tick("Viewer: Comment on a document");
  await ada.inspect("first-roles");
  await ada.press("Next: users");
  await ada.inspect("first-users");
  await ada.page.route("**/api/v1/roles", (route) => route.abort(), { times: 1 });
  await ada.press("Create Docs");
  await ada.press("Try again");

  await ada.sees("Docs is ready. Let it ask.");
  await ada.inspect("first-connect");
  const variables = await ada.page.getByLabel("Variables").inputValue();
  const snippet = await ada.page.getByLabel("Example").inputValue();
  await paste(site, variables, snippet.replace("document.read", "document.raed"));
  await ada.sees("Docs got through, and was refused");
  await expect(ada.main.getByRole("alert")).toContainText(/docs.document.raed.*docs.document.read/);
  await ada.inspect("first-stuck");
  expect(await paste(site, variables, snippet)).toContain('"allowed":true');
  await ada.sees("Your application asked its first question");
  await expect(ada.main).toContainText(/Yes.*alice: “Read a document” on docs \/ welcome/);
  await ada.inspect("first-asked");
  expect(await paste(site, variables, snippet.replace("document.read", "document.comment"))).toContain(
    '"allowed":true',
  );

  await ada.go("Applications");
  await ada.inspect("applications");
  await ada.go("Home");
  await expect(ada.section("Applications")).toContainText("docsasked");
  await ada.follow("docs", ada.section("Applications"));
  await ada.sees("Docs");
  await ada.follow("Example code");
  await expect(ada.page.getByLabel("Variables")).toHaveValue(/TOKEN=$/);
});

test("the first share shows what is in the folder, and a new service can check it", async ({ site, browse }) => {
  await site.setUp();
  const draft = await site.api<{ catalog: object }>("POST", "/application-draft", {
    name: "wiki",
    types: [{ name: "page" }],
  });
  await site.api("PUT", "/catalog/wiki", draft.catalog);
  await site.api("POST", "/users", { username: "bob" });
  const ada = await browse("ada");
  await ada.go("Objects");
  await ada.press("New object");
  await ada.type("Name", "Wiki");
  await ada.confirm("Create");
  await site.api("POST", "/objects", { type: "page", external_id: "home", name: "Home", parent: "folder:wiki" });
  await ada.press("Share");
  await expect(ada.dialog.getByRole("link", { name: "Create a role" })).toBeVisible();
  await ada.pick("People or groups", "bob");
  await ada.confirm("Share");
  expect(await site.allows("bob", "wiki.page.read", "page:home")).toBe(true);

  await ada.go("Applications");
  await ada.press("New service");
  await ada.type("Name", "Panel");
  await ada.confirm("Create");
  await ada.change("Let it check access");
  await ada.press("New token");
  await ada.type("Name", "production");
  const token = await ada.copySecret("Create");
  await ada.inspect("service");
  expect(await paste(site, `SERVICE_TOKEN=${token}`, await ada.page.getByLabel("Example").inputValue())).toContain(
    '"allowed":true',
  );
});
