// Answers whether a user may do something, and why: the verdict, the line of scopes, and the grants that won and lost.

import { changeGrants } from "../api/grants";
import { objectReference, pathOf, scopeReference, subjectReference } from "../api/references";
import { useRead } from "../api/queries";
import { get, post } from "../api/requests";
import type { CharterObject, Grant, Schema, UserRef } from "../api/types";
import { Change } from "../changes/Change";
import { usePermissions } from "../components/catalog";
import {
  isAt,
  type Outcome,
  SHAPES,
  State,
  stateOfDecision,
  stateOfGrant,
  stopName,
  toStops,
} from "../components/decisions";
import { PermissionFilter, ScopeFilter, useObject, UserFilter } from "../components/filters";
import { period } from "../components/grantWords";
import { HowToGet } from "../components/HowToGet";
import { Mark } from "../components/Icon";
import { Heading, Option, Section, Table, useTitle } from "../components/layout";
import {
  grantContent,
  objectPage,
  onScope,
  RoleLink,
  ScopeLink,
  scopeName,
  SubjectLink,
  subjectName,
  userName,
} from "../components/names";
import { addedBy, givenBy } from "../components/origins";
import { current, Loaded, Note } from "../components/states";
import { fullTime, shortTime } from "../i18n/format";
import { rich, t } from "../i18n/texts";
import { address, Link, useAddress, useMoment } from "../shell/address";
import { useCaller } from "../shell/caller";
import { CappedBecause } from "./ceilings/notes";

type Explanation = Schema<"Explanation">;

interface Answer {
  explanation: Explanation;
  /** The name of an object that Charter did not know. */
  unregistered?: string;
  /** They come in a request of their own, which may have to wait for the history. */
  details?: Schema<"ExplanationDetails">;
  outcome: Outcome;
  /** The user as the request named them, and for people. */
  user: { id: string; name: string };
  object?: CharterObject;
  /** Whether it is from the decision log, and so is told as past. */
  isRecorded?: boolean;
}

function outcomeOf({ decision, grants, overruled = [] }: Explanation): Outcome {
  return { state: stateOfDecision(decision), reason: decision.reason_code, scope: decision.scope, grants, overruled };
}

const hasCheckedScopes = ({ reason }: Outcome) => reason === "grant" || reason === "not_set";

const saying = (grant: Grant) =>
  grant.effect === "allow"
    ? t("Allowed to {subject}", { subject: subjectName(grant.subject) })
    : t("Denied to {subject}", { subject: subjectName(grant.subject) });

/** Says why the grants that come close don't allow it. */
function causesOf({ explanation: { scopes = [] }, details, outcome }: Answer): string[] {
  if (outcome.reason !== "not_set") return [];
  const last = scopes.at(-1);
  const { allowed_above, allowed_from, inactive_grants = [] } = details ?? {};
  const expired = inactive_grants.find((grant) => grant.expired && grant.effect === "allow");
  const causes = [
    last && last.kind !== "global" && t("Inheritance is off {where}.", { where: onScope(last) }),
    allowed_above && t("The grant that allows it {where} therefore does not apply.", { where: onScope(allowed_above) }),
    expired && t("A grant that allowed it ended on {time}.", { time: fullTime(expired.at) }),
    allowed_from && t("A grant allows it from {time}.", { time: fullTime(allowed_from) }),
  ];
  return causes.filter((cause) => typeof cause === "string");
}

