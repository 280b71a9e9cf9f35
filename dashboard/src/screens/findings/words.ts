// The kinds of findings, and one finding, in words.

import type { Schema } from "../../api/types";
import { grantSummary } from "../../components/grantWords";
import { subjectName } from "../../components/names";
import { t } from "../../i18n/texts";
import { target } from "../requests/words";

export type Finding = Schema<"Finding">;

interface KindWords {
  title: string;
  about: string;
  /** The name of its fix. */
  fix: string;
}

export const KINDS: Record<Finding["kind"], KindWords> = {
  platform_wildcard: {
    title: t("Platform-wide wildcards"),
    about: t("No deny limits these roles, and they get every new permission that their wildcard covers."),
    fix: t("Revoke"),
  },
  self_service: {
    title: t("Self-service roles"),
    about: t("They are taken without an approval, and raise no alarm."),
    fix: t("Require approval"),
  },
  suspended_user: {
    title: t("Grants to suspended people"),
    about: t("They give nothing today, and would come back with the account."),
    fix: t("Revoke"),
  },
  deny_without_effect: {
    title: t("Denies without effect"),
    about: t("They change no decision today. They may be meant to limit a later grant."),
    fix: t("Lift"),
  },
  rarely_used: {
    title: t("Rarely used roles"),
    about: t("Their holders could ask for them when they need them."),
    fix: t("Give it on request"),
  },
  unused_permissions: {
    title: t("Unused parts of roles"),
    about: t("No holder of the role used these permissions."),
    fix: t("Remove from the role"),
  },
  capped_grant: {
    title: t("Grants that give nothing"),
    about: t("A ceiling caps them. They would count again if the ceiling were removed."),
    fix: t("Revoke"),
  },
  unused_grant: {
    title: t("Unused grants"),
    about: t("No recorded request needed them."),
    fix: t("Revoke"),
  },
};

export function findingName({ grant, eligibility, role }: Finding, describe: (key: string) => string): string {
  if (grant) return grantSummary(grant, describe);
  if (eligibility) return `${subjectName(eligibility.subject)}, ${target(eligibility)}`;
  return role?.name ?? "";
}
