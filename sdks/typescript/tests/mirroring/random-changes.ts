// Changes the database at random. The same seed gives the same changes.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import type { ObjectKey, Subject } from "../../src/index.js";
import { type Database, type Organisation, PERMISSIONS, type Share } from "./model.js";

const USERS = 8;
const ORGANISATIONS = 3;
const TEAMS = 2;
const ROLES = 2;
const PROJECTS = 3;
const TASKS = 5;
const SHARES = 10;

export class Random {
  #draws = 0;

  constructor(readonly seed: number) {}

  /** Returns a number that no earlier call has returned. */
  newId(): string {
    return String(++this.#draws);
  }

  chance(probability: number): boolean {
    return this.#fraction() < probability;
  }

  pick<Value>(values: Iterable<Value>): Value {
    const list = [...values];
    const value = list[Math.floor(this.#fraction() * list.length)];
    assert.ok(value !== undefined, "there is nothing to pick");
    return value;
  }

  /** Returns at least one of the values. */
  some<Value>(values: readonly Value[]): Value[] {
    const certain = this.pick(values);
    return values.filter((value) => value === certain || this.chance(0.5));
  }

  #fraction(): number {
    return createHash("sha256").update(`${this.seed} ${++this.#draws}`).digest().readUInt32BE() / 2 ** 32;
  }
}

/** Deletes and changes some things of each kind, and then adds new things until each kind has its number again. */
export function changeAtRandom(database: Database, random: Random): void {
  deleteSome(database.users, random);
  while (database.users.size < USERS) database.users.set(`u${random.newId()}`, true);
  for (const user of database.users.keys()) database.users.set(user, random.chance(0.85));

  database.organisations = database.organisations.filter(() => random.chance(0.8));
  while (database.organisations.length < ORGANISATIONS) database.organisations.push(emptyOrganisation(random.newId()));
  for (const org of database.organisations) {
    changePeople(org, [...database.users.keys()], random);
    changeObjects(org, random);
    changeShares(org, random);
  }
}

function emptyOrganisation(id: string): Organisation {
  const home: ObjectKey = `organisation:${id}`;
  return { id, home, members: [], teams: new Map(), roles: new Map(), objects: new Map(), shares: [] };
}

function deleteSome(things: Map<string, unknown>, random: Random): void {
  for (const key of things.keys()) if (random.chance(0.2)) things.delete(key);
}

function changePeople(org: Organisation, users: string[], random: Random): void {
  const outsider = random.pick(users);
  const candidates = users.filter((user) => user !== outsider);
  org.members = random.some(candidates);

  deleteSome(org.teams, random);
  while (org.teams.size < TEAMS) org.teams.set(`${org.home}/team-${random.newId()}`, []);
  for (const team of org.teams.keys()) org.teams.set(team, random.some(org.members));

  deleteSome(org.roles, random);
  while (org.roles.size < ROLES) org.roles.set(`${org.home}/role-${random.newId()}`, []);
  for (const role of org.roles.keys()) org.roles.set(role, random.some(PERMISSIONS));
}

function changeObjects(org: Organisation, random: Random): void {
  deleteSome(org.objects, random);
  const earlier = org.objects;
  org.objects = new Map();
  const containers = [org.home];
  for (const [type, count] of Object.entries({ project: PROJECTS, task: TASKS })) {
    const keys = [...earlier.keys()].filter((key) => key.startsWith(type));
    while (keys.length < count) keys.push(`${type}:${random.newId()}`);
    for (const key of keys) {
      const placement = earlier.get(key);
      const stays = placement !== undefined && containers.includes(placement.parent) && random.chance(0.7);
      org.objects.set(key, stays ? placement : { parent: random.pick(containers), inherits: random.chance(0.8) });
      if (type === "project") containers.push(key);
    }
  }
}

function changeShares(org: Organisation, random: Random): void {
  const users = org.members.map((user): Subject => `user:${user}`);
  const teams = [...org.teams.keys()].map((team): Subject => `group:${team}`);
  const subjects = [...users, ...teams];
  const scopes = [org.home, ...org.objects.keys()];
  const contents = [...org.roles.keys(), ...PERMISSIONS];
  const isPossible = (share: Share) =>
    subjects.includes(share.subject) && scopes.includes(share.scope) && contents.includes(share.content);

  const kept = org.shares.filter((share) => isPossible(share) && random.chance(0.8));
  const shares = new Map(kept.map((share) => [JSON.stringify(share), share]));
  while (shares.size < SHARES) {
    const effect = random.chance(0.75) ? "allow" : "deny";
    const content = random.pick(effect === "allow" ? org.roles.keys() : PERMISSIONS);
    const share: Share = { subject: random.pick(subjects), scope: random.pick(scopes), content, effect };
    shares.set(JSON.stringify(share), share);
  }
  org.shares = [...shares.values()];
}
