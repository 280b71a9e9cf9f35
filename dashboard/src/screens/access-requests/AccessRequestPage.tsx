// One access request: what it asks for, and the answer.

import { useState } from "react";
import { isContainer } from "../../api/containers";
import { post } from "../../api/requests";
import { attempt } from "../../changes/Change";
import { Consequences, usePreview } from "../../changes/Consequences";
import { OverruledNote, SOME_DENY, useOverruling } from "../../changes/Overruling";
import { useSave } from "../../changes/save";
import { Fields, TextField, useForm } from "../../components/form";
import { Facts, Heading, Section } from "../../components/layout";
import { LengthFields, NO_END, secondsOf } from "../../components/lengths";
import { objectPage, UserLink } from "../../components/names";
import { Note } from "../../components/states";
import { duration, fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { CappedRequest } from "../ceilings/notes";
import { AnswerButtons } from "../requests/AnswerButtons";
import { Withdraw } from "./Withdraw";
import { type AccessRequest, contentOf, headlineOf, lapseOf, placeOf, statusOf } from "./words";

function Permissions({ request }: { request: AccessRequest }) {
  return (
    <Section
      title={
        request.object && isContainer(request.object)
          ? t("What it allows, on the folder and all in it")
          : t("What it allows")
      }
    >
      <ul className="lines">
        {request.permissions.map(({ key, description }) => (
          <li key={key}>{description}</li>
        ))}
      </ul>
    </Section>
  );
}

function Answer({ request }: { request: AccessRequest }) {
  const [start] = useState(Date.now);
  const form = useForm([], { length: String(request.seconds ?? NO_END) });
  const save = useSave<AccessRequest>();
  const path = { id: request.id };
  const { reason } = form.values;
  const length = attempt(() => secondsOf(form.values, start));
  const approval = (reason?: string) =>
    request.above_ceiling || length.error
      ? undefined
      : post("/access-requests/{id}/grant", { path, body: { seconds: length.result, reason } });
  const previewed = usePreview(approval(), !save.isPending && !save.isSuccess);
  const { result } = previewed;
  // The top of the page names the deny already.
  const withoutDeny = result?.summary && {
    ...result,
    summary: { ...result.summary, overruled: undefined },
    warnings: result.warnings?.slice(result.summary.overruled ? 1 : 0),
  };
  const overruling = useOverruling(request.overrules_deny ? SOME_DENY : previewed.result?.summary?.overruled);
  return (
    <div className="cols approval">
      <div>
        {!request.above_ceiling && (
          <Section title={t("If you approve")}>
            <Consequences {...previewed} result={request.overrules_deny ? withoutDeny : result} />
          </Section>
        )}
        <Permissions request={request} />
      </div>
      <div>
        <Section title={t("Your decision")}>
          <Fields form={form} error={length.error ?? save.error ?? (save.isIdle ? previewed.error : undefined)}>
            <TextField name="reason" label={t("Reason")} hint={t("To decline, give a reason.")} />
            {request.hidden && (
              <p className="small">
                {t("The requester can't see the object, so they are not told that you declined, or why.")}
              </p>
            )}
            <LengthFields values={form.values} start={start} longest={request.seconds} />
          </Fields>
          <AnswerButtons
            subject={headlineOf(request)}
            save={save}
            overruling={overruling}
            approval={approval(reason)}
            refusal={reason ? post("/access-requests/{id}/decline", { path, body: { reason } }) : undefined}
          >
            {t("Approve")}
          </AnswerButtons>
        </Section>
      </div>
    </div>
  );
}

function OverruledByYes({ request: { id, can_answer } }: { request: AccessRequest }) {
  const { result } = usePreview(
    can_answer ? post("/access-requests/{id}/grant", { path: { id }, body: {} }) : undefined,
  );
  if (can_answer) return <OverruledNote overruled={result?.summary?.overruled ?? SOME_DENY} />;
  return (
    <Note icon="warn">
      {t("This access is denied on purpose. The approver is told that approving overrules a deny.")}
    </Note>
  );
}

export function AccessRequestDetails({ request }: { request: AccessRequest }) {
  const { object, answer, seconds } = request;
  const isOwn = useCaller().user.id === request.user.id;
  const isPending = request.state === "pending";
  const hiddenText = isOwn
    ? t("You can't see this object, or it does not exist. You are told only if your request is approved.")
    : t("They can't see this object. If you approve, they learn that it exists.");
  return (
    <>
      <Heading title={headlineOf(request)} />
      {request.overrules_deny && <OverruledByYes request={request} />}
      <CappedRequest request={request} />
      {!request.can_answer && (
        <p className="because">
          <strong>{`${statusOf(request)}.`}</strong> {lapseOf(request)}
        </p>
      )}
      {isPending && request.hidden && <Note icon="lock">{hiddenText}</Note>}
      {request.reason && <blockquote className="quote">{request.reason}</blockquote>}
      {request.can_answer && <Answer key={request.id} request={request} />}
      <Facts
        facts={[
          [t("Who asks"), <UserLink user={request.user} key="user" />],
          [t("For"), contentOf(request)],
          [t("On"), object ? <Link to={objectPage(object)}>{placeOf(request)}</Link> : placeOf(request)],
          [t("For how long"), seconds === undefined ? t("No end") : duration(seconds)],
          [t("Asked"), fullTime(request.opened_at)],
          [t("Lapses"), isPending && fullTime(request.lapses_at)],
          [t("Answered"), answer && fullTime(answer.at)],
          [t("Their note"), answer?.reason],
          [t("Ends"), answer?.expires_at && fullTime(answer.expires_at)],
        ]}
      />
      {isOwn && isPending && (
        <p className="actions actions--start">
          <Withdraw request={request} />
        </p>
      )}
      {isPending && !request.can_answer && <Permissions request={request} />}
    </>
  );
}
