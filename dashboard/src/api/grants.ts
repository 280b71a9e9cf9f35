// Requests that change grants.

import { scopeReference, subjectReference } from "./references";
import { post } from "./requests";
import type { Grant, GrantCreate, Schema } from "./types";

/** Returns the request that issues the same grant again. */
export function reissue(grant: Grant): GrantCreate {
  const { effect, not_before, expires_at, affects, child_types } = grant;
  const content = grant.role ? { role: grant.role.id } : { permissions: grant.permissions };
  return {
    subject: subjectReference(grant.subject),
    scope: scopeReference(grant.scope),
    ...content,
    effect,
    not_before,
    expires_at,
    affects,
    child_types,
  };
}

/** Returns a change of grants, and the function for the change that leads back. */
export function changeGrants(issue: GrantCreate[], revoke: Grant[]) {
  const batch = (issue: GrantCreate[], revoke: Grant[]) =>
    post("/grants/batch", { body: { issue, revoke: revoke.map((grant) => grant.id) } });
  return {
    request: batch(issue, revoke),
    inverse: ({ issued }: Schema<"GrantBatchResponse">) => batch(revoke.map(reissue), issued),
  };
}
