/** The options of a client. */
export interface CharterOptions {
  /** The server's address, without `/api/v1`. `undefined` is an error, so a variable can be passed as it is. */
  url: string | undefined;
  /** The integration's token. `undefined` is an error too. */
  token: string | undefined;
  /** The limit of one attempt, including the response's body. The default is 5,000. */
  timeoutMs?: number;
  /** The attempts after the first. The default is 3. */
  retries?: number;
  /** The longest pause before an attempt. The default is 5,000. */
  maxWaitMs?: number;
  /** Whether to accept answers of a server that has lost its database. The default is false. */
  allowStale?: boolean;
  /** Sends the requests in place of the global `fetch`, for example with another authority or without a proxy. */
  fetch?: typeof fetch;
}

/** The method of a request. */
export type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

/** An object as `type:id`, such as `doc:42`. */
export type ObjectKey<Type extends string = string> = `${Type}:${string}`;

/** A folder as `folder:id`. */
export type FolderKey = ObjectKey<"folder">;

/** Whom a grant is for. */
export type Subject = `user:${string}` | `group:${string}`;

/** What roles, grants and questions can name: the application's permissions, and some of Charter's own. */
export type Grantable<Permission extends string> =
  | Permission
  | `core.grant.${"manage" | "read"}`
  | "core.decision.read"
  | `core.object.${"move" | "transfer"}`
  | `core.folder.${"create" | "read" | "manage"}`
  | `core.group.${"create" | "read" | "edit" | "manage" | "delete"}`
  | `core.role.${"create" | "read" | "edit" | "delete"}`;

/** What a grant gives: a role, or single permissions. */
export type Access<Permission extends string = string> =
  { role: string; permissions?: never } | { permissions: readonly Grantable<Permission>[]; role?: never };

/**
 * What a check says about its object's row. With a `parent`, Charter need not know the object. Take both from the
 * stored row, and never from a request. A `parent` needs `private`, which says whether your table marks the row as
 * having nothing from above. Pass `false` if the table has no such column. `null` counts as `false`.
 */
export type RowOfCheck<Type extends string = string> =
  { parent?: undefined; private?: undefined } | { parent?: ObjectKey<Type> | undefined; private: boolean | null };

/** One question of `canEach`. */
export type Check<Permission extends string = string, Type extends string = string> = RowOfCheck<Type> & {
  permission: Permission;
  object: ObjectKey<Type>;
};

/** An object as it should be. An absent member stays as it is. */
export interface ObjectItem<Type extends string = string> {
  type: Type | "folder";
  external_id: string;
  name?: string;
  parent?: ObjectKey<Type | "folder">;
  owner?: string;
  inherits?: boolean;
  /** Makes a container a home, for good. */
  home?: true;
}

/** A grant as it should be. */
export type GrantItem<Permission extends string = string, Type extends string = string> = Access<Permission> & {
  subject: Subject;
  scope: ObjectKey<Type | "folder">;
  effect?: "allow" | "deny";
  not_before?: Date | string;
  expires_at?: Date | string;
  affects?: "all" | "self_only" | "children_only" | "direct_children_only" | "self_and_direct_children";
  child_types?: "all" | "containers" | "objects";
};

/** A limit that no grant overrides, known by its scope and slug. It replaces all terms of that ceiling. */
interface CeilingItem<Permission extends string, Type extends string> {
  slug: string;
  scope: ObjectKey<Type | "folder">;
  /** Without the list, it caps all permissions. */
  permissions?: readonly (Permission | `core.${string}`)[];
  /** The groups whose members it binds. Without the list, it binds everyone. */
  binds?: readonly string[];
  /** The groups whose members it does not cap. */
  excepts?: readonly string[];
}

/** A customer: a container that is a home, its group `members`, and a ceiling that keeps everyone else out. */
export interface CustomerItem<Type extends string = string> {
  /** The default is `folder`. */
  type?: Type | "folder";
  external_id: string;
  /** It is required, except with `remove`. */
  parent?: ObjectKey<Type | "folder">;
  name?: string;
  /** The first member of a new customer, who gets `role` on it. A comparison can't have the two. */
  administrator?: string;
  role?: string;
  /** Whether no change for a user may take away the last permanent holder of `core.grant.manage`. */
  keep_administrator?: boolean;
}

/** Something that should exist or, with `remove`, should not. Its members are spelled as in the API. */
export type Change<Permission extends string = string, Type extends string = string> = { remove?: boolean } & (
  | {
      user: {
        external_id: string;
        username?: string;
        display_name?: string;
        active?: boolean;
        /** With `remove`: what becomes of the objects that the user owns. */
        objects?: "delete" | `user:${string}`;
        /** With `remove`: whether the user is erased now, and not in 30 days. */
        erase?: boolean;
      };
    }
  | { group: { slug: string; name?: string; members?: readonly string[] } }
  | { member: { group: string; user: string } }
  | { member: { customer: ObjectKey<Type | "folder">; user: string; heir?: string } }
  | { customer: CustomerItem<Type> }
  | { object: ObjectItem<Type> }
  | { grant: GrantItem<Permission, Type> }
  | { access: { subject: Subject; scope: ObjectKey<Type | "folder">; role?: string; expires_at?: Date | string } }
  | { ceiling: CeilingItem<Permission, Type> }
  | { leaver: { home: ObjectKey<Type | "folder">; user: string; heir: string } }
  | {
      role: {
        slug: string;
        permissions: readonly (Grantable<Permission> | `${string}.*`)[];
        name?: string;
        revision?: number;
      };
    }
  | { role: { slug: string }; remove: true }
);

