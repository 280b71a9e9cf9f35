// Turns the choices of the sharing screen into grants to issue and to revoke. A grant never changes, so taking a
// permission out of one means revoking it and issuing the rest again, on the same terms.

import { reissue } from "../../api/grants";
import type { Grant, GrantCreate, PermissionState } from "../../api/types";

/** The most permissions of one grant. */
const KEYS_MAX = 100;

/** Whether a grant names single permissions and applies to its own scope now. Only those are edited here. */
export function isEditable(grant: Grant, now: number): boolean {
  const reachesScope = grant.affects !== "children_only" && grant.affects !== "direct_children_only";
  const isInTime = Date.parse(grant.not_before ?? "0") <= now && !(Date.parse(grant.expires_at ?? "") <= now);
  return !grant.role && reachesScope && isInTime;
}

export function stateIn(grants: Grant[], key: string): PermissionState {
  const naming = grants.filter((grant) => grant.permissions?.includes(key));
  return naming.length === 0 ? "not_set" : naming.some((grant) => grant.effect === "deny") ? "denied" : "allowed";
}

/** `grants` are the editable ones of the subject on the scope. `terms` are those of what is newly set. */
export function plan(
  grants: Grant[],
  wanted: ReadonlyMap<string, PermissionState>,
  terms: Pick<GrantCreate, "subject" | "scope" | "expires_at">,
) {
  // With an end, what is set replaces an earlier grant of the same effect too, which may last longer.
  const isKept = (grant: Grant, key: string) =>
    !wanted.has(key) || (!terms.expires_at && wanted.get(key) === (grant.effect === "allow" ? "allowed" : "denied"));
  const revoke = grants.filter((grant) => grant.permissions?.some((key) => !isKept(grant, key)));
  const issue: GrantCreate[] = revoke.map((grant) => ({
    ...reissue(grant),
    permissions: grant.permissions?.filter((key) => isKept(grant, key)),
  }));
  for (const [effect, state] of [
    ["allow", "allowed"],
    ["deny", "denied"],
  ] as const) {
    const exists = (key: string) =>
      grants.some((grant) => grant.effect === effect && grant.permissions?.includes(key) && isKept(grant, key));
    const keys = [...wanted.keys()].filter((key) => wanted.get(key) === state && !exists(key)).sort();
    for (let first = 0; first < keys.length; first += KEYS_MAX)
      issue.push({ ...terms, effect, permissions: keys.slice(first, first + KEYS_MAX) });
  }
  // The server refuses a grant that exists already.
  const identity = (it: GrantCreate) =>
    JSON.stringify([
      it.effect,
      it.permissions,
      it.not_before ?? null,
      it.expires_at ?? null,
      it.affects ?? "all",
      it.child_types ?? "all",
    ]);
  const known = new Set(grants.map((grant) => identity(reissue(grant))));
  const isNew = (it: GrantCreate) => !!it.permissions?.length && !known.has(identity(it)) && !!known.add(identity(it));
  const stays = new Set(issue.map(identity));
  return { issue: issue.filter(isNew), revoke: revoke.filter((grant) => !stays.has(identity(reissue(grant)))) };
}
