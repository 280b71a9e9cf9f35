// Who gains and who loses: what is not known, then the numbers, then the lines.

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

function Lines({ title, isOf, empty, summary, ...shared }: Omit<LineProps, "line" | "index"> & SideProps) {
  const numbered = summary.lines.map((line, index) => ({ line, index })).filter(({ line }) => isOf(line));
  if (numbered.length === 0 && empty === undefined) return null;
  return (
    <div role="group" aria-label={title}>
      <h3>{title}</h3>
      {numbered.length === 0 && <p className="quiet">{empty}</p>}
      {numbered.map(({ line, index }) => (
        <div className="who" key={index}>
          <strong>{words.who(line)}</strong>
          <p>{words.what(line, shared.describe)}</p>
          <p className="small">{words.where(line)}</p>
          {words.when(line) && <p>{words.when(line)}</p>}
          {words.hasExceptions(line) && <p className="small">{words.exceptions(line, shared.describe)}</p>}
          <LineDetails line={line} index={index} {...shared} />
        </div>
      ))}
    </div>
  );
}

interface SideProps {
  title: string;
  isOf: (line: Line) => boolean;
  /** What it says without lines. Without this, it is left out then. */
  empty?: string;
  summary: Summary;
}

export function Limits({ summary }: { summary: Summary }) {
  return words.limits(summary).map((text) => (
    <p key={text}>
      <strong>{text}</strong>
    </p>
  ));
}

interface SummaryProps {
  summary: Summary;
  request?: PageRequest;
  describe: Describe;
  /** Whether the side of the losses is left out if it is certain that no one loses. */
  expectsNoLoss?: boolean;
}

/** The content of an element of the class `consequences`. */
export function SummaryLines(props: SummaryProps) {
  const { summary, button } = useMoreLines(props.summary, props.request);
  const shared = { summary, request: props.request, describe: props.describe };
  const headline = words.headline(summary);
  const hasAccessLines = headline !== "" || summary.lines.some((line) => line.kind === "access_once_accepted");
  const without = (count: number) => {
    if (count > 0)
      return t("{count} user, in lines that are not shown|{count} users, in lines that are not shown", { count });
    return summary.exact ? t("No one") : t("Not known");
  };
  const omitsLosses = props.expectsNoLoss && summary.exact && summary.losing === 0;
  const withoutLosses = omitsLosses ? undefined : without(summary.losing);
  const isOf = (isEligibility: boolean, change: Line["change"]) => (line: Line) =>
    (line.kind === "eligibility") === isEligibility && line.change === change;
  return (
    <>
      <Limits summary={summary} />
      {headline && (
        <p>
          <strong>{headline}</strong>{" "}
          {summary.caller_loses && <strong className="marked">{t("You lose access yourself.")}</strong>}
        </p>
      )}
      {words.isEmpty(summary) && <p>{t("No one gains or loses access.")}</p>}
      {hasAccessLines && (
        <>
          <Lines title={t("Who loses")} isOf={isOf(false, "lost")} empty={withoutLosses} {...shared} />
          <Lines title={t("Who gains")} isOf={isOf(false, "gained")} empty={without(summary.gaining)} {...shared} />
        </>
      )}
      <Lines title={t("Who may no longer ask")} isOf={isOf(true, "lost")} {...shared} />
      <Lines title={t("Who may ask from now on")} isOf={isOf(true, "gained")} {...shared} />
      {button}
      {summary.approvals?.map((it, index) => (
        <p key={index}>{words.approval(it)}</p>
      ))}
      {!!summary.more_approvals && (
        <p>
          {t("{count} more line is not shown.|{count} more lines are not shown.", { count: summary.more_approvals })}
        </p>
      )}
    </>
  );
}
