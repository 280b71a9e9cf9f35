// Says the parts of a summary in words: who gains and loses what, where, when, and why.

import { isContainer } from "../api/containers";
import type { Schema } from "../api/types";
import { grantContent, groupName, onScope, scopeName, subjectName, userName } from "../components/names";
import { fullTime } from "../i18n/format";
import { t, type Text } from "../i18n/texts";

export type Summary = Schema<"AccessSummary">;
export type Line = Schema<"SummaryLine">;
type Describe = (key: string) => string;

/** How many items of a list a line names at first. */
export const NAMES_SHOWN = 7;

/** Names the first items, and counts the others of `count`. */
export function few(names: string[], count = names.length, max = NAMES_SHOWN, separator = ", "): string {
  const shown = count > max ? names.slice(0, max - 1) : names;
  const text = shown.join(separator);
  return shown.length >= count ? text : t("{names} and {count} more", { names: text, count: count - shown.length });
}

/** Returns what is not known or not shown. It is said before all else. */
export function limits({ exact, complete, hidden_lines }: Summary): string[] {
  const texts = [];
  if (!exact) texts.push(t("Not everything was compared: more users may gain or lose."));
  else if (!complete) texts.push(t("The numbers are exact, but there was too much to list: some lines are missing."));
  if (hidden_lines > 0) texts.push(t("Some changes are on objects that you may not see. The numbers include them."));
  return texts;
}

/** Returns the numbers, such as "12 lose, 271 gain"; nothing if both are zero. */
export function numbers({ losing, gaining, exact }: Summary): string {
  const parts = [
    losing > 0 ? t("{count} loses|{count} lose", { count: losing }) : [],
    gaining > 0 ? t("{count} gains|{count} gain", { count: gaining }) : [],
  ].flat();
  return exact || parts.length === 0 ? parts.join(", ") : t("at least {numbers}", { numbers: parts.join(", ") });
}

/** Returns the numbers as sentences; nothing if both are zero. */
export function headline({ losing, gaining, exact }: Summary): string {
  const sentences = [
    losing > 0 ? t("{count} user loses access.|{count} users lose access.", { count: losing }) : [],
    gaining > 0 ? t("{count} user gains access.|{count} users gain access.", { count: gaining }) : [],
  ].flat();
  return sentences.map((numbers) => (exact ? numbers : t("At least {numbers}", { numbers }))).join(" ");
}

const userCount = (count: number) => t("{count} user|{count} users", { count });

function users({ named, count }: Schema<"CountedUsers">, max: number): string {
  if (named.length > 0) return few(named.map(userName), count, max);
  return t("{count} user whom you may not see|{count} users whom you may not see", { count });
}

export function who(line: Line, max = NAMES_SHOWN): string {
  const { group, users: all } = line;
  if (all.count <= max || all.named.length === 0) return users(all, max);
  if (!group) return `${userCount(all.count)}: ${users(all, max)}`;
  if (group.except.count === 0) return `${userCount(all.count)}: ${groupName(group.group)}`;
  const values = { group: groupName(group.group), names: users(group.except, Math.min(max, 4)) };
  return `${userCount(all.count)}: ${t("{group} except {names}", values)}`;
}

export function what({ role, permissions }: Line, describe: Describe, max = NAMES_SHOWN): string {
  // Charter's own permissions come last: most changes are about those of modules.
  const sorted = permissions.toSorted((a, b) => Number(a.startsWith("core.")) - Number(b.startsWith("core.")));
  const described = few(sorted.map(describe), sorted.length, max);
  return role ? `${role.name}: ${described}` : described;
}

/** Returns what a line covers below a folder, unless that is everything or nothing. */
function someContents(extent: Line["extent"]): string {
  const parts = [
    extent.child_folders ? t("folders directly in it") : [],
    extent.child_objects ? t("other objects directly in it") : [],
    extent.deeper_folders ? t("folders further down") : [],
    extent.deeper_objects ? t("other objects further down") : [],
  ];
  return parts.flat().join(", ");
}

function place({ scope, object_count: count }: Schema<"SummaryPlace">, extent: Line["extent"]): string {
  const place = scopeName(scope);
  const below = [extent.child_folders, extent.child_objects, extent.deeper_folders, extent.deeper_objects];
  if (!below.includes(true) || (scope.kind === "object" && !isContainer(scope.object))) return place;
  if (scope.kind === "global") return t("Everywhere");
  if (below.includes(false)) {
    const values = { place, contents: someContents(extent) };
    return extent.itself ? t("{place}, and {contents}", values) : t("Not {place} itself, but {contents}", values);
  }
  if (!extent.itself) return t("All in {place}", { place });
  if (!count) return t("{place} and all in it", { place });
  return t("{place} and the object in it|{place} and the {count} objects in it", { place, count });
}

