// How requests and addresses name subjects, objects and scopes.

import type { ObjectRef, ScopeRef, SubjectRef } from "./types";

type AnyObject = Pick<ObjectRef, "type" | "id">;

export const subjectReference = ({ user, group }: SubjectRef) =>
  user ? `user:${user.id}` : `group:${group?.id ?? ""}`;
export const objectReference = (object: AnyObject) => `${object.type}:${object.id}`;
export const pathOf = ({ type, id }: AnyObject) => ({ type, id });
export const scopeReference = (scope: ScopeRef) =>
  scope.kind === "object" ? objectReference(scope.object) : scope.kind;

/** Splits `type:id`. An external id may have colons of its own. */
export function parseReference(reference: string): AnyObject {
  const colon = reference.indexOf(":");
  return { type: reference.slice(0, colon), id: reference.slice(colon + 1) };
}
