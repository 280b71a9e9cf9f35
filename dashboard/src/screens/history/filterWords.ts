// The filters of the history in words, for its chips, its heading and its export.

import { useSubjectName, useUserName } from "../../components/filters";
import { list } from "../../i18n/format";
import { t } from "../../i18n/texts";
import type { AuditFilter } from "./auditExport";
import { usePastObjectName } from "./PastObjectFilter";

/** The kinds of changes, by their areas of events. */
export const KINDS: Record<string, string> = {
  grant: t("Grants"),
  role: t("Roles"),
  group: t("Groups"),
  ceiling: t("Ceilings"),
  user: t("Accounts"),
  movements: t("Joiners, movers and leavers"),
  credential: t("Credentials"),
  factor: t("Second factor"),
  object: t("Objects"),
  "escalation,access_request": t("Requests"),
  access_review: t("Access reviews"),
  integration: t("Applications"),
  catalog: t("Catalog"),
  module: t("Modules"),
  agent: t("Agents"),
  app: t("Deploys"),
  operations: t("System"),
};

export function useFilterWords({ actor, subject, object, type, q }: AuditFilter) {
  const about = [useSubjectName(subject) ?? subject, usePastObjectName(object)].flatMap((name) => name ?? []);
  const names = { actor: useUserName(actor) ?? actor, about: list(about), kind: type && (KINDS[type] ?? type) };
  const phrases = [
    names.kind ? t("of the kind “{kind}”", { kind: names.kind }) : [],
    names.actor ? t("by {name}", { name: names.actor }) : [],
    names.about ? t("about {name}", { name: names.about }) : [],
    q ? t("with “{text}”", { text: q }) : [],
  ];
  return { names, phrases: phrases.flat() };
}
