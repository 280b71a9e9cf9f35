// One access request: what it asks for, and the answer.

import { isContainer } from "../../api/containers";
import { useRead } from "../../api/queries";
import { objectReference } from "../../api/references";
import { post } from "../../api/requests";
import type { ScopeRef } from "../../api/types";
import { Consequences } from "../../changes/Consequences";
import { useNow } from "../../components/hooks";
import { Facts, Heading, Section } from "../../components/layout";
import { lengthText } from "../../components/lengths";
import { objectPage, UserLink, userName } from "../../components/names";
import { Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { CappedRequest } from "../ceilings/notes";
import { Approval } from "../requests/Approval";
import { type Step, Timeline } from "../requests/Timeline";
import { Withdraw } from "./Withdraw";
import { type AccessRequest, contentOf, headlineOf, lapseOf, placeOf, statusOf, targetOf } from "./words";
import { pageTitle } from "../requests/words";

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

/** Returns where the requested permissions are denied. The approver may learn this without reading the denies. */
function useDenyPlaces({ overrules_deny, user, object, permissions }: AccessRequest): ScopeRef[] {
  const body = { user: user.id, object: object && objectReference(object) };
  const effective = useRead(!!overrules_deny && !!object && post("/effective", { body }));
  const requested = (effective.data?.permissions ?? []).filter((it) =>
    permissions.some(({ key }) => key === it.permission),
  );
  return requested.flatMap(({ state, scope }) => (state === "denied" && scope ? [scope] : []));
}

function Answer({ request }: { request: AccessRequest }) {
  const path = { id: request.id };
  const unseenRefusal = t("The requester can't see the object, so they are not told that you declined, or why.");
  return (
    <Approval
      subject={headlineOf(request)}
      receiver={{ user: userName(request.user), role: contentOf(request) }}
      asked={request.seconds}
      overrulesDeny={request.overrules_deny}
      denyPlaces={useDenyPlaces(request)}
      approval={(body) => (request.above_ceiling ? undefined : post("/access-requests/{id}/grant", { path, body }))}
      refusal={(reason) => post("/access-requests/{id}/decline", { path, body: { reason } })}
      aboutRefusal={request.hidden ? unseenRefusal : undefined}
      effects={(previewed) => (
        <>
          {!request.above_ceiling && (
            <Section title={t("If you approve")}>
              <Consequences {...previewed} isApproval />
            </Section>
          )}
          <Permissions request={request} />
        </>
      )}
    />
  );
}

function Times({ request }: { request: AccessRequest }) {
  const now = useNow();
  const { answer } = request;
  const steps: Step[] = [{ name: t("Asked"), time: request.opened_at, look: "span-ask" }];
  if (request.state === "pending") {
    steps.push({ name: t("Now"), time: now, look: "span-now span-ask" });
    steps.push({ name: t("Lapses if nothing happens"), time: request.lapses_at, look: "span-end" });
  }
  if (answer) steps.push({ name: t("Answered"), time: answer.at, look: answer.expires_at ? "" : "span-end" });
  if (answer?.expires_at) steps.push({ name: t("Ends"), time: answer.expires_at, look: "span-end" });
  return <Timeline steps={steps} />;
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
      <Heading title={pageTitle(userName(request.user), object?.name ?? placeOf(request), isPending)} />
      <p className="intro">{`${targetOf(request)} ${lengthText(seconds)}`}</p>
      {request.overrules_deny && !request.can_answer && (
        <Note icon="warn">
          {t("This access is denied on purpose. The approver is told that approving overrules a deny.")}
        </Note>
      )}
      <CappedRequest request={request} />
      {!request.can_answer && (
        <p className="because">
          <strong>{`${statusOf(request)}.`}</strong> {lapseOf(request)}
        </p>
      )}
      {isPending && request.hidden && <Note icon="lock">{hiddenText}</Note>}
      {request.reason && <blockquote className="quote">{request.reason}</blockquote>}
      <Times request={request} />
      {request.can_answer && <Answer key={request.id} request={request} />}
      <Facts
        facts={[
          [t("Who asks"), <UserLink user={request.user} key="user" />],
          [t("On"), object ? <Link to={objectPage(object)}>{placeOf(request)}</Link> : placeOf(request)],
          [t("Their note"), answer?.reason],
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
