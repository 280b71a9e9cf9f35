// An application's database, as plain values: its items for Charter, and what its users should be allowed.

import type { Change, ObjectKey, Subject } from "../../src/index.js";

export const PERMISSIONS = ["tracker.task.read", "tracker.task.manage"];

export interface Share {
  subject: Subject;
  scope: ObjectKey;
  /** An allow has a role of the customer, and a deny has one permission. */
  content: string;
  effect: "allow" | "deny";
}

export interface Placement {
  parent: ObjectKey;
  inherits: boolean;
}

export interface Organisation {
  id: string;
  home: ObjectKey;
  members: string[];
  /** The members of each group, by a slug such as `organisation:1/team-7`. */
  teams: Map<string, string[]>;
  /** The permissions of each role, by its slug. */
  roles: Map<string, string[]>;
  /** The projects and tasks, each after its parent. */
  objects: Map<ObjectKey, Placement>;
  shares: Share[];
}

export interface Database {
  /** Whether each user is active. */
  users: Map<string, boolean>;
  organisations: Organisation[];
}

export function objectItem(key: ObjectKey, placement?: Partial<Placement>): Change {
  const [type = "", id = ""] = key.split(":");
  return { object: { type, external_id: id, ...placement } };
}

export function shareItem({ subject, scope, content, effect }: Share): Change {
  const access = effect === "allow" ? { role: content } : { permissions: [content] };
  return { grant: { subject, scope, effect, ...access } };
}

export function* userItems(database: Database): Generator<Change> {
  for (const [user, active] of database.users) yield { user: { external_id: user, active } };
}

export function* organisationItems(org: Organisation): Generator<Change> {
  yield { customer: { type: "organisation", external_id: org.id, parent: "folder:tracker" } };
  for (const user of org.members) yield { member: { customer: org.home, user } };
  for (const [group, members] of org.teams) {
    yield { group: { slug: group } };
    for (const user of members) yield { member: { group, user } };
  }
  for (const [slug, permissions] of org.roles) yield { role: { slug, permissions } };
  for (const [key, placement] of org.objects) yield objectItem(key, placement);
  yield* org.shares.map(shareItem);
}

/** Decides naively: the nearest share counts, a user's own share before their teams', and a deny before an allow. */
export function isAllowed(database: Database, org: Organisation, user: string, check: NaiveCheck): boolean {
  if (database.users.get(user) !== true || !org.members.includes(user)) return false;
  const teams = [...org.teams].filter(([, members]) => members.includes(user)).map(([slug]) => `group:${slug}`);
  const permissionsOf = (share: Share) => (share.effect === "allow" ? org.roles.get(share.content) : [share.content]);
  const matching = org.shares.filter((share) => permissionsOf(share)?.includes(check.permission));

  let scope: ObjectKey | undefined = check.object;
  while (scope !== undefined) {
    for (const subjects of [[`user:${user}`], teams]) {
      const deciding = matching.filter((share) => share.scope === scope && subjects.includes(share.subject));
      if (deciding.length > 0) return deciding.every((share) => share.effect === "allow");
    }
    const placement = org.objects.get(scope);
    scope = placement?.inherits ? placement.parent : undefined;
  }
  return false;
}

export interface NaiveCheck {
  permission: string;
  object: ObjectKey;
}
