// Selected rules of GitHub, Google Drive and Grafana, each tried on a new customer.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { after, test } from "node:test";
import { Charter } from "../src/index.js";
import { startDevServer } from "../src/testing.js";
import { Organisation } from "./products/organisation.js";
import * as rules from "./products/rules.js";
import { SDK_FOLDER } from "./world.js";

type Rules = Record<string, (org: Organisation) => Promise<void>>;

const RULES_THAT_HOLD: Rules = {
  "GitHub: base permission": rules.accessIsInherited,
  "GitHub: the highest of several roles counts": rules.highestRoleCounts,
  "GitHub: a repository's admin manages only its access": rules.managerSharesOnlyTheirSpace,
  "GitHub: custom repository role": rules.customRoleApplies,
  "GitHub: triage closes issues and can't push": rules.triageEditsAndCannotPush,
  "GitHub: a billing manager reads no code": rules.billingManagerReadsNothing,
  "GitHub: a reader closes only their own issue": rules.authorEditsOnlyTheirItem,
  "GitHub: a repository holds issues": rules.repositoryHoldsIssues,
  "GitHub: a repository's admin adds an outside collaborator": rules.managerAdmitsOutsider,
  "GitHub: team maintainer": rules.leadManagesOneTeam,
  "GitHub: an archived repository is read-only, and its owner still removes access": rules.archivedSpaceIsReadOnly,
  "GitHub: the last owner stays": rules.lastAdministratorStays,

  "Drive: access is inherited": rules.accessIsInherited,
  "Drive: a child can't reduce access": rules.highestRoleCounts,
  "Drive: an editor shares": rules.managerSharesOnlyTheirSpace,
  "Drive: a temporary editor can't share for good": rules.temporaryEditorCannotShareForGood,
  "Drive: the owner stops editors from sharing": rules.ownerStopsSharing,
  "Drive: transfer of ownership": rules.ownerTransfers,
  "Drive: a colleague asks for access": rules.colleagueAsksForAccess,
  "Drive: a content manager moves a file": rules.editorMovesItem,
  "Drive: a manager limits a folder, and keeps access": rules.managerLimitsSpace,
  "Drive: an editor shares with an outsider": rules.managerAdmitsOutsider,
  "Drive: an outsider asks for access": rules.outsiderAsksForAccess,

  "Grafana: organisation roles": rules.accessIsInherited,
  "Grafana: the highest permission counts": rules.highestRoleCounts,
  "Grafana: a folder's admin manages only its access": rules.managerSharesOnlyTheirSpace,
  "Grafana: custom role": rules.customRoleApplies,
  "Grafana: the creator administers a dashboard": rules.creatorAdministers,
  "Grafana: a folder loses its default viewers": rules.spaceLosesItsViewers,
  "Grafana: anonymous visitors are viewers of one organisation": rules.anonymousVisitorsView,
  "Grafana: team admin": rules.leadManagesOneTeam,
  "Grafana: an editor moves a dashboard": rules.editorMovesItem,
  "Grafana: the last admin stays": rules.lastAdministratorStays,
};

const KNOWN_LIMITS: Rules = {
  "GitHub: an author loses the issue with the repository": rules.authorKeepsTheirItem,
  "GitHub: public repository": rules.allUsersAreOnlyMembers,
  "Drive: anyone with the link": rules.allUsersAreOnlyMembers,
};

const CATALOG = join(SDK_FOLDER, "tests/products/catalog.yaml");
const server = await startDevServer({ catalog: CATALOG });
after(server.stop);
const application = new Charter(server).withCustomerType("org");
await application.applyCatalog(await readFile(CATALOG));
await application.apply(["ann", "bob", "cat", "out", "public"].map((user) => ({ user: { external_id: user } })));

let organisations = 0;

async function newOrganisation(): Promise<Organisation> {
  const org = new Organisation(application, String(++organisations));
  await org.create();
  return org;
}

for (const [name, rule] of Object.entries(RULES_THAT_HOLD)) {
  test(name, async () => {
    const org = await newOrganisation();
    await rule(org);
    assert.ok(org.changesByUsers > 0, "the rule has looked for no user in the history");
  });
}

for (const [name, showLimit] of Object.entries(KNOWN_LIMITS)) {
  test(`Charter does not enforce: ${name}`, async () => showLimit(await newOrganisation()));
}
