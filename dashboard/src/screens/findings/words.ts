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
    about: t("Users take these roles without approval, and no alarm is raised."),
    fix: t("Require approval"),
  },
  suspended_user: {
    title: t("Grants to suspended people"),
    about: t("These grants give nothing today, but apply again if the account becomes active."),
    fix: t("Revoke"),
  },
  deny_without_effect: {
    title: t("Denies without effect"),
    about: t("These denies change no decision today. They may be meant to limit a later grant."),
    fix: t("Lift"),
  },
  rarely_used: {
    title: t("Rarely used roles"),
    about: t("The holders could ask for these roles when they need them."),
    fix: t("Give it on request"),
  },
  unused_permissions: {
    title: t("Unused parts of roles"),
    about: t("No holder of the role used these permissions."),
    fix: t("Remove from the role"),
  },
  capped_grant: {
    title: t("Grants that give nothing"),
    about: t("A ceiling caps these grants. They would apply again if the ceiling were removed."),
    fix: t("Revoke"),
  },
  password_without_factor: {
    title: t("Passwords without a second factor"),
    about: t("These administrators can avoid the identity provider with a password alone. Each needs a second factor."),
    fix: "",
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
