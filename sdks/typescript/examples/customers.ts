// A product with two customers, from their first day to the last. docs/integrate/customers.md explains each step.

import { type Charter, NotFoundError } from "../src/index.js";

const READ = "docs.doc.read";
const SHARING = ["core.grant.manage", "core.grant.read", "core.decision.read"];
const TEAMS = ["core.group.create", "core.group.manage", "core.group.read"];
const ROLES = ["core.role.create", "core.role.edit", "core.role.read"];
const TWO_HOURS = 2 * 60 * 60 * 1000;

export async function tell(charter: Charter, print: (line: string) => void): Promise<void> {
  await charter.putRole("admin", ["docs.*", ...SHARING, ...TEAMS, ...ROLES]);
  await charter.putRole("writer", ["docs.*"]);
  await charter.apply(["ann", "bob", "gus", "sam", "zoe"].map((user) => ({ user: { external_id: user } })));
  await charter.createCustomer("acme", { parent: "folder:docs", administrator: "ann", role: "admin" });
  await charter.createCustomer("zenith", { parent: "folder:docs", administrator: "zoe", role: "admin" });

  // Ann invites the colleague Bob, who writes a plan.
  const ann = charter.actingFor("ann");
  await ann.apply([{ member: { group: "acme/members", user: "bob" } }]);
  await ann.apply([{ group: { slug: "acme/employees", members: ["ann", "bob"] } }]);
  await ann.share("folder:acme", "group:acme/employees", { role: "writer" });
  await charter.actingFor("bob").create("doc:plan", { parent: "folder:acme", role: "writer" });

  // The guest Gus gets one document, with a role that only Acme has.
  await ann.putRole("acme/reviewer", [READ]);
  await ann.apply([{ member: { group: "acme/members", user: "gus" } }]);
  await ann.share("doc:plan", "user:gus", { role: "acme/reviewer" });
  try {
    await ann.share("doc:plan", "user:zoe", { role: "acme/reviewer" });
  } catch (error) {
    if (!(error instanceof NotFoundError)) throw error;
    print("Acme knows no Zoe.");
  }

  // Sam of the support team gets two hours.
  await ann.apply([{ member: { group: "acme/members", user: "sam" } }]);
  await ann.share("folder:acme", "user:sam", { role: "acme/reviewer", expiresAt: new Date(Date.now() + TWO_HOURS) });

  // Bob leaves.
  await ann.removeMember("acme", "bob", { heir: "ann" });
  for await (const { user } of ann.whoCan(READ, "doc:plan")) print(`${user.external_id ?? user.id} reads the plan.`);
  for await (const { type, actor, user, group } of ann.history("acme")) {
    const who = actor.user?.external_id ?? "The application";
    if (type === "group.member_removed") print(`${who} removed ${user?.external_id ?? ""} from ${group?.name ?? ""}.`);
  }

  // Acme ends its contract.
  const content = await charter.removeCustomer("acme", { dryRun: true });
  print(`Acme has ${content.objects} objects, ${content.groups} groups and ${content.roles} role.`);
  await charter.removeCustomer("acme");
  print((await charter.can("ann", READ, "doc:plan")) ? "Ann reads the plan." : "The plan is gone.");
}
