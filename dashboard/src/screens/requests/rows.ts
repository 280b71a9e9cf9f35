// Access requests and escalations as rows of one list. Which mechanism is behind a row only decides who answers.

import type { Escalation } from "../../api/types";
import { userName } from "../../components/names";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { type AccessRequest, contentOf, placeOf, statusOf } from "../access-requests/words";
import { awaitsDecision, isOpen, requesterName, scopeOf, stateName } from "./words";

export type Stage = "forYou" | "forOthers" | "active" | "ended";

export interface RequestRow {
  id: string;
  stage: Stage;
  askedAt: string;
  who: string;
  reason: string;
  what: string;
  where: string;
  seconds?: number;
  state: string;
  /** What an approver has to know first. */
  warning?: string;
  details: string[];
}

export function warningOf({ above_ceiling, overrules_deny }: AccessRequest): string | undefined {
  if (above_ceiling) return t("A ceiling forbids it.");
  return overrules_deny ? t("Approving overrules a deny.") : undefined;
}

const lapses = (time: string) => t("Lapses {time}", { time: shortTime(time) });
const until = (time: string) => t("Until {time}.", { time: shortTime(time) });

export function rowOfAccessRequest(it: AccessRequest): RequestRow {
  const isPending = it.state === "pending";
  const waiting = it.can_answer ? "forYou" : "forOthers";
  const answered = it.answer?.grant_active ? "active" : "ended";
  const end = answered === "active" && it.answer?.expires_at;
  return {
    id: it.id,
    stage: isPending ? waiting : answered,
    askedAt: it.opened_at,
    who: userName(it.user),
    reason: it.reason,
    what: contentOf(it),
    where: placeOf(it),
    seconds: it.seconds,
    state: it.can_answer ? t("Waits for approval") : statusOf(it),
    warning: isPending ? warningOf(it) : undefined,
    details: [isPending ? lapses(it.lapses_at) : end ? until(end) : shortTime(it.answer?.at ?? it.opened_at)],
  };
}

interface Reader {
  id: string;
  mayReviewAll: boolean;
}

function stageOf(it: Escalation, reader: Reader): Stage {
  const isOwn = it.user.id === reader.id;
  if (it.state === "active") return "active";
  const mayReview = it.needs_review && !isOwn && (it.approver === true || reader.mayReviewAll);
  if (mayReview || awaitsDecision(it, reader.id) || (isOwn && it.state === "approved")) return "forYou";
  return isOpen(it) || it.needs_review || it.end_confirmed === false ? "forOthers" : "ended";
}

export function rowOfEscalation(it: Escalation, reader: Reader): RequestRow {
  const describeEnd = it.state === "active" ? until : isOpen(it) ? lapses : shortTime;
  return {
    id: it.id,
    stage: stageOf(it, reader),
    askedAt: it.requested_at,
    who: requesterName(it),
    reason: it.reason,
    what: it.role_display_name ?? it.role,
    where: it.scope === "global" ? t("Platform") : scopeOf(it),
    seconds: it.seconds,
    state: stateName(it.state),
    warning: it.needs_review ? t("Break-glass, needs a review") : undefined,
    details: [
      describeEnd(it.ends_at),
      it.direct ? t("Direct, without Charter") : [],
      it.end_confirmed === false ? t("The cluster has not confirmed the end") : [],
    ].flat(),
  };
}
