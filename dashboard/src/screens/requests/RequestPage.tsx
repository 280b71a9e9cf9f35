// One request for a role: its reason, its times, what it adds, and what the caller can do about it.

import { problemOf } from "../../api/client";
import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { Escalation, Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { TextField } from "../../components/form";
import { useNow } from "../../components/hooks";
import { Facts, Heading, Resource, Section } from "../../components/layout";
import { lengthText } from "../../components/lengths";
import { userName } from "../../components/names";
import { fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { address, Link, useMoment, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AccessRequestDetails } from "../access-requests/AccessRequestPage";
import { Ask } from "./Ask";
import { BreakGlassReview, useSeesUse } from "./BreakGlassReview";
import { EscalationApproval } from "./EscalationApproval";
import { type Step, Timeline } from "./Timeline";
import {
  awaitsDecision,
  confirmationText,
  headline,
  isOpen,
  pageTitle,
  placeName,
  requesterName,
  rulesText,
  stateName,
  target,
} from "./words";
import { CappedRequest } from "../ceilings/notes";

type Action = "activate" | "revoke" | "review";

const act = (action: Action, { id }: Escalation, reason?: string) =>
  post(`/escalations/{id}/${action}`, { path: { id }, body: { reason } });

function Act({
  action,
  escalation,
  label,
  done,
  needsReason,
  main,
}: {
  action: Action;
  escalation: Escalation;
  label: string;
  done: string;
  needsReason?: boolean;
  main?: boolean;
}) {
  return (
    <Change
      label={label}
      main={main}
      title={label}
      about={headline(escalation)}
      done={done}
      withoutReason
      required={needsReason ? ["reason"] : []}
      fields={<TextField name="reason" label={t("Reason")} />}
      request={({ reason }) => act(action, escalation, reason)}
    />
  );
}

function Times({ escalation: it }: { escalation: Escalation }) {
  const now = useNow();
  const isPast = useMoment() !== undefined;
  const isWaiting = it.state === "pending" || it.state === "approved";
  const steps: Step[] = [];
  if (!it.direct) steps.push({ name: t("Asked"), time: it.requested_at, look: it.activated_at ? "" : "span-ask" });
  if (it.activated_at) steps.push({ name: t("Began"), time: it.activated_at, look: "" });
  if (isOpen(it) && !isPast) {
    steps.push({ name: t("Now"), time: now, look: isWaiting ? "span-now span-ask" : "span-now" });
  }
  const end = isWaiting ? t("Lapses if nothing happens") : isOpen(it) ? t("Access ends") : stateName(it.state);
  steps.push({ name: end, time: it.ends_at, look: "span-end" });
  return <Timeline steps={steps} />;
}

function Decision({ escalation: it }: { escalation: Escalation }) {
  const caller = useCaller();
  const isOwn = it.user.id === caller.user.id;
  const mayEnd = isOpen(it) && (isOwn || it.approver === true || caller.can("core.escalation.revoke"));
  const mayReview =
    it.needs_review && !isOpen(it) && !isOwn && (it.approver === true || caller.can("core.escalation.approve"));
  return (
    <div className="actions actions--start">
      {isOwn && it.state === "approved" && (
        <Act main action="activate" escalation={it} label={t("Start now")} done={t("You have the role now.")} />
      )}
      {isOwn && it.state === "active" && !!it.rules.extensions && (
        <Ask
          label={t("Extend")}
          title={t("Extend {target}", { target: target(it) })}
          wanted={{ extends: it.id }}
          rules={it.rules}
        />
      )}
      {mayEnd && (isOwn || it.state !== "pending") && (
        <Act
          action="revoke"
          escalation={it}
          label={it.state === "active" ? t("End now") : t("Withdraw")}
          done={t("The request has ended.")}
          needsReason={!isOwn}
        />
      )}
      {mayReview && (
        <Act
          main
          action="review"
          escalation={it}
          label={t("Close the review")}
          done={t("The review is closed.")}
          needsReason
        />
      )}
    </div>
  );
}

function notes(all: (Schema<"EscalationNote"> | null | undefined)[]) {
  const lines = all.flatMap((it, index) =>
    it ? (
      <p key={index}>
        {it.by ? userName(it.by) : "Charter"}, {fullTime(it.at)}
        {it.reason && `: ${it.reason}`}
      </p>
    ) : (
      []
    ),
  );
  return lines.length > 0 && lines;
}

function Title({ escalation: it }: { escalation: Escalation }) {
  if (it.direct || it.rules.break_glass) return <Heading title={headline(it)} />;
  return (
    <>
      <Heading title={pageTitle(requesterName(it), placeName(it), it.state === "pending")} />
      <p className="intro">{`${target(it)} ${lengthText(it.seconds)}`}</p>
    </>
  );
}

function EscalationPage({ escalation: it }: { escalation: Escalation }) {
  const caller = useCaller();
  const as_of = useMoment();
  if (useSeesUse(it) && !as_of)
    return (
      <BreakGlassReview escalation={it}>
        <Facts
          facts={[
            [t("Ticket"), it.ticket],
            [t("Ended by"), notes([it.early_end])],
            [t("End in the cluster"), confirmationText(it)],
          ]}
        />
        {isOpen(it) && <Decision escalation={it} />}
      </BreakGlassReview>
    );
  return (
    <>
      <Title escalation={it} />
      <CappedRequest request={it} />
      <blockquote className="quote">{it.reason}</blockquote>
      <Times escalation={it} />
      {!as_of && awaitsDecision(it, caller.user.id) && <EscalationApproval key={it.id} escalation={it} />}
      <Section title={stateName(it.state)}>
        <Facts
          facts={[
            [t("Rules"), it.direct ? t("Direct, without Charter") : rulesText(it.rules)],
            [t("Reported by the cluster"), it.direct && fullTime(it.requested_at)],
            [t("Ticket"), it.ticket],
            [t("Approved by"), notes(it.approvals)],
            [t("Declined by"), notes(it.denials)],
            [t("Ended by"), notes([it.early_end])],
            [t("End in the cluster"), confirmationText(it)],
            [t("Review"), it.needs_review ? t("Break-glass, needs a review") : notes([it.review])],
            [
              t("History"),
              it.activated_at && !it.direct && caller.can("core.audit.read") && (
                <Link
                  to={address("/history", {
                    actor: it.user.id,
                    from: it.activated_at,
                    to: isOpen(it) ? undefined : it.ends_at,
                  })}
                >
                  {t("What {user} did in that time", { user: userName(it.user) })}
                </Link>
              ),
            ],
          ]}
        />
        <Decision escalation={it} />
      </Section>
    </>
  );
}

export function RequestPage() {
  const { id = "" } = useSegments();
  const as_of = useMoment();
  // An id does not say which kind of request it names.
  const escalation = useRead(get("/escalations/{id}", { path: { id }, query: { as_of } }));
  const toOwner = useRead(!as_of && !escalation.data && get("/access-requests/{id}", { path: { id } }));
  if (toOwner.data || (!as_of && !escalation.data && problemOf(escalation.error)?.status === 404))
    return (
      <Resource title={t("Request")} query={toOwner}>
        {(request) => <AccessRequestDetails request={request} />}
      </Resource>
    );
  return (
    <Resource title={t("Request")} query={escalation}>
      {(it) => <EscalationPage escalation={it} />}
    </Resource>
  );
}
