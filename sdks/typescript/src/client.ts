import {
  fileText,
  headerValue,
  nonEmpty,
  objectKey,
  oneOf,
  optionalObjectKey,
  pathSegment,
  splitObject,
  timestamp,
  wholeNumber,
} from "./arguments.js";
import type { Catalog, CatalogResult } from "./catalog-types.js";
import * as customers from "./customers.js";
import { ConflictError, denied, invalidArgument, NotFoundError } from "./errors.js";
import type { FeedOptions, FeedPage } from "./feed-types.js";
import { follow } from "./feed.js";
import type { Filter } from "./filter.js";
import {
  type Page,
  readAccessRequest,
  readAccessRequests,
  readAllowed,
  readAllowedUsers,
  readCatalog,
  readCatalogResult,
  readFilter,
  readGrants,
  readHistory,
  readId,
  readRemoval,
  readResources,
  readResults,
  type Removal,
} from "./responses.js";
import { type Call, Transport } from "./transport.js";
import type {
  Access,
  AccessRequest,
  Change,
  ChangeResult,
  CharterOptions,
  Check,
  CustomerContent,
  Grant,
  Grantable,
  Group,
  HistoryEntry,
  Member,
  NewCustomer,
  ObjectKey,
  RequestTerms,
  RequestView,
  Role,
  Subject,
  User,
} from "./types.js";

const BATCH_CHECKS_MAX = 1000;
const PAGE_ROWS = 500;
const REVISION_MAX = 2 ** 32 - 1;
const REQUEST_VIEWS: readonly RequestView[] = ["own", "to_answer"];

/** What `actingFor` and `withCustomerType` pass to the constructor in place of options. */
class Delegation {
  constructor(
    readonly transport: Transport,
    readonly user: string | undefined,
    readonly customerType: string,
  ) {}
}

/**
 * A client for an integration. Make one, and share it. With the types that `charter catalog types` prints as its
 * parameters, a mistyped key does not compile.
 */
export class Charter<Permission extends string = string, Type extends string = string> {
  readonly #transport: Transport;
  readonly #actingFor: string | undefined;
  readonly #customerType: string;

  constructor(options: CharterOptions);
  /** @internal */
  // eslint-disable-next-line @typescript-eslint/unified-signatures -- only the first signature is published
  constructor(delegation: Delegation);
  constructor(from: CharterOptions | Delegation) {
    this.#transport = from instanceof Delegation ? from.transport : new Transport(from);
    this.#actingFor = from instanceof Delegation ? from.user : undefined;
    this.#customerType = from instanceof Delegation ? from.customerType : "folder";
  }

