// Everything that joining a group gives, as rows in the words of the preview.

import type { Grant, Schema, ScopeRef } from "../../../api/types";
import { askingTerms, needsApproval, roleOf } from "../../../changes/previewWords";
import { isDeny, period, reachLimits } from "../../../components/grantWords";
import { grantContent, scopeName, subjectName } from "../../../components/names";
import { fullTime } from "../../../i18n/format";
import { t } from "../../../i18n/texts";
import { type Ceiling, sentenceOf } from "../../ceilings/words";
import { scopeOf } from "../../requests/words";

type Eligibility = Schema<"Eligibility">;
type Describe = (key: string) => string;

/** Of a ceiling, neither the event nor the reason is known. */
export type KnownOrigin = Pick<Schema<"Origin">, "at" | "by"> & Partial<Schema<"Origin">>;

export interface Gift {
  key: string;
  kind: "allowed" | "asks" | "takes" | "approves" | "denied" | "capped" | "exempt";
  /** The kind in words. */
  how: string;
  what: string;
  where: string;
  terms: string;
  /** Whether it takes access away. */
  isLimit?: boolean;
  /** The id or slug of its role. */
  roleReference?: string;
  scope?: ScopeRef;
  origin?: KnownOrigin;
  grant?: Grant;
  eligibility?: Eligibility;
  ceiling?: Ceiling;
}

export function giftOfGrant(grant: Grant, describe: Describe): Gift {
  return {
    key: grant.id,
    kind: isDeny(grant) ? "denied" : "allowed",
    how: isDeny(grant) ? t("Denied") : t("Allowed"),
    what: grantContent(grant, describe),
    where: scopeName(grant.scope),
    terms: [...reachLimits(grant), period(grant, fullTime)].filter(Boolean).join(", "),
    isLimit: isDeny(grant),
    roleReference: grant.role?.id,
    scope: grant.scope,
    origin: grant.origin,
    grant,
  };
}

function roleAndPlace(it: Eligibility) {
  return { what: roleOf(it), where: it.scope === "global" ? t("Platform") : scopeOf(it), origin: it.origin };
}

function giftOfAsking(it: Eligibility): Gift {
  const asks = needsApproval(it.rules);
  return {
    key: it.id,
    kind: asks ? "asks" : "takes",
    how: asks ? t("May ask for") : t("May take"),
    ...roleAndPlace(it),
    terms: askingTerms(it.rules),
    roleReference: it.role,
    eligibility: it,
  };
}

function giftOfApproving(it: Eligibility): Gift {
  const who = subjectName(it.subject);
  const approves = needsApproval(it.rules);
  return {
    key: `approves ${it.id}`,
    kind: "approves",
    how: approves ? t("May approve") : t("May review"),
    ...roleAndPlace(it),
    terms: approves ? t("When {who} ask", { who }) : t("When {who} take it", { who }),
  };
}

function giftOfCeiling(ceiling: Ceiling, group: string, describe: Describe): Gift {
  const isExempt = ceiling.excepts.some((it) => it.id === group);
  const capped = ceiling.permissions?.map(describe).join(", ") ?? t("Everything");
  return {
    key: ceiling.id,
    kind: isExempt ? "exempt" : "capped",
    how: isExempt ? t("Exempt from") : t("May never"),
    what: isExempt ? t("a ceiling") : capped,
    where: scopeName(ceiling.scope),
    terms: sentenceOf(ceiling, describe),
    isLimit: !isExempt,
    scope: ceiling.scope,
    origin:
      ceiling.set_at && ceiling.set_by ? { at: ceiling.set_at, by: { kind: "user", user: ceiling.set_by } } : undefined,
    ceiling,
  };
}

export function giftsOf(group: { id: string }, gives: Schema<"GroupAccess">, describe: Describe): Gift[] {
  const grants = gives.grants.map((grant) => giftOfGrant(grant, describe));
  const ceilings = new Map(gives.ceilings.map((it) => [it.id, it]));
  return [
    ...grants.filter((it) => !it.isLimit),
    ...gives.eligibilities.map(giftOfAsking),
    ...gives.approves.map(giftOfApproving),
    ...grants.filter((it) => it.isLimit),
    ...[...ceilings.values()].map((it) => giftOfCeiling(it, group.id, describe)),
  ];
}
