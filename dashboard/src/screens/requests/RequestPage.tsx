// One request for a role: its reason, its times, what it adds, and what the caller can do about it.

import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { Escalation, Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { Consequences, usePreview } from "../../changes/Consequences";
import { usePermissions } from "../../components/catalog";
import { TextField } from "../../components/form";
import { useNow } from "../../components/hooks";
import { Facts, Heading, Resource, Section } from "../../components/layout";
import { userName } from "../../components/names";
import { errorMessage, Note } from "../../components/states";
import { fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { address, Link, useMoment, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { Ask, awaitsDecision } from "./Requests";
import { headline, isOpen, rulesText, STATE_NAMES, target } from "./words";

type Action = "approve" | "deny" | "activate" | "revoke" | "review";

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
  const [now, isPast] = [useNow(), useMoment() !== undefined];
  const isWaiting = it.state === "pending" || it.state === "approved";
  const steps: [string, string | number, string][] = [
    [t("Asked"), it.requested_at, it.activated_at ? "" : "span-ask"],
    ...(it.activated_at ? [[t("Began"), it.activated_at, ""] as [string, string, string]] : []),
    ...(isOpen(it) && !isPast
      ? [[t("Now"), now, isWaiting ? "span-now span-ask" : "span-now"] as [string, number, string]]
      : []),
    [
      isWaiting ? t("Lapses if nothing happens") : isOpen(it) ? t("Access ends") : (STATE_NAMES[it.state] ?? it.state),
      it.ends_at,
      "span-end",
    ],
  ];
  return (
    <ol className="span" aria-label={t("Times")}>
      {steps.map(([name, time, kind]) => (
        <li key={name} className={kind}>
          <strong>{name}</strong>
          {fullTime(time)}
        </li>
      ))}
    </ol>
  );
}

function WhatItAdds({ escalation }: { escalation: Escalation }) {
  const [previewed, { describe }] = [usePreview(act("approve", escalation)), usePermissions()];
  const items = escalation.role_permissions ?? [];
  return (
    <Section title={t("If you approve")}>
      {previewed.error && <Note icon="warn">{errorMessage(previewed.error)}</Note>}
      <Facts
        facts={[
          [
            t("What the role allows"),
            <ul>
              {items.map((item) => (
                <li key={item}>{describe(item)}</li>
              ))}
            </ul>,
          ],
        ]}
      />
      {!!previewed.result?.changes.length && <Consequences {...previewed} />}
    </Section>
  );
}

function Decision({ escalation: it }: { escalation: Escalation }) {
  const [caller, now] = [useCaller(), useNow()];
  const isOwn = it.user.id === caller.user.id;
  const startsAtOnce =
    !it.rules.activation_seconds && !it.extends && it.approvals.length + 1 >= (it.rules.approvals ?? 1);
  const mayEnd = isOpen(it) && (isOwn || it.approver === true || caller.can("core.escalation.revoke"));
  const mayReview =
    it.needs_review && !isOpen(it) && !isOwn && (it.approver === true || caller.can("core.escalation.approve"));
  return (
    <div className="actions actions--start">
      {awaitsDecision(it, caller.user.id) && (
        <>
          <Act
            main
            action="approve"
            escalation={it}
            label={
              startsAtOnce ? t("Approve until {time}", { time: fullTime(now + it.seconds * 1_000) }) : t("Approve")
            }
            done={t("You approved the request.")}
          />
          <Act action="deny" escalation={it} label={t("Refuse")} done={t("You refused the request.")} needsReason />
        </>
      )}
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

export function RequestPage() {
  const [{ id = "" }, caller, as_of] = [useSegments(), useCaller(), useMoment()];
  return (
    <Resource title={t("Request")} query={useRead(get("/escalations/{id}", { path: { id }, query: { as_of } }))}>
      {(it) => (
        <>
          <Heading title={headline(it)} />
          <blockquote className="quote">{it.reason}</blockquote>
          <Times escalation={it} />
          {!as_of && awaitsDecision(it, caller.user.id) && <WhatItAdds escalation={it} />}
          <Section title={STATE_NAMES[it.state] ?? it.state}>
            <Facts
              facts={[
                [t("Rules"), rulesText(it.rules)],
                [t("Ticket"), it.ticket],
                [t("Approved by"), notes(it.approvals)],
                [t("Refused by"), notes(it.denials)],
                [t("Ended by"), notes([it.early_end])],
                [t("Review"), it.needs_review ? t("Break-glass, needs a review") : notes([it.review])],
                [
                  t("History"),
                  it.activated_at && caller.can("core.audit.read") && (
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
      )}
    </Resource>
  );
}