function Verdict(answer: Answer) {
  const { explanation, outcome, user, object } = answer;
  const {
    state,
    reason,
    scope,
    grants: [grant],
  } = outcome;
  const where = answer.unregistered
    ? t("on the unregistered object {name}", { name: answer.unregistered })
    : onScope(explanation.object ? { kind: "object", object: explanation.object } : { kind: "global" });
  const values = { user: user.name, permission: usePermissions(object).describe(explanation.permission), where };
  const shown = explanation.decision.does_not_apply ? "not_set" : state;
  const presentTitle = explanation.decision.does_not_apply
    ? t("“{permission}” does not apply {where}.", values)
    : {
        allowed: t("Yes, {user} has “{permission}” {where}.", values),
        denied: t("No, {user} is denied “{permission}” {where}.", values),
        not_set: t("No, {user} does not have “{permission}” {where}.", values),
      }[state];
  const pastTitle = explanation.decision.allowed
    ? t("{user} was allowed “{permission}” {where}.", values)
    : t("{user} was refused “{permission}” {where}.", values);
  const title = answer.isRecorded ? pastTitle : presentTitle;
  useTitle(title);
  const because = () => {
    if (reason === "ceiling") return <CappedBecause explanation={explanation} object={object} />;
    if (reason === "inactive_subject") return t("The account is not active, so no grant counts.");
    if (reason === "administrator")
      return rich("{role} is granted platform-wide with a wildcard. No scope is checked, and no deny counts.", {
        role: <span className="marked">{grant?.role?.name ?? t("A role")}</span>,
      });
    if (!scope && answer.isRecorded) return t("No grant applied.");
    if (!scope) return t("No grant allows or denies it now, so the answer is no.");
    const rule = (
      <span className="marked">{`${grant ? saying(grant) : state === "allowed" ? t("Allowed") : t("Denied")} ${onScope(scope)}`}</span>
    );
    return grant?.subject.group
      ? rich("{rule}, and {user} is a member. No nearer grant applies.", { rule, user: user.name })
      : rich("{rule}. No nearer grant applies.", { rule });
  };
  return (
    <>
      <h1 className="verdict">
        <span className={SHAPES[shown]}>
          <Mark name={SHAPES[shown]} />
        </span>
        {title}
      </h1>
      <p className="because">
        {because()} {causesOf(answer).join(" ")}
      </p>
    </>
  );
}

function Chain({ explanation: { scopes = [] }, outcome }: Answer) {
  const stops = toStops(scopes, [outcome]);
  const deciding = stops.findIndex((stop) => isAt(stop, outcome.scope));
  return (
    <ol className="chain" aria-label={t("Scopes, nearest first")}>
      {stops.map((stop, index) => {
        const isDeciding = index === deciding;
        const isLater = deciding >= 0 && index > deciding;
        const isLast = index === stops.length - 1;
        const grant = isDeciding ? outcome.grants[0] : outcome.overruled.find((it) => isAt(stop, it.scope));
        const state = isDeciding ? outcome.state : grant && stateOfGrant(grant);
        const words = grant
          ? saying(grant)
          : isDeciding
            ? t("A grant that you can't see")
            : isLater
              ? ""
              : t("Says nothing");
        return (
          <li key={index} className={`stop ${isDeciding ? "stop--end" : isLater ? "stop--rest" : ""}`}>
            <span className={`stop-dot ${isDeciding ? SHAPES[outcome.state] : ""}`}>
              <Mark name={state ? SHAPES[state] : "ring"} />
            </span>
            <p className="stop-n">
              {isDeciding ? t("Decides") : isLater ? t("Not checked") : index === 0 ? t("Checked first") : t("Then")}
            </p>
            <h2>{stop.length === 1 && stop[0] ? <ScopeLink scope={stop[0]} /> : stopName(stop)}</h2>
            <p className="stop-say">
              <span className={isDeciding ? "marked" : undefined}>{words}</span>
            </p>
            {isLast && stop.at(-1)?.kind !== "global" && <p className="small">{t("Inheritance is off here")}</p>}
          </li>
        );
      })}
    </ol>
  );
}

function whyLost(grant: Grant, { reason, scope, grants: [winner] }: Outcome): string {
  if (reason === "ceiling") return t("A ceiling comes before every grant");
  if (reason === "administrator" || !scope) return t("A platform-wide wildcard comes first");
  if (scopeReference(scope) !== scopeReference(grant.scope)) return t("{scope} is nearer", { scope: scopeName(scope) });
  return grant.subject.group && winner?.subject.user
    ? t("A user's own grant comes before those of groups")
    : t("A deny beats an allow");
}

