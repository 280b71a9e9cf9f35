// The customer on which one rule of a product is tried, with the assertions that the rules share.

import assert from "node:assert/strict";
import type { Change, Charter, HistoryEntry, ObjectKey, Subject } from "../../src/index.js";
import { collect } from "../world.js";

export const READ = "app.item.read";
export const COMMENT = "app.item.comment";
export const EDIT = "app.item.edit";
export const MANAGE = "app.item.manage";
export const PUSH = "app.space.push";
export const SHARE = "core.grant.manage";

/** A change that the product guards by a check of its own. */
export interface GuardedChange {
  user: string;
  permission: string;
  /** The object on which the user has the permission. */
  object: ObjectKey;
  /** An object of the same type, on which the user lacks the permission. */
  sibling: ObjectKey;
  /** A user who lacks the permission on `object`. */
  userWithoutRight: string;
  changesFor: (object: ObjectKey) => Change[];
}

export const idOf = (object: ObjectKey) => object.slice(object.indexOf(":") + 1);

/**
 * Ann administers the organisation, and Bob and Cat are its staff. Only Bob is in its team, and the user Out is no
 * member. It has two spaces with an item each.
 */
export class Organisation {
  readonly home: ObjectKey;
  readonly space: ObjectKey;
  readonly otherSpace: ObjectKey;
  readonly item: ObjectKey;
  readonly otherItem: ObjectKey;
  /** An item that does not exist yet. */
  readonly newItem: ObjectKey;
  readonly staff: Subject;
  readonly team: Subject;
  /** The number of changes that the history has shown under the right user's name. */
  changesByUsers = 0;

  constructor(
    readonly application: Charter,
    readonly key: string,
  ) {
    this.home = `org:${key}`;
    this.space = `space:${key}`;
    this.otherSpace = `space:${key}-other`;
    this.item = `item:${key}`;
    this.otherItem = `item:${key}-other`;
    this.newItem = `item:${key}-new`;
    this.staff = `group:${this.home}/staff`;
    this.team = `group:${this.home}/team`;
  }

  async create(): Promise<void> {
    const customer = { parent: "folder:app", administrator: "ann", role: "admin", keepAdministrator: true } as const;
    await this.application.createCustomer(this.key, customer);
    const staffPermissions = ["app.team.read", "core.group.read", "core.role.read"];
    await this.application.apply([
      { member: { customer: this.home, user: "bob" } },
      { member: { customer: this.home, user: "cat" } },
      { group: { slug: `${this.home}/staff`, members: ["bob", "cat"] } },
      { group: { slug: `${this.home}/team`, members: ["bob"] } },
      { grant: { subject: this.staff, scope: this.home, permissions: staffPermissions } },
      { object: { type: "space", external_id: idOf(this.space), parent: this.home } },
      { object: { type: "space", external_id: idOf(this.otherSpace), parent: this.home } },
      { object: { type: "item", external_id: idOf(this.item), parent: this.space } },
      { object: { type: "item", external_id: idOf(this.otherItem), parent: this.otherSpace } },
    ]);
  }

  /** Makes a change for a user, and asserts that each of its entries in the history has that user as the actor. */
  async as(user: string, change: (client: Charter) => Promise<unknown>): Promise<HistoryEntry[]> {
    const before = await this.#history();
    await change(this.application.actingFor(user));
    const after = await this.#history();
    const entries = after.slice(0, after.length - before.length);
    const actors = new Set(entries.map((entry) => entry.actor.user?.external_id));
    assert.deepEqual([...actors], [user]);
    this.changesByUsers++;
    return entries;
  }

  async share(user: string, object: ObjectKey, subject: Subject, role: string): Promise<void> {
    await this.as(user, (client) => client.share(object, subject, { role }));
  }

  /** Asserts that a user's change is refused with the code, and leaves nothing in the history. */
  async refuses(user: string, code: string, change: (client: Charter) => Promise<unknown>): Promise<void> {
    const before = await this.#history();
    await assert.rejects(change(this.application.actingFor(user)), { code });
    assert.deepEqual(await this.#history(), before);
  }

  /** Asserts that the check refuses another user and a sibling object, and then makes the change. */
  async guarded(change: GuardedChange): Promise<void> {
    const changeOf = (object: ObjectKey) => (client: Charter) =>
      client.applyGuarded(change.permission, object, change.changesFor(object));
    const refuses = async (user: string, object: ObjectKey) => {
      const readPermission = `app.${object.slice(0, object.indexOf(":"))}.read`;
      const seesObject = await this.application.can(user, readPermission, object);
      await this.refuses(user, seesObject ? "forbidden" : "not_found", changeOf(object));
      // The application may make the same change, so only the check has refused it.
      await this.application.apply(change.changesFor(object), { dryRun: true });
    };
    await refuses(change.userWithoutRight, change.object);
    await refuses(change.user, change.sibling);

    const entries = await this.as(change.user, changeOf(change.object));
    assert.equal(entries.filter((entry) => entry.type === "integration.checked").length, 1);
  }

  async allows(user: string, permission: string, object: ObjectKey): Promise<void> {
    assert.equal(await this.application.can(user, permission, object), true, `${user} ${permission} ${object}`);
  }

  async denies(user: string, permission: string, object: ObjectKey): Promise<void> {
    assert.equal(await this.application.can(user, permission, object), false, `${user} ${permission} ${object}`);
  }

  #history(): Promise<HistoryEntry[]> {
    return collect(this.application.history(this.key));
  }
}
