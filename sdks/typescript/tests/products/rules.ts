// The rules of products.test.ts. Each function sends every change for the user who makes it in the product.

import assert from "node:assert/strict";
import type { Change, ObjectKey } from "../../src/index.js";
import { COMMENT, EDIT, idOf, MANAGE, type Organisation, PUSH, READ, SHARE } from "./organisation.js";

const HOUR_MS = 3_600_000;

// Charter's own guards fit these rules.

export async function accessIsInherited(org: Organisation): Promise<void> {
  await org.share("ann", org.home, org.staff, "view");
  await org.allows("bob", READ, org.item);
  await org.denies("bob", EDIT, org.item);
  await org.denies("out", READ, org.item);
}

export async function highestRoleCounts(org: Organisation): Promise<void> {
  await org.share("ann", org.space, org.team, "write");
  await org.share("ann", org.item, "user:bob", "view");
  await org.allows("bob", EDIT, org.item);
  await org.denies("cat", EDIT, org.item);
}

export async function managerSharesOnlyTheirSpace(org: Organisation): Promise<void> {
  await org.share("ann", org.space, "user:bob", "full");
  await org.share("bob", org.space, "user:cat", "write");
  await org.allows("cat", EDIT, org.item);
  await org.refuses("bob", "not_found", (bob) => bob.share(org.otherSpace, "user:cat", { role: "view" }));
}

export async function customRoleApplies(org: Organisation): Promise<void> {
  const role = `${org.home}/own`;
  await org.as("ann", (ann) => ann.putRole(role, [READ, COMMENT]));
  await org.share("ann", org.space, org.team, role);
  await org.allows("bob", COMMENT, org.item);
  await org.denies("bob", EDIT, org.item);
}

export async function triageEditsAndCannotPush(org: Organisation): Promise<void> {
  await org.share("ann", org.space, "user:bob", "triage");
  await org.allows("bob", EDIT, org.item);
  await org.denies("bob", PUSH, org.space);
}

export async function billingManagerReadsNothing(org: Organisation): Promise<void> {
  await org.as("ann", (ann) => ann.share(org.home, "user:bob", { permissions: ["app.org.billing"] }));
  await org.allows("bob", "app.org.billing", org.home);
  await org.denies("bob", READ, org.item);
}

export async function authorEditsOnlyTheirItem(org: Organisation): Promise<void> {
  await org.share("ann", org.space, "user:bob", "report");
  await org.as("bob", (bob) => bob.create(org.newItem, { parent: org.space, role: "triage" }));
  await org.allows("bob", EDIT, org.newItem);
  await org.denies("bob", EDIT, org.item);
}

/** The repository has a type of its own, so the repository and its issue can have the same id. */
export async function repositoryHoldsIssues(org: Organisation): Promise<void> {
  const repository: ObjectKey = `space:${idOf(org.newItem)}`;
  await org.as("ann", (ann) => ann.create(repository, { parent: org.home, role: "full" }));
  await org.share("ann", repository, org.staff, "report");
  await org.as("bob", (bob) => bob.create(org.newItem, { parent: repository, role: "triage" }));
  await org.allows("cat", COMMENT, org.newItem);
  await org.denies("cat", COMMENT, org.item);
}

export async function archivedSpaceIsReadOnly(org: Organisation): Promise<void> {
  await org.share("ann", org.space, "user:bob", "write");
  // Only the application can set a ceiling, so the history doesn't say who archived the repository.
  await org.application.apply([{ ceiling: { slug: "archived", scope: org.space, permissions: [PUSH, EDIT] } }]);
  await org.denies("ann", PUSH, org.space);
  await org.allows("bob", READ, org.item);
  await org.as("ann", (ann) => ann.removeAccess(org.space, "user:bob"));
  await org.denies("bob", READ, org.item);
}

export async function lastAdministratorStays(org: Organisation): Promise<void> {
  await org.refuses("ann", "last_administrator", (ann) => ann.removeAccess(org.home, "user:ann"));
  await org.refuses("ann", "last_administrator", (ann) => ann.removeMember(org.key, "ann", { heir: "bob" }));
  await org.share("ann", org.home, "user:cat", "admin");
  await org.as("ann", (ann) => ann.removeAccess(org.home, "user:ann"));
  await org.denies("ann", SHARE, org.home);
  await org.refuses("cat", "last_administrator", (cat) => cat.setRole(org.home, "user:cat", "view"));
}