function Rules({ outcome, object }: Answer) {
  const { describe } = usePermissions(object);
  const decides = (grant: Grant) => outcome.grants.includes(grant);
  return (
    <Section title={t("Every grant that applies")}>
      <Table
        label={t("Grants")}
        rows={[...outcome.grants, ...outcome.overruled]}
        rowKey={(grant) => grant.id}
        isMarked={decides}
        empty={
          outcome.reason === "grant"
            ? t("You may not see the grants that decide.")
            : t("No grant that you may see applies now.")
        }
        columns={[
          {
            head: t("Counts?"),
            cell: (grant) =>
              decides(grant) ? (
                <strong>{outcome.reason === "ceiling" ? t("Would decide without ceilings") : t("Decides")}</strong>
              ) : (
                <>
                  {stateOfGrant(grant) === outcome.state ? t("Says the same") : t("Overruled")}
                  <small>{whyLost(grant, outcome)}</small>
                </>
              ),
          },
          { head: t("On"), cell: (grant) => <ScopeLink scope={grant.scope} /> },
          { head: t("To"), cell: (grant) => <SubjectLink subject={grant.subject} /> },
          { head: t("Effect"), cell: (grant) => <State state={stateOfGrant(grant)} /> },
          {
            head: t("What"),
            cell: (grant) => (grant.role ? <RoleLink role={grant.role} /> : grantContent(grant, describe)),
          },
          {
            head: t("Time"),
            cell: (grant) => (
              <>
                {period(grant) || t("no end")}
                {grant.origin && <small>{givenBy(grant.origin)}</small>}
                {grant.membership && <small>{addedBy(grant.membership)}</small>}
              </>
            ),
          },
        ]}
      />
    </Section>
  );
}

function InactiveGrants({ details }: Answer) {
  if (!details || (details.inactive_grants.length === 0 && !details.incomplete)) return null;
  return (
    <Section title={t("Not yet or no longer active")}>
      {details.incomplete && <Note icon="warn">{t("Grants that have expired may be missing.")}</Note>}
      {details.inactive_grants.length > 0 && (
        <Table
          label={t("Not yet or no longer active")}
          rows={details.inactive_grants}
          rowKey={(grant) => grant.id}
          empty={t("None")}
          columns={[
            {
              head: t("Time"),
              cell: ({ expired, at }) =>
                expired ? t("Ended {time}", { time: shortTime(at) }) : t("Begins {time}", { time: shortTime(at) }),
            },
            { head: t("On"), cell: (grant) => <ScopeLink scope={grant.scope} /> },
            {
              head: t("To"),
              cell: ({ subject }) => (subject ? <SubjectLink subject={subject} /> : t("One of your groups")),
            },
            { head: t("Effect"), cell: (grant) => <State state={stateOfGrant(grant)} /> },
            { head: t("Role"), cell: ({ role }) => role && <RoleLink role={role} /> },
          ]}
        />
      )}
    </Section>
  );
}

function OwnRemedy({ explanation, details, object }: Answer) {
  const permission = usePermissions(object).describe(explanation.permission);
  return (
    <Section title={t("How to get it")}>
      <p>
        <HowToGet
          permission={permission}
          permissionKey={explanation.permission}
          eligibility={details?.eligibility}
          object={object}
        />
      </p>
    </Section>
  );
}

/** Returns the name of a user. Owners may not read users, but they may know those with whom they can share. */
function useNameOf(user: string, object: CharterObject | undefined, explanation: Explanation | undefined) {
  const caller = useCaller();
  const access = useRead(
    explanation &&
      !explanation.user &&
      object &&
      caller.canRead("core.grant.read", object) &&
      get("/objects/{type}/{id}/access", { path: pathOf(object), query: { subject: `user:${user}`, limit: 1 } }),
  );
  const inGrants = explanation?.grants.map((grant) => grant.subject.user) ?? [];
  const named = [access.data?.subjects[0]?.subject.user, ...inGrants].find(
    (it) => it?.id === user || it?.username === user,
  );
  const known = explanation?.user ?? named;
  return known ? userName(known) : undefined;
}