/** What became of a change. */
export interface ChangeResult {
  /** `repeated` if an earlier attempt made the change, and its response was lost. */
  outcome: "created" | "changed" | "removed" | "unchanged" | "repeated";
  /** Charter's id of the user, group, object or grant, if the response has it. */
  id: string | undefined;
  /** The members that differed. */
  changed: string[];
  /** A customer's member is removed, but their clean-up is not done. Send the item again as the application. */
  unfinished?: boolean;
  /** False if the item asked for an active user, and another caller's suspension or deletion of that user stays. */
  active?: boolean;
  /** What a `leaver` still has in the home, because the user who is acted for could not take it. */
  leftBehind?: LeftBehind;
}

/** How much a user who was removed from a home still has there. */
export interface LeftBehind {
  objects: number;
  grants: number;
  groups: number;
  eligibilities: number;
}

/** A grant, spelled as in the API. It has the further members that the API document lists. */
export interface Grant {
  id: string;
  subject: {
    user?: { id: string; external_id?: string; username?: string; display_name?: string };
    group?: { id: string; slug: string; name: string };
  };
  role?: { id: string; slug: string; name: string };
  permissions?: string[];
  effect: "allow" | "deny";
  not_before?: string;
  expires_at?: string;
  /** Whether it applies now. */
  active: boolean;
  /** Whether it is the owner's, which can't be revoked. */
  owner_grant: boolean;
}

/** A member of a group, spelled as in the API. */
export interface Member {
  id: string;
  external_id?: string;
  username?: string;
  display_name?: string;
}

/** A user of the integration, spelled as in the API. */
export interface User extends Member {
  status: "active" | "suspended" | "awaiting_deletion" | "erased";
}

/** A group of the integration. Its slug has the integration's name in front. */
export interface Group {
  id: string;
  slug: string;
  name: string;
  /** The number of its members. */
  members: number;
}

/** A role of the integration. Its slug has the integration's name in front. */
export interface Role {
  id: string;
  slug: string;
  name: string;
  permissions: string[];
}

/** How long requested access lasts, and why it is asked for or granted. */
export interface RequestTerms {
  /** A whole number above 0. It counts from the answer on. */
  seconds?: number | undefined;
  /** It stays in Charter's log as plain text. */
  reason?: string | undefined;
}

/** The caller's own requests, or those that wait for an answer that the caller can give. */
export type RequestView = "own" | "to_answer";

/** A user. The names that the caller may not read are `undefined`. */
export interface UserRef {
  id: string;
  externalId: string | undefined;
  username: string | undefined;
  displayName: string | undefined;
}

/** The yes or the no to an access request. */
export interface RequestAnswer {
  by: UserRef;
  at: Date;
  reason: string;
  /** The id of the grant, after a yes. */
  grant: string | undefined;
  /** Whether that grant still exists and has not expired. */
  grantActive: boolean;
  /** When that grant ends, while it exists. */
  expiresAt: Date | undefined;
}

/** A user's request for a grant on an object. */
export interface AccessRequest {
  id: string;
  state: "pending" | "granted" | "declined" | "withdrawn" | "lapsed";
  /** The requester. */
  user: UserRef;
  /** The object as the requester named it. */
  reference: string;
  /** `undefined` if it does not exist, or the caller may not see it. */
  object: { id: string; type: string; externalId: string; name: string } | undefined;
  owner: UserRef | undefined;
  /** Whether the requester could not see the object. They are then told only of a yes. */
  hidden: boolean;
  role: { id: string; slug: string; name: string } | undefined;
  /** Those of a role are listed while the request is pending. */
  permissions: { key: string; description: string }[];
  /** How long the grant is to last, or `undefined` for no end. */
  seconds: number | undefined;
  reason: string;
  openedAt: Date;
  /** When it lapses without an answer. */
  lapsesAt: Date;
  lapseCause: string | undefined;
  answer: RequestAnswer | undefined;
  /** Whether it is pending, and the caller could grant it. */
  canAnswer: boolean;
}

/** What `createCustomer` needs. The administrator is an existing user, who gets the role on the customer's home. */
export interface NewCustomer<Type extends string = "folder"> {
  parent: ObjectKey<Type | "folder">;
  administrator: string;
  role: string;
  name?: string;
  /** Whether no change for a user may take away the last permanent holder of `core.grant.manage`. */
  keepAdministrator?: boolean;
}

/** A customer, spelled as in the API. */
export interface Customer {
  id: string;
  type: string;
  external_id: string;
  name: string;
  keep_administrator: boolean;
}

/** An object, spelled as in the API. It has the further members that the API document lists. */
export interface RegisteredObject {
  id: string;
  type: string;
  external_id: string;
  name: string;
  /** Null if the caller can't see the container. */
  parent?: { id: string; type: string; external_id: string; name: string } | null;
  owner?: Member | null;
  inherits: boolean;
}

/** What a customer has. `objects` includes their own container, so it is 0 only if there is no such customer. */
export interface CustomerContent {
  objects: number;
  groups: number;
  roles: number;
}

/** A change, spelled as in the API. It has the further members that the API document lists. */
export interface HistoryEntry {
  type: string;
  recorded_at: string;
  actor: { kind: string; user?: Member };
  user?: Member;
  group?: { name?: string };
  role?: { name?: string };
  object?: { name?: string };
}
