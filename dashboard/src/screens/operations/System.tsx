// For operators: health, backups and other long operations, servers, the stream and projections.

import { post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { CheckField } from "../../components/form";
import { Section, Table } from "../../components/layout";
import { asSentence, Loaded, Note } from "../../components/states";
import { duration, shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import { Health } from "./Health";
import { useOperations, useProjections, useServers, useStream } from "./status";
import { SystemHeading } from "./SystemHeading";

type Projection = Schema<"Projection">;
type Operation = Schema<"Operation">;

/** These are no commands: they have no preview, and the log has no reason for them. */
const WORK = { preview: "none", withoutReason: true } as const;
const OPERATIONS_SHOWN = 20;

const PROJECTION_STATES: Partial<Record<string, string>> = {
  following: t("Following the log"),
  stopped: t("Stopped"),
  not_built: t("Not built yet"),
  other_version: t("Built by another version"),
};
const OPERATION_STATES: Partial<Record<string, string>> = {
  running: t("Running"),
  cancelled: t("Cancelled"),
  done: t("Done"),
  failed: t("Failed"),
};

const OPERATION_KINDS: Partial<Record<string, string>> = {
  backup: t("Backup"),
  "projection.rebuild": t("Rebuilding a projection"),
  "projection.switch": t("Switching to new tables"),
  "projection.rollback": t("Returning to earlier tables"),
};

const faultOf = (projection: Projection) => projection.generations.find((generation) => generation.error)?.error;

function ProjectionActions({ projection }: { projection: Projection }) {
  const { name, generations } = projection;
  const fault = faultOf(projection);
  const path = { name };
  const done = t("The operation has begun.");
  if (projection.operation && !fault) return null;
  return (
    <>
      {fault && (
        <Change
          label={t("Skip the event")}
          of={name}
          title={t("Let {name} skip event {offset}", { name, offset: String(fault.offset) })}
          about={t(
            "A skip is permanent, and the rows of that event stay wrong. Decisions still apply the event. The log needs your reason.",
          )}
          done={t("The event is skipped.")}
          preview="none"
          confirmName={name}
          request={() => post("/projections/{name}/skip", { path, body: { offset: fault.offset } })}
        />
      )}
      {generations.some((it) => it.new) && (
        <Change
          {...WORK}
          label={t("Switch")}
          of={name}
          title={t("Use the new tables of {name}", { name })}
          done={done}
          request={() => post("/projections/{name}/switch", { path })}
        />
      )}
      {generations.some((it) => !it.active && !it.new) && (
        <Change
          {...WORK}
          label={t("Roll back")}
          of={name}
          title={t("Use the earlier tables of {name}", { name })}
          done={done}
          request={() => post("/projections/{name}/rollback", { path })}
        />
      )}
      <Change
        {...WORK}
        label={t("Rebuild")}
        of={name}
        title={t("Rebuild {name}", { name })}
        about={t("New tables are built beside those in use, and compared with them. Nothing is interrupted.")}
        done={done}
        fields={
          <>
            <CheckField name="hold" label={t("Wait for me to switch to them")} />
            <CheckField name="accept" label={t("Use them even if they differ")} />
          </>
        }
        request={({ hold, accept }) =>
          post("/projections/{name}/rebuild", { path, body: { switch: !hold, accept_difference: !!accept } })
        }
      />
    </>
  );
}

/** The server estimates the work on projections, because that work can be stopped and resumed. */
function secondsLeft({ kind, done, total, started_at, updated_at, seconds_left }: Operation) {
  if (kind.startsWith("projection.")) return seconds_left;
  const seconds = (Date.parse(updated_at) - Date.parse(started_at)) / 1_000;
  return done > 0 && total > done ? (seconds / done) * (total - done) : undefined;
}

function Progress({ operation }: { operation: Operation }) {
  const { state, done, total, detail } = operation;
  const seconds = secondsLeft(operation);
  const left = seconds ? t("about {duration} left", { duration: duration(seconds) }) : "";
  return (
    <>
      {OPERATION_STATES[state] ?? state}
      {state === "running" &&
        total > 0 &&
        `, ${[t("{done} of {total}", { done, total }), left].filter(Boolean).join(", ")}`}
      {state === "running" && (
        <progress aria-label={detail} max={total || undefined} value={done < total ? done : undefined} />
      )}
      {(state !== "done" || operation.kind === "backup") && <small>{detail}</small>}
    </>
  );
}

function Operations() {
  const caller = useCaller();
  const actions = ({ id, state, kind, target }: Operation) => {
    const of = `${kind} ${target}`;
    const path = { id };
    if (!caller.can(kind === "backup" ? "core.backup.create" : "core.projection.rebuild")) return null;
    if (state === "running") {
      return (
        <Change
          {...WORK}
          label={t("Stop")}
          of={of}
          title={t("Stop {name}", { name: of })}
          about={t("Nothing that is in use changes.")}
          done={t("The operation is stopped.")}
          request={() => post("/operations/{id}/cancel", { path })}
        />
      );
    }
    return (
      state === "cancelled" &&
      kind !== "backup" && (
        <Change
          {...WORK}
          label={t("Resume")}
          of={of}
          title={t("Resume {name}", { name: of })}
          done={t("The operation continues.")}
          request={() => post("/operations/{id}/resume", { path })}
        />
      )
    );
  };
  const backup = caller.can("core.backup.create") && (
    <Change
      {...WORK}
      label={t("Take a backup")}
      title={t("Take a backup")}
      about={t("The server writes it to its backup folder while it keeps working. The data of modules is not in it.")}
      done={t("The backup has begun.")}
      request={() => post("/backups")}
    />
  );
  return (
    <Section title={t("Backups and other operations")} actions={backup}>
      <Loaded query={useOperations()}>
        {({ items }) => (
          <Table
            label={t("Operations")}
            rows={items
              .toSorted(
                (a, b) =>
                  Number(b.state === "running") - Number(a.state === "running") ||
                  b.started_at.localeCompare(a.started_at),
              )
              .slice(0, OPERATIONS_SHOWN)}
            rowKey={(it) => it.id}
            empty={t("There was no operation yet.")}
            columns={[
              {
                head: t("Operation"),
                cell: (it) => (
                  <>
                    {OPERATION_KINDS[it.kind] ?? it.kind}
                    <small className="key">{it.target}</small>
                  </>
                ),
              },
              { head: t("Began"), cell: (it) => shortTime(it.started_at) },
              { head: t("Status"), cell: (it) => <Progress operation={it} /> },
              { head: t("Actions"), actions: true, cell: actions },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}

export function System() {
  const caller = useCaller();
  const stream = useStream();
  const status = (it: Projection) => {
    const fault = faultOf(it);
    return (
      <>
        {PROJECTION_STATES[it.status] ?? it.status}
        {fault && <small>{t("Event {offset}: {why}", { offset: String(fault.offset), why: fault.why })}</small>}
      </>
    );
  };
  return (
    <>
      <SystemHeading title={t("System")} />
      <Health />
      <Operations />
      <Section title={t("Servers")}>
        <Loaded query={useServers()}>
          {({ items }) => (
            <Table
              label={t("Servers")}
              rows={items}
              rowKey={(it) => it.id}
              empty={t("No server has reported yet.")}
              columns={[
                { head: t("Server"), cell: (it) => <code>{it.id}</code> },
                { head: t("Version"), cell: (it) => it.build },
                { head: t("Began"), cell: (it) => shortTime(it.started_at) },
                { head: t("Last event"), cell: (it) => it.version },
              ]}
            />
          )}
        </Loaded>
      </Section>
      <Section title={t("Stream on NATS")}>
        {stream && <Note icon={stream.isSetUp ? (stream.isHealthy ? "ok" : "warn") : undefined}>{stream.text}</Note>}
      </Section>
      <Section title={t("Projections")}>
        <Loaded query={useProjections()}>
          {({ items }) => (
            <Table
              label={t("Projections")}
              rows={items}
              rowKey={(it) => it.name}
              isMarked={(it) => it.status === "stopped"}
              empty={t("There is no projection.")}
              columns={[
                {
                  head: t("Name"),
                  cell: (it) => (
                    <>
                      {it.name}
                      <small>{asSentence(it.about)}</small>
                    </>
                  ),
                },
                { head: t("Status"), cell: status },
                { head: t("Behind"), cell: (it) => t("{count} event|{count} events", { count: it.behind }) },
                caller.can("core.projection.rebuild") && {
                  head: t("Actions"),
                  actions: true,
                  cell: (it) => <ProjectionActions projection={it} />,
                },
              ]}
            />
          )}
        </Loaded>
      </Section>
    </>
  );
}
