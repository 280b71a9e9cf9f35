// The parts of Home for those who run the platform: what ends this week, what changed, and how the system is.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { CommandSentence, reasonOf } from "../../components/commands";
import { usePermissions } from "../../components/catalog";
import { ChangeEnd } from "../../components/ChangeEnd";
import { DenyMark, isDeny } from "../../components/grantWords";
import { useNow } from "../../components/hooks";
import { Icon } from "../../components/Icon";
import { Section } from "../../components/layout";
import { grantContent, onScope, SubjectLink } from "../../components/names";
import { Loaded } from "../../components/states";
import { clockTime, DAY_MILLISECONDS, shortDate, shortTime, weekday } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { useAgents, useModules, useOperations, useProjections, useStream } from "../operations/status";
import { AfterDeny } from "./AfterDeny";
import { startOfDay, useEndingGrants, WEEK_DAYS } from "./waiting";

const ENDS_SHOWN = 50;
/** Each takes a preview on the server, after every change. */
const DENIES_PREVIEWED = 5;

export function Week() {
  const now = useNow(60_000);
  const { grants, isComplete } = useEndingGrants();
  const { describe } = usePermissions();
  const mayManage = useCaller().can("core.grant.manage");
  const share = (time: number) => `${((time - startOfDay(now)) / (WEEK_DAYS * DAY_MILLISECONDS)) * 100}%`;
  const previewed = mayManage ? grants.filter(isDeny).slice(0, DENIES_PREVIEWED) : [];
  if (grants.length === 0 && isComplete) return null;
  return (
    <Section title={t("Grants that end this week")}>
      <div className={mayManage ? "week week--actions" : "week"}>
        <ol className="week-days" aria-hidden="true">
          {Array.from({ length: WEEK_DAYS }, (_, day) => (
            <li key={day}>{weekday(startOfDay(now) + (day + 0.5) * DAY_MILLISECONDS)}</li>
          ))}
        </ol>
        <ul className="ends">
          {grants.slice(0, ENDS_SHOWN).map((grant) => {
            const end = Date.parse(grant.expires_at ?? "");
            return (
              <li key={grant.id}>
                <p>
                  <DenyMark grant={grant} />
                  <SubjectLink subject={grant.subject} />{" "}
                  <span>{`${grantContent(grant, describe)} ${onScope(grant.scope)}`}</span>
                  {isDeny(grant) && <AfterDeny deny={grant} mayPreview={previewed.includes(grant)} />}
                </p>
                <div className="end" style={{ "--now": share(now), "--x": share(end) } as React.CSSProperties}>
                  <time>
                    <span className="vh">{weekday(end)} </span>
                    {clockTime(end)}
                  </time>
                </div>
                {mayManage && !grant.escalation_grant && <ChangeEnd grant={grant} />}
              </li>
            );
          })}
        </ul>
      </div>
      {(!isComplete || grants.length > ENDS_SHOWN) && (
        <p className="hint">{t("More grants may end than are listed here.")}</p>
      )}
    </Section>
  );
}

export function Recent() {
  const today = startOfDay(useNow(60_000));
  const { describe } = usePermissions();
  return (
    <Section
      title={t("Latest changes")}
      actions={
        <Link className="small" to="/history">
          {t("All changes")}
        </Link>
      }
    >
      <Loaded query={useRead(get("/audit/commands", { query: { limit: 6 } }))}>
        {({ items }) => (
          <ol className="log">
            {items.map((command) => (
              <li key={command.first}>
                <time dateTime={command.main.recorded_at}>
                  {(Date.parse(command.main.recorded_at) >= today ? clockTime : shortDate)(command.main.recorded_at)}
                </time>
                <p>
                  <CommandSentence command={command} describe={describe} />
                  <small>{reasonOf(command)}</small>
                </p>
              </li>
            ))}
          </ol>
        )}
      </Loaded>
    </Section>
  );
}

export function Health() {
  const projections = useProjections().data?.items;
  const modules = useModules().data?.items;
  const agents = useAgents().data?.items;
  const operations = useOperations().data?.items;
  const stream = useStream();
  const line = (name: string, to: string, isHealthy: boolean, text: string) => (
    <div className={isHealthy ? "ok" : "warn"}>
      <dt>
        <Icon name={isHealthy ? "ok" : "warn"} />
        <Link to={to}>{name}</Link>
      </dt>
      <dd>{text}</dd>
    </div>
  );
  const ratio = <Item,>(name: string, to: string, items: Item[] | undefined, isHealthy: (item: Item) => boolean) =>
    !!items?.length &&
    line(
      name,
      to,
      items.every(isHealthy),
      t("{healthy} of {total} working", { healthy: items.filter(isHealthy).length, total: items.length }),
    );
  const backup = operations
    ?.filter((it) => it.kind === "backup" && it.state === "done")
    .map((it) => it.updated_at)
    .sort()
    .at(-1);
  return (
    <Section title={t("System")}>
      <dl className="sys">
        {ratio(t("Projections"), "/system", projections, (it) => it.status === "following")}
        {stream?.isSetUp && line(t("Stream on NATS"), "/system", stream.isHealthy, stream.text)}
        {ratio(t("Modules"), "/applications", modules, (it) => it.status === "running")}
        {ratio(
          t("Agents"),
          "/system/agents",
          agents?.filter((it) => it.status !== "revoked" && it.status !== "pending"),
          (it) => it.status === "connected",
        )}
        {operations &&
          line(t("Backup"), "/system", backup !== undefined, backup ? shortTime(backup) : t("None listed"))}
      </dl>
    </Section>
  );
}
