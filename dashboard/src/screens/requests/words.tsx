// Escalations and their rules in words, and the field for a duration.

import { useAll } from "../../api/queries";
import { get } from "../../api/requests";
import type { Escalation, Schema } from "../../api/types";
import { Field } from "../../components/form";
import { objectName, userName } from "../../components/names";
import { duration } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";

export function stateName(state: string): string {
  const names: Partial<Record<string, string>> = {
    pending: t("Waits for approval"),
    approved: t("Approved, not yet started"),
    active: t("Active"),
    denied: t("Declined"),
    cancelled: t("Withdrawn"),
    lapsed: t("Lapsed"),
    expired: t("Expired"),
    revoked: t("Ended early"),
    extended: t("Extended"),
  };
  return names[state] ?? state;
}

export const isOpen = ({ state }: Escalation) => ["pending", "approved", "active"].includes(state);

/** Whether the caller's approval or refusal is missing. */
export function awaitsDecision(it: Escalation, caller: string): boolean {
  return (
    it.state === "pending" &&
    it.approver === true &&
    it.user.id !== caller &&
    ![...it.approvals, ...it.denials].some((vote) => vote.by?.id === caller)
  );
}

/** The escalations that have not ended, or still need a review or a confirmation, of those that the caller may see. */
export function useOpenEscalations() {
  const as_of = useMoment();
  return useAll((cursor) => get("/escalations", { query: { state: "open", cursor, limit: 500, as_of } }));
}

export const scopeOf = (it: Escalation | Schema<"Eligibility">) =>
  objectName({ name: it.scope_display_name ?? it.scope, path: it.scope_path });

/** Names the place without its path, for a title. */
export const placeName = (it: Escalation) =>
  it.scope === "global" ? t("the platform") : (it.scope_display_name ?? it.scope);

export function target(it: Escalation | Schema<"Eligibility">): string {
  const role = it.role_display_name ?? it.role;
  const scope = scopeOf(it);
  return it.scope === "global" ? t("{role} platform-wide", { role }) : t("{role} on {scope}", { role, scope });
}

export function requesterName(it: Escalation): string {
  const name = it.direct?.cluster_user;
  return typeof name === "string" ? t("{name} (no account)", { name }) : userName(it.user);
}

export function confirmationText({ end_confirmed }: Escalation): string | undefined {
  if (typeof end_confirmed !== "boolean") return undefined;
  return end_confirmed
    ? t("The cluster has confirmed the end.")
    : t("Not confirmed. Access may last until its original end, or until the binding is deleted in the cluster.");
}

export function headline(escalation: Escalation): string {
  const values = {
    user: requesterName(escalation),
    target: target(escalation),
    duration: duration(escalation.seconds),
  };
  if (escalation.direct) return t("{user} took {target} directly in the cluster", values);
  if (escalation.rules.break_glass) return t("{user} took {target} by break-glass", values);
  if (escalation.state === "active") return t("{user} has {target}", values);
  return isOpen(escalation)
    ? t("{user} asks for {target} for {duration}", values)
    : t("{user} asked for {target} for {duration}", values);
}

/** The title of a request's page. The page has the role and the length below it. */
export function pageTitle(user: string, place: string, isWaiting: boolean): string {
  return isWaiting
    ? t("{user} asks for access to {place}", { user, place })
    : t("{user} asked for access to {place}", { user, place });
}

export function rulesText(rules: Schema<"EscalationRules">): string {
  const { approvals = 0, approvers, extensions = 0, cooldown_seconds = 0 } = rules;
  return [
    rules.break_glass && t("break-glass"),
    t("up to {duration}", { duration: duration(rules.max_seconds ?? 0) }),
    !!approvals &&
      t("{count} approval from {group}|{count} approvals from {group}", { count: approvals, group: approvers ?? "" }),
    !approvals && !rules.break_glass && t("without approval"),
    !approvals && approvers && t("overseen by {group}", { group: approvers }),
    rules.ticket_required && t("a ticket"),
    rules.requires_proof && t("a fresh proof"),
    extensions > 0 && t("{count} extension|{count} extensions", { count: extensions }),
    cooldown_seconds > 0 && t("a pause of {duration}", { duration: duration(cooldown_seconds) }),
  ]
    .filter(Boolean)
    .join(", ");
}

export function MinutesField(props: { name: string; label: string; hint?: string }) {
  return <Field type="number" min={1} step={1} inputMode="numeric" {...props} />;
}

export const toSeconds = (minutes: string) => Math.round(Number(minutes) * 60);
