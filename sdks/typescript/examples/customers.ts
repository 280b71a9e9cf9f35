// A product with two customers, from their first day to the last. docs/integrate/customers.md explains each step.

import { NotFoundError } from "../src/index.js";
import { READ, type Tracker } from "./tracker.js";

const TWO_HOURS = 2 * 60 * 60 * 1000;

export async function tell(tracker: Tracker, print: (line: string) => void): Promise<void> {
  const { charter } = tracker;
  await charter.apply(["ann", "bob", "gus", "sam", "zoe"].map((user) => ({ user: { external_id: user } })));
  const acme = await tracker.addOrganisation("Acme", "ann");
  const zenith = await tracker.addOrganisation("Zenith", "zoe");
  // Acme is `organisation:1`, whereas `project:1` and `task:1` belong to Zenith.
  const merger = await tracker.addTask("zoe", await tracker.addProject("zoe", zenith), "Merger");

  // Ann invites the colleague Bob, who starts a project.
  const ann = charter.actingFor("ann");
  await ann.apply([{ member: { customer: "organisation:1", user: "bob" } }]);
  await ann.apply([{ group: { slug: "organisation:1/employees", members: ["ann", "bob"] } }]);
  await ann.share("organisation:1", "group:organisation:1/employees", { role: "writer" });
  const project = await tracker.addProject("bob", acme);
  const plan = await tracker.addTask("bob", project, "Plan");
  const budget = await tracker.addTask("bob", project, "Budget");
  print(`Bob works for ${(await tracker.organisations("bob")).join(", ")}.`);
  for (const task of [merger, budget]) {
    print(`Bob ${(await tracker.mayRead("bob", task)) ? "may" : "may not"} read task:${task}.`);
  }

  // The guest Gus gets one task, with a role that only Acme has.
  const reviewer = "organisation:1/reviewer";
  await ann.putRole(reviewer, [READ], { name: "Reviewer" });
  await ann.apply([{ member: { customer: "organisation:1", user: "gus" } }]);
  await tracker.shareTask("ann", plan, "user:gus", reviewer);
  try {
    await tracker.shareTask("ann", plan, "user:zoe", reviewer);
  } catch (error) {
    if (!(error instanceof NotFoundError)) throw error;
    print("Acme knows no Zoe.");
  }
  for (const user of ["bob", "gus", "zoe"]) print(`${user} lists ${(await tracker.tasks(user)).join(", ")}.`);

  // Sam of the support team gets two hours.
  await ann.apply([{ member: { customer: "organisation:1", user: "sam" } }]);
  await ann.share("organisation:1", "user:sam", { role: reviewer, expiresAt: new Date(Date.now() + TWO_HOURS) });

  // Bob leaves.
  await ann.removeMember("1", "bob", { heir: "ann" });
  for await (const { user } of ann.whoCan(READ, `task:${plan}`))
    print(`${user.external_id ?? user.id} reads the plan.`);
  for await (const { type, actor, user, group } of ann.history("1")) {
    const who = actor.user?.external_id ?? "The application";
    if (type === "group.member_removed") print(`${who} removed ${user?.external_id ?? ""} from ${group?.name ?? ""}.`);
  }

  // Acme ends its contract.
  const content = await charter.removeCustomer("1", { dryRun: true });
  print(`Acme has ${content.objects} objects, ${content.groups} groups and ${content.roles} role.`);
  await tracker.removeOrganisation(acme);
  print((await charter.can("ann", READ, `task:${plan}`)) ? "Ann reads the plan." : "The plan is gone.");
}
