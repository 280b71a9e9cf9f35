// What needs the caller: alarms, then decisions, then whatever has failed.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { useNow } from "../../components/hooks";
import { DAY_MILLISECONDS } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import { headlineOf, requestPage, useRequestsToAnswer } from "../access-requests/words";
import { useAgents, useModules, useProjections, useStream } from "../operations/status";
import { warningOf } from "../requests/rows";
import { awaitsDecision, headline, isOpen, useOpenEscalations } from "../requests/words";
import { type Review, reviewPage, useWaitingReviews } from "../reviews/review";

const KINDS = ["alarm", "decision", "failure"] as const;

export interface Waiting {
  key: string;
  /** By default, a failure. */
  kind?: (typeof KINDS)[number];
  /** When it lapses, or when the alarm was raised. */
  due?: string;
  title: string;
  detail: string;
  warning?: string;
  action: { label: string; to: string };
}

export const WEEK_DAYS = 7;
/** A projection that is this many events behind makes lists and the history wait. */
const LAG_EVENTS = 1_000;

export const startOfDay = (time: number) => new Date(time).setHours(0, 0, 0, 0);

/** The grants that the caller may see and that end within a week, the first to end first. */
export function useEndingGrants() {
  const caller = useCaller();
  const now = useNow(60_000);
  const expires_before = new Date(startOfDay(now) + WEEK_DAYS * DAY_MILLISECONDS).toISOString();
  const { data } = useRead(caller.can("core.grant.read") && get("/grants", { query: { expires_before, limit: 500 } }));
  const grants = (data?.items ?? [])
    .filter((grant) => grant.active)
    .toSorted((a, b) => Date.parse(a.expires_at ?? "") - Date.parse(b.expires_at ?? ""));
  return { grants, isComplete: !data?.next };
}

function waitingReview(review: Review): Waiting {
  const count = review.counts.waiting_for_you;
  return {
    key: review.id,
    kind: "decision",
    due: review.due_at,
    title: t("Access review: {name}", { name: review.name }),
    detail: t("{count} item waits for your decision|{count} items wait for your decision", { count }),
    action: { label: t("Review"), to: reviewPage(review) },
  };
}

export function useWaiting() {
  const caller = useCaller();
  const stream = useStream();
  const queries = [
    useOpenEscalations(),
    useModules(),
    useAgents(),
    useProjections(),
    useRequestsToAnswer(),
    useWaitingReviews(),
  ] as const;
  const [{ data: escalations = [] }, modules, agents, projections, requests, { reviews }] = queries;
  const items: Waiting[] = reviews.map(waitingReview);
  const open = (to: string, label = t("Look")) => ({ label, to });

  for (const it of escalations) {
    const isOwn = it.user.id === caller.user.id;
    const page = `/requests/${it.id}`;
    const item = { key: it.id, kind: "decision" as const, title: headline(it), detail: it.reason };
    if (awaitsDecision(it, caller.user.id)) items.push({ ...item, due: it.ends_at, action: open(page, t("Decide")) });
    if (isOwn && it.state === "approved")
      items.push({
        ...item,
        due: it.ends_at,
        detail: t("It is approved, and waits for you to start it."),
        action: open(page),
      });
    if (!isOwn && it.needs_review && (it.approver === true || caller.can("core.escalation.approve")))
      items.push({
        ...item,
        kind: "alarm",
        due: it.activated_at ?? undefined,
        action: open(page, isOpen(it) ? t("Look") : t("Review")),
      });
  }
  if (requests.data?.next)
    items.push({
      key: "more requests",
      kind: "decision",
      title: t("More access requests wait than are listed here"),
      detail: t("These are the newest {count}.", { count: requests.data.items.length }),
      action: open("/requests"),
    });
  for (const it of requests.data?.items ?? []) {
    const action = open(requestPage(it), t("Decide"));
    items.push({
      key: it.id,
      kind: "decision",
      due: it.lapses_at,
      title: headlineOf(it),
      detail: it.reason,
      warning: warningOf(it),
      action,
    });
  }
  for (const { name, title, cause } of modules.data?.items ?? []) {
    if (cause)
      items.push({
        key: `module ${name}`,
        title: t("The module {name} is not running", { name: title }),
        detail: cause,
        action: open(`/applications/${name}`),
      });
  }
  for (const { id, name, alarm, status } of agents.data?.items ?? []) {
    if (status === "revoked" || (!alarm && (status === "connected" || status === "pending"))) continue;
    const detail = alarm
      ? t("A replaced certificate was used: its key may have been copied.")
      : t("Its agent is not connected.");
    items.push({
      key: id,
      kind: alarm ? "alarm" : "failure",
      title: t("The node {name} needs a look", { name }),
      detail,
      action: open("/system/agents"),
    });
  }
  for (const { name, status, behind } of projections.data?.items ?? []) {
    if (status !== "stopped" && behind < LAG_EVENTS) continue;
    const title =
      status === "stopped"
        ? t("The projection {name} has stopped", { name })
        : t("The projection {name} is {count} events behind", { name, count: behind });
    items.push({
      key: `projection ${name}`,
      title,
      detail: t("Lists and the history depend on this projection. Decisions are not affected."),
      action: open("/system"),
    });
  }
  if (stream?.isHealthy === false)
    items.push({
      key: "stream",
      title: t("The stream on NATS needs a look"),
      detail: stream.text,
      action: open("/system"),
    });

  const rank = ({ kind = "failure" }: Waiting) => KINDS.indexOf(kind);
  const order = ({ due }: Waiting) => (due ? Date.parse(due) : Number.MAX_SAFE_INTEGER);
  return {
    items: items.sort((a, b) => rank(a) - rank(b) || order(a) - order(b)),
    isLoading: queries.some((it) => it.isLoading),
    error: queries.find((it) => it.error)?.error,
  };
}
