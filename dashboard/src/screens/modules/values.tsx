// How the values and the states of a module are shown. All of them stay text.

import type { Schema } from "../../api/types";
import { Icon } from "../../components/Icon";
import { shortTime } from "../../i18n/format";
import { locale, t } from "../../i18n/texts";
import { memberOf, textOf } from "./answers";
import { type Described, say } from "./description";

const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

export function byteSize(bytes: number): string {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), BYTE_UNITS.length - 1);
  const number = (bytes / 1024 ** power).toLocaleString(locale, { maximumFractionDigits: 1 });
  return `${number} ${BYTE_UNITS[power] ?? ""}`;
}

export const yesOrNo = (value: boolean) => (value ? t("Yes") : t("No"));

export function Value({ of, member, format }: { of: unknown } & Pick<Schema<"ScreenValue">, "member" | "format">) {
  const value = memberOf(of, member);
  const text = textOf(of, member);
  if (typeof value === "boolean") return yesOrNo(value);
  if (format === "bytes" && typeof value === "number") return <span className="whole">{byteSize(value)}</span>;
  if (format === "time" && text) return <span className="whole">{shortTime(text)}</span>;
  return format === "code" && text ? <code className="literal">{text}</code> : text;
}

export const columnsOf = (values: Schema<"ScreenValue">[] = []) =>
  values.map((value) => ({ head: say(value.label), cell: (row: unknown) => <Value of={row} {...value} /> }));

export interface State {
  word: string;
  tone: Schema<"ScreenTone"> | "done";
}

/** A state that the description lacks is shown by its name. */
export function stateNamed({ status }: Described, name: string): State | undefined {
  const state = status?.states.find((it) => it.name === name);
  if (state) return { word: say(state.label), tone: state.tone };
  return name ? { word: name, tone: "busy" } : undefined;
}

/** A pulse, and the sign of a power switch. */
const SHAPES = { on: "M1 8h3l2.3-5 3.4 10L12 8h3", off: "M8 1.5v6M4.8 4a5.3 5.3 0 1 0 6.4 0" };
const ICONS = { busy: "clock", failed: "warn", done: "ok" } as const;

/** Green, red, the disc and the filled square mean allowed and denied, so a state has other shapes, in ink. */
export function StateName({ word, tone }: State) {
  return (
    <span className={`run-state run-state--${tone}`}>
      {tone === "on" || tone === "off" ? (
        <svg className="i" viewBox="0 0 16 16" aria-hidden="true">
          <path d={SHAPES[tone]} />
        </svg>
      ) : (
        <Icon name={ICONS[tone]} />
      )}
      {word}
    </span>
  );
}