export async function temporaryEditorCannotShareForGood(org: Organisation): Promise<void> {
  const expiresAt = new Date(Date.now() + HOUR_MS);
  await org.as("ann", (ann) => ann.share(org.item, "user:bob", { role: "full", expiresAt }));
  await org.refuses("bob", "outlives_holder", (bob) => bob.share(org.item, "user:cat", { role: "view" }));
  await org.as("bob", (bob) => bob.share(org.item, "user:cat", { role: "view", expiresAt }));
}

export async function ownerStopsSharing(org: Organisation): Promise<void> {
  await org.share("ann", org.space, "user:bob", "full");
  const deny: Change = { grant: { subject: org.staff, scope: org.item, permissions: [SHARE], effect: "deny" } };
  await org.as("ann", (ann) => ann.apply([deny]));
  await org.refuses("bob", "forbidden", (bob) => bob.share(org.item, "user:cat", { role: "view" }));
  await org.allows("bob", EDIT, org.item);
}

export async function ownerTransfers(org: Organisation): Promise<void> {
  await org.share("ann", org.space, "user:bob", "write");
  await org.as("bob", (bob) => bob.create(org.newItem, { parent: org.space }));
  await org.as("bob", (bob) => bob.apply([{ object: { type: "item", external_id: idOf(org.newItem), owner: "cat" } }]));
  await org.allows("cat", MANAGE, org.newItem);
  await org.denies("bob", MANAGE, org.newItem);
}

export async function colleagueAsksForAccess(org: Organisation): Promise<void> {
  const request = await org.application.actingFor("bob").requestAccess(org.item, { role: "view" });
  assert.equal(request.user.externalId, "bob");
  await org.denies("bob", READ, org.item);
  await org.as("ann", (ann) => ann.grantRequest(request.id));
  await org.allows("bob", READ, org.item);
}

export async function creatorAdministers(org: Organisation): Promise<void> {
  await org.share("ann", org.space, "user:bob", "write");
  await org.as("bob", (bob) => bob.create(org.newItem, { parent: org.space, role: "full" }));
  await org.share("bob", org.newItem, "user:cat", "view");
  await org.allows("cat", READ, org.newItem);
  await org.allows("ann", MANAGE, org.newItem);
}

export async function spaceLosesItsViewers(org: Organisation): Promise<void> {
  await org.share("ann", org.space, org.staff, "view");
  await org.allows("bob", READ, org.item);
  await org.as("ann", (ann) => ann.removeAccess(org.space, org.staff));
  await org.denies("bob", READ, org.item);
  await org.allows("ann", READ, org.item);
}

/** Grafana treats all anonymous visitors as one user, for whom Out stands here. */
export async function anonymousVisitorsView(org: Organisation): Promise<void> {
  await org.as("ann", (ann) => ann.apply([{ member: { customer: org.home, user: "out" } }]));
  await org.share("ann", org.home, "user:out", "view");
  await org.allows("out", READ, org.item);
  await org.denies("out", EDIT, org.item);
}

// The product guards these rules by a check of its own.

export async function managerAdmitsOutsider(org: Organisation): Promise<void> {
  await org.share("ann", org.home, org.staff, "view");
  await org.share("ann", org.space, "user:bob", "full");
  await org.guarded({
    user: "bob",
    permission: SHARE,
    object: org.item,
    sibling: org.otherItem,
    userWithoutRight: "cat",
    changesFor: (item) => [
      { member: { customer: org.home, user: "out" } },
      { grant: { subject: "user:out", scope: item, role: "view" } },
    ],
  });
  await org.allows("out", READ, org.item);
  await org.denies("out", READ, org.otherItem);
}

export async function outsiderAsksForAccess(org: Organisation): Promise<void> {
  await org.share("ann", org.space, "user:bob", "full");
  const request = await org.application.actingFor("out").requestAccess(org.item, { role: "view" });
  assert.equal(request.user.externalId, "out");
  await org.guarded({
    user: "bob",
    permission: SHARE,
    object: org.item,
    sibling: org.otherItem,
    userWithoutRight: "cat",
    changesFor: () => [{ member: { customer: org.home, user: "out" } }],
  });
  await org.as("bob", (bob) => bob.grantRequest(request.id));
  await org.allows("out", READ, org.item);
  await org.denies("out", READ, org.otherItem);
}