/** Names a place of the preview, where a folder stands for all that is in it. */
export function shortPlace(it: Schema<"SummaryPlace">, extent: Line["extent"]): string {
  const isWhole = Object.values(extent).every(Boolean) && it.scope.kind === "object";
  return isWhole ? scopeName(it.scope) : place(it, extent);
}

export function where({ places, place_count, extent }: Line, max = NAMES_SHOWN): string {
  const names = places.map((it) => place(it, extent));
  return few(names, place_count, max, "; ");
}

export function times({ from, until, invited }: Line): string {
  const parts = [
    from ? t("From {time}.", { time: fullTime(from) }) : [],
    until ? t("Until {time}.", { time: fullTime(until) }) : [],
    invited ? t("Also {names}, once they accept their invitation.", { names: users(invited, NAMES_SHOWN) }) : [],
  ];
  return parts.flat().join(" ");
}

export function when(line: Line): string {
  const isOnceAccepted = line.once_accepted ?? line.kind === "access_once_accepted";
  return `${isOnceAccepted ? t("Once they accept their invitation.") : ""} ${times(line)}`.trim();
}

/** Places where the users end up as in the rest of the line are no exceptions for a reader. */
const exceptionCount = (line: Line) =>
  line.places.reduce((sum, it) => sum + it.exception_count - (it.holds_anyway_count ?? 0), 0);

/** A user whose account ends keeps nothing. Places where they had no access would read as kept, so none is named. */
export function hasExceptions(line: Line): boolean {
  return !endsAccounts(line) && exceptionCount(line) > 0;
}

export function endsAccounts({ change, causes }: Line): boolean {
  return change === "lost" && causes.length > 0 && causes.every(({ kind }) => kind === "account");
}

export function exceptions(line: Line, describe: Describe, max = 3): string {
  const text = ({ scope, users: some, permissions }: Schema<"SummaryException">) => {
    const limitedTo = [some ? users(some, max) : [], permissions ? few(permissions.map(describe), undefined, max) : []];
    const details = limitedTo.flat().join(": ");
    // An exception inside the line's only place drops that part of its path.
    const [only, other] = line.places;
    const around = only && !other ? `${scopeName(only.scope)} / ` : "";
    const name = scopeName(scope).startsWith(around) ? scopeName(scope).slice(around.length) : scopeName(scope);
    return details ? `${name} (${details})` : name;
  };
  const all = line.places.flatMap((it) => it.exceptions);
  const texts = all.filter((it) => !it.holds_anyway).map(text);
  if (texts.length === 0 || !hasExceptions(line)) return "";
  return t("Except: {places}", { places: few(texts, exceptionCount(line), max, "; ") });
}

/** For each kind of cause: if its grant decides only before, and if only afterwards. */
const CAUSES: Record<Schema<"SummaryCauseKind">, { before: Text; after: Text }> = {
  account: { before: "No longer active: {grant}", after: "Now active: {grant}" },
  membership: { before: "Left the group: {grant}", after: "Joined the group: {grant}" },
  grant: { before: "Ends: {grant}", after: "Begins: {grant}" },
  role: { before: "The role changed: {grant}", after: "The role changed: {grant}" },
  placement: { before: "No longer inherited: {grant}", after: "Now inherited: {grant}" },
  object: { before: "The object is deleted: {grant}", after: "The object is new: {grant}" },
  ceiling: { before: "Now capped by a ceiling: {grant}", after: "No longer capped by a ceiling: {grant}" },
  catalog: { before: "The permission is removed: {grant}", after: "The permission is new: {grant}" },
};

export function causes(line: Line, describe: Describe, max = 3): string {
  const texts = line.causes.map(({ kind, decides_after, grant }) => {
    const values = { what: grantContent(grant, describe), name: subjectName(grant.subject), on: onScope(grant.scope) };
    const named =
      grant.effect === "deny" ? t("the deny of “{what}” for {name} {on}", values) : t("{what} for {name} {on}", values);
    return t(CAUSES[kind][decides_after ? "after" : "before"], { grant: named });
  });
  return texts.length === 0 ? "" : few(texts, line.cause_count, max, "; ");
}

/** Whether it is certain that no one gains or loses access, the right to ask, or the right to approve. */
export function isEmpty(summary: Summary): boolean {
  const { exact, complete, gaining, losing, line_count, hidden_lines, approvals = [] } = summary;
  return exact && complete && gaining + losing + line_count + hidden_lines + approvals.length === 0;
}

export function changeName({ kind, change }: Line): string {
  if (kind === "eligibility") return change === "gained" ? t("May ask for") : t("May no longer ask for");
  return change === "gained" ? t("Gains") : t("Loses");
}