function Remedies({ explanation: { permission }, outcome, user, object }: Answer) {
  const scope = object ? objectReference(object) : "global";
  const denies = outcome.grants.filter((grant) => grant.effect === "deny");
  // An allow for the user does not beat their own deny on the same scope.
  const isOwnDeny = denies.some((grant) => grant.subject.user && scopeReference(grant.scope) === scope);
  const allow = changeGrants([{ subject: `user:${user.id}`, permissions: [permission], scope }], []);
  const title = t("Allow it to {user} here", { user: user.name });
  return (
    <Section title={t("What would change the answer")}>
      <ul className="options">
        {!isOwnDeny && (
          <Option title={title} about={t("A grant to the user on the nearest scope comes first.")}>
            <Change
              label={t("Prepare")}
              of={title}
              title={title}
              submit={t("Allow it")}
              done={t("The grant is added.")}
              object={object}
              request={() => allow.request}
              inverse={allow.inverse}
            />
          </Option>
        )}
        {denies.map(
          ({ id, subject, scope }) =>
            scope.kind === "object" && (
              <Option
                key={id}
                title={t("Lift the deny for {subject}", { subject: subjectName(subject) })}
                about={onScope(scope)}
              >
                <Link
                  className="btn"
                  to={address(`${objectPage(scope.object)}/sharing`, { subject: subjectReference(subject) })}
                >
                  {t("Open sharing")}
                </Link>
              </Option>
            ),
        )}
      </ul>
    </Section>
  );
}

/** The explanation of a recorded decision. It offers no remedy, because the grants may be others by now. */
export function AsDecided({
  explanation,
  user,
  unregistered,
}: {
  explanation: Explanation;
  user: UserRef;
  unregistered?: string;
}) {
  const outcome = outcomeOf(explanation);
  const answer = { explanation, outcome, user: { id: user.id, name: userName(user) }, isRecorded: true, unregistered };
  return (
    <>
      <Verdict {...answer} />
      {hasCheckedScopes(outcome) && <Chain {...answer} />}
      {outcome.grants.length > 0 && <Rules {...answer} />}
    </>
  );
}

export function Why() {
  const caller = useCaller();
  const as_of = useMoment();
  const [parameters, setAddress] = useAddress();
  const { user = caller.user.id, permission, object: scope = "global" } = parameters;
  const object = current(useObject(scope));
  const body = { user, permission: permission ?? "", object: scope === "global" ? undefined : scope };
  const query = useRead(!!permission && post("/explain", { body, query: { as_of } }), { keepPrevious: true });
  const detailed = useRead(!!permission && post("/explain", { body, query: { details: "true", as_of } }));
  const details = query.isPlaceholderData ? undefined : current(detailed)?.details;
  const name = useNameOf(user, object, query.data);
  return (
    <>
      <div className="question" role="group" aria-label={t("Question")}>
        {rich("Does {user} have {permission} on {scope} ?", {
          user: (
            <UserFilter
              inline
              label={t("Person")}
              value={user}
              name={name}
              object={object}
              onChange={(user) => setAddress({ user })}
            />
          ),
          permission: (
            <PermissionFilter
              inline
              label={t("Permission")}
              placeholder={t("a permission")}
              value={permission}
              object={object}
              onChange={(permission) => setAddress({ permission })}
            />
          ),
          scope: <ScopeFilter inline label={t("Scope")} value={scope} onChange={(object) => setAddress({ object })} />,
        })}
      </div>
      {!permission || query.error ? (
        <div className="sec">
          <Heading title={t("Ask why")} />
        </div>
      ) : null}
      {!permission ? (
        <p className="because">
          {t(
            "Choose a person, a permission and a scope. The answer names the grant that decides, and those that lost.",
          )}
        </p>
      ) : (
        <div aria-live="polite">
          <Loaded query={query}>
            {(explanation) => {
              const { decision } = explanation;
              const outcome = outcomeOf(explanation);
              const answer = {
                explanation,
                details,
                outcome,
                object,
                user: { id: user, name: name ?? t("this user") },
              };
              const hasLine = hasCheckedScopes(outcome);
              const isLacking =
                !as_of && !query.isPlaceholderData && hasLine && !decision.allowed && !decision.does_not_apply;
              const mayChange = caller.can("core.grant.manage", object);
              const isOwn = explanation.user?.id === caller.user.id;
              return (
                <>
                  <Verdict {...answer} />
                  {isLacking && isOwn && !detailed.isLoading && <OwnRemedy {...answer} />}
                  {hasLine && <Chain {...answer} />}
                  <Rules {...answer} />
                  <InactiveGrants {...answer} />
                  {detailed.error && <Note icon="warn">{t("Grants that have expired may be missing.")}</Note>}
                  {isLacking && mayChange && <Remedies {...answer} />}
                </>
              );
            }}
          </Loaded>
        </div>
      )}
    </>
  );
}
