// Makes the calls of the shared cases. sdks/cases/README.md has the protocol.

import { createInterface } from "node:readline";
import { type Access, type Change, Charter, CharterError, type FeedPage } from "../src/index.js";
import type { AccessRequest, Check, ObjectKey, RequestAnswer, RequestView, Subject } from "../src/index.js";
import type { ItemKind, Method } from "../src/index.js";
import { collect } from "./world.js";

/** The members of all calls. Each has some of them. */
interface Call {
  call: string;
  url: string;
  token: string;
  timeout_ms: number;
  retries: number;
  max_wait_ms: number;
  allow_stale: boolean;
  acting_for?: string;
  user: string;
  permission: string;
  object: ObjectKey;
  checks: Check[];
  type: string;
  within?: ObjectKey;
  rows: { id: string; folder: string | null; parent?: ObjectKey }[];
  parent_types?: string[];
  file: string;
  namespace: string;
  parent: ObjectKey;
  private: boolean;
  name?: string;
  subject: Subject;
  role?: string;
  permissions: string[];
  expires_at?: string;
  changes: Change[];
  dry_run?: boolean;
  slug: string;
  revision?: number;
  external_id: string;
  heir?: string;
  group: string;
  id: string;
  seconds?: number;
  reason: string;
  view?: RequestView;
  version: number;
  start?: "state" | "now";
  cursor?: string;
  pages: number;
  customer_type?: string;
  customer: string;
  key: string;
  administrator: string;
  container?: ObjectKey;
  types?: string[];
  kinds?: ItemKind[];
  repair?: boolean;
  allow_empty?: boolean;
  meanwhile?: Change[];
  fails?: boolean;
  method: Method;
  path: string;
  body?: unknown;
}

/** The failure that a case asks of a comparison's `read`. */
class ReadError extends Error {}

const accessOf = ({ role, permissions }: Call) => ({ role, permissions }) as Access;

const endOf = (call: Call) => (call.expires_at === undefined ? undefined : new Date(call.expires_at));

async function column<Row>(rows: AsyncIterable<Row>, member: keyof Row): Promise<unknown[]> {
  return (await collect(rows)).map((row) => row[member]);
}

const unixSeconds = (time: Date): number => Math.floor(time.getTime() / 1000);

function describeAnswer(answer: RequestAnswer): Record<string, unknown> {
  return {
    by: answer.by.externalId ?? null,
    at: unixSeconds(answer.at),
    reason: answer.reason,
    grant: answer.grant ?? null,
    grant_active: answer.grantActive,
    expires_at: answer.expiresAt ? unixSeconds(answer.expiresAt) : null,
  };
}

function describeRequest(request: AccessRequest): Record<string, unknown> {
  return {
    id: request.id,
    state: request.state,
    user: request.user.externalId ?? null,
    reference: request.reference,
    object: request.object ? `${request.object.type}:${request.object.externalId}` : null,
    owner: request.owner?.externalId ?? null,
    hidden: request.hidden,
    role: request.role?.slug ?? null,
    permissions: request.permissions.map((permission) => permission.key),
    seconds: request.seconds ?? null,
    reason: request.reason,
    opened_at: unixSeconds(request.openedAt),
    lapses_at: unixSeconds(request.lapsesAt),
    lapse_cause: request.lapseCause ?? null,
    answer: request.answer ? describeAnswer(request.answer) : null,
    can_answer: request.canAnswer,
  };
}

function describePage(page: FeedPage): string[] {
  const lines = page.reset ? ["reset"] : [];
  for (const change of page.changes) {
    for (const [sign, rows] of Object.entries({ "-": change.lost, "+": change.gained })) {
      for (const { user, type = "", object = "", renamed } of rows) {
        if (user) lines.push(`${sign}${user} ${type}:${object} ${renamed ? "renamed" : change.cause.kind}`);
      }
    }
  }
  if (page.outage) lines.push(page.outage.code);
  if (page.caughtUp) lines.push("caught_up");
  return lines;
}

async function compare(charter: Charter, call: Call): Promise<unknown> {
  async function* read(): AsyncGenerator<Change> {
    if (call.meanwhile) await charter.apply(call.meanwhile);
    yield* call.changes;
    if (call.fails) throw new ReadError("the database is gone");
  }
  const comparison = await charter.compare(read, { ...call, allowEmpty: call.allow_empty });
  const differences = comparison.differences.map(({ outcome, change, changed, notRepaired }) => ({
    outcome,
    change,
    changed,
    not_repaired: notRepaired?.code ?? null,
  }));
  return { differences, warnings: comparison.warnings };
}

