import {
  fileText,
  headerValue,
  nonEmpty,
  objectKey,
  oneOf,
  optionalObjectKey,
  pathSegment,
  routePath,
  splitObject,
  timestamp,
  wholeNumber,
} from "./arguments.js";
import { Caller, PAGE_ROWS } from "./caller.js";
import type { Catalog, CatalogResult } from "./catalog-types.js";
import { sendChecks, sentCheck } from "./checks.js";
import type { CompareOptions, Comparison, Items } from "./comparison-types.js";
import { compare } from "./comparison.js";
import * as customers from "./customers.js";
import { denied, invalidArgument } from "./errors.js";
import type { Effective, Explanation } from "./explanation-types.js";
import type { FeedOptions, FeedPage } from "./feed-types.js";
import { follow } from "./feed.js";
import type { Filter } from "./filter.js";
import {
  readAccessRequest,
  readAccessRequests,
  readAllowed,
  readAllowedUsers,
  readCatalog,
  readCatalogResult,
  readEffective,
  readExplanation,
  readFilter,
  readGrants,
  readHistory,
  readId,
  readResources,
} from "./responses.js";
import { Transport } from "./transport.js";
import type {
  Access,
  AccessRequest,
  Change,
  ChangeResult,
  CharterOptions,
  Check,
  Customer,
  CustomerContent,
  Grant,
  Grantable,
  Group,
  HistoryEntry,
  Member,
  Method,
  NewCustomer,
  ObjectKey,
  RegisteredObject,
  RequestTerms,
  RequestView,
  Role,
  RowOfCheck,
  Subject,
  User,
} from "./types.js";

const BATCH_CHECKS_MAX = 1000;
const REVISION_MAX = 2 ** 32 - 1;
const METHODS: readonly Method[] = ["GET", "POST", "PUT", "PATCH", "DELETE"];
const REQUEST_VIEWS: readonly RequestView[] = ["own", "to_answer"];

/** What `actingFor` and `withCustomerType` pass to the constructor in place of options. */
class Delegation {
  constructor(
    readonly caller: Caller,
    readonly customerType: string,
  ) {}
}

/**
 * A client for an integration. Make one, and share it. With the types that `charter application catalog types`
 * prints as its parameters, a mistyped key does not compile.
 */
export class Charter<Permission extends string = string, Type extends string = string> {
  readonly #caller: Caller;
  readonly #customerType: string;

  constructor(options: CharterOptions);
  /** @internal */
  // eslint-disable-next-line @typescript-eslint/unified-signatures -- only the first signature is published
  constructor(delegation: Delegation);
  constructor(from: CharterOptions | Delegation) {
    this.#caller = from instanceof Delegation ? from.caller : new Caller(new Transport(from));
    this.#customerType = from instanceof Delegation ? from.customerType : "folder";
  }

