// Who gave a grant or added a member, when and why.

import type { Schema } from "../api/types";
import { shortTime } from "../i18n/format";
import { t } from "../i18n/texts";
import { userName } from "./names";

type Origin = Pick<Schema<"Origin">, "by" | "at" | "reason">;

export const actorName = ({ user, module }: Schema<"AuditActor">) => (user ? userName(user) : (module ?? "Charter"));

function withReason(text: string, { reason }: Origin): string {
  return reason ? t("{text}: “{reason}”", { text, reason }) : text;
}

export function givenBy(origin: Origin): string {
  return withReason(t("Given by {name}, {time}", { name: actorName(origin.by), time: shortTime(origin.at) }), origin);
}

export function addedBy(origin: Origin): string {
  const values = { name: actorName(origin.by), time: shortTime(origin.at) };
  return withReason(t("Added to the group by {name}, {time}", values), origin);
}
