// The page on which a break-glass is reviewed: its reason, what happened in its minutes, and the person's other uses.

import type { ReactNode } from "react";
import { refresh, useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { Escalation, Schema } from "../../api/types";
import { notice } from "../../changes/feedback";
import { useSave } from "../../changes/save";
import { Fields, TextField, useForm } from "../../components/form";
import { Heading } from "../../components/layout";
import { GroupLink, userName } from "../../components/names";
import { addedBy } from "../../components/origins";
import { Loaded } from "../../components/states";
import { clockTime, fullTime, shortTime } from "../../i18n/format";
import { rich, t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { useMembership } from "../people/memberships";
import { BreakGlassUse } from "./BreakGlassUse";
import { isOpen, placeName, requesterName, target } from "./words";

/** The person's other break-glass is looked for among so many of their newest requests. */
const REQUESTS_READ = 100;

/** Whether the caller may see the checks and changes of an escalation's minutes. */
export function useSeesUse(it: Escalation): boolean {
  const caller = useCaller();
  const mayReview = it.user.id !== caller.user.id && (it.approver === true || caller.can("core.escalation.approve"));
  return !!it.rules.break_glass && !!it.activated_at && !it.direct && (mayReview || caller.can("core.audit.read"));
}

function CloseReview({ escalation: it }: { escalation: Escalation }) {
  const form = useForm(["reason"]);
  const save = useSave<Escalation>();
  const close = async (reason: string) => {
    const request = post("/escalations/{id}/review", { path: { id: it.id }, body: { reason } });
    notice.set({ message: t("The review is closed."), isWhole: true, receipt: await save.mutateAsync({ request }) });
    await refresh();
  };
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        // The mutation keeps its error, and the form shows it.
        if (form.complete && !save.isPending) void Promise.allSettled([close(form.complete.reason)]);
      }}
    >
      <h2>{t("Your review")}</h2>
      <Fields form={form} error={save.error}>
        <TextField name="reason" label={t("Note")} hint={t("Was all of this needed?")} />
      </Fields>
      <p className="actions actions--start">
        <button className="btn btn--main" aria-busy={save.isPending}>
          {t("Close the review")}
        </button>
      </p>
    </form>
  );
}

function Review({ escalation: it }: { escalation: Escalation }) {
  const caller = useCaller();
  const isReviewer = it.user.id !== caller.user.id && (it.approver === true || caller.can("core.escalation.approve"));
  if (it.needs_review && !isOpen(it) && isReviewer) return <CloseReview escalation={it} />;
  const { by, at, reason } = it.review ?? {};
  return (
    <>
      <h2>{t("Review")}</h2>
      <p>{at ? `${by ? userName(by) : "Charter"}, ${fullTime(at)}` : t("Break-glass, needs a review")}</p>
      {reason && <q>{reason}</q>}
    </>
  );
}

function ThroughGroup({ group, user }: { group: Schema<"GroupRef">; user: string }) {
  const origin = useMembership(group.id, user);
  return (
    <li>
      {rich("Member of {group}", { group: <GroupLink group={group} /> })}
      {origin && <small>{addedBy(origin)}</small>}
    </li>
  );
}

/** This is absent for a reviewer who may not read eligibilities. */
function WhyEligible({ escalation: it }: { escalation: Escalation }) {
  const all = useRead(get("/eligibilities", { query: { user: it.user.id, limit: 500 } })).data?.items ?? [];
  const fitting = all.filter(({ role, scope, rules }) => role === it.role && scope === it.scope && rules.break_glass);
  return (
    fitting.length > 0 && (
      <>
        <h3>{t("Why {user} can take it", { user: userName(it.user) })}</h3>
        <ul className="lines">
          {fitting.map(({ id, subject: { group } }) =>
            group ? (
              <ThroughGroup key={id} group={group} user={it.user.id} />
            ) : (
              <li key={id}>{t("Named in person")}</li>
            ),
          )}
        </ul>
      </>
    )
  );
}

function OtherUses({ escalation }: { escalation: Escalation }) {
  const query = useRead(get("/escalations", { query: { user: escalation.user.id, limit: REQUESTS_READ } }));
  return (
    <>
      <h3>{t("Other break-glass by {user}", { user: userName(escalation.user) })}</h3>
      <Loaded query={query}>
        {({ items, next }) => {
          const others = items.filter((it) => it.rules.break_glass && it.id !== escalation.id);
          return (
            <>
              <ul className="lines">
                {others.map((it) => (
                  <li key={it.id}>
                    <Link to={`/requests/${it.id}`}>{shortTime(it.requested_at)}</Link>,{" "}
                    {it.needs_review ? t("not yet reviewed") : t("reviewed")}
                    <small>
                      <q>{it.reason}</q>
                    </small>
                  </li>
                ))}
              </ul>
              {next && <p className="hint">{t("There are older ones too.")}</p>}
              {!next && others.length === 0 && <p className="hint">{t("There are no others that you may see.")}</p>}
            </>
          );
        }}
      </Loaded>
    </>
  );
}

/** `children` are the buttons and facts that every escalation has. */
export function BreakGlassReview({ escalation: it, children }: { escalation: Escalation; children: ReactNode }) {
  const times = { from: fullTime(it.activated_at ?? it.requested_at), to: clockTime(it.ends_at) };
  return (
    <>
      <Heading title={t("{user} used break-glass on {place}", { user: requesterName(it), place: placeName(it) })} />
      <p className="intro">
        {target(it)}. {t("{from} to {to}.", times)}
      </p>
      <div className="cols">
        <div>
          <blockquote className="quote">{it.reason}</blockquote>
          <BreakGlassUse escalation={it} />
        </div>
        <div className="use-aside">
          <Review escalation={it} />
          {children}
          <WhyEligible escalation={it} />
          <OtherUses escalation={it} />
        </div>
      </div>
    </>
  );
}
