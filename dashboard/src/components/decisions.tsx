// How a decision is drawn: its state, and the line of scopes that ends where it was made.

import { scopeReference } from "../api/references";
import type { Grant, PermissionState, Schema, ScopeRef } from "../api/types";
import { t } from "../i18n/texts";
import { Mark } from "./Icon";
import { onScope, scopeName, subjectName } from "./names";

export const SHAPES = { allowed: "allow", denied: "deny", not_set: "unset" } as const;
export const stateName = (state: PermissionState) =>
  ({ allowed: t("Allowed"), denied: t("Denied"), not_set: t("Not set") })[state];

export const stateOfGrant = (grant: Pick<Grant, "effect">) => (grant.effect === "allow" ? "allowed" : "denied");

export function stateOfDecision({ allowed, reason_code }: Schema<"Decision">): PermissionState {
  return allowed ? "allowed" : ["grant", "ceiling"].includes(reason_code) ? "denied" : "not_set";
}

export function State({ state }: { state: PermissionState }) {
  return (
    <span className={`state ${SHAPES[state]}`}>
      <Mark name={SHAPES[state]} />
      {stateName(state)}
    </span>
  );
}

/** A decision as the server explains it. */
export interface Outcome {
  state: PermissionState;
  reason: Schema<"DecisionReason">;
  scope?: ScopeRef | null;
  /** The grants that decide, and those that lost, as far as the caller may see them. */
  grants: Grant[];
  overruled: Grant[];
}

/** Says in a few words where a state comes from. `own` is the subject that the decision is about. */
export function origin({ reason, scope, grants: [grant] }: Outcome, own?: string): string {
  if (reason === "inactive_subject") return t("the account is not active");
  if (reason === "ceiling") return t("a ceiling, which no grant overrules");
  if (reason === "administrator")
    return t("{role}, which no deny affects", { role: grant?.role?.name ?? t("A platform-wide wildcard") });
  if (!scope) return "";
  const through = grant?.subject.group && `group:${grant.subject.group.id}` !== own && subjectName(grant.subject);
  return [grant?.role?.name, through && t("through {group}", { group: through }), onScope(scope)]
    .filter(Boolean)
    .join(", ");
}

/** A column of a track: one scope, or several in a row that say nothing. */
export type Stop = ScopeRef[];

const STOPS_MAX = 4;

/** Folds the scopes that no outcome mentions, if there are too many to draw. */
export function toStops(scopes: ScopeRef[], outcomes: Outcome[]): Stop[] {
  const mentioned = outcomes.flatMap(({ scope, overruled }) => [
    ...(scope ? [scope] : []),
    ...overruled.map((it) => it.scope),
  ]);
  const speaking = new Set(mentioned.map(scopeReference));
  const stops: Stop[] = [];
  let isFolding = false;
  scopes.forEach((scope, index) => {
    const isSilent =
      scopes.length > STOPS_MAX && index > 0 && scope.kind !== "global" && !speaking.has(scopeReference(scope));
    if (isSilent && isFolding) stops.at(-1)?.push(scope);
    else stops.push([scope]);
    isFolding = isSilent;
  });
  return stops;
}

/** Leaves out the path, which the next stops show. */
export function stopName(stop: Stop): string {
  const [scope] = stop;
  if (!scope || stop.length > 1) return t("{count} folders", { count: stop.length });
  return scope.kind === "object" ? scope.object.name : scopeName(scope);
}

export const isAt = (stop: Stop, scope: ScopeRef | null | undefined) =>
  !!scope && stop.some((it) => scopeReference(it) === scopeReference(scope));

export function TrackHeads({ stops }: { stops: Stop[] }) {
  return stops.map((stop, index) => (
    <th key={index} className="tk" scope="col" title={stop.map(scopeName).join(", ")}>
      <span>{stopName(stop)}</span>
    </th>
  ));
}

/** One cell for each stop. The line runs on until one of them decides. */
export function Track({ stops, outcome }: { stops: Stop[]; outcome: Outcome }) {
  if (["administrator", "ceiling", "inactive_subject"].includes(outcome.reason)) {
    return (
      <td className="any" colSpan={stops.length}>
        {t("no scope is checked")}
      </td>
    );
  }
  const deciding = stops.findIndex((stop) => isAt(stop, outcome.scope));
  const end = deciding < 0 ? stops.length - 1 : deciding;
  return stops.map((stop, index) => {
    const lost = outcome.overruled.find((grant) => isAt(stop, grant.scope));
    const state = index === deciding ? outcome.state : lost && stateOfGrant(lost);
    const words = state ? stateName(state) : index > end ? t("not checked") : t("says nothing");
    const line = index > end ? "tk--rest" : index === end ? "tk--end" : "";
    return (
      <td
        key={index}
        className={`tk ${line} ${index === 0 ? "tk--first" : ""} ${index === deciding ? SHAPES[outcome.state] : ""}`}
      >
        {(state ?? index <= end) && <Mark name={state ? SHAPES[state] : "pass"} />}
        <span className="vh">{state && index !== deciding ? t("overruled: {state}", { state: words }) : words}</span>
      </td>
    );
  });
}
