// An application's own containers work wherever a folder does.

import { expect, test } from "../support/test";

const TYPES = ["team", "project", "task"];
const CATALOG = {
  revision: 1,
  permissions: TYPES.map((type) => ({ key: `tasks.${type}.use`, description: `Use a ${type}`, object_types: [type] })),
  object_types: TYPES.map((name) => {
    const key = `tasks.${name}.use`;
    return { name, container: name !== "task", read: key, create: key, manage: key };
  }),
  roles: [{ slug: "member", name: "Member", permissions: ["tasks.*"] }],
};
const OBJECTS = [
  { type: "team", external_id: "1", name: "Acme", parent: "folder:tasks" },
  { type: "project", external_id: "1", name: "Website", parent: "team:1" },
  { type: "project", external_id: "2", name: "Payroll", parent: "team:1" },
];

test("containers open in the tree, take new and moved objects, become homes, and explain their rows", async ({
  site,
  ada,
}) => {
  await site.api("POST", "/integrations", { name: "tasks", folder: "tasks", catalog: CATALOG });
  for (const object of OBJECTS) await site.api("POST", "/objects", object);
  await site.api("POST", "/grants", { subject: "user:alice", scope: "project:2", role: "tasks.member" });
  await ada.open("/objects");
  await ada.selectInTree("tasks", "Acme", "Website");
  await ada.press("New object");
  await ada.type("Name", "Launch");
  await ada.select("Type", "task");
  await ada.confirm("Create");
  await ada.sees("Launch");

  await ada.follow("Settings");
  await ada.press("Move");
  await ada.pick("Folder", "Payroll");
  await ada.confirm("Move");
  await expect(ada.page.getByRole("list", { name: /Lies in/ })).toHaveText("PlatformtasksAcmePayroll");
  await ada.inspect("containers");

  await ada.open("/objects/team/1");
  await ada.follow("Settings");
  await ada.change("Make it a home");
  await expect(ada.main).toContainText("it has groups and roles of its own");
  await ada.open("/applications/tasks/permissions");
  expect(await ada.download("Download tasks.yaml")).toContain("slug: member");

  await site.recordDecisions();
  await site.api("POST", "/check", {
    user: "alice",
    permission: "tasks.task.use",
    object: "task:9",
    parent: "project:2",
    private: false,
  });
  await site.hasRecorded(1);
  await ada.open("/objects/project/2");
  await ada.follow("Decisions");
  await ada.follow("Why", ada.row(/task:9/));
  await ada.sees(/was allowed “Use a task” on the unregistered object task:9/);
  await ada.inspect("decision-in-a-container");
});