  /** Returns a client whose changes are this user's, so that Charter's guards judge them. */
  actingFor(user: string): Charter<Permission, Type> {
    return new Charter(new Delegation(this.#transport, headerValue("user", user), this.#customerType));
  }

  /** Returns a client whose customers are containers of this type, such as `organisation`, instead of folders. */
  withCustomerType(type: Type | "folder"): Charter<Permission, Type> {
    if (nonEmpty("type", type).includes(":")) throw invalidArgument("type", "must be the name of a container type");
    return new Charter(new Delegation(this.#transport, this.#actingFor, type));
  }

  /** The highest policy version that this client has seen. No server answers it from an earlier one. */
  get version(): number {
    return this.#transport.version;
  }

  /** Makes this client see all that another has seen, given that one's `version`. */
  observe(version: number): void {
    this.#transport.observe(version);
  }

  /** Whether the user has the permission on the object. **Await it**: a promise is truthy. An outage rejects. */
  async can(
    user: string,
    permission: Grantable<Permission>,
    object: ObjectKey<Type | "folder">,
    options: Pick<Check<Permission, Type | "folder">, "parent"> = {},
  ): Promise<boolean> {
    const [allowed] = await this.canEach(user, [{ permission, object, parent: options.parent }]);
    return allowed === true;
  }

  /** Rejects with a `DeniedError` unless the user has the permission on the object. **Await it.** */
  async require(
    user: string,
    permission: Grantable<Permission>,
    object: ObjectKey<Type | "folder">,
    options: Pick<Check<Permission, Type | "folder">, "parent"> = {},
  ): Promise<void> {
    if (await this.can(user, permission, object, options)) return;
    throw denied(permission);
  }

  /** Answers each check, in their order. Each 1,000 are one request, at one policy version. */
  async canEach(user: string, checks: readonly Check<Grantable<Permission>, Type | "folder">[]): Promise<boolean[]> {
    nonEmpty("user", user);
    const items = checks.map((check) => ({
      permission: check.permission,
      object: objectKey("object", check.object),
      parent: optionalObjectKey("parent", check.parent),
    }));
    const answers: boolean[] = [];
    for (let start = 0; start < items.length; start += BATCH_CHECKS_MAX) {
      const batch = items.slice(start, start + BATCH_CHECKS_MAX);
      const body = { user, checks: batch, deny_unknown_objects: true };
      answers.push(...(await this.#ask("check/batch/short", body, (answer) => readAllowed(answer, batch.length))));
    }
    return answers;
  }

  /**
   * Returns the condition that selects the objects of a type on which the user has the permission. `parentTypes` has
   * the types of container that your table has columns for. It is needed once the catalog has container types.
   */
  async filter(
    user: string,
    permission: Grantable<Permission>,
    type: Type | "folder",
    options: { within?: ObjectKey<Type | "folder">; parentTypes?: readonly (Type | "folder")[] | undefined } = {},
  ): Promise<Filter> {
    const { parentTypes } = options;
    const within = optionalObjectKey("within", options.within);
    const body = { user: nonEmpty("user", user), permission, type, within, parent_types: parentTypes };
    return await this.#ask("filter", body, (answer) => readFilter(answer, parentTypes));
  }

  /** Yields who gains and loses the permission, after the cursor. It waits for more, and reconnects. */
  feed(permission: Grantable<Permission>, options: FeedOptions<Type | "folder"> = {}): AsyncGenerator<FeedPage, void> {
    return follow(this.#transport, permission, options);
  }

  /** Creates an object in a container. A user who is acted for owns it, or gets `role` instead. */
  async create(
    object: ObjectKey<Type | "folder">,
    options: { parent: ObjectKey<Type | "folder">; name?: string; role?: string },
  ): Promise<void> {
    const { type, id } = splitObject("object", object);
    const body = {
      type,
      external_id: id,
      parent: objectKey("parent", options.parent),
      name: options.name,
      creator_role: options.role,
    };
    await this.#change({ method: "POST", path: "objects", body, read: readId });
  }

  /** Moves an object to another container. */
  async move(object: ObjectKey<Type | "folder">, parent: ObjectKey<Type | "folder">): Promise<void> {
    const { type, id } = splitObject("object", object);
    const path = `objects/${pathSegment("object", type)}/${pathSegment("object", id)}/move`;
    const body = { parent: objectKey("parent", parent) };
    await this.#change({ method: "POST", path, body, overwrites: true, read: readId });
  }

  /** Deletes an object with its grants. */
  async delete(object: ObjectKey<Type | "folder">): Promise<void> {
    const { type, id } = splitObject("object", object);
    await this.#apply([{ object: { type, external_id: id }, remove: true }]);
  }

  /** Gives a subject a role or permissions on an object. If it has that grant already, only the end changes. */
  async share(
    object: ObjectKey<Type | "folder">,
    subject: Subject,
    access: Access<Permission> & { expiresAt?: Date | undefined },
  ): Promise<void> {
    const expiresAt = access.expiresAt === undefined ? undefined : timestamp("expiresAt", access.expiresAt);
    await this.#apply([{ grant: { ...grantOf(object, subject, access), expires_at: expiresAt } }]);
  }

  /** Revokes the grant with exactly this role or these permissions, if it exists. */
  async unshare(object: ObjectKey<Type | "folder">, subject: Subject, access: Access<Permission>): Promise<void> {
    await this.#apply([{ grant: grantOf(object, subject, access), remove: true }]);
  }

  /** Makes a role the only thing that is allowed to a subject on the object itself. An owner stays the owner. */
  async setRole(
    object: ObjectKey<Type | "folder">,
    subject: Subject,
    role: string,
    options: { expiresAt?: Date | undefined } = {},
  ): Promise<void> {
    const expiresAt = options.expiresAt === undefined ? undefined : timestamp("expiresAt", options.expiresAt);
    await this.#apply([{ access: { subject, scope: objectKey("object", object), role, expires_at: expiresAt } }]);
  }

  /** Revokes all that is allowed to a subject on the object itself. This is also how a user leaves a share. */
  async removeAccess(object: ObjectKey<Type | "folder">, subject: Subject): Promise<void> {
    await this.#apply([{ access: { subject, scope: objectKey("object", object) }, remove: true }]);
  }

  /** States 1 to 1,000 things that should hold. All of them are made so, or none. */
  async apply(
    changes: readonly Change<Permission, Type>[],
    options: { dryRun?: boolean } = {},
  ): Promise<ChangeResult[]> {
    return await this.#apply(changes, options.dryRun);
  }

  /**
   * Applies the application's types, permissions and roles, given the content of its YAML or JSON file, or the file's
   * members. A file with an older revision changes nothing.
   */
  async applyCatalog(file: string | Uint8Array | Catalog, options: { dryRun?: boolean } = {}): Promise<CatalogResult> {
    const path = options.dryRun ? "catalog?dry_run=true" : "catalog";
    return await this.#change({
      method: "POST",
      path,
      body: { file: fileText("file", file) },
      read: readCatalogResult,
    });
  }

  /** Returns the application's catalog file as Charter has it. */
  async catalog(namespace: string): Promise<Catalog> {
    return await this.#get(`catalog/${pathSegment("namespace", namespace)}`, readCatalog);
  }

  /**
   * Makes a role for objects have exactly these permissions, and creates it if need be. With a `revision`, it does
   * nothing once the application has stated a higher revision.
   */
  async putRole(
    slug: string,
    permissions: readonly (Grantable<Permission> | `${string}.*`)[],
    options: { revision?: number | undefined } = {},
  ): Promise<void> {
    const { revision } = options;
    const query = revision === undefined ? "" : `?revision=${wholeNumber("revision", revision, 0, REVISION_MAX)}`;
    try {
      await this.#createOrEditRole(slug, permissions, query);
    } catch (error) {
      if (!(error instanceof ConflictError && error.code === "stale" && error.field === "revision")) throw error;
    }
  }

  /** Denies a user everything, until they are restored. They keep their objects, shares and groups. */
  async suspendUser(user: string): Promise<void> {
    await this.#change({ method: "POST", path: `users/${pathSegment("user", user)}/suspend`, read: readId });
  }

  /** Ends the suspension of a user. */
  async restoreUser(user: string): Promise<void> {
    await this.#change({ method: "POST", path: `users/${pathSegment("user", user)}/reactivate`, read: readId });
  }

  /** Erases a user for good. Their objects go to the heir or, without one, are deleted. */
  async deleteUser(externalId: string, options: { heir?: string } = {}): Promise<void> {
    // An heir that is `undefined` by mistake must not delete the objects.
    const objects = "heir" in options ? `user:${nonEmpty("heir", options.heir)}` : "delete";
    const user = { external_id: nonEmpty("externalId", externalId), objects, erase: true };
    await this.#apply([{ user, remove: true }]);
  }

  /** Iterates over the users that the integration has created, with `for await`. */
  async *users(): AsyncGenerator<User, void> {
    yield* this.#rows("users", {}, readResources<User>);
  }

  /** Iterates over the integration's own groups, or those of a customer, with `for await`. */
  async *groups(customer?: string): AsyncGenerator<Group, void> {
    yield* this.#rows("groups", this.#homeQuery(customer), readResources<Group>);
  }

  /** Iterates over the integration's own roles, or those of a customer, with `for await`. */
  async *roles(customer?: string): AsyncGenerator<Role, void> {
    yield* this.#rows("roles", this.#homeQuery(customer), readResources<Role>);
  }

  /** Iterates over the members of a group, with `for await`. */
  async *members(group: string): AsyncGenerator<Member, void> {
    yield* this.#rows(`groups/${pathSegment("group", group)}/members`, {}, readResources<Member>);
  }

  /** Iterates over the grants on an object, with `for await`. */
  async *grants(object: ObjectKey<Type | "folder">): AsyncGenerator<Grant, void> {
    yield* this.#rows("grants", { scope: objectKey("object", object) }, readGrants);
  }

  /**
   * Makes the customer a home that only its group `members` can enter. A new customer also gets their first
   * administrator. It is safe to repeat.
   */
  async createCustomer(key: string, customer: NewCustomer<Type>): Promise<void> {
    const changes = customers.structure(this.#home(key), customer);
    const isNew = (await this.#apply(changes, true)).at(-1)?.outcome === "created";
    await this.#apply(isNew ? [...changes, ...customers.firstAdministrator(this.#home(key), customer)] : changes);
  }

  /** Ends a user's access to a customer. Then the application revokes their shares, and transfers their objects. */
  async removeMember(customer: string, user: string, options: { heir: string }): Promise<void> {
    const leaver = { home: this.#home(customer), user, heir: nonEmpty("heir", options.heir) };
    await this.#apply([{ ...customers.membership(leaver.home, user), remove: true }]);
    await new Charter(new Delegation(this.#transport, undefined, this.#customerType)).#apply([{ leaver }]);
  }

  /** Deletes a customer with their objects, groups and roles, and counts those. After an error, call it again. */
  async removeCustomer(key: string, options: { dryRun?: boolean } = {}): Promise<CustomerContent> {
    const first = await this.#nextRemoval(key);
    let step = first;
    while (step.changes.length > 0 && options.dryRun !== true) {
      await this.#apply(step.changes);
      step = step.more ? await this.#nextRemoval(key) : customers.NOTHING_TO_REMOVE;
    }
    return { ...first.content };
  }

  /** Iterates over the changes in a customer's home that the caller may see, newest first, with `for await`. */
  async *history(customer: string): AsyncGenerator<HistoryEntry, void> {
    yield* this.#rows(`${customers.pathOf(this.#home(customer))}/history`, {}, readHistory);
  }

  /** Iterates over the users with the permission on the object. A customer's user gets none of Charter's staff. */
  async *whoCan(
    permission: Grantable<Permission>,
    object: ObjectKey<Type | "folder">,
  ): AsyncGenerator<{ user: Member }, void> {
    const call = { method: "POST", path: "who-can", kind: "question", actingFor: this.#actingFor } as const;
    let cursor: string | undefined;
    do {
      const body = { permission, object: objectKey("object", object), limit: PAGE_ROWS, cursor };
      const page = await this.#transport.send({ ...call, body, read: readAllowedUsers });
      yield* page.items;
      cursor = page.next;
    } while (cursor !== undefined);
  }

  /** Asks for a grant to the user who is acted for, who need not see the object. Without `seconds` it has no end. */
  async requestAccess(
    object: ObjectKey<Type | "folder">,
    access: Access<Permission> & RequestTerms,
  ): Promise<AccessRequest> {
    const body = { object: objectKey("object", object), ...roleOrPermissions(access), ...termsOf(access) };
    return await this.#change({ method: "POST", path: "access-requests", body, read: readAccessRequest });
  }

  /** Returns an access request. */
  async accessRequest(id: string): Promise<AccessRequest> {
    return await this.#get(requestPath(id), readAccessRequest);
  }

  /** Iterates over the access requests that the caller sees, newest first, with `for await`. */
  async *accessRequests(view?: RequestView): AsyncGenerator<AccessRequest, void> {
    const query = view === undefined ? {} : { view: oneOf("view", view, REQUEST_VIEWS) };
    yield* this.#rows("access-requests", query, readAccessRequests);
  }

  /** Issues the grant that a request asks for, for at most `seconds`. It is refused as `share` would be. */
  async grantRequest(id: string, terms: RequestTerms = {}): Promise<AccessRequest> {
    return await this.#endRequest(id, "grant", termsOf(terms));
  }

  /** Answers a request with a no. A requester who can't see the object is not told. */
  async declineRequest(id: string, reason: string): Promise<AccessRequest> {
    return await this.#endRequest(id, "decline", { reason: nonEmpty("reason", reason) });
  }

  /** Withdraws a pending request of the user who is acted for. */
  async withdrawRequest(id: string): Promise<AccessRequest> {
    return await this.#endRequest(id, "withdraw", {});
  }

  #home(customer: string): string {
    pathSegment("customer", customer);
    return `${this.#customerType}:${customer}`;
  }

  #homeQuery(customer: string | undefined): Record<string, string> {
    return customer === undefined ? {} : { home: this.#home(customer) };
  }

  async #nextRemoval(key: string): Promise<Removal> {
    try {
      return await this.#get(`${customers.pathOf(this.#home(key))}/removal`, readRemoval);
    } catch (error) {
      // An earlier release of Charter lacks the route, which must not read as a customer who is gone.
      if (error instanceof NotFoundError && error.resource === "object") return customers.NOTHING_TO_REMOVE;
      throw error;
    }
  }

  async #createOrEditRole(slug: string, permissions: readonly string[], query: string): Promise<void> {
    const path = `roles/${pathSegment("slug", slug)}${query}`;
    try {
      const body = { slug, scope: "object", permissions };
      await this.#change({ method: "POST", path: `roles${query}`, body, read: readId });
    } catch (error) {
      if (!(error instanceof ConflictError && error.code === "name_taken")) throw error;
      await this.#change({ method: "PATCH", path, body: { permissions }, overwrites: true, read: readId });
    }
  }

  #endRequest(id: string, action: "grant" | "decline" | "withdraw", body: RequestTerms): Promise<AccessRequest> {
    return this.#change({ method: "POST", path: `${requestPath(id)}/${action}`, body, read: readAccessRequest });
  }

  async *#rows<Row>(
    route: string,
    parameters: Record<string, string>,
    read: (body: unknown) => Page<Row>,
  ): AsyncGenerator<Row, void> {
    const query = new URLSearchParams({ ...parameters, limit: String(PAGE_ROWS) });
    for (;;) {
      const page = await this.#get(`${route}?${query.toString()}`, read);
      yield* page.items;
      if (page.next === undefined) return;
      query.set("cursor", page.next);
    }
  }

  #get<Answer>(path: string, read: (body: unknown) => Answer): Promise<Answer> {
    return this.#transport.send({ method: "GET", path, kind: "question", actingFor: this.#actingFor, read });
  }

  #ask<Answer>(path: string, body: unknown, read: (body: unknown) => Answer): Promise<Answer> {
    return this.#transport.send({ method: "POST", path, kind: "question", body, read });
  }

  #change<Answer>(call: Omit<Call<Answer>, "kind" | "actingFor">): Promise<Answer> {
    return this.#transport.send({ ...call, kind: "change", actingFor: this.#actingFor });
  }

  #apply(changes: readonly unknown[], dryRun?: boolean): Promise<ChangeResult[]> {
    const body = { changes, dry_run: dryRun };
    const count = changes.length;
    return this.#change({ method: "POST", path: "changes", body, read: (answer) => readResults(answer, count) });
  }
}

function roleOrPermissions(access: Access): Record<keyof Access, unknown> {
  const { role, permissions } = access;
  if ((role === undefined) === (permissions === undefined)) {
    throw invalidArgument("access", "must have either `role` or `permissions`");
  }
  return { role, permissions };
}

function grantOf(object: string, subject: string, access: Access) {
  return { ...roleOrPermissions(access), scope: objectKey("object", object), subject };
}

function termsOf(terms: RequestTerms): RequestTerms {
  // JSON has null for `NaN`, which Charter would take for access without an end.
  if (terms.seconds !== undefined) wholeNumber("seconds", terms.seconds, 1, Number.MAX_SAFE_INTEGER);
  return { seconds: terms.seconds, reason: terms.reason };
}

function requestPath(id: string): string {
  return `access-requests/${pathSegment("id", id)}`;
}
