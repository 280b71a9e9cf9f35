// The checks that this server has answered for an application. Each no has the server's reason, and a way on.

import { type ReactNode, useState } from "react";
import { scopeReference } from "../../api/references";
import type { Schema } from "../../api/types";
import { usePermissions } from "../../components/catalog";
import { Icon, Mark } from "../../components/Icon";
import { Section } from "../../components/layout";
import { GroupLink, ScopeLink, scopeName, UserLink, userName } from "../../components/names";
import { asSentence, Loaded, Note } from "../../components/states";
import { exactTime, formatter, list, shortDate } from "../../i18n/format";
import { rich, t } from "../../i18n/texts";
import { address, Link, useAddress } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { Refused } from "./arrivals";
import { applicationPage, shownName, useConnection } from "./connection";
import { ChangeServed } from "./Served";

type Application = Schema<"Integration">;
type Check = Schema<"RecentCheck">;
type Answer = "yes" | "no" | "error";

const POLL_MILLISECONDS = 2_000;
const SHOWN_AT_FIRST = 12;
const CHECK_ROUTES = "POST /api/v1/check";

const timeOfDay = formatter({ hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });

function answerOf({ result }: Check): Answer {
  if (result.kind === "allowed") return "yes";
  return result.kind === "error" ? "error" : "no";
}

function AnswerMark({ answer }: { answer: Answer }) {
  const shape = answer === "yes" ? "allow" : "deny";
  return (
    <span className={answer === "error" ? "state" : `state ${shape}`}>
      {answer === "error" ? <Icon name="warn" /> : <Mark name={shape} />}
      {{ yes: t("Yes"), no: t("No"), error: t("Error") }[answer]}
    </span>
  );
}

function Question({ application, check }: { application: Application; check: Check }) {
  const { describe } = usePermissions();
  const { user, user_as_sent, scope, object_as_sent, permission } = check;
  const asked = user ? <UserLink user={user} /> : <code>{user_as_sent ?? application.name}</code>;
  const sent = object_as_sent && <code>{object_as_sent}</code>;
  const object = sent ?? (scope ? <ScopeLink scope={scope} /> : t("the platform"));
  return <p>{rich("{user}: “{action}” on {object}", { user: asked, action: describe(permission), object })}</p>;
}

function denyInWords(deny: Schema<"Grant"> | undefined): ReactNode {
  if (!deny) return t("A deny decided it. It has ended since, or you may not see it.");
  const place = <ScopeLink scope={deny.scope} />;
  const { group } = deny.subject;
  return group
    ? rich("It is denied to the group {group} on {place}.", { group: <GroupLink group={group} />, place })
    : rich("It is denied to this user on {place}.", { place });
}

function reasonOf(application: Application, check: Check): ReactNode {
  const { result } = check;
  const name = shownName(application.name);
  const user = check.user ? userName(check.user) : "";
  switch (result.kind) {
    case "allowed":
      return undefined;
    case "unknown_user":
      return t("{name} had not added a user with this id.", { name });
    case "not_served":
      return t("{user} has an account in Charter, but was not among the users whom {name} served.", { user, name });
    case "inactive":
      return t("The account of {user} was not active.", { user });
    case "denied":
      return denyInWords(result.deny);
    case "outside_customer":
      return t("{user} was not a member of the customer {customer}.", {
        user,
        customer: result.customer.kind === "object" ? result.customer.object.name : scopeName(result.customer),
      });
    case "ceiling":
      return t("A ceiling forbids it.");
    case "not_set": {
      const roles = result.other_roles.map((role) => role.name);
      if (roles.length === 0) return t("No grant gave {user} this permission there.", { user });
      return t(
        "No grant allowed it. {user} has the role {roles} there, which lacks this permission.|No grant allowed it. {user} has the roles {roles} there, which lack this permission.",
        { user, roles: list(roles), count: roles.length },
      );
    }
    case "error":
      return result.code === "unknown_permission"
        ? rich("The permission {key} did not exist.", { key: <code>{check.permission}</code> })
        : asSentence(result.detail);
  }
}

