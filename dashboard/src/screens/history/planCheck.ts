// What a saved plan does. Its file may have been edited, so the screen shows what its steps say, and refuses a file
// that says something else.

import { read } from "../../api/client";
import { parseReference, subjectReference } from "../../api/references";
import { type ApiRequest, get, post, preview } from "../../api/requests";
import type { CharterObject, Grant, GrantCreate, UserRef } from "../../api/types";
import { period } from "../../components/grantWords";
import { objectName, subjectName, userName } from "../../components/names";
import { t } from "../../i18n/texts";
import { APPLIES, type Plan } from "./plans";

type Change = Plan["changes"][number];

/** A change as its steps make it, with names for people. */
export interface Step extends Change {
  object: string;
  /** The grant that is added, adopted or removed. */
  entry?: Entry;
  /** What else there is to say. */
  note?: string;
}

interface Entry extends Pick<GrantCreate, "effect" | "role" | "permissions" | "affects" | "child_types"> {
  subject: string;
}

interface Names {
  /** As the command line writes it, such as `group:qa`. */
  reference: string;
  name: string;
}

type Page<Item> = { items: Item[]; next?: string | null };

export const applyRequest = (plan: Plan) => post("/grants/batch", { body: { ...plan.steps, set: plan.set } });

const notAsShown = () => new Error(t("This file does not show what its steps would do."));
const isStale = () => new Error(t("The set or its users have changed since this plan. Make a new plan."));
const nameOf = (user: UserRef) => user.username ?? user.id;
const pathOf = (object: Pick<CharterObject, "type" | "external_id">) => `${object.type}:${object.external_id}`;

async function readAll<Item>(request: (cursor?: string) => ApiRequest<Page<Item>>, signal: AbortSignal) {
  const items: Item[] = [];
  let cursor: string | undefined;
  do {
    const page = await read(request(cursor), signal);
    items.push(...page.items);
    cursor = page.next ?? undefined;
  } while (cursor);
  return items;
}

/** Returns the name for `user:ID` or `group:ID`. A step that has a name instead could come to mean another account. */
async function readName(subject: string, signal: AbortSignal): Promise<Names> {
  const { type, id } = parseReference(subject);
  const found =
    type === "user"
      ? await read(get("/users/{id}", { path: { id } }), signal)
      : await read(get("/groups/{id}", { path: { id } }), signal);
  if (found.id !== id) throw notAsShown();
  return "slug" in found
    ? { reference: `${type}:${found.slug}`, name: found.name }
    : { reference: `${type}:${found.username ?? id}`, name: userName(found) };
}

const entryOf = (grant: Grant): Entry => ({ ...grant, subject: subjectName(grant.subject), role: grant.role?.slug });

/** Writes an entry as the command line does, but with each key in place of rights such as `read`. */
function entryText(
  name: string,
  entry: Pick<GrantCreate, "effect" | "role" | "permissions" | "affects" | "child_types">,
) {
  const { effect = "allow", role, permissions, affects = "all", child_types = "all" } = entry;
  const rights = role ? `role:${role}` : (permissions ?? []).toSorted().join(", ");
  const reach = child_types !== "all" ? ` (${affects}, ${child_types})` : affects !== "all" ? ` (${affects})` : "";
  return `${effect} ${name} ${rights}${reach}`;
}

function grantText(grant: Grant): string {
  const { user, group } = grant.subject;
  const name = user ? `user:${nameOf(user)}` : `group:${group?.slug ?? ""}`;
  return entryText(name, { ...grant, role: grant.role?.slug });
}