const CALLS: Record<string, (charter: Charter, call: Call) => unknown> = {
  can: (charter, call) => charter.can(call.user, call.permission, call.object, call),
  require: (charter, call) => charter.require(call.user, call.permission, call.object, call),
  can_each: (charter, call) => charter.canEach(call.user, call.checks),
  async filter(charter, call) {
    const filter = await charter.filter(call.user, call.permission, call.type, {
      ...call,
      parentTypes: call.parent_types,
    });
    const { all, top, parents, allow, deny, complete } = filter;
    const selected = call.rows.map((row) =>
      row.parent ? filter.selectsIn(row.id, row.parent) : filter.selects(row.id, row.folder),
    );
    return { all, top, parents, allow, deny, complete, selected, container_parents: filter.containerParents };
  },
  async feed(charter, call) {
    const pages = [];
    for await (const page of charter.feed(call.permission, call)) {
      pages.push(page);
      if (pages.length === call.pages) break;
    }
    return { lines: pages.flatMap(describePage), cursor: pages.at(-1)?.cursor };
  },
  create: (charter, call) => charter.create(call.object, call),
  move: (charter, call) => charter.move(call.object, call.parent),
  delete: (charter, call) => charter.delete(call.object),
  share: (charter, call) => charter.share(call.object, call.subject, { ...accessOf(call), expiresAt: endOf(call) }),
  unshare: (charter, call) => charter.unshare(call.object, call.subject, accessOf(call)),
  async apply(charter, call) {
    const results = await charter.apply(call.changes, { dryRun: call.dry_run ?? false });
    return results.map((result) => result.outcome);
  },
  async apply_catalog(charter, call) {
    const result = await charter.applyCatalog(call.file, { dryRun: call.dry_run ?? false });
    const changes = result.changes.map((row) => `${row.change} ${row.kind} ${row.name}`);
    return { revision: result.revision ?? null, outdated: result.outdated, changes };
  },
  catalog: (charter, call) => charter.catalog(call.namespace),
  set_role: (charter, call) => charter.setRole(call.object, call.subject, call.role ?? "", { expiresAt: endOf(call) }),
  remove_access: (charter, call) => charter.removeAccess(call.object, call.subject),
  put_role: (charter, call) => charter.putRole(call.slug, call.permissions, call),
  suspend_user: (charter, call) => charter.suspendUser(call.user),
  restore_user: (charter, call) => charter.restoreUser(call.user),
  delete_user: (charter, call) => charter.deleteUser(call.external_id, call),
  users: (charter) => column(charter.users(), "external_id"),
  groups: (charter, call) => column(charter.groups(call.customer), "slug"),
  roles: (charter, call) => column(charter.roles(call.customer), "slug"),
  members: (charter, call) => column(charter.members(call.group), "external_id"),
  grants: (charter, call) => column(charter.grants(call.object), "id"),
  objects: (charter, call) => column(charter.objects(call.type), "external_id"),
  create_customer: (charter, call) => charter.createCustomer(call.key, { ...call, role: call.role ?? "" }),
  remove_member: (charter, call) => charter.removeMember(call.customer, call.user, { heir: call.heir ?? "" }),
  async remove_customer(charter, call) {
    const content = await charter.removeCustomer(call.key, { dryRun: call.dry_run ?? false });
    return call.dry_run ? content : null;
  },
  async customers(charter) {
    return (await collect(charter.customers())).map((customer) => `${customer.type}:${customer.external_id}`);
  },
  history: (charter, call) => column(charter.history(call.customer), "type"),
  async who_can(charter, call) {
    return (await collect(charter.whoCan(call.permission, call.object))).map(({ user }) => user.external_id ?? null);
  },
  async explain(charter, call) {
    const { decision } = await charter.explain(call.user, call.permission, call.object, call);
    return { allowed: decision.allowed, reason_code: decision.reason_code };
  },
  async effective(charter, call) {
    const { permissions } = await charter.effective(call.user, call.object);
    return Object.fromEntries(permissions.map(({ permission, state }) => [permission, state]));
  },
  async apply_guarded(charter, call) {
    const options = { dryRun: call.dry_run ?? false };
    const results = await charter.applyGuarded(call.permission, call.object, call.changes, options);
    return results.map((result) => result.outcome);
  },
  compare,
  request: (charter, call) => charter.request(call.method, call.path, call.body),
  request_access(charter, call) {
    const access = { ...accessOf(call), seconds: call.seconds, reason: call.reason };
    return charter.requestAccess(call.object, access).then(describeRequest);
  },
  access_request: (charter, call) => charter.accessRequest(call.id).then(describeRequest),
  access_requests: (charter, call) => column(charter.accessRequests(call.view), "id"),
  grant_request: (charter, call) => charter.grantRequest(call.id, call).then(describeRequest),
  decline_request: (charter, call) => charter.declineRequest(call.id, call.reason).then(describeRequest),
  withdraw_request: (charter, call) => charter.withdrawRequest(call.id).then(describeRequest),
  version: (charter) => charter.version,
  observe: (charter, call) => charter.observe(call.version),
};

let client: Charter | undefined;

function make(call: Call): unknown {
  if (call.call === "connect") {
    const limits = { timeoutMs: call.timeout_ms, retries: call.retries, maxWaitMs: call.max_wait_ms };
    client = new Charter({ url: call.url, token: call.token, allowStale: call.allow_stale, ...limits });
    return null;
  }
  const method = CALLS[call.call];
  if (!client || !method) throw new Error(`can't make the call ${call.call}`);
  const typed = call.customer_type === undefined ? client : client.withCustomerType(call.customer_type);
  return method(call.acting_for === undefined ? typed : typed.actingFor(call.acting_for), call);
}

function describeError(error: unknown): Record<string, unknown> {
  if (error instanceof ReadError) return { kind: "Read", code: "failed", text: error.message };
  if (!(error instanceof CharterError)) throw error;
  const { code, status, field, resource, missing, retryAfter } = error;
  const kind = error.name.replace(/Error$/, "");
  return { kind, code, text: error.message, status, field, resource, missing, retry_after: retryAfter };
}

for await (const line of createInterface(process.stdin)) {
  try {
    console.log(JSON.stringify({ ok: (await make(JSON.parse(line) as Call)) ?? null }));
  } catch (error) {
    console.log(JSON.stringify({ error: describeError(error) }));
  }
}