/** A button appears only where this page can remove the cause. */
function WayOn({ application, check }: { application: Application; check: Check }) {
  const { administrator } = useCaller();
  const { permissions } = usePermissions();
  const { result, user, scope, permission } = check;
  if (result.kind === "allowed") return null;
  if (result.kind === "not_served")
    return <ChangeServed application={application} label={t("Change whom it serves")} />;
  if (result.kind === "unknown_user")
    return <Link to={applicationPage(application.name, "connect")}>{t("How to add a user")}</Link>;
  if (result.kind === "error") {
    const isMissing = result.code === "unknown_permission" && !permissions.some((it) => it.key === permission);
    const editor = address(applicationPage(application.name, "permissions"), { add: permission });
    return (
      isMissing &&
      administrator &&
      permission.startsWith(`${application.name}.`) && (
        <Link className="btn" to={editor}>
          {t("Add the permission")}
        </Link>
      )
    );
  }
  // For an unregistered object, the scope is its parent, and an explanation of the parent would answer another
  // question.
  if (!user || scope?.kind !== "object" || check.object_as_sent) return null;
  return <Link to={address("/why", { user: user.id, permission, object: scopeReference(scope) })}>{t("Ask why")}</Link>;
}

export function CheckList({ application, checks }: { application: Application; checks: Check[] }) {
  const [today] = useState(() => shortDate(Date.now()));
  return (
    <ol className="checks" aria-label={t("Recent checks")}>
      {checks.map((check, index) => {
        const reason = reasonOf(application, check);
        const twins = checks.slice(index + 1).filter((other) => other.at === check.at).length;
        return (
          <li key={`${check.at} ${twins}`}>
            <time dateTime={check.at}>{shortDate(check.at) === today ? timeOfDay(check.at) : exactTime(check.at)}</time>
            <AnswerMark answer={answerOf(check)} />
            <Question application={application} check={check} />
            {reason && <p className="checks-why">{reason}</p>}
            <div className="checks-way">
              <WayOn application={application} check={check} />
            </div>
          </li>
        );
      })}
    </ol>
  );
}

function Filter({ checks }: { checks: Check[] }) {
  const [{ answer = "" }, change] = useAddress();
  const count = (wanted: Answer) => checks.filter((check) => answerOf(check) === wanted).length;
  const choices = {
    "": t("All"),
    no: t("No ({count})", { count: count("no") }),
    error: t("Errors ({count})", { count: count("error") }),
  };
  return (
    <div className="seg" role="group" aria-label={t("Recent checks")}>
      {Object.entries(choices).map(([choice, name]) => (
        <button key={choice} aria-pressed={choice === answer} onClick={() => change({ answer: choice })}>
          {name}
        </button>
      ))}
    </div>
  );
}

function AnsweredChecks({ application, checks }: { application: Application; checks: Check[] }) {
  const [{ answer }] = useAddress();
  const [showsAll, setShowsAll] = useState(false);
  const matching = checks.filter((check) => !answer || answerOf(check) === answer);
  const shown = showsAll ? matching : matching.slice(0, SHOWN_AT_FIRST);
  const noes = checks.filter((check) => answerOf(check) === "no").length;
  const title =
    noes > 0 ? t("{count} recent check got a no|{count} recent checks got a no", { count: noes }) : t("Recent checks");
  return (
    <Section title={title} actions={<Filter checks={checks} />}>
      {shown.length > 0 ? <CheckList application={application} checks={shown} /> : <Note>{t("None")}</Note>}
      {shown.length < matching.length && (
        <p className="actions">
          <button className="btn" onClick={() => setShowsAll(true)}>
            {t("Show all {count}", { count: matching.length })}
          </button>
        </p>
      )}
      <p className="hint">
        {rich("This server keeps its last 50 checks, and of a batch only the first. For others, see {decisions}.", {
          decisions: <Link to="/history/decisions">{t("Decisions")}</Link>,
        })}
      </p>
    </Section>
  );
}

export function Checks({ application }: { application: Application }) {
  return (
    <Loaded query={useConnection(application.name, POLL_MILLISECONDS)}>
      {({ recent_checks, last_refusal, watched_since }) => {
        const since = Math.max(Date.parse(watched_since), Date.parse(application.created_at));
        // A refused check has its row in the list, unless its body could not be read.
        const isListed = last_refusal?.route.startsWith(CHECK_ROUTES) && recent_checks[0]?.result.kind === "error";
        return (
          <>
            {last_refusal && !isListed && <Refused application={application} refusal={last_refusal} />}
            {recent_checks.length > 0 ? (
              <AnsweredChecks application={application} checks={recent_checks} />
            ) : (
              <Section title={t("Recent checks")}>
                <Note>
                  {t("This server has had no check from the application since {time}.", { time: exactTime(since) })}{" "}
                  <Link to={applicationPage(application.name, "connect")}>{t("Send a first check")}</Link>
                </Note>
              </Section>
            )}
          </>
        );
      }}
    </Loaded>
  );
}
