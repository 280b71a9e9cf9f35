import { headerValue, nonEmpty, objectKey, pathSegment, splitObject, timestamp } from "./arguments.js";
import { ConflictError, denied, invalidArgument } from "./errors.js";
import type { Filter } from "./filter.js";
import { readAllowed, readFilter, readGrants, readId, readResults } from "./responses.js";
import { type Call, Transport } from "./transport.js";
import type {
  Access,
  Change,
  ChangeResult,
  CharterOptions,
  Check,
  FolderKey,
  Grant,
  Grantable,
  ObjectKey,
  Subject,
} from "./types.js";

const BATCH_CHECKS_MAX = 1000;
const PAGE_GRANTS = 500;

/** What `actingFor` passes to the constructor in place of options. */
class Delegation {
  constructor(
    readonly transport: Transport,
    readonly user: string,
  ) {}
}

/**
 * A client for an integration. Make one, and share it. With the types that `charter catalog types` prints as its
 * parameters, a mistyped key does not compile.
 */
export class Charter<Permission extends string = string, Type extends string = string> {
  readonly #transport: Transport;
  readonly #actingFor: string | undefined;

  constructor(options: CharterOptions);
  /** @internal */
  // eslint-disable-next-line @typescript-eslint/unified-signatures -- only the first signature is published
  constructor(delegation: Delegation);
  constructor(from: CharterOptions | Delegation) {
    this.#transport = from instanceof Delegation ? from.transport : new Transport(from);
    this.#actingFor = from instanceof Delegation ? from.user : undefined;
  }

  /** Returns a client whose changes are this user's, so that Charter's guards judge them. */
  actingFor(user: string): Charter<Permission, Type> {
    return new Charter(new Delegation(this.#transport, headerValue("user", user)));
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
  async can(user: string, permission: Grantable<Permission>, object: ObjectKey<Type | "folder">): Promise<boolean> {
    const [allowed] = await this.canEach(user, [{ permission, object }]);
    return allowed === true;
  }

  /** Rejects with a `DeniedError` unless the user has the permission on the object. **Await it.** */
  async require(user: string, permission: Grantable<Permission>, object: ObjectKey<Type | "folder">): Promise<void> {
    if (await this.can(user, permission, object)) return;
    throw denied(permission);
  }

  /** Answers each check, in their order. Each 1,000 are one request, at one policy version. */
  async canEach(user: string, checks: readonly Check<Grantable<Permission>, Type | "folder">[]): Promise<boolean[]> {
    nonEmpty("user", user);
    const items = checks.map((check) => ({ permission: check.permission, object: objectKey("object", check.object) }));
    const answers: boolean[] = [];
    for (let start = 0; start < items.length; start += BATCH_CHECKS_MAX) {
      const batch = items.slice(start, start + BATCH_CHECKS_MAX);
      const body = { user, checks: batch, deny_unknown_objects: true };
      answers.push(...(await this.#ask("check/batch/short", body, (answer) => readAllowed(answer, batch.length))));
    }
    return answers;
  }

  /** Returns the condition that selects the objects of a type on which the user has the permission. */
  async filter(
    user: string,
    permission: Grantable<Permission>,
    type: Type | "folder",
    options: { within?: FolderKey } = {},
  ): Promise<Filter> {
    const within = options.within === undefined ? undefined : objectKey("within", options.within);
    return await this.#ask("filter", { user: nonEmpty("user", user), permission, type, within }, readFilter);
  }

  /** Creates an object in a folder. A user who is acted for owns it. */
  async create(object: ObjectKey<Type | "folder">, options: { parent: FolderKey; name?: string }): Promise<void> {
    const { type, id } = splitObject("object", object);
    const body = { type, external_id: id, parent: objectKey("parent", options.parent), name: options.name };
    await this.#change({ method: "POST", path: "objects", body, read: readId });
  }

  /** Moves an object to another folder. */
  async move(object: ObjectKey<Type | "folder">, parent: FolderKey): Promise<void> {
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

  /** States 1 to 1,000 things that should hold. All of them are made so, or none. */
  async apply(
    changes: readonly Change<Permission, Type>[],
    options: { dryRun?: boolean } = {},
  ): Promise<ChangeResult[]> {
    return await this.#apply(changes, options.dryRun);
  }

  /** Makes a role for objects have exactly these permissions, and creates it if need be. */
  async putRole(slug: string, permissions: readonly (Grantable<Permission> | `${string}.*`)[]): Promise<void> {
    const path = `roles/${pathSegment("slug", slug)}`;
    try {
      await this.#change({ method: "POST", path: "roles", body: { slug, scope: "object", permissions }, read: readId });
    } catch (error) {
      if (!(error instanceof ConflictError && error.code === "name_taken")) throw error;
      await this.#change({ method: "PATCH", path, body: { permissions }, overwrites: true, read: readId });
    }
  }

  /** Iterates over the grants on an object, with `for await`. */
  async *grants(object: ObjectKey<Type | "folder">): AsyncGenerator<Grant, void> {
    const query = new URLSearchParams({ scope: objectKey("object", object), limit: String(PAGE_GRANTS) });
    for (;;) {
      const page = await this.#transport.send({
        method: "GET",
        path: `grants?${query.toString()}`,
        kind: "question",
        actingFor: this.#actingFor,
        read: readGrants,
      });
      yield* page.items;
      if (page.next === undefined) return;
      query.set("cursor", page.next);
    }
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

function grantOf(object: string, subject: string, access: Access) {
  const { role, permissions } = access;
  if ((role === undefined) === (permissions === undefined)) {
    throw invalidArgument("access", "must have either `role` or `permissions`");
  }
  return { scope: objectKey("object", object), subject, role, permissions };
}
