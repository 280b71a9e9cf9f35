// One app: its classes, its nodes, and the history of its versions.

import { problemOf } from "../../api/client";
import { usePages, useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { DialogButton } from "../../changes/Change";
import { Heading, PagedTable, Resource, Section, Table } from "../../components/layout";
import { objectPage, UserLink } from "../../components/names";
import { asSentence, Failure, Note } from "../../components/states";
import { exactTime, shortTime } from "../../i18n/format";
import { rich, t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { appPath, differencesPage, useAppName } from "./app";
import { FirstDeploy } from "./Apps";
import { shortDigest } from "./Differences";
import { Rollback } from "./Rollback";

type App = Schema<"AppDetails">;
type Node = Schema<"AppNode">;
type Switch = Schema<"AppSwitch">;

/** Heartbeats are no events. By default, a node writes one in this time. */
const HEARTBEAT_MILLISECONDS = 3_000;
const LINES_SHOWN = 4;

/** Says which requests from outside a rule admits. */
function ruleMeaning(rule: string): string | undefined {
  if (rule.startsWith("existing:")) return t("Requests reach actors that exist, and create those with these names.");
  if (rule.startsWith("permission:")) return t("Requests need this permission.");
  return {
    open: t("Any request reaches any actor, and creates it."),
    existing: t("Requests reach only actors that exist."),
    internal: t("Only other actors reach it."),
  }[rule];
}

function Classes({ classes }: { classes: Schema<"AppClass">[] }) {
  return (
    <Table
      label={t("Classes")}
      rows={classes}
      rowKey={(it) => it.name}
      empty={t("This version has no class.")}
      columns={[
        {
          head: t("Class"),
          cell: (it) => (
            <>
              {it.name}
              <small className="key">{shortDigest(it.component)}</small>
            </>
          ),
        },
        {
          head: t("Access rule"),
          cell: (it) => (
            <>
              {it.access}
              <small>{ruleMeaning(it.access)}</small>
            </>
          ),
        },
        { head: t("Names of values"), cell: (it) => it.config.join(", ") || t("None") },
      ]}
    />
  );
}

function NodeStatus({ node }: { node: Node }) {
  const problem = node.problem && asSentence(node.problem);
  const [state, why] = node.silent
    ? [t("Silent"), t("Its lease has ended without a heartbeat, so it has probably stopped.")]
    : node.behind
      ? [t("Behind"), problem ? undefined : t("It has not applied the current version yet.")]
      : [t("Up to date")];
  return (
    <>
      {state}
      {why && <small>{why}</small>}
      {problem && <small>{problem}</small>}
    </>
  );
}

function Nodes({ app }: { app: App }) {
  return (
    <Table
      label={t("Nodes")}
      rows={app.nodes}
      rowKey={(it) => it.id}
      isMarked={(it) => it.behind && !it.silent}
      empty={rich("No node runs this app. Start one with {command}.", {
        command: <code>{`charter-actors serve --app ${app.name} --bucket ADDRESS`}</code>,
      })}
      columns={[
        { head: t("Node"), cell: (it) => it.name },
        { head: t("Version"), cell: (it) => (it.version ? <code>{it.version}</code> : t("None")) },
        { head: t("Sequence"), cell: (it) => it.version && it.sequence },
        { head: t("Status"), cell: (it) => <NodeStatus node={it} /> },
        { head: t("Last seen"), cell: (it) => <time dateTime={it.last_seen}>{exactTime(it.last_seen)}</time> },
      ]}
    />
  );
}

/** The log keeps these lines, also when the versions have left the bucket. */
function RecordedLines({ of: { differences, omitted_differences } }: { of: Switch }) {
  const lines = differences.map((line, index) => <small key={index}>{line}</small>);
  if (lines.length <= LINES_SHOWN && omitted_differences === 0) return lines;
  return (
    <details className="small">
      <summary>{t("{count} difference|{count} differences", { count: lines.length + omitted_differences })}</summary>
      {lines}
      {omitted_differences > 0 && t("and {count} more", { count: omitted_differences })}
    </details>
  );
}

function Comparisons({ app, of }: { app: App; of: Switch }) {
  const link = (label: string, from: string | null | undefined) => (
    <Link
      className="btn"
      aria-label={`${label}: ${t("sequence {sequence}", { sequence: of.sequence })}`}
      to={differencesPage(app.name, from, of.version)}
    >
      {label}
    </Link>
  );
  return (
    <>
      {app.current && app.current.version !== of.version && link(t("Compare with now"), app.current.version)}
      {link(t("Differences"), of.previous)}
    </>
  );
}

function History({ app }: { app: App }) {
  const path = appPath(app.name);
  const query = usePages((cursor) => get("/apps/{tenant}/{app}/history", { path, query: { cursor, limit: 20 } }));
  const place = (it: Switch) => {
    if (it.sequence === app.sequence && it.version === app.current?.version) return t("Current");
    return it.stored ? t("In the bucket") : t("No longer in the bucket");
  };
  return (
    <PagedTable
      label={t("Versions")}
      query={query}
      rowKey={(it) => it.offset}
      empty={t("The log has no deploy of this app.")}
      columns={[
        {
          head: t("Version"),
          cell: (it) => (
            <>
              <code>{it.version}</code>
              <small>{place(it)}</small>
            </>
          ),
        },
        { head: t("Sequence"), cell: (it) => it.sequence },
        {
          head: t("What"),
          cell: (it) => (
            <>
              {it.rollback ? t("Rollback") : t("Deploy")}
              <RecordedLines of={it} />
            </>
          ),
        },
        {
          head: t("Made by"),
          cell: (it) => (
            <>
              {it.user ? <UserLink user={it.user} /> : t("Not known")}
              <small>{shortTime(it.recorded_at)}</small>
            </>
          ),
        },
        { head: t("Reason"), cell: (it) => it.reason },
        { head: t("Actions"), actions: true, cell: (it) => it.stored && <Comparisons app={app} of={it} /> },
      ]}
    />
  );
}

function AppHeading({ app: { name, current, sequence, object, can_deploy } }: { app: App }) {
  const beside = current && (
    <p className="beside">
      {current.version} · {t("sequence {sequence}", { sequence })}
    </p>
  );
  return (
    <Heading title={name} beside={beside}>
      {object && (
        <Link className="btn" to={objectPage(object)}>
          {t("Who may deploy")}
        </Link>
      )}
      {can_deploy && current?.previous && (
        <DialogButton label={t("Roll back")}>
          <Rollback name={name} />
        </DialogButton>
      )}
    </Heading>
  );
}

export function AppPage() {
  const query = useRead(get("/apps/{tenant}/{app}", { path: appPath(useAppName()) }), {
    every: HEARTBEAT_MILLISECONDS,
  });
  return (
    <Resource title={t("App")} query={query}>
      {(app) => (
        <div className="versions">
          <AppHeading app={app} />
          {/* The last response stays on the screen, and must not pass for the present. */}
          {problemOf(query.error)?.code === "bucket_unavailable" && <Failure error={query.error} />}
          {app.recorded_sequence > app.sequence && (
            <Note icon="warn" alert>
              <strong>{t("The bucket is in an earlier state than the log.")}</strong>{" "}
              {t("The log has reached sequence {sequence}, and nodes refuse a lower one. Deploy again.", {
                sequence: app.recorded_sequence,
              })}
            </Note>
          )}
          {app.current ? (
            <Section title={t("Classes")}>
              <Classes classes={app.current.classes} />
            </Section>
          ) : (
            <>
              <Note>{t("This app has no version. This command deploys one:")}</Note>
              <FirstDeploy name={app.name} />
            </>
          )}
          <Section title={t("Nodes")}>
            <Nodes app={app} />
          </Section>
          <Section title={t("Versions")}>
            <History app={app} />
          </Section>
        </div>
      )}
    </Resource>
  );
}
