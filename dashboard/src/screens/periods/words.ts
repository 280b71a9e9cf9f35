// A period of access in words: what gave it, how long it lasted, and what ended it.

import type { Schema } from "../../api/types";
import { few } from "../../changes/summaryWords";
import { isCore } from "../../components/catalog";
import type { AuditCommand } from "../../components/commands";
import type { IconName } from "../../components/Icon";
import { groupName, onScope } from "../../components/names";
import { addedBy, givenBy } from "../../components/origins";
import { locale, t } from "../../i18n/texts";
import type { Period } from "./rows";

type Grant = Schema<"PeriodGrant">;

const UNITS = [
  { unit: "day", seconds: 86_400, from: 2 },
  { unit: "hour", seconds: 3_600, from: 0.99 },
  { unit: "minute", seconds: 60, from: 0.99 },
];

/** Returns a length in one rounded unit, such as "44 hours". */
export function roughly(milliseconds: number): string {
  const length = milliseconds / 1_000;
  const { unit, seconds } = UNITS.find((it) => length >= it.seconds * it.from) ?? { unit: "second", seconds: 1 };
  const format = new Intl.NumberFormat(locale, { style: "unit", unit, unitDisplay: "long" });
  return format.format(Math.max(1, Math.round(length / seconds)));
}

/** Returns in a word or two where a grant came from. */
function originOf({ kind, group, role, scope }: Grant): { icon: IconName; text: string } {
  if (group) return { icon: "group", text: groupName(group) };
  if (kind === "break_glass") return { icon: "warn", text: t("Break-glass") };
  if (kind === "access_request") return { icon: "ok", text: t("Approved request") };
  if (kind === "escalation") return { icon: "clock", text: t("Temporary role") };
  if (kind === "owner") return { icon: "user", text: t("Owner") };
  return { icon: "user", text: scope.kind === "global" && role ? role.name : t("Shared directly") };
}

export function briefOriginsOf({ through, eligibility }: Period): { icon: IconName; text: string }[] {
  return eligibility ? [{ icon: "clock", text: eligibilityText(eligibility) }] : through.map(originOf);
}

function eligibilityText({ lets, role: { name: role } }: Schema<"PeriodEligibility">): string {
  if (lets === "approve") return t("Could approve {role}", { role });
  return lets === "request" ? t("Could ask for {role}", { role }) : t("Could take {role}", { role });
}

export function sourcesOf({ through, through_more, eligibility }: Period): string[] {
  if (eligibility) {
    const what = eligibilityText(eligibility);
    const { group } = eligibility;
    return [group ? t("{what}, as a member of {group}", { what, group: groupName(group) }) : what];
  }
  const sources = through.map(({ group, role, scope }) => {
    const what = `${role?.name ?? t("Single permissions")} ${onScope(scope)}`;
    return group ? t("{what}, as a member of {group}", { what, group: groupName(group) }) : what;
  });
  return [...new Set(sources), ...(through_more ? [t("Further grants")] : [])];
}

/** Says who gave each grant. The command that began the period may have been about another grant. */
export function originsOf({ through, eligibility, memberships = [] }: Period): string[] {
  if (eligibility) return [[givenBy(eligibility.origin), ...memberships.map((it) => addedBy(it.origin))].join(" · ")];
  return through.map(({ group, role, scope, issued_by, issued_at, reason }) => {
    const added = memberships.filter((it) => it.group === group?.id).map((it) => addedBy(it.origin));
    const given = givenBy({ by: issued_by, at: issued_at, reason });
    const source = through.length > 1 ? [`${role?.name ?? t("Single permissions")} ${onScope(scope)}`] : [];
    return [...source, given, ...added].join(" · ");
  });
}

export function permissionsOf({ permissions }: Period, describe: (key: string) => string, max = Infinity): string {
  const sorted = permissions.toSorted((a, b) => Number(isCore(a)) - Number(isCore(b)));
  return few(sorted.map(describe), sorted.length, max);
}

export function remarksOf({ partial, clock_corrected }: Period): string[] {
  return [
    partial ? t("At least for a time, the access covered only a part of the folder.") : [],
    clock_corrected ? t("The clock was wrong, so these times are uncertain.") : [],
  ].flat();
}

const END_WORDS: Partial<Record<string, string>> = {
  "grant.revoked": t("revoked"),
  "group.member_removed": t("left the group"),
  "object.deleted": t("deleted"),
  "object.moved": t("moved"),
  "role.permissions_changed": t("role changed"),
  "user.suspended": t("suspended"),
};

/** Returns the word at the end of a bar. */
export function endWord({ ended, ended_because }: Period, commands: Map<number, AuditCommand>): string | undefined {
  if (!ended) return undefined;
  if (ended_because === "deny") return t("denied");
  if (ended_because === "ceiling") return t("capped");
  if (!ended.command) return t("expired");
  const action = commands.get(ended.command.first_offset)?.action;
  if (action === "offboarding") return t("offboarded");
  return action === "undo" ? t("undone") : (END_WORDS[ended.command.type] ?? t("ended"));
}
