// Makes the calls of the shared cases. sdks/cases/README.md has the protocol.

import { createInterface } from "node:readline";
import { type Access, type Change, Charter, CharterError } from "../src/index.js";
import type { Check, FolderKey, ObjectKey, Subject } from "../src/index.js";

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
  within?: FolderKey;
  rows: { id: string; folder: string | null }[];
  parent: FolderKey;
  name?: string;
  subject: Subject;
  role?: string;
  permissions: string[];
  expires_at?: string;
  changes: Change[];
  dry_run?: boolean;
  slug: string;
  version: number;
}

const accessOf = ({ role, permissions }: Call) => ({ role, permissions }) as Access;

const CALLS: Record<string, (charter: Charter, call: Call) => unknown> = {
  can: (charter, call) => charter.can(call.user, call.permission, call.object),
  require: (charter, call) => charter.require(call.user, call.permission, call.object),
  can_each: (charter, call) => charter.canEach(call.user, call.checks),
  async filter(charter, call) {
    const filter = await charter.filter(call.user, call.permission, call.type, call);
    const { all, top, parents, allow, deny, complete } = filter;
    const selected = call.rows.map((row) => filter.selects(row.id, row.folder));
    return { all, top, parents, allow, deny, complete, selected };
  },
  create: (charter, call) => charter.create(call.object, call),
  move: (charter, call) => charter.move(call.object, call.parent),
  delete: (charter, call) => charter.delete(call.object),
  share(charter, call) {
    const expiresAt = call.expires_at === undefined ? undefined : new Date(call.expires_at);
    return charter.share(call.object, call.subject, { ...accessOf(call), expiresAt });
  },
  unshare: (charter, call) => charter.unshare(call.object, call.subject, accessOf(call)),
  async apply(charter, call) {
    const results = await charter.apply(call.changes, { dryRun: call.dry_run ?? false });
    return results.map((result) => result.outcome);
  },
  put_role: (charter, call) => charter.putRole(call.slug, call.permissions),
  async grants(charter, call) {
    const ids = [];
    for await (const grant of charter.grants(call.object)) ids.push(grant.id);
    return ids;
  },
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
  return method(call.acting_for === undefined ? client : client.actingFor(call.acting_for), call);
}

for await (const line of createInterface(process.stdin)) {
  try {
    console.log(JSON.stringify({ ok: (await make(JSON.parse(line) as Call)) ?? null }));
  } catch (error) {
    if (!(error instanceof CharterError)) throw error;
    const { code, status, field, resource, missing, retryAfter } = error;
    const kind = error.name.replace(/Error$/, "");
    console.log(JSON.stringify({ error: { kind, code, status, field, resource, missing, retry_after: retryAfter } }));
  }
}