/** Each team is a group, and an object on which its leads have a permission. */
export async function leadManagesOneTeam(org: Organisation): Promise<void> {
  const team: ObjectKey = `team:${org.key}`;
  const otherTeam: ObjectKey = `team:${org.key}-other`;
  const groupOf = (object: ObjectKey) => `${org.home}/${object === team ? "team" : "other-team"}`;
  await org.as("ann", (ann) => ann.apply([{ group: { slug: groupOf(otherTeam) } }]));
  for (const object of [team, otherTeam]) await org.as("ann", (ann) => ann.create(object, { parent: org.home }));
  await org.as("ann", (ann) => ann.share(team, "user:bob", { permissions: ["app.team.lead"] }));
  await org.share("ann", org.space, org.team, "write");
  await org.guarded({
    user: "bob",
    permission: "app.team.lead",
    object: team,
    sibling: otherTeam,
    userWithoutRight: "cat",
    changesFor: (object) => [{ member: { group: groupOf(object), user: "cat" } }],
  });
  await org.allows("cat", EDIT, org.item);
}

export async function editorMovesItem(org: Organisation): Promise<void> {
  const destination: ObjectKey = `space:${org.key}-destination`;
  await org.as("ann", (ann) => ann.create(destination, { parent: org.home, role: "full" }));
  await org.share("ann", destination, org.staff, "write");
  await org.share("ann", org.space, "user:cat", "view");
  await org.share("ann", org.otherSpace, "user:bob", "view");
  await org.share("ann", org.space, "user:bob", "write");
  await org.denies("cat", EDIT, org.item);

  // A request has one check, so the product asks about the destination first.
  await org.application.require("bob", "app.item.create", destination);
  await org.guarded({
    user: "bob",
    permission: EDIT,
    object: org.item,
    sibling: org.otherItem,
    userWithoutRight: "cat",
    changesFor: (item) => [{ object: { type: "item", external_id: idOf(item), parent: destination } }],
  });
  await org.allows("cat", EDIT, org.item);
}

export async function managerLimitsSpace(org: Organisation): Promise<void> {
  const limit = (space: ObjectKey): Change[] => [
    { grant: { subject: "user:ann", scope: space, role: "admin" } },
    { object: { type: "space", external_id: idOf(space), inherits: false } },
  ];
  await org.share("ann", org.home, org.staff, "view");
  await org.share("ann", org.space, "user:cat", "full");
  await org.guarded({
    user: "cat",
    permission: SHARE,
    object: org.space,
    sibling: org.otherSpace,
    userWithoutRight: "bob",
    changesFor: limit,
  });
  await org.denies("bob", READ, org.item);
  await org.allows("cat", READ, org.item);
  await org.allows("ann", READ, org.item);

  // Ann's own access is only inherited, and she keeps it too.
  await org.as("ann", (ann) => ann.applyGuarded(SHARE, org.otherSpace, limit(org.otherSpace)));
  await org.denies("bob", READ, org.otherItem);
  await org.allows("ann", READ, org.otherItem);
}

// Charter does not enforce these rules. Each function shows the limit, and what the product can do instead.

export async function authorKeepsTheirItem(org: Organisation): Promise<void> {
  await authorEditsOnlyTheirItem(org);
  await org.as("ann", (ann) => ann.removeAccess(org.space, "user:bob"));
  await org.allows("bob", EDIT, org.newItem);

  // The product has to check the repository too.
  await org.denies("bob", "app.space.read", org.space);
}

export async function allUsersAreOnlyMembers(org: Organisation): Promise<void> {
  await org.share("ann", org.space, "group:@users", "view");
  await org.allows("bob", READ, org.item);
  await org.denies("out", READ, org.item);

  // The product has to admit a user who stands for the public, and ask each question for that user too.
  await org.as("ann", (ann) => ann.apply([{ member: { customer: org.home, user: "public" } }]));
  await org.allows("public", READ, org.item);
  await org.denies("public", READ, org.otherItem);
}
