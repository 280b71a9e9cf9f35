// What a person checked and changed between the start and the end of their break-glass.

import type { ReactNode } from "react";
import { usePages } from "../../api/queries";
import { objectReference } from "../../api/references";
import { get } from "../../api/requests";
import type { Escalation, Schema } from "../../api/types";
import { Sentence } from "../../components/auditEntries";
import { usePermissions } from "../../components/catalog";
import { Icon, Mark } from "../../components/Icon";
import { Section } from "../../components/layout";
import { scopeName } from "../../components/names";
import { Loaded, More, Note } from "../../components/states";
import { clockTime, duration, list, TIME_ZONE } from "../../i18n/format";
import { rich, t } from "../../i18n/texts";
import { address, Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { gapCause } from "../decisions/Coverage";
import { callerText, decisionPage, type Recorded } from "../decisions/words";
import { type Moment, momentsOf } from "./moments";
import { isOpen, scopeOf, stateName } from "./words";

const PAGE_ROWS = 500;

function Step(props: { at: string; mark: ReactNode; look?: string; children: ReactNode }) {
  return (
    <li className={props.look}>
      <time dateTime={props.at}>{clockTime(props.at)}</time>
      <span>{props.mark && <span className="use-mark">{props.mark}</span>}</span>
      {props.children}
    </li>
  );
}

/** An object within the request's place drops that part of its path, so that an object outside stands out. */
function placeOf({ scope, unregistered_object }: Recorded, escalation: Escalation): string {
  const name = unregistered_object ?? (scope ? scopeName(scope) : t("A deleted object"));
  const around = `${scopeOf(escalation)} / `;
  return name.startsWith(around) ? name.slice(around.length) : name;
}

function Check({ check, escalation }: { check: Recorded; escalation: Escalation }) {
  const { describe } = usePermissions();
  const isAuditor = useCaller().can("core.audit.read");
  const { allowed, count, permission, scope } = check;
  const shape = allowed === undefined ? "unset" : allowed ? "allow" : "deny";
  const object = scope?.kind === "object" ? objectReference(scope.object) : undefined;
  const why = isAuditor ? decisionPage(check.id) : address("/why", { user: check.user.id, permission, object });
  const notes = [
    count > 1 && t("{count} times, until {time}", { count, time: clockTime(check.last_at) }),
    allowed && !check.grants.includes(escalation.grant ?? "") && t("Without break-glass"),
  ];
  return (
    <Step
      at={check.at}
      mark={
        <span className={`state ${shape}`}>
          <Mark name={shape} />
        </span>
      }
    >
      <b className={`state ${shape}`}>{{ allow: t("Yes"), deny: t("No"), unset: t("List") }[shape]}</b>
      <p>{permission ? describe(permission) : t("Everything")}</p>
      <p className="use-object">
        <Link to={why}>{check.kind === "list" ? t("Any object") : placeOf(check, escalation)}</Link>
      </p>
      <p className="use-note">{notes.filter(Boolean).join(". ")}</p>
    </Step>
  );
}

function Row({ moment, escalation }: { moment: Moment; escalation: Escalation }) {
  const { describe } = usePermissions();
  if (moment.kind === "check") return <Check check={moment.check} escalation={escalation} />;
  if (moment.kind === "change")
    return (
      <Step at={moment.at} mark={<Mark name="own" />}>
        <b>{t("Changed")}</b>
        <p className="use-change">
          <Sentence entry={moment.entry} describe={describe} />
        </p>
        <p className="use-note">{moment.entry.reason && <q>{moment.entry.reason}</q>}</p>
      </Step>
    );
  return (
    <Step at={moment.at} mark={null} look="use-gap">
      <p className="use-whole">
        <b>{t("Checks may be missing until {time}.", { time: clockTime(moment.until) })}</b>{" "}
        {moment.cause ? gapCause(moment.cause) : t("The decision log was off, or no longer has these checks.")}
      </p>
    </Step>
  );
}

/** Says "no checks" only if the whole time was recorded. */
function heading(moments: Moment[], isCut: { checks: boolean; changes: boolean }): string {
  const count = moments.reduce((sum, it) => sum + (it.kind === "check" ? it.check.count : 0), 0);
  const isUncertain = isCut.checks || moments.some((it) => it.kind === "gap");
  const counted = t("{count} check|{count} checks", { count });
  const uncertain = count === 0 ? t("no record of checks") : t("at least {numbers}", { numbers: counted });
  const changes = t("{count} change|{count} changes", { count: moments.filter((it) => it.kind === "change").length });
  return t("{changes}, and {checks}", {
    changes: isCut.changes ? t("At least {numbers}", { numbers: changes }) : changes,
    checks: isUncertain ? uncertain : counted,
  });
}

function Sources({ pages }: { pages: Schema<"RecordedDecisionList">[] }) {
  const callers = [...new Set(pages.flatMap((page) => page.items).map(callerText))];
  return (
    <p className="hint">
      {callers.length > 0 && t("The checks came from {names}.", { names: list(callers) })}{" "}
      {t(
        "Only what happened in the place of the request is listed. Checks that an application answers itself are not recorded.",
      )}{" "}
      {t("Times are in {zone}.", { zone: TIME_ZONE })}
    </p>
  );
}

export function BreakGlassUse({ escalation: it }: { escalation: Escalation }) {
  const page = (cursor: string | undefined) => ({ path: { id: it.id }, query: { cursor, limit: PAGE_ROWS } });
  const decisions = usePages((cursor) => get("/escalations/{id}/decisions", page(cursor)));
  const changes = usePages((cursor) => get("/escalations/{id}/changes", page(cursor)));
  const role = <b>{it.role_display_name ?? it.role}</b>;
  const timeline = (checked: Schema<"RecordedDecisionList">[], changed: Schema<"HomeHistory">[]) => {
    const moments = momentsOf(
      it,
      checked,
      changed.flatMap((page) => page.items),
    );
    const mayLackChanges = changed.some((page) => page.unknown?.length);
    const coverage = checked[0]?.coverage;
    const isUnstored = !!coverage?.from && Date.parse(coverage.until) < Date.parse(it.ends_at);
    const lacksGaps = !!coverage && coverage.gap_count > coverage.gaps.length;
    const isCut = {
      checks: decisions.hasNextPage || isUnstored || lacksGaps,
      changes: changes.hasNextPage || mayLackChanges,
    };
    return (
      <Section title={heading(moments, isCut)}>
        {mayLackChanges && <Note icon="warn">{t("Changes of this time may have been lost in a restore.")}</Note>}
        <ol className="use">
          <Step at={it.activated_at ?? it.requested_at} mark={<Mark name="ring" />}>
            <p className="use-whole">{rich("Took {role} for {duration}", { role, duration: duration(it.seconds) })}</p>
          </Step>
          {moments.map((moment, index) => (
            <Row key={index} moment={moment} escalation={it} />
          ))}
          <Step at={it.ends_at} mark={<Icon name="clock" />}>
            <p className="use-whole">
              {isOpen(it) ? t("Access ends") : it.state === "expired" ? t("The access expired") : stateName(it.state)}
            </p>
          </Step>
        </ol>
        <More query={decisions} />
        <More query={changes} />
        <Sources pages={checked} />
      </Section>
    );
  };
  return (
    <Loaded query={decisions}>
      {(checked) => <Loaded query={changes}>{(changed) => timeline(checked.pages, changed.pages)}</Loaded>}
    </Loaded>
  );
}
