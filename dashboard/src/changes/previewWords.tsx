// The words of the preview. A group's page and the dialog for new people use them too.

import type { ReactNode } from "react";
import type { Schema } from "../api/types";
import { groupName, userName } from "../components/names";
import { duration } from "../i18n/format";
import { rich, t } from "../i18n/texts";
import { isLoss, type PreviewRow } from "./previewRows";
import { endsAccounts, few, type Line, type Summary } from "./summaryWords";

type Eligibility = Schema<"Eligibility">;
type Rules = Schema<"EscalationRules">;
type Describe = (key: string) => string;

/** The most people who are named in one row. More are counted, and their row unfolds. */
export const ROW_NAMES_MAX = 3;
/** A count of more people is marked. */
const UNMARKED_PEOPLE_MAX = 5;

export const roleOf = (it: Eligibility) => it.role_display_name ?? it.role;

export const needsApproval = (rules: Rules) => !rules.break_glass && !!rules.approvals;

/** Says how a role is taken, such as "Up to 4 hours, approved by team-leads". */
export function askingTerms(rules: Rules): string {
  const values = { duration: duration(rules.max_seconds ?? 0), group: rules.approvers ?? "" };
  if (needsApproval(rules)) return t("Up to {duration}, approved by {group}", values);
  if (!rules.break_glass) return t("Up to {duration}, without approval", values);
  return rules.approvers
    ? t("By break-glass. Up to {duration}, reviewed by {group}", values)
    : t("By break-glass. Up to {duration}", values);
}

/** Returns the roles whose grants begin or end for the users, unless the line has another cause too. */
function rolesOfCauses({ causes, cause_count }: Line): string[] {
  const isWholeGrant = ({ kind, grant }: Line["causes"][number]) =>
    grant.effect === "allow" &&
    !!grant.role &&
    ["account", "membership", "grant", "placement", "object"].includes(kind);
  const isKnown = causes.length === cause_count && causes.every(isWholeGrant);
  return isKnown ? [...new Set(causes.flatMap(({ grant }) => grant.role?.name ?? []))] : [];
}

/** Returns a line's permissions, the application's first. */
export const permissionNames = ({ permissions }: Line, describe: Describe) =>
  permissions.toSorted((a, b) => Number(a.startsWith("core.")) - Number(b.startsWith("core."))).map(describe);

export interface Content {
  text: ReactNode;
  /** Whether the text names all of the line's permissions, so that they need no fold. */
  namesPermissions: boolean;
}

export function contentOf(line: Line, describe: Describe, rules: Rules | undefined): Content {
  const names = permissionNames(line, describe);
  const roles = line.role ? [line.role.name] : rolesOfCauses(line);
  const title = <b>{roles.length > 0 ? roles.join(", ") : few(names, names.length, 2)}</b>;
  if (line.kind === "eligibility") {
    const isTaken = rules && !needsApproval(rules);
    return { text: rich(isTaken ? "May take {role}" : "May ask for {role}", { role: title }), namesPermissions: false };
  }
  if (roles.length === 0) return { text: title, namesPermissions: names.length <= 2 };
  const only = names.length === 1 && <small>{names[0]}</small>;
  return {
    text: (
      <>
        {title}
        {only}
      </>
    ),
    namesPermissions: !!only,
  };
}

export function rowName({ users: { named, count }, group }: PreviewRow): string {
  if (named.length === 0) return t("{count} user whom you may not see|{count} users whom you may not see", { count });
  if (count <= ROW_NAMES_MAX) return few(named.map(userName), count);
  return group
    ? t("{count} members of {group}", { count, group: groupName(group.group) })
    : t("{count} person|{count} people", { count });
}

export function rowRemark({ entries, users: { count } }: PreviewRow): string | undefined {
  if (entries.some(({ line }) => line && endsAccounts(line))) return t("loses all access|lose all access", { count });
  const onceAccepted = (entry: PreviewRow["entries"][number]) =>
    !!(entry.line ?? entry.approval).once_accepted || entry.line?.kind === "access_once_accepted";
  return entries.every(onceAccepted) ? t("after accepting the invitation") : undefined;
}

/** Counts the people, as in "1 person loses access, and 2 gain". */
export function previewHeading({ losing, gaining, exact }: Summary, rows: PreviewRow[]): ReactNode {
  const people = (count: number) => {
    const text = t("{count} person|{count} people", { count });
    const known = exact ? text : t("At least {numbers}", { numbers: text });
    return count > UNMARKED_PEOPLE_MAX ? <span className="marked">{known}</span> : known;
  };
  if (losing > 0 && gaining > 0)
    return rich("{loss}, and {count} gains|{loss}, and {count} gain", {
      loss: rich("{who} loses access|{who} lose access", { who: people(losing), count: losing }),
      count: gaining,
    });
  if (losing > 0) return rich("{who} loses access|{who} lose access", { who: people(losing), count: losing });
  if (gaining > 0) return rich("{who} gains access|{who} gain access", { who: people(gaining), count: gaining });
  const entries = rows.flatMap((row) => row.entries);
  if (entries.length === 0) return undefined;
  if (entries.some(({ line }) => line?.kind === "access_once_accepted"))
    return entries.some(isLoss) ? t("Invited people will have less access") : t("Access begins after accepting");
  return t("This changes who may ask or approve");
}
