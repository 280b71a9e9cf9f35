// A grant in words. A deny always says that it is one, so that it never reads as access.

import type { Grant, GrantCreate, Schema } from "../api/types";
import { shortTime } from "../i18n/format";
import { t } from "../i18n/texts";
import { State } from "./decisions";
import { grantContent, scopeName, subjectName } from "./names";

type Describe = (key: string) => string;

export const reaches = (): Record<Schema<"Affects">, string> => ({
  all: t("The folder and everything in it"),
  self_only: t("Only the folder"),
  children_only: t("Only what is in the folder"),
  self_and_direct_children: t("The folder and what is directly in it"),
  direct_children_only: t("Only what is directly in the folder"),
});

export const isDeny = (grant: Pick<Grant, "effect">) => grant.effect === "deny";

export function period(
  { not_before, expires_at }: Pick<Grant, "not_before" | "expires_at">,
  format = shortTime,
): string {
  const parts = [
    not_before && t("from {time}", { time: format(not_before) }),
    expires_at && t("until {time}", { time: format(expires_at) }),
  ];
  return parts.filter(Boolean).join(" ");
}

/** Returns in what a grant on a folder reaches less than everything. */
export function reachLimits({ affects, child_types }: Pick<GrantCreate, "affects" | "child_types">): string[] {
  const types = { all: "", objects: t("No folders below it"), containers: t("Only folders below it") };
  return [!affects || affects === "all" ? "" : reaches()[affects], types[child_types ?? "all"]].filter(Boolean);
}

/** Names a grant among others, as in the label of its button. */
export function grantSummary(grant: Grant, describe: Describe): string {
  const content = grantContent(grant, describe);
  const what = isDeny(grant) ? t("denied: {content}", { content }) : content;
  return `${subjectName(grant.subject)}, ${what}, ${scopeName(grant.scope)}`;
}

/** The red square with its word, for a deny. An allow gets no mark. */
export function DenyMark({ grant }: { grant: Pick<Grant, "effect"> }) {
  return (
    isDeny(grant) && (
      <>
        <State state="denied" />{" "}
      </>
    )
  );
}
