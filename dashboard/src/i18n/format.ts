// Times and durations, in the user's language and time zone.

import { locale } from "./texts";

const CLOCK = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" } as const;
const FULL = { weekday: "long", day: "numeric", month: "long", ...CLOCK } as const;
const SHORT = { day: "numeric", month: "short", ...CLOCK } as const;

/** Returns a function that writes a time. A date gets its year, unless that is the current year. */
export function formatter(options: Intl.DateTimeFormatOptions) {
  const [thisYear, otherYear] = [options, { ...options, year: "numeric" as const }].map(
    (all) => new Intl.DateTimeFormat(locale, all),
  ) as [Intl.DateTimeFormat, Intl.DateTimeFormat];
  return (time: string | number) => {
    const date = new Date(time);
    if (Number.isNaN(date.getTime())) return String(time);
    return (options.month && date.getFullYear() !== new Date().getFullYear() ? otherYear : thisYear).format(date);
  };
}

export const fullTime = formatter(FULL);
export const shortTime = formatter(SHORT);
export const shortDate = formatter({ day: "numeric", month: "short" });
export const longDate = formatter({ day: "numeric", month: "long" });
export const exactTime = formatter({ ...SHORT, second: "2-digit" });
export const clockTime = formatter(CLOCK);
export const datedTime = formatter({ day: "numeric", month: "long", year: "numeric", ...CLOCK });
export const monthName = formatter({ month: "long", year: "numeric" });
export const TIME_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone;
const dayName = formatter({ weekday: "short" });
export const weekday = (time: string | number) => `${dayName(time)} ${new Date(time).getDate()}`;

export const DAY_MILLISECONDS = 86_400_000;
const UNITS = [
  ["day", 86_400],
  ["hour", 3_600],
  ["minute", 60],
  ["second", 1],
] as const;

/** Returns a duration in its two largest units. */
export function duration(seconds: number): string {
  let rest = Math.max(1, Math.round(seconds));
  const parts = UNITS.flatMap(([unit, size]) => {
    const count = Math.floor(rest / size);
    rest -= count * size;
    return count === 0 ? [] : new Intl.NumberFormat(locale, { style: "unit", unit, unitDisplay: "long" }).format(count);
  });
  return parts.slice(0, 2).join(" ");
}

export function list(items: string[]): string {
  return new Intl.ListFormat(locale).format(items);
}

/** Converts the value of a `datetime-local` field, which is empty until it is complete. */
export function fromLocalInput(value: string | undefined): string | undefined {
  const date = new Date(value ?? "");
  return Number.isNaN(date.getTime()) ? undefined : date.toISOString();
}

export function toLocalInput(time: string | number, withSeconds = false): string {
  const date = new Date(time);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, withSeconds ? 19 : 16);
}
