// What the preview and the history share: the limits of a summary, its further lines, and the whole of a line.

import { useState } from "react";
import { useRead } from "../api/queries";
import type { ApiRequest, SummaryPage } from "../api/requests";
import { ErrorText } from "../components/states";
import { t } from "../i18n/texts";
import * as words from "./summaryWords";
import type { Line, Summary } from "./summaryWords";

/** The server's limits. */
export const NAMES_MAX = 1_000;
const LINES_MAX = 500;
const LINES_STEP = 100;

/** Describes the request for another page of the same summary. */
export type PageRequest = (page: SummaryPage) => ApiRequest<{ summary?: Summary }>;
type Describe = (key: string) => string;

/** Returns the summary with as many lines as the user has asked for, and the button that asks for more. */
export function useMoreLines(first: Summary, request: PageRequest | undefined) {
  const [lines, setLines] = useState<number>();
  const more = useRead(lines !== undefined && request?.({ lines }));
  const summary = more.data?.summary ?? first;
  const left = summary.line_count - summary.lines.length;
  const button = left > 0 && (
    <p>
      {t("{count} more line is not shown.|{count} more lines are not shown.", { count: left })}{" "}
      {request && summary.lines.length < LINES_MAX && (
        <button
          type="button"
          className="btn"
          aria-busy={more.isFetching}
          onClick={() => setLines(Math.min(LINES_MAX, summary.lines.length + LINES_STEP))}
        >
          {t("Show more")}
        </button>
      )}{" "}
      {more.error && (
        <span role="alert">
          <ErrorText error={more.error} />
        </span>
      )}
    </p>
  );
  return { summary, button };
}

interface LineProps {
  line: Line;
  /** Its number in the summary. */
  index: number;
  request?: PageRequest;
  describe: Describe;
}

/** All of a line. The server is asked for its long lists once the user opens it. */
export function LineDetails({ line, index, request, describe }: LineProps) {
  const [isOpen, setIsOpen] = useState(false);
  const read = useRead(isOpen && request?.({ lines_from: index, lines: 1, names: NAMES_MAX }));
  const whole = read.data?.summary?.lines[0] ?? line;
  const parts = [
    words.who({ ...whole, group: undefined }, NAMES_MAX),
    words.what(whole, describe, Infinity),
    words.where(whole, NAMES_MAX),
    words.exceptions(whole, describe, NAMES_MAX),
    words.causes(whole, describe, NAMES_MAX),
  ];
  return (
    <details className="small" onToggle={(event) => setIsOpen(event.currentTarget.open)}>
      <summary>{t("Show all")}</summary>
      {read.error && (
        <p role="alert">
          <ErrorText error={read.error} />
        </p>
      )}
      {isOpen && parts.map((text, at) => text && <p key={at}>{text}</p>)}
    </details>
  );
}

export function Limits({ summary }: { summary: Summary }) {
  return words.limits(summary).map((text) => (
    <p key={text}>
      <strong>{text}</strong>
    </p>
  ));
}