/** Describes the steps on one object, and counts them. */
async function stepsOn(reference: string, plan: Plan, name: (subject: string) => Promise<Names>, signal: AbortSignal) {
  const { issue = [], revoke = [], inheritance = [], transfers = [] } = plan.steps;
  const object = await read(get("/objects/{type}/{id}", { path: parseReference(reference) }), signal);
  const grants = await readAll((cursor) => get("/grants", { query: { scope: reference, cursor, limit: 500 } }), signal);
  const listed = grants.filter((grant) => !grant.owner_grant && !grant.escalation_grant);
  const revoked = listed.filter((grant) => revoke.includes(grant.id));
  const issued = issue.filter((step) => step.scope === reference);
  const inherits = inheritance.find((step) => step.object === reference);
  const transfer = transfers.find((step) => step.object === reference);
  const changes: Step[] = [];
  const add = (action: Change["action"], what: string, shown: Pick<Step, "entry" | "note">) =>
    changes.push({ path: pathOf(object), action, what, object: objectName(object), ...shown });

  const adopted = new Set<string>();
  for (const step of issued) {
    const subject = await name(step.subject);
    const what = entryText(subject.reference, step);
    // Only an adopted entry has a beginning: that of its predecessor.
    const isAdopted = revoked.some((old) => old.issued_at === step.not_before && grantText(old) === what);
    if (step.expires_at || (step.not_before && !isAdopted)) throw notAsShown();
    if (isAdopted) adopted.add(what);
    add(isAdopted ? "adopt" : "add", what, { entry: { ...step, subject: subject.name } });
  }
  for (const grant of revoked) {
    const isWaiting = !grant.active && !!grant.not_before && Date.parse(grant.not_before) > Date.parse(grant.issued_at);
    const shown = { entry: entryOf(grant), note: period(grant) };
    if (grant.expires_at) add("remove", `${grantText(grant)} until ${grant.expires_at}`, shown);
    else if (isWaiting || !adopted.has(grantText(grant))) add("remove", grantText(grant), shown);
  }
  if (inherits) {
    const note = inherits.inherits ? t("Inheritance is turned on") : t("Inheritance is turned off");
    add("set", `inheritance ${inherits.inherits ? "on" : "off"}`, { note });
  }
  if (transfer) {
    const owner = `user:${transfer.owner}`;
    if (issued.some((step) => step.effect === "deny" && step.subject === owner)) throw notAsShown();
    const isEnded = (grant: Grant) => grant.effect === "deny" && subjectReference(grant.subject) === owner;
    for (const grant of listed.filter((it) => isEnded(it) && !revoked.includes(it))) {
      add("remove", `${grantText(grant)} (the transfer ends it)`, {
        entry: entryOf(grant),
        note: t("the transfer ends it"),
      });
    }
    const next = await name(owner);
    const note = t("{name} becomes the owner", { name: next.name });
    add("set", `owner ${next.reference}${object.owner ? ` (was user:${nameOf(object.owner)})` : ""}`, { note });
  }
  return { changes, count: issued.length + revoked.length + Number(!!inherits) + Number(!!transfer) };
}

async function changesOf(plan: Plan, signal: AbortSignal): Promise<Step[]> {
  const { issue = [], revoke = [], inheritance = [], transfers = [], unchanged = [] } = plan.steps;
  const names = new Map<string, Names>();
  const name = async (subject: string) => {
    const known = names.get(subject) ?? (await readName(subject, signal));
    names.set(subject, known);
    return known;
  };
  const changes: Step[] = [];
  let left = issue.length + revoke.length + inheritance.length + transfers.length;
  // The objects that change come first.
  for (const { object } of unchanged) {
    if (left === 0) break;
    const found = await stepsOn(object, plan, name, signal);
    changes.push(...found.changes);
    left -= found.count;
  }
  if (left !== 0) throw notAsShown();
  return changes;
}

/** Returns what is compared of changes. Only the command line knows the keys of a right, so those are left out. */
function outline(changes: Change[]): string {
  const parts = changes.flatMap(({ path, action, what }) => {
    const [, head, rights, rest] = /^(\S+ \S+) ((?:\S+, )*\S+)(.*)$/s.exec(what) ?? [];
    if (action === "set" || rights === undefined) return JSON.stringify([path, action, what]);
    const roleOf = (right: string) => (what.startsWith("allow") && right.startsWith("role:") ? right : "");
    return rights.split(", ").map((right) => JSON.stringify([path, action, head, roleOf(right), rest]));
  });
  return [...new Set(parts)].toSorted().join();
}

async function wasAppliedSince(plan: Plan, signal: AbortSignal): Promise<boolean> {
  const since = plan.last_apply ?? Math.max(0, ...(plan.steps.unchanged ?? []).map((seen) => seen.changed_at));
  const query = { q: `${APPLIES} ${plan.set}`, from: String(Math.max(since, 1)), limit: 500 };
  const events = await readAll((cursor) => get("/audit", { query: { ...query, cursor } }), signal);
  const later = events.filter((entry) => entry.offset > since && entry.set === plan.set);
  // Without `last_apply`, only a grant that the plan did not see is known to be newer than it.
  return later.some((entry) => plan.last_apply !== undefined || entry.type === "grant.issued");
}

/** Returns the changes that the steps of a plan make, or throws why it can't be applied. */
export async function checkPlan(plan: Plan, signal: AbortSignal): Promise<Step[]> {
  // The server first checks the form of the steps, and that their objects are as they were.
  const previewed = await read(preview(applyRequest(plan), { rows: 1_000 }), signal);
  const changes = await changesOf(plan, signal);
  if (outline(changes) !== outline(plan.changes)) throw notAsShown();
  const rows = new Map(plan.access.map((row) => [`${row.user} ${row.path}`, row]));
  const areAllShown = previewed.changes.every(({ user, scope, change, permission, does_not_apply }) => {
    const row = rows.get(`${nameOf(user)} ${scope.kind === "object" ? pathOf(scope.object) : "the platform"}`);
    return does_not_apply === true || (change === "lost" ? row?.loses : row?.gains)?.includes(permission);
  });
  if (!areAllShown || (await wasAppliedSince(plan, signal))) throw isStale();
  return changes;
}
