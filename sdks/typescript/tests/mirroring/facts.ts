// Describes the database and Charter in the same lines. It reads Charter's lists, and never uses the comparison.

import type { Charter, Grant, ObjectKey } from "../../src/index.js";
import type { Database } from "./model.js";

interface Ceiling {
  slug: string;
  scope: { object: { type: string; external_id: string } };
}

/** The model's slugs are unique without the name of their home. */
const withoutHome = (slug: string) => slug.replace(/[^:]*(?::[^/:]*)?\//, "");

export function factsOfDatabase(database: Database): string[] {
  const facts = [...database.users].map(([user, isActive]) => `user ${user} ${isActive ? "active" : "suspended"}`);
  for (const org of database.organisations) {
    facts.push(`customer ${org.home}`, `object ${org.home} folder:tracker true`, `ceiling ${org.home} only`);
    for (const [slug, members] of [["members", org.members] as const, ...org.teams]) {
      facts.push(`group ${org.home} ${withoutHome(slug)} ${members.toSorted().join()}`);
    }
    for (const [slug, keys] of org.roles) facts.push(`role ${org.home} ${withoutHome(slug)} ${keys.toSorted().join()}`);
    for (const [key, { parent, inherits }] of org.objects) facts.push(`object ${key} ${parent} ${String(inherits)}`);
    for (const { scope, subject, effect, content } of org.shares) {
      const [kind = "", ...name] = subject.split(":");
      facts.push(`grant ${scope} ${kind} ${withoutHome(name.join(":"))} ${effect} ${withoutHome(content)}`);
    }
  }
  return facts.sort();
}

export async function factsOfCharter(charter: Charter): Promise<string[]> {
  const facts: string[] = [];
  for await (const { external_id, status } of charter.users()) {
    if (status === "active" || status === "suspended") facts.push(`user ${external_id ?? ""} ${status}`);
  }
  for await (const customer of charter.customers())
    facts.push(...(await factsOfCustomer(charter, customer.external_id)));
  for (const type of ["organisation", "project", "task"]) {
    for await (const { external_id, parent, inherits } of charter.objects(type)) {
      const key: ObjectKey = `${type}:${external_id}`;
      facts.push(`object ${key} ${parent?.type ?? ""}:${parent?.external_id ?? ""} ${String(inherits)}`);
      for await (const grant of charter.grants(key)) facts.push(`grant ${key} ${describeGrant(grant)}`);
    }
  }
  const ceilings = (await charter.request("GET", "ceilings?limit=500")) as { items: Ceiling[] };
  for (const { scope, slug } of ceilings.items) {
    facts.push(`ceiling ${scope.object.type}:${scope.object.external_id} ${slug}`);
  }
  return facts.sort();
}

async function factsOfCustomer(charter: Charter, id: string): Promise<string[]> {
  const home = `organisation:${id}`;
  const facts = [`customer ${home}`];
  for await (const group of charter.groups(id)) {
    const members = [];
    for await (const member of charter.members(group.id)) members.push(member.external_id);
    facts.push(`group ${home} ${withoutHome(group.slug)} ${members.sort().join()}`);
  }
  for await (const role of charter.roles(id)) {
    facts.push(`role ${home} ${withoutHome(role.slug)} ${role.permissions.toSorted().join()}`);
  }
  return facts;
}

function describeGrant({ subject, effect, role, permissions }: Grant): string {
  const holder = subject.group ? `group ${withoutHome(subject.group.slug)}` : `user ${subject.user?.external_id ?? ""}`;
  return `${holder} ${effect} ${role ? withoutHome(role.slug) : (permissions ?? []).join()}`;
}
