// An access review and its items in words.

import type { Schema } from "../../api/types";
import { few } from "../../changes/summaryWords";
import { isDeny, period, reachLimits } from "../../components/grantWords";
import { groupName, onScope, subjectName } from "../../components/names";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import type { Item, Review } from "./review";

export type Describe = (key: string) => string;

export const STATES: Record<Item["state"], string> = {
  open: t("Still open"),
  kept: t("Kept"),
  revoked: t("Revoked"),
  ended: t("Ended otherwise"),
  unanswered: t("Not reviewed"),
  revoked_unanswered: t("Revoked at the date"),
};

export const CHANGES: Record<Item["since_last"], string> = {
  new: t("First review"),
  changed: t("Changed"),
  unchanged: t("No change"),
};

export const UNKNOWN_USE: Record<Exclude<Schema<"UnknownUseCause">, "checked_by_charter">, string> = {
  not_recorded: t("too little is recorded"),
  unavailable: t("the decision log could not be read"),
  followers: t("followers may decide it"),
};

export const holderName = (item: Item) => subjectName(item.subject) || t("A deleted group");

export function contentOf({ kind, group, role, permissions, without_approval }: Item, describe: Describe): string {
  if (kind === "membership") return group ? t("Member of {group}", { group: groupName(group) }) : t("A deleted group");
  const content = role?.name ?? (few((permissions ?? []).map(describe)) || t("A deleted role"));
  if (without_approval) return t("Can take {role} without approval", { role: content });
  return kind === "eligibility" ? t("May ask for {role}", { role: content }) : content;
}

/** Returns where and when an item applies. */
export function termsOf(item: Item, formatTime = shortTime): string {
  const hasGroupDeny = item.lifts_deny && !isDeny(item);
  const terms = [
    item.scope && onScope(item.scope),
    ...reachLimits(item),
    period(item, formatTime),
    hasGroupDeny && t("the group has a deny"),
  ];
  return terms.filter(Boolean).join(" · ");
}

/** Names an item among others. */
export function itemName(item: Item, describe: Describe): string {
  const content = contentOf(item, describe);
  const what = isDeny(item) ? t("denied: {content}", { content }) : content;
  return [holderName(item), what, termsOf(item)].filter(Boolean).join(", ");
}

/** Says why an unanswered item was not revoked. */
export function stayText(code: string): string {
  const causes: Partial<Record<string, string>> = {
    closed_early: t("It stayed: the review was closed early."),
    closed_late: t("It stayed: no server was running at the due date."),
    lifts_deny: t("It stayed: revoking it would lift a deny."),
    no_reviewer: t("It stayed: no one could review it."),
  };
  return causes[code] ?? t("It stayed: revoking it was refused ({code}).", { code });
}

export function remainingText({ known, through, members: count }: Schema<"RemainingAccess">): string {
  const sources = through.join("; ");
  if (known && count)
    return t(
      "{count} member keeps some of this access through {sources}.|{count} members keep some of this access through {sources}.",
      { count, sources },
    );
  return known
    ? t("Some of this access remains through {sources}.", { sources })
    : t("It is not known whether access remains in another way.");
}

export const ROLE_GREW = t("The role has gained permissions since the review began.");

export function dateText({ closed_at, due_at }: Review): string {
  return closed_at ? t("closed {time}", { time: shortTime(closed_at) }) : t("due {time}", { time: shortTime(due_at) });
}
