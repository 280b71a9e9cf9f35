// How long access lasts: the usual lengths, no end, or until a time of one's own.

import { duration, fromLocalInput, fullTime } from "../i18n/format";
import { t } from "../i18n/texts";
import { Field, SelectField, type Values } from "./form";
import { PillsField } from "./PillsField";

const MINUTE = 60;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const USUAL_SECONDS = [HOUR, 4 * HOUR, DAY, 7 * DAY, 30 * DAY, 90 * DAY];
/** These lengths are offered too if the longest is at most a day. */
const SHORT_SECONDS = [15 * MINUTE, 30 * MINUTE];

export const NO_END = "none";
const UNTIL = "until";

/** Returns the seconds that the fields say, counted from `start`. It throws while a time of one's own is missing. */
export function secondsOf({ length = NO_END, until }: Values, start: number): number | undefined {
  if (length === NO_END) return undefined;
  if (length !== UNTIL) return Number(length);
  const seconds = Math.round((Date.parse(fromLocalInput(until) ?? "") - start) / 1_000);
  if (!(seconds > 0)) throw new Error(t("Choose an end in the future."));
  return seconds;
}

export function endOf(values: Values, start: number): string | undefined {
  const seconds = secondsOf(values, start);
  return seconds === undefined ? undefined : new Date(start + seconds * 1_000).toISOString();
}

export const lengthText = (seconds: number | undefined) =>
  seconds === undefined ? t("without an end") : t("for {duration}", { duration: duration(seconds) });

interface Props {
  values: Values;
  start: number;
  /** The seconds that can't be exceeded. They are a choice too. */
  longest?: number;
  /** Whether it is counted from an answer that is still to come. */
  startsLater?: boolean;
}

export function LengthFields({ values, start, longest, startsLater }: Props) {
  const usual = longest !== undefined && longest <= DAY ? [...SHORT_SECONDS, ...USUAL_SECONDS] : USUAL_SECONDS;
  const lengths = longest === undefined ? usual : [...usual.filter((it) => it < longest), longest];
  const options = {
    ...Object.fromEntries(lengths.map((seconds) => [seconds, duration(seconds)])),
    ...(startsLater ? {} : { [UNTIL]: t("Until a time…") }),
    ...(longest === undefined ? { [NO_END]: t("No end") } : {}),
  };
  const seconds = Number(values.length);
  const time = seconds > 0 ? fullTime(start + seconds * 1_000) : undefined;
  const hint =
    time && (startsLater ? t("If it is granted now, it ends on {time}.", { time }) : t("It ends on {time}.", { time }));
  return (
    <div className="pair">
      <SelectField name="length" label={t("For how long")} options={options} hint={hint} />
      {values.length === UNTIL && <Field name="until" type="datetime-local" label={t("Ends")} isNeeded />}
    </div>
  );
}

/** The lengths of a share, which take one click. */
export function LengthPills({ values, start }: Pick<Props, "values" | "start">) {
  const lengths = [HOUR, DAY, 7 * DAY, 30 * DAY, 90 * DAY].map((it) => ({ id: String(it), name: duration(it) }));
  const options = [{ id: NO_END, name: t("No end") }, ...lengths, { id: UNTIL, name: t("Until a time…") }];
  const seconds = Number(values.length);
  const hint = seconds > 0 && t("It ends on {time}.", { time: fullTime(start + seconds * 1_000) });
  return (
    <>
      <PillsField name="length" label={t("For how long")} options={options} chosen={values.length} hint={hint} />
      {values.length === UNTIL && <Field name="until" type="datetime-local" label={t("Ends")} isNeeded />}
    </>
  );
}
