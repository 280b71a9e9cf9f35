// Puts the checks, the changes and the gaps of one break-glass into the order of time.

import type { AuditEntry, Escalation, Schema } from "../../api/types";

type Recorded = Schema<"RecordedDecision">;

export type Moment =
  | { kind: "check"; at: string; check: Recorded }
  | { kind: "change"; at: string; entry: AuditEntry }
  /** Without a cause, nothing was recorded in this time. */
  | { kind: "gap"; at: string; until: string; cause?: Schema<"DecisionGap">["cause"] };

const time = Date.parse;
const earlier = (a: string, b: string) => (time(a) <= time(b) ? a : b);
const later = (a: string, b: string) => (time(a) <= time(b) ? b : a);

/** Identical checks share a row, with their count. */
function merged(checks: Recorded[]): Recorded[] {
  const rows = new Map<string, Recorded>();
  for (const check of checks.toSorted((a, b) => time(a.at) - time(b.at))) {
    const key = JSON.stringify([
      check.kind,
      check.permission,
      check.object_id,
      check.unregistered_object,
      check.allowed,
      check.grants,
    ]);
    const first = rows.get(key);
    rows.set(
      key,
      first ? { ...first, count: first.count + check.count, last_at: later(first.last_at, check.last_at) } : check,
    );
  }
  return [...rows.values()];
}

/** Returns the times within the use in which checks may be missing. */
function gapsOf(from: string, until: string, coverage: Schema<"DecisionCoverage">): Moment[] {
  const unrecorded = { from, until: coverage.from ?? until, cause: undefined };
  return [unrecorded, ...coverage.gaps]
    .map((gap) => ({
      kind: "gap" as const,
      at: later(gap.from, from),
      until: earlier(gap.until, until),
      cause: gap.cause,
    }))
    .filter((gap) => time(gap.at) < time(gap.until));
}

export function momentsOf(
  { activated_at, requested_at, ends_at, grant }: Escalation,
  decisions: Schema<"RecordedDecisionList">[],
  changes: AuditEntry[],
): Moment[] {
  const coverage = decisions[0]?.coverage;
  const checks = merged(decisions.flatMap((page) => page.items));
  // The first and the last row of the timeline stand for the events of the escalation itself.
  const own = changes.filter((entry) => !entry.type.startsWith("escalation.") && !(grant && entry.grant === grant));
  const moments: Moment[] = [
    ...(coverage ? gapsOf(activated_at ?? requested_at, ends_at, coverage) : []),
    ...checks.map((check) => ({ kind: "check" as const, at: check.at, check })),
    ...own.map((entry) => ({ kind: "change" as const, at: entry.recorded_at, entry })),
  ];
  return moments.toSorted((a, b) => time(a.at) - time(b.at));
}