  /** Returns a client whose changes are this user's, so that Charter's guards judge them. */
  actingFor(user: string): Charter<Permission, Type> {
    const caller = new Caller(this.#caller.transport, headerValue("user", user));
    return new Charter(new Delegation(caller, this.#customerType));
  }

  /** Returns a client whose customers are containers of this type, such as `organisation`, instead of folders. */
  withCustomerType(type: Type | "folder"): Charter<Permission, Type> {
    if (nonEmpty("type", type).includes(":")) throw invalidArgument("type", "must be the name of a container type");
    return new Charter(new Delegation(this.#caller, type));
  }

  /** The highest policy version that this client has seen. No server answers it from an earlier one. */
  get version(): number {
    return this.#caller.transport.version;
  }

  /** Makes this client see all that another has seen, given that one's `version`. */
  observe(version: number): void {
    this.#caller.transport.observe(version);
  }

  /** Whether the user has the permission on the object. **Await it**: a promise is truthy. An outage rejects. */
  async can(
    user: string,
    permission: Grantable<Permission>,
    object: ObjectKey<Type | "folder">,
    options: RowOfCheck<Type | "folder"> = {},
  ): Promise<boolean> {
    // The options may be an instance of a model, whose getters a spread would lose.
    const row = { parent: options.parent, private: options.private } as RowOfCheck<Type | "folder">;
    const [allowed] = await this.canEach(user, [{ permission, object, ...row }]);
    return allowed === true;
  }

  /** Rejects with a `DeniedError` unless the user has the permission on the object. **Await it.** */
  async require(
    user: string,
    permission: Grantable<Permission>,
    object: ObjectKey<Type | "folder">,
    options: RowOfCheck<Type | "folder"> = {},
  ): Promise<void> {
    if (await this.can(user, permission, object, options)) return;
    throw denied(permission);
  }

  /** Answers each check, in their order. Each 1,000 are one request, at one policy version. */
  async canEach(user: string, checks: readonly Check<Grantable<Permission>, Type | "folder">[]): Promise<boolean[]> {
    nonEmpty("user", user);
    const items = checks.map((check) => sentCheck(check.permission, check.object, check));
    const application = this.#caller.asApplication();
    const answers: boolean[] = [];
    for (let start = 0; start < items.length; start += BATCH_CHECKS_MAX) {
      const batch = items.slice(start, start + BATCH_CHECKS_MAX);
      const allowed = await sendChecks((adapt) => {
        const body = { user, checks: batch.map(adapt), deny_unknown_objects: true };
        return application.ask("check/batch/short", body, (answer) => readAllowed(answer, batch.length));
      });
      answers.push(...allowed);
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
    return await this.#caller.asApplication().ask("filter", body, (answer) => readFilter(answer, parentTypes));
  }

  /** Says why the user has or lacks the permission. A user who is acted for learns only what they may see. */
  async explain(
    user: string,
    permission: Grantable<Permission>,
    object: ObjectKey<Type | "folder">,
    options: RowOfCheck<Type | "folder"> = {},
  ): Promise<Explanation> {
    nonEmpty("user", user);
    const check = sentCheck(permission, object, options);
    return await sendChecks((adapt) => this.#caller.ask("explain", { user, ...adapt(check) }, readExplanation));
  }

  /** Returns each permission as allowed, denied or not set for the user on the object. */
  async effective(user: string, object: ObjectKey<Type | "folder">): Promise<Effective> {
    const body = { user: nonEmpty("user", user), object: objectKey("object", object) };
    return await this.#caller.ask("effective", body, readEffective);
  }

  /** Yields who gains and loses the permission, after the cursor. It waits for more, and reconnects. */
  feed(permission: Grantable<Permission>, options: FeedOptions<Type | "folder"> = {}): AsyncGenerator<FeedPage, void> {
    return follow(this.#caller.transport, permission, options);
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
    await this.#caller.change({ method: "POST", path: "objects", body, read: readId });
  }

  /** Moves an object to another container. */
  async move(object: ObjectKey<Type | "folder">, parent: ObjectKey<Type | "folder">): Promise<void> {
    const { type, id } = splitObject("object", object);
    const path = `objects/${pathSegment("object", type)}/${pathSegment("object", id)}/move`;
    const body = { parent: objectKey("parent", parent) };
    await this.#caller.change({ method: "POST", path, body, overwrites: true, read: readId });
  }

  /** Deletes an object with its grants. */
  async delete(object: ObjectKey<Type | "folder">): Promise<void> {
    const { type, id } = splitObject("object", object);
    await this.#caller.apply([{ object: { type, external_id: id }, remove: true }]);
  }

  /** Gives a subject a role or permissions on an object. If it has that grant already, only the end changes. */
  async share(
    object: ObjectKey<Type | "folder">,
    subject: Subject,
    access: Access<Permission> & { expiresAt?: Date | undefined },
  ): Promise<void> {
    const expiresAt = access.expiresAt === undefined ? undefined : timestamp("expiresAt", access.expiresAt);
    await this.#caller.apply([{ grant: { ...grantOf(object, subject, access), expires_at: expiresAt } }]);
  }

  /**
   * Takes a role or permissions from the subject's shares, also from a share with further permissions. It rejects with
   * a `ConflictError` if one of the permissions comes from a role.
   */
  async unshare(object: ObjectKey<Type | "folder">, subject: Subject, access: Access<Permission>): Promise<void> {
    await this.#caller.apply([{ grant: grantOf(object, subject, access), remove: true }]);
  }

  /** Makes a role the only thing that is allowed to a subject on the object itself. An owner stays the owner. */
  async setRole(
    object: ObjectKey<Type | "folder">,
    subject: Subject,
    role: string,
    options: { expiresAt?: Date | undefined } = {},
  ): Promise<void> {
    const expiresAt = options.expiresAt === undefined ? undefined : timestamp("expiresAt", options.expiresAt);
    await this.#caller.apply([
      { access: { subject, scope: objectKey("object", object), role, expires_at: expiresAt } },
    ]);
  }

  /** Revokes all that is allowed to a subject on the object itself. This is also how a user leaves a share. */
  async removeAccess(object: ObjectKey<Type | "folder">, subject: Subject): Promise<void> {
    await this.#caller.apply([{ access: { subject, scope: objectKey("object", object) }, remove: true }]);
  }

  /** States 1 to 1,000 things that should hold. All of them are made so, or none. */
  async apply(
    changes: readonly Change<Permission, Type>[],
    options: { dryRun?: boolean } = {},
  ): Promise<ChangeResult[]> {
    return await this.#caller.apply(changes, { dryRun: options.dryRun });
  }

  /**
   * Makes changes with the application's authority, if the user who is acted for has the permission on the object. The
   * history names that user. **Charter does not ask whether the items concern that object**, so build them yourself.
   */
  async applyGuarded(
    permission: Grantable<Permission>,
    object: ObjectKey<Type | "folder">,
    changes: readonly Change<Permission, Type>[],
    options: { dryRun?: boolean } = {},
  ): Promise<ChangeResult[]> {
    if (this.#caller.user === undefined) throw invalidArgument("user", "is missing: call `actingFor` first");
    const check = { permission: nonEmpty("permission", permission), object: objectKey("object", object) };
    return await this.#caller.apply(changes, { check, dryRun: options.dryRun });
  }

  /**
   * Compares Charter with the items that `read` gives, as the application itself. Query your database only inside
   * `read`, because Charter protects only those changes that come after this call began.
   */
  async compare(
    read: () => Items<Permission, Type>,
    options: CompareOptions<Type> = {},
  ): Promise<Comparison<Permission, Type>> {
    return (await compare(this.#caller.asApplication(), read, options)) as Comparison<Permission, Type>;
  }

  /** Calls any other route, given its path below `/api/v1`. Returns the response's JSON, or null without content. */
  async request(method: Method, path: string, body?: unknown): Promise<unknown> {
    oneOf("method", method, METHODS);
    if (method === "GET" && body !== undefined) throw invalidArgument("body", "can't be sent with GET");
    return await this.#caller.request(method, routePath("path", path), body);
  }

  /**
   * Applies the application's types, permissions and roles, given the content of its YAML or JSON file, or the file's
   * members. A file with an older revision changes nothing.
   */
  async applyCatalog(file: string | Uint8Array | Catalog, options: { dryRun?: boolean } = {}): Promise<CatalogResult> {
    const path = options.dryRun ? "catalog?dry_run=true" : "catalog";
    return await this.#caller.change({
      method: "POST",
      path,
      body: { file: fileText("file", file) },
      read: readCatalogResult,
    });
  }

  /** Returns the application's catalog file as Charter has it. */
  async catalog(namespace: string): Promise<Catalog> {
    return await this.#caller.get(`catalog/${pathSegment("namespace", namespace)}`, readCatalog);
  }

  /**
   * Makes a role for objects have exactly these permissions, and creates it if need be. With a `revision`, it does
   * nothing once the application has stated a higher revision.
   */
  async putRole(
    slug: string,
    permissions: readonly (Grantable<Permission> | `${string}.*`)[],
    options: { revision?: number | undefined; name?: string | undefined } = {},
  ): Promise<void> {
    const { revision, name } = options;
    if (revision !== undefined) wholeNumber("revision", revision, 0, REVISION_MAX);
    pathSegment("slug", slug);
    await this.#caller.apply([{ role: { slug, permissions, name, revision } }]);
  }

  /** Denies a user everything, until they are restored. They keep their objects, shares and groups. */
  async suspendUser(user: string): Promise<void> {
    await this.#caller.change({ method: "POST", path: `users/${pathSegment("user", user)}/suspend`, read: readId });
  }

  /** Ends the suspension of a user. */
  async restoreUser(user: string): Promise<void> {
    await this.#caller.change({ method: "POST", path: `users/${pathSegment("user", user)}/reactivate`, read: readId });
  }

  /** Erases a user for good. Their objects go to the heir or, without one, to the application. */
  async deleteUser(externalId: string, options: { heir?: string } = {}): Promise<void> {
    // An heir that is `undefined` by mistake is refused, because the erasure can't be repeated with the right heir.
    const objects = "heir" in options ? `user:${nonEmpty("heir", options.heir)}` : undefined;
    const user = { external_id: nonEmpty("externalId", externalId), objects, erase: true };
    await this.#caller.apply([{ user, remove: true }]);
  }

  /** Iterates over the users that the integration has created, with `for await`. */
  async *users(): AsyncGenerator<User, void> {
    yield* this.#caller.rows("users", {}, readResources<User>);
  }

  /** Iterates over the integration's own groups, or those of a customer, with `for await`. */
  async *groups(customer?: string): AsyncGenerator<Group, void> {
    yield* this.#caller.rows("groups", this.#homeQuery(customer), readResources<Group>);
  }

  /** Iterates over the integration's own roles, or those of a customer, with `for await`. */
  async *roles(customer?: string): AsyncGenerator<Role, void> {
    yield* this.#caller.rows("roles", this.#homeQuery(customer), readResources<Role>);
  }

  /** Iterates over the members of a group, with `for await`. */
  async *members(group: string): AsyncGenerator<Member, void> {
    yield* this.#caller.rows(`groups/${pathSegment("group", group)}/members`, {}, readResources<Member>);
  }

  /** Iterates over the objects of a type that the caller sees, with `for await`. */
  async *objects(type: Type | "folder"): AsyncGenerator<RegisteredObject, void> {
    yield* this.#caller.rows("objects", { type: nonEmpty("type", type) }, readResources<RegisteredObject>);
  }

  /** Iterates over the grants on an object, with `for await`. */
  async *grants(object: ObjectKey<Type | "folder">): AsyncGenerator<Grant, void> {
    yield* this.#caller.rows("grants", { scope: objectKey("object", object) }, readGrants);
  }

  /**
   * Makes the customer a home that only its group `members` can enter. A new customer also gets their first
   * administrator. It is safe to repeat.
   */
  async createCustomer(key: string, customer: NewCustomer<Type>): Promise<void> {
    const { type, id } = splitObject("customer", this.#home(key));
    const item = {
      type,
      external_id: id,
      parent: objectKey("parent", customer.parent),
      name: customer.name,
      administrator: nonEmpty("administrator", customer.administrator),
      role: nonEmpty("role", customer.role),
      keep_administrator: customer.keepAdministrator,
    };
    await this.#caller.apply([{ customer: item }]);
  }

  /** Iterates over all customers, or those of which the user who is acted for is a member, with `for await`. */
  async *customers(): AsyncGenerator<Customer, void> {
    yield* this.#caller.rows("customers", {}, readResources<Customer>);
  }

  /** Ends a user's access to a customer. Then the application revokes their shares, and transfers their objects. */
  async removeMember(customer: string, user: string, options: { heir: string }): Promise<void> {
    const heir = nonEmpty("heir", options.heir);
    const member = { customer: this.#home(customer), user: nonEmpty("user", user), heir };
    await customers.removeMember(this.#caller, member);
  }

  /** Deletes a customer with their objects, groups and roles, and counts those. After an error, call it again. */
  async removeCustomer(key: string, options: { dryRun?: boolean } = {}): Promise<CustomerContent> {
    return await customers.removeCustomer(this.#caller, this.#home(key), options.dryRun === true);
  }

  /** Iterates over the changes in a customer's home that the caller may see, newest first, with `for await`. */
  async *history(customer: string): AsyncGenerator<HistoryEntry, void> {
    yield* this.#caller.rows(`${customers.pathOf(this.#home(customer))}/history`, {}, readHistory);
  }

  /** Iterates over the users with the permission on the object. A customer's user gets none of Charter's staff. */
  async *whoCan(
    permission: Grantable<Permission>,
    object: ObjectKey<Type | "folder">,
  ): AsyncGenerator<{ user: Member }, void> {
    let cursor: string | undefined;
    do {
      const body = { permission, object: objectKey("object", object), limit: PAGE_ROWS, cursor };
      const page = await this.#caller.ask("who-can", body, readAllowedUsers);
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
    return await this.#caller.change({ method: "POST", path: "access-requests", body, read: readAccessRequest });
  }

  /** Returns an access request. */
  async accessRequest(id: string): Promise<AccessRequest> {
    return await this.#caller.get(requestPath(id), readAccessRequest);
  }

  /** Iterates over the access requests that the caller sees, newest first, with `for await`. */
  async *accessRequests(view?: RequestView): AsyncGenerator<AccessRequest, void> {
    const query = view === undefined ? {} : { view: oneOf("view", view, REQUEST_VIEWS) };
    yield* this.#caller.rows("access-requests", query, readAccessRequests);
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

  #endRequest(id: string, action: "grant" | "decline" | "withdraw", body: RequestTerms): Promise<AccessRequest> {
    return this.#caller.change({ method: "POST", path: `${requestPath(id)}/${action}`, body, read: readAccessRequest });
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
