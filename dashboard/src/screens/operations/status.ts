// The state of modules, agents, projections and the stream. It changes without events, so it is read again and again.

import { useRead } from "../../api/queries";
import { type ApiRequest, get } from "../../api/requests";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";

const CALM_MILLISECONDS = 15_000;
const BUSY_MILLISECONDS = 1_000;

function useList<Item>(
  permission: string,
  request: ApiRequest<{ items: Item[] }>,
  isBusy: (item: Item) => boolean = () => false,
) {
  return useRead(useCaller().can(permission) && request, {
    every: (list) => (list?.items.some(isBusy) ? BUSY_MILLISECONDS : CALM_MILLISECONDS),
  });
}

export const useModules = () =>
  useList("core.module.read", get("/modules"), ({ status }) => status === "starting" || status === "uninstalling");
export const useAgents = () => useList("core.agent.read", get("/agents"));
export const useServers = () => useList("core.projection.read", get("/servers"));
export const useProjections = () =>
  useList(
    "core.projection.read",
    get("/projections"),
    (it) => !!it.operation || (it.status === "following" && it.behind > 0),
  );
export const useOperations = () =>
  useList("core.projection.read", get("/operations"), ({ state }) => state === "running");

const METRICS: ApiRequest<string> = { method: "GET", path: "/metrics" };

/** Returns the state of the event stream on NATS in words, from the metrics of the server that responds. */
export function useStream(): { isSetUp: boolean; isHealthy: boolean; text: string } | undefined {
  const metrics = useRead(useCaller().can("core.projection.read") && METRICS, { every: CALM_MILLISECONDS }).data;
  if (metrics === undefined) return undefined;
  const gauge = (name: string) => Number(new RegExp(`^charter_${name} (\\S+)$`, "m").exec(metrics)?.[1]);
  const leads = gauge("publisher_leads");
  const count = gauge("publish_lag_events");
  const seconds = gauge("publish_lag_seconds");
  if (gauge("stream_forked") === 1)
    return { isSetUp: true, isHealthy: false, text: t("Its history differs from the log") };
  if (Number.isNaN(leads)) return { isSetUp: false, isHealthy: true, text: t("Not set up") };
  if (leads === 0) return { isSetUp: true, isHealthy: true, text: t("This server does not publish") };
  if (Number.isNaN(count)) return { isSetUp: true, isHealthy: false, text: t("The stream does not answer") };
  return count > 0
    ? { isSetUp: true, isHealthy: !(seconds > 30), text: t("{count} event waits|{count} events wait", { count }) }
    : { isSetUp: true, isHealthy: true, text: t("All events are published") };
}
