// Who may do one thing on an object: always, for a time, only inside it, or on request, and who is denied.

import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { objectReference, pathOf } from "../../api/references";
import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { CharterObject, PermissionState, ScopeRef, UserRef } from "../../api/types";
import { usePermissions } from "../../components/catalog";
import { type Outcome, State, toStops, Track, TrackHeads } from "../../components/decisions";
import { EligibilityTable, EligibleAccess } from "../../components/eligibilities";
import { PermissionFilter } from "../../components/filters";
import { SearchBox } from "../../components/form";
import { Icon } from "../../components/Icon";
import { Section } from "../../components/layout";
import { UserLink, userName } from "../../components/names";
import { Loaded, Note } from "../../components/states";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { address, Link, useAddress, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { ExportAccess } from "./accessExport";
import { type Answer, how, type Line, needsNoApproval, type Question, readAnswer, toLines } from "./accessLines";

/** The most users that the screen reads. The export has all. */
const USERS_MAX = 10_000;
/** The lines that a table shows at first, and then each time more. */
const LINES_STEP = 50;
/** The members of a group are shown at once up to this number. */
const MEMBERS_SHOWN = 5;

function Members({ line, why }: { line: Line; why: (user: UserRef) => string }) {
  const [isOpen, setOpen] = useState(line.users.length <= MEMBERS_SHOWN);
  return (
    <div className="members">
      <button className="fold" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Icon name="down" />
        <span>
          <strong>{line.name}</strong> {t("{count} user|{count} users", { count: line.users.length })}
        </span>
      </button>
      {isOpen && (
        <ul>
          {line.users.map((user) => (
            <li key={user.id}>
              <Link to={why(user)}>{userName(user)}</Link>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

interface LinesProps {
  label: string;
  lines: Line[];
  state: PermissionState;
  question: Question;
  /** The scopes of the object. Without them, the lines are about what is inside it. */
  scopes?: ScopeRef[];
}

function Lines({ label, lines, state, question: { permission, object }, scopes }: LinesProps) {
  const [shown, setShown] = useState(LINES_STEP);
  const outcomeOf = ({ access: { reason_code, scope } }: Line): Outcome => ({
    state,
    reason: reason_code,
    scope,
    grants: [],
    overruled: [],
  });
  const stops = toStops(scopes ?? [], lines.map(outcomeOf));
  const why = ({ access: { scope } }: Line, user: UserRef) => {
    const about = !scopes && scope?.kind === "object" ? objectReference(scope.object) : object;
    return address("/why", { user: user.id, permission, object: about });
  };
  return (
    <>
      <table className={scopes ? "grid reach" : "grid reach reach--inside"} aria-label={label}>
        <thead>
          <tr>
            <th scope="col">{t("Person or group")}</th>
            <TrackHeads stops={stops} />
            <th className="res" scope="col">
              {t("Result")}
            </th>
          </tr>
        </thead>
        <tbody>
          {lines.slice(0, shown).map((line) => (
            <tr key={line.key}>
              <th scope="row">
                {line.users.length > 1 ? (
                  <Members line={line} why={(user) => why(line, user)} />
                ) : (
                  <UserLink user={line.access.user} />
                )}
              </th>
              {stops.length > 0 && <Track stops={stops} outcome={outcomeOf(line)} />}
              <td className="res">
                <State state={state} /> {line.access.until && t("until {time}", { time: shortTime(line.access.until) })}
                <small>
                  {line.users.length > 1 ? (
                    how(line.access)
                  ) : (
                    <Link to={why(line, line.access.user)}>{how(line.access)}</Link>
                  )}
                </small>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {lines.length > shown && (
        <p className="actions">
          <button className="btn" onClick={() => setShown(shown + LINES_STEP)}>
            {t("Show more")}
          </button>
          <span className="small">{t("{shown} of {total} lines", { shown, total: lines.length })}</span>
        </p>
      )}
    </>
  );
}

interface AnswerProps {
  answer: Answer;
  question: Question;
  object: CharterObject;
  scopes: ScopeRef[];
  search: string;
}

function Sections({ answer, question, object, scopes, search }: AnswerProps) {
  const { describe } = usePermissions(object);
  const { users, total, denied_hidden, eligibilities } = answer;
  const allowed = toLines(users, search);
  const lasting = allowed.filter((line) => !line.access.until);
  const timed = allowed.filter((line) => line.access.until);
  const inside = toLines(answer.inside, search);
  const denied = toLines(answer.denied, search);
  const takeable = eligibilities?.items.filter(needsNoApproval) ?? [];
  const asked = eligibilities && { ...eligibilities, items: eligibilities.items.filter((it) => !needsNoApproval(it)) };
  const title = t("{count} user has “{permission}”|{count} users have “{permission}”", {
    count: total,
    permission: describe(question.permission),
  });
  return (
    <>
      {users.length < total && (
        <Note icon="warn">
          {t("Only {shown} of {total} users are listed and searched. The export has all.", {
            shown: users.length,
            total,
          })}
        </Note>
      )}
      {answer.incomplete && (
        <Note icon="warn">
          {t("A limit was reached. Users who are denied, or allowed only inside, may be missing.")}
        </Note>
      )}
      <Section title={title} actions={<ExportAccess object={object} />}>
        {search && allowed.length === 0 && <Note icon="find">{t("None of the listed users matches.")}</Note>}
        {lasting.length > 0 && (
          <Lines label={title} lines={lasting} state="allowed" question={question} scopes={scopes} />
        )}
        {timed.length > 0 && (
          <>
            <h3 className="part">{t("For a time")}</h3>
            <Lines label={t("For a time")} lines={timed} state="allowed" question={question} scopes={scopes} />
          </>
        )}
      </Section>
      {inside.length > 0 && (
        <Section title={t("Only inside")}>
          <p className="small lead-in">
            {t("These users lack the permission on the folder, but have it on an object inside that you may see.")}
          </p>
          <Lines label={t("Only inside")} lines={inside} state="allowed" question={question} />
        </Section>
      )}
      {takeable.length > 0 && (
        <Section title={t("Who can take it without approval")}>
          <EligibilityTable items={takeable} />
        </Section>
      )}
      {asked && asked.items.length + asked.hidden + asked.more > 0 && <EligibleAccess access={asked} />}
      {denied.length + denied_hidden > 0 && (
        <Section title={t("Denied")}>
          {denied_hidden > 0 && (
            <p className="hint">
              {t(
                "{count} user is denied whose name you may not see.|{count} users are denied whose names you may not see.",
                { count: denied_hidden },
              )}
            </p>
          )}
          {denied.length > 0 && (
            <Lines label={t("Denied")} lines={denied} state="denied" question={question} scopes={scopes} />
          )}
        </Section>
      )}
    </>
  );
}

export function WhoCan({ object }: { object: CharterObject }) {
  const caller = useCaller();
  const as_of = useMoment();
  const [parameters, setAddress] = useAddress();
  const permission =
    parameters.permission ?? caller.object_types?.find((type) => type.name === object.type)?.read ?? "";
  const question = { permission, object: objectReference(object), as_of };
  const query = useQuery({
    queryKey: ["who-can", question],
    queryFn: ({ signal }) => readAnswer(question, USERS_MAX, signal),
    enabled: permission !== "",
  });
  const access = useRead(
    caller.canRead("core.grant.read", object) &&
      get("/objects/{type}/{id}/access", { path: pathOf(object), query: { limit: 1, as_of } }),
  );
  return (
    <>
      <div className="filters">
        <PermissionFilter
          label={t("Permission")}
          value={permission}
          object={object}
          onChange={(permission) => setAddress({ permission })}
        />
        <SearchBox label={t("Find a person")} value={parameters.person} onChange={(person) => setAddress({ person })} />
      </div>
      <Loaded query={query}>
        {(answer) => (
          <Sections
            answer={answer}
            question={question}
            object={object}
            scopes={access.data?.scopes ?? []}
            search={parameters.person ?? ""}
          />
        )}
      </Loaded>
    </>
  );
}
