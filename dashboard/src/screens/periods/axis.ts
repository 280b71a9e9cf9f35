// The scale of the timeline: hours, days, months or years, in the user's time zone.

import { clockTime, DAY_MILLISECONDS, formatter } from "../../i18n/format";
import { locale } from "../../i18n/texts";
import { type Interval, lengthOf } from "./rows";

interface Unit {
  /** Returns the start of the unit that follows a time. */
  next: (time: Date) => Date;
  label: (time: number) => string;
  /** Whether a unit gets a line, and keeps its label where there is little room. */
  isMajor: (time: Date) => boolean;
}

const MONDAY = 1;
const shortMonth = new Intl.DateTimeFormat(locale, { month: "short" });

const HOURS: Unit = {
  next: (time) => new Date(time.getTime() + (60 - time.getMinutes()) * 60_000 - (time.getTime() % 60_000)),
  label: clockTime,
  isMajor: (time) => time.getHours() % 6 === 0,
};
const DAYS: Unit = {
  next: (time) => new Date(time.getFullYear(), time.getMonth(), time.getDate() + 1),
  label: (time) => String(new Date(time).getDate()),
  isMajor: (time) => time.getDay() === MONDAY,
};
const MONTHS: Unit = {
  next: (time) => new Date(time.getFullYear(), time.getMonth() + 1),
  label: (time) => shortMonth.format(time),
  isMajor: (time) => time.getMonth() % 3 === 0,
};
const YEARS: Unit = {
  next: (time) => new Date(time.getFullYear() + 1, 0),
  label: (time) => String(new Date(time).getFullYear()),
  isMajor: (time) => time.getFullYear() % 10 === 0,
};

export interface Tick extends Interval {
  label: string;
  isMajor: boolean;
}

function ticksOf(unit: Unit, span: Interval): Tick[] {
  const ticks = [];
  for (let start = span.start; start < span.end;) {
    const end = Math.min(span.end, unit.next(new Date(start)).getTime());
    ticks.push({ start, end, label: unit.label(start), isMajor: unit.isMajor(new Date(start)) });
    start = end;
  }
  return ticks;
}

/** Returns the ticks, and the captions of the next larger unit that stand above them. */
export function axisOf(span: Interval): { ticks: Tick[]; captions: Tick[] } {
  const days = lengthOf(span) / DAY_MILLISECONDS;
  const axis = (unit: Unit, larger?: Unit) => ({
    ticks: ticksOf(unit, span),
    captions: larger ? ticksOf(larger, span) : [],
  });
  if (days <= 2) return axis(HOURS, { ...DAYS, label: formatter({ day: "numeric", month: "long" }) });
  if (days <= 100) return axis(DAYS, { ...MONTHS, label: formatter({ month: "long" }) });
  return days <= 1_100 ? axis(MONTHS, YEARS) : axis(YEARS);
}
