// The apps that the caller may see, each with the state of its nodes.

import { useQuery } from "@tanstack/react-query";
import { problemOf } from "../../api/client";
import { isUserAway, queryOf, usePages } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Copy } from "../../components/Copy";
import { PagedTable } from "../../components/layout";
import { current, errorMessage, Note } from "../../components/states";
import { shortTime } from "../../i18n/format";
import { rich, t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { SystemHeading } from "../operations/SystemHeading";
import { appPage, appPath } from "./app";

/** Each row reads the bucket for its nodes, so the pages are small. */
const APPS_OF_PAGE = 20;
const NODES_MILLISECONDS = 15_000;

/** The command for the first deploy, below a note that announces it. */
export function FirstDeploy({ name }: { name: string }) {
  return (
    <div className="command">
      <Copy label={t("Command")} text={`charter deploy --app ${name} --actor CLASS=FILE.wasm`} />
    </div>
  );
}

function NodeCount({ app: { name, sequence } }: { app: Schema<"AppSummary"> }) {
  const details = queryOf(get("/apps/{tenant}/{app}", { path: appPath(name) }));
  // Other events than the app's own switches change nothing here, and must not make each row read the bucket.
  const query = useQuery({
    ...details,
    queryKey: [...details.queryKey, sequence],
    staleTime: "static",
    gcTime: 0,
    refetchInterval: () => !isUserAway() && NODES_MILLISECONDS,
  });
  if (query.error) return <span className="marked">{errorMessage(query.error)}</span>;
  if (!query.data) return <span aria-busy="true" />;
  const running = query.data.nodes.filter((node) => !node.silent);
  const behind = running.filter((node) => node.behind).length;
  const silent = query.data.nodes.length - running.length;
  return (
    <>
      {behind > 0 ? (
        <strong className="marked">
          {t("{count} of {total} is behind|{count} of {total} are behind", { count: behind, total: running.length })}
        </strong>
      ) : running.length > 0 ? (
        t("{count} is up to date|All {count} are up to date", { count: running.length })
      ) : (
        t("None is running")
      )}
      {silent > 0 && <small>{t("{count} is silent|{count} are silent", { count: silent })}</small>}
    </>
  );
}

export function Apps() {
  const query = usePages((cursor) => get("/apps", { query: { cursor, limit: APPS_OF_PAGE } }));
  const isEmpty = current(query)?.pages.every((page) => page.items.length === 0) && !query.hasNextPage;
  return (
    <>
      <SystemHeading title={t("Deploys")} />
      {problemOf(query.error)?.code === "deploys_disabled" ? (
        <Note>
          <strong>{t("This server has no bucket for apps.")}</strong>{" "}
          {rich("To turn deploys on, start it with {flag} or {variable}: a folder, or an address such as {address}.", {
            flag: <code>{"--bucket"}</code>,
            variable: <code>{"CHARTER_BUCKET"}</code>,
            address: <code>{"s3://NAME"}</code>,
          })}
        </Note>
      ) : (
        <PagedTable
          label={t("Deploys")}
          query={query}
          rowKey={(it) => it.name}
          empty={t(
            "There is no app yet that you may see. An app is WebAssembly components with their access rules and configuration. This command deploys one:",
          )}
          columns={[
            { head: t("App"), cell: (it) => <Link to={appPage(it.name)}>{it.name}</Link> },
            { head: t("Version"), cell: (it) => (it.version ? <code>{it.version}</code> : t("Not deployed")) },
            { head: t("Sequence"), cell: (it) => it.version && it.sequence },
            { head: t("Last deploy"), cell: (it) => it.switched_at && shortTime(it.switched_at) },
            { head: t("Nodes"), cell: (it) => <NodeCount app={it} /> },
          ]}
        />
      )}
      {isEmpty && <FirstDeploy name="TENANT/APP" />}
    </>
  );
}
