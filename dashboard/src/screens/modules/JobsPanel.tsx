// The jobs of an object, with the steps of the newest one.

import { useState } from "react";
import { useRead } from "../../api/queries";
import { objectReference } from "../../api/references";
import { get } from "../../api/requests";
import type { CharterObject, Schema } from "../../api/types";
import { Icon } from "../../components/Icon";
import { asSentence, current } from "../../components/states";
import { exactTime } from "../../i18n/format";
import { locale, t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import { rowsOf, textOf } from "./answers";
import { say, type Scope } from "./description";
import { Answer, Panel, Unexpected, usePolled } from "./frame";
import { type State, StateName } from "./values";

const BUSY_MILLISECONDS = 1_000;
const CALM_MILLISECONDS = 15_000;
const EVENTS_READ = 50;

const STATES = new Map<string, State>([
  ["queued", { word: t("Waits for its node"), tone: "busy" }],
  ["running", { word: t("Running"), tone: "busy" }],
  ["succeeded", { word: t("Done"), tone: "done" }],
  ["failed", { word: t("Failed"), tone: "failed" }],
  ["expired", { word: t("Expired"), tone: "failed" }],
  ["cancelled", { word: t("Cancelled"), tone: "off" }],
]);
const UNKNOWN: State = { word: t("It may have run"), tone: "failed" };

const stateOf = (job: unknown) => STATES.get(textOf(job, "state")) ?? UNKNOWN;
const isOpen = (job: unknown) => stateOf(job).tone === "busy";
const secondOf = (time: string) => new Date(time).toLocaleTimeString(locale, { hourCycle: "h23" });

/** A job has only its last step. The earlier ones are in the history, for those who may read that. */
function useSteps(object: CharterObject, job: unknown) {
  const mayRead = useCaller().can("core.audit.read", object);
  const query = { object: objectReference(object), type: "agent", limit: EVENTS_READ };
  const history = useRead(mayRead && job !== undefined && get("/audit", { query }), {
    every: isOpen(job) ? BUSY_MILLISECONDS : CALM_MILLISECONDS,
  });
  const steps = (history.data?.items ?? []).filter((it) => textOf(it.new, "job") === textOf(job, "id")).reverse();
  // Without its beginning, the line would pass for the whole job.
  return steps[0]?.type === "agent.job_queued" ? steps : [];
}

export function JobsPanel({
  scope,
  jobs,
  object,
}: {
  scope: Scope;
  jobs: Schema<"ScreenJobs">;
  object: CharterObject;
}) {
  const query = usePolled(scope.request("GET", jobs.path), (answer) =>
    rowsOf(answer)?.some(isOpen) ? BUSY_MILLISECONDS : CALM_MILLISECONDS,
  );
  const [isAllWanted, setAllWanted] = useState(false);
  const all = rowsOf(current(query));
  const steps = useSteps(object, all?.[0]);
  if (query.isLoading || all?.length === 0) return null;

  const latest = all?.filter((job, index) => index === 0 || isOpen(job));
  const earlier = (all?.length ?? 0) - (latest?.length ?? 0);
  const nameOf = (job: unknown) => {
    const known = jobs.actions?.find((it) => it.value === textOf(job, "action"));
    return known ? say(known.label) : textOf(job, "action");
  };
  const draw = (job: unknown, index: number) => (
    <li key={textOf(job, "id")}>
      <p>
        <strong>{nameOf(job)}</strong>
        <StateName {...stateOf(job)} />
        <span className="quiet">{textOf(job, "detail")}</span>
        <time className="small">{exactTime(textOf(job, "queued_at"))}</time>
      </p>
      {index === 0 && steps.length > 0 && (
        <ol className={isOpen(job) ? "log log--open" : "log"} aria-label={t("Steps")}>
          {steps.map((step) => (
            <li key={step.offset}>
              <time>{secondOf(step.recorded_at)}</time>
              <span>{asSentence(textOf(step.new, "summary"))}</span>
            </li>
          ))}
        </ol>
      )}
    </li>
  );
  const toggle = earlier > 0 && (
    <button className="fold" aria-expanded={isAllWanted} onClick={() => setAllWanted(!isAllWanted)}>
      {t("{count} earlier job|{count} earlier jobs", { count: earlier })}
      <Icon name="down" />
    </button>
  );
  return (
    <Panel panel={jobs} actions={toggle}>
      <Answer query={query}>
        {() => (all ? <ol className="jobs">{(isAllWanted ? all : latest)?.map(draw)}</ol> : <Unexpected />)}
      </Answer>
    </Panel>
  );
}
