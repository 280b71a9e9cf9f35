// One access request: what it asks for, and the answer.

import { useState } from "react";
import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import { Change, ChangeDialog, DialogButton } from "../../changes/Change";
import { usePreview } from "../../changes/Consequences";
import { OverruledNote, SOME_DENY } from "../../changes/Overruling";
import { TextField } from "../../components/form";
import { Facts, Heading, Resource, Section } from "../../components/layout";
import { LengthFields, NO_END, secondsOf } from "../../components/lengths";
import { objectPage, UserLink, userName } from "../../components/names";
import { Note } from "../../components/states";
import { duration, fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { CappedRequest } from "../ceilings/notes";
import { Withdraw } from "./Withdraw";
import { type AccessRequest, contentOf, headlineOf, lapseOf, placeOf, statusOf, targetOf } from "./words";

function GrantDialog({ request }: { request: AccessRequest }) {
  const [start] = useState(Date.now);
  return (
    <ChangeDialog
      title={t("Grant {target} to {user}", { target: targetOf(request), user: userName(request.user) })}
      submit={t("Grant")}
      done={t("The access is granted.")}
      withoutReason
      initial={{ length: String(request.seconds ?? NO_END) }}
      fields={(values) => (
        <>
          <LengthFields values={values} start={start} longest={request.seconds} />
          <TextField name="reason" label={t("A note for them")} rows={2} />
        </>
      )}
      request={(values) =>
        post("/access-requests/{id}/grant", {
          path: { id: request.id },
          body: { seconds: secondsOf(values, start), reason: values.reason },
        })
      }
    />
  );
}

function Answer({ request }: { request: AccessRequest }) {
  return (
    <p className="actions actions--start">
      {!request.above_ceiling && (
        <DialogButton label={t("Grant")} main>
          <GrantDialog request={request} />
        </DialogButton>
      )}
      <Change
        label={t("Decline")}
        title={t("Decline the request of {user}", { user: userName(request.user) })}
        about={request.hidden && t("They can't see the object, so they are told neither the no nor the reason.")}
        done={t("The request is declined.")}
        preview="none"
        withoutReason
        required={["reason"]}
        fields={<TextField name="reason" label={t("Reason")} />}
        request={({ reason }) => post("/access-requests/{id}/decline", { path: { id: request.id }, body: { reason } })}
      />
    </p>
  );
}

function OverruledByYes({ request: { id, can_answer } }: { request: AccessRequest }) {
  const { result } = usePreview(
    can_answer ? post("/access-requests/{id}/grant", { path: { id }, body: {} }) : undefined,
  );
  if (can_answer) return <OverruledNote overruled={result?.summary?.overruled ?? SOME_DENY} />;
  return (
    <Note icon="warn">{t("This access is denied on purpose. The approver is told that a yes overrules a deny.")}</Note>
  );
}

function Details({ request }: { request: AccessRequest }) {
  const { object, answer, seconds } = request;
  const isOwn = useCaller().user.id === request.user.id;
  const isPending = request.state === "pending";
  const hiddenText = isOwn
    ? t("You can't see this object, or it does not exist. You are told only of a yes.")
    : t("They can't see this object. A yes shows them that it exists.");
  return (
    <>
      <Heading title={headlineOf(request)} />
      {request.overrules_deny && <OverruledByYes request={request} />}
      <CappedRequest request={request} />
      <p className="because">
        <strong className={request.can_answer ? "marked" : undefined}>
          {request.can_answer ? t("It waits for your answer.") : `${statusOf(request)}.`}
        </strong>{" "}
        {lapseOf(request)}
      </p>
      {isPending && request.hidden && <Note icon="lock">{hiddenText}</Note>}
      <Facts
        facts={[
          [t("Who asks"), <UserLink user={request.user} key="user" />],
          [t("For"), contentOf(request)],
          [t("On"), object ? <Link to={objectPage(object)}>{placeOf(request)}</Link> : placeOf(request)],
          [t("For how long"), seconds === undefined ? t("No end") : duration(seconds)],
          [t("Reason"), request.reason],
          [t("Asked"), fullTime(request.opened_at)],
          [t("Lapses"), isPending && fullTime(request.lapses_at)],
          [t("Answered"), answer && fullTime(answer.at)],
          [t("Their note"), answer?.reason],
          [t("Ends"), answer?.expires_at && fullTime(answer.expires_at)],
        ]}
      />
      {request.can_answer && <Answer request={request} />}
      {isOwn && isPending && (
        <p className="actions actions--start">
          <Withdraw request={request} />
        </p>
      )}
      {isPending && (
        <Section
          title={object?.type === "folder" ? t("What it allows, on the folder and all in it") : t("What it allows")}
        >
          <ul className="lines">
            {request.permissions.map(({ key, description }) => (
              <li key={key}>{description}</li>
            ))}
          </ul>
        </Section>
      )}
    </>
  );
}

export function AccessRequestPage() {
  const { id = "" } = useSegments();
  return (
    <Resource title={t("Request")} query={useRead(get("/access-requests/{id}", { path: { id } }))}>
      {(request) => <Details request={request} />}
    </Resource>
  );
}
