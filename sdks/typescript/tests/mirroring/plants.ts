// Differences that a test plants in Charter, behind the database's back.

import type { Change, Difference } from "../../src/index.js";
import { type Database, objectItem, type Organisation, shareItem } from "./model.js";
import type { Random } from "./random-changes.js";

export interface Plant {
  name: string;
  change: Change;
  /** What the comparison must say. */
  outcome: Difference["outcome"];
  /** What the item of the difference must name. */
  names: string[];
  /** Whether the difference lies inside the organisation, so that a comparison of only that container finds it. */
  isInside: boolean;
}

export function plantsFor(database: Database, org: Organisation, random: Random): Plant[] {
  const inside = [...surplusInside(database, org, random), ...lostOrChangedInside(org, random)];
  return [...inside.map((plant) => ({ ...plant, isInside: true })), ...outside(database, random)];
}

type PlantInside = Omit<Plant, "isInside">;

function surplusInside(database: Database, org: Organisation, random: Random): PlantInside[] {
  const outsider = random.pick([...database.users.keys()].filter((user) => !org.members.includes(user)));
  const member = random.pick(org.members);
  const team = random.pick(org.teams.keys());
  const project = random.pick([...org.objects.keys()].filter((key) => key.startsWith("project")));
  const permissions = ["tracker.project.read"];
  const id = `planted-${random.newId()}`;
  const surplus = (name: string, change: Change, ...names: string[]): PlantInside => ({
    name: `a surplus ${name}`,
    change,
    outcome: "removed",
    names,
  });
  return [
    surplus("member", { member: { customer: org.home, user: outsider } }, outsider),
    surplus("member of a team", { member: { group: team, user: outsider } }, outsider, team),
    surplus("administrator", { grant: { subject: `user:${member}`, scope: org.home, role: "admin" } }, member, "admin"),
    surplus("deny", { grant: { subject: `group:${team}`, scope: project, permissions, effect: "deny" } }, team, "deny"),
    surplus("group", { group: { slug: `${org.home}/${id}` } }, id),
    surplus("role", { role: { slug: `${org.home}/${id}`, permissions } }, id),
    surplus("ceiling", { ceiling: { slug: id, scope: project, permissions } }, id),
    surplus("project", objectItem(`project:${id}`, { parent: project }), "project", id),
    surplus("task", objectItem(`task:${id}`, { parent: project }), "task", id),
  ];
}

function lostOrChangedInside(org: Organisation, random: Random): PlantInside[] {
  const [team, teamMembers] = random.pick(org.teams);
  const teamMember = random.pick(teamMembers);
  const role = random.pick(org.roles.keys());
  const share = random.pick(org.shares);
  const [task, placement] = random.pick([...org.objects].filter(([key]) => key.startsWith("task")));
  const taskId = task.replace("task:", "");
  const projects = [...org.objects.keys()].filter((key) => key.startsWith("project"));
  const otherParent = random.pick(projects.filter((project) => project !== placement.parent));
  const lost = (name: string, change: Change, ...names: string[]): PlantInside => ({
    name: `a lost ${name}`,
    change: { ...change, remove: true },
    outcome: "created",
    names,
  });
  const changed = (name: string, change: Change, ...names: string[]): PlantInside => ({
    name: `a changed ${name}`,
    change,
    outcome: "changed",
    names,
  });
  return [
    lost("member of a team", { member: { group: team, user: teamMember } }, team, teamMember),
    lost("group", { group: { slug: team } }, team),
    lost("role", { role: { slug: role }, remove: true }, role),
    lost("grant", shareItem(share), share.subject, share.scope, share.content),
    lost("task", objectItem(task), "task", taskId),
    changed("role", { role: { slug: role, permissions: ["tracker.project.manage"] } }, role),
    changed("parent", objectItem(task, { parent: otherParent }), "task", taskId),
    changed("inheritance", objectItem(task, { inherits: !placement.inherits }), "task", taskId),
  ];
}

function outside(database: Database, random: Random): Plant[] {
  const id = `planted-${random.newId()}`;
  const [user, isActive] = random.pick(database.users);
  const lostId = random.pick(database.organisations).id;
  const customer = { type: "organisation", parent: "folder:tracker" } as const;
  const plants: PlantInside[] = [
    { name: "a surplus user", change: { user: { external_id: id } }, outcome: "removed", names: ["user", id] },
    {
      name: "a changed user",
      change: { user: { external_id: user, active: !isActive } },
      outcome: "changed",
      names: ["user", user],
    },
    {
      name: "a surplus customer",
      change: { customer: { ...customer, external_id: id } },
      outcome: "removed",
      names: ["customer", id],
    },
    {
      name: "a lost customer",
      change: { customer: { ...customer, external_id: lostId }, remove: true },
      outcome: "created",
      names: ["customer", lostId],
    },
  ];
  return plants.map((plant) => ({ ...plant, isInside: false }));
}
