// The span of time that a screen is about. The address has either a named span in `during`, or `from` and `to`.

import { datedTime, monthName, shortTime, TIME_ZONE } from "../../i18n/format";
import { t } from "../../i18n/texts";

const OFFERED_DAYS = ["7d", "30d", "90d", "365d"];
const OFFERED_MONTHS = 13;
/** The value of `during` while the user types the two ends. */
export const OWN_SPAN = "own";

export interface Span {
  /** A time or an offset. */
  from?: string;
  to?: string;
  /** For a month that is over: the first instant after it. */
  before?: string;
  /** Such as "March 2031". */
  name: string;
  /** The same as a part of a sentence, such as "in March 2031". */
  phrase: string;
}

const isOffset = (moment: string) => /^\d+$/.test(moment);

const momentText = (moment: string, format: (time: string) => string) =>
  isOffset(moment) ? t("event {offset}", { offset: moment }) : format(moment);

/** Reads a number of days that end with today, such as `30d`, or a month, such as `2031-03`. */
export function namedSpan(during: string, now: number): Span | undefined {
  const count = Number(/^(\d{1,4})d$/.exec(during)?.[1]);
  if (count > 1) {
    const today = new Date(now);
    const from = new Date(today.getFullYear(), today.getMonth(), today.getDate() - count + 1).toISOString();
    return { from, name: t("Last {count} days", { count }), phrase: t("in the last {count} days", { count }) };
  }
  if (!/^\d{4}-(0[1-9]|1[0-2])$/.test(during)) return undefined;
  const start = new Date(`${during}-01T00:00`);
  const end = new Date(start.getFullYear(), start.getMonth() + 1).getTime();
  const name = monthName(start.getTime());
  const ends = end < now ? { to: new Date(end - 1).toISOString(), before: new Date(end).toISOString() } : {};
  return { from: start.toISOString(), ...ends, name, phrase: t("in {month}", { month: name }) };
}

export function spanBetween(from: string | undefined, to: string | undefined): Span {
  const ends = [
    from && t("from {time}", { time: momentText(from, shortTime) }),
    to && t("until {time}", { time: momentText(to, shortTime) }),
  ];
  const phrase = ends.filter(Boolean).join(" ");
  return { from, to, name: phrase || t("Other period"), phrase };
}

/** Returns the names of the spans that can be chosen, by their value of `during`. */
export function spanOptions(now: number): Record<string, string> {
  const today = new Date(now);
  const months = Array.from({ length: OFFERED_MONTHS }, (_, back) =>
    new Date(Date.UTC(today.getFullYear(), today.getMonth() - back)).toISOString().slice(0, 7),
  );
  const named = [...OFFERED_DAYS, ...months].map((during) => [during, namedSpan(during, now)?.name ?? during] as const);
  return { ...Object.fromEntries(named), [OWN_SPAN]: t("Other period") };
}

/** Returns a period for the heading of a report, which may be read in another year and another time zone. */
export function periodText(from: string | undefined, to: string): string {
  return t("{from} to {to} ({zone})", {
    from: from ? momentText(from, datedTime) : t("The first event"),
    to: momentText(to, datedTime),
    zone: TIME_ZONE,
  });
}
