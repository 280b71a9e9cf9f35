// Arranges the server's periods as the rows and bars of the timeline.

import { scopeReference } from "../../api/references";
import type { Schema } from "../../api/types";
import { grouped, type NonEmpty, runs } from "../../components/grouped";

export type Period = Schema<"AccessPeriod">;

/** The width of a disc with the space that a finger needs. */
export const DISC_PIXELS = 24;

/** Two times, in milliseconds. */
export interface Interval {
  start: number;
  end: number;
}

export interface Row {
  id: string;
  periods: NonEmpty<Period>;
  /** The rows that are folded into this row. */
  members?: Row[];
}

export interface Bar extends Interval {
  id: string;
  /** A bar has several periods if their discs would overlap. */
  periods: NonEmpty<Period>;
  last: Period;
}

export const clamp = (time: string, span: Interval) => Math.min(span.end, Math.max(span.start, Date.parse(time)));

/** Returns the part of a period that lies in the span. */
export function intervalOf({ began, ended }: Period, span: Interval): Interval {
  return { start: began ? clamp(began.at, span) : span.start, end: ended ? clamp(ended.at, span) : span.end };
}

/** Returns the role with which a period began. */
export const roleOf = ({ through, eligibility }: Period) => eligibility?.role ?? through[0]?.role;

export const lengthOf = ({ start, end }: Interval) => end - start;

export const totalOf = (row: Row, span: Interval) =>
  row.periods.reduce((sum, period) => sum + lengthOf(intervalOf(period, span)), 0);

/** Returns the group that alone gave a row's access, if there is such a group. */
function onlyGroupOf({ periods: [{ through }] }: Row): string | undefined {
  const group = through[0]?.group?.id;
  return through.every((grant) => grant.group?.id === group) ? group : undefined;
}

/** Returns what a period is of. Two periods of one user and scope that are of the same never overlap. */
const contentOf = ({ permissions, eligibility }: Period) =>
  eligibility ? [...permissions, eligibility.id, eligibility.lets] : permissions;

/** Returns a row for each set of permissions of each user, or of each scope if the question is about one user. */
export function arrange(periods: Period[], span: Interval, isOfUser: boolean, isOfSeveral = isOfUser) {
  const idOf = (period: Period) =>
    [
      isOfUser ? scopeReference(period.scope) : period.user.id,
      ...(isOfUser || isOfSeveral ? contentOf(period) : []),
    ].join();
  const rows = grouped(periods, idOf).map((own): Row => ({ id: idOf(own[0]), periods: own }));
  const first = (row: Row) => intervalOf(row.periods[0], span);
  const isThroughout = (row: Row) =>
    first(row).start === span.start && !row.periods[0].ended && !row.periods[0].clock_corrected;
  const foldOf = (row: Row) => (isOfUser ? undefined : onlyGroupOf(row)) ?? row.id;
  const folds = grouped(rows.filter(isThroughout), (row) =>
    [foldOf(row), row.periods[0].partial, ...contentOf(row.periods[0])].join(),
  );
  return {
    throughout: folds
      .toSorted((a, b) => b.length - a.length)
      .map((members): Row =>
        members.length > 1 ? { ...members[0], id: `with-${members[0].id}`, members } : members[0],
      ),
    partly: rows
      .filter((row) => !isThroughout(row))
      .toSorted((a, b) => first(a).start - first(b).start || first(a).end - first(b).end),
  };
}

export function barsOf(row: Row, span: Interval, trackPixels: number): Bar[] {
  const discLength = (lengthOf(span) * DISC_PIXELS) / trackPixels;
  const startOf = (period: Period) => intervalOf(period, span).start;
  return runs(row.periods, (period, [first]) => startOf(period) - startOf(first) < discLength).map((periods) => {
    const last = periods.at(-1) ?? periods[0];
    const id = `${row.id}.${row.periods.indexOf(periods[0])}`;
    return { id, periods, last, start: startOf(periods[0]), end: intervalOf(last, span).end };
  });
}

/** Whether a deny ended one period, and the end of a deny began the next. Only a deny gives access by ending. */
export function isDeniedBetween(earlier: Period, { began }: Period): boolean {
  const isLifted = began?.command?.type === "grant.revoked" || began?.grants?.[0]?.kind === "deny";
  return earlier.ended_because === "deny" && isLifted;
}

/** Returns where a time lies in the span, from 0 to 1. */
export const fractionOf = (time: number, span: Interval) => (time - span.start) / Math.max(1, lengthOf(span));

/** Returns the style that lays an element over an interval of its track. */
export function placed({ start, end }: Interval, span: Interval) {
  return {
    left: `${fractionOf(start, span) * 100}%`,
    width: `${(fractionOf(end, span) - fractionOf(start, span)) * 100}%`,
  };
}
