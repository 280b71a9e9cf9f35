// A recorded decision in words.

import type { Schema } from "../../api/types";
import { userName } from "../../components/names";
import { t } from "../../i18n/texts";

export type Recorded = Schema<"RecordedDecision">;

export const decisionPage = (id: string) => `/history/decisions/${id}`;

export const timesText = (count: number) => t("{count} time|{count} times", { count });

export function callerText({ caller, acting_for }: Recorded): string {
  const name = caller ? userName(caller) : t("An erased user");
  return acting_for ? t("{user}, through {integration}", { user: userName(acting_for), integration: name }) : name;
}

export const sourceText = ({ via }: Recorded) =>
  ({ api: t("in the API"), gateway: t("at a gateway"), module: t("in a module") })[via];
