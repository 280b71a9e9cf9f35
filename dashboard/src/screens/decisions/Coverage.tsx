// What the decision log does not know. Every report on it says that first.

import type { Schema } from "../../api/types";
import { Note } from "../../components/states";
import { shortTime } from "../../i18n/format";
import { rich, t } from "../../i18n/texts";

type Known = Schema<"DecisionCoverage">;

export function gapCause(cause: Schema<"DecisionGap">["cause"]): string {
  const causes: Record<typeof cause, string> = {
    dropped: t("A server had no room for these decisions."),
    not_recording: t("A server was running with recording turned off."),
    not_stored: t("A server was killed, or could not store these decisions."),
    no_server: t("No server is known to have run."),
  };
  return causes[cause];
}

function gapText({ from, until, cause, dropped }: Schema<"DecisionGap">): string {
  const missing = dropped ? t("{count} is missing.|{count} are missing.", { count: dropped }) : "";
  return `${shortTime(from)} – ${shortTime(until)}: ${gapCause(cause)} ${missing}`;
}

function Gaps({ gaps, gap_count: count }: Known) {
  return (
    <details className="gaps">
      <summary>
        <strong className="marked">
          {t("The decision log has {count} gap.|The decision log has {count} gaps.", { count })}
        </strong>{" "}
        {t("Decisions may be missing.")}
      </summary>
      {count > gaps.length && <p>{t("These are the newest {count}.", { count: gaps.length })}</p>}
      <ul>
        {gaps.map((gap, index) => (
          <li key={index}>{gapText(gap)}</li>
        ))}
      </ul>
    </details>
  );
}

function periodText({ from, until }: Known): string {
  return from
    ? t("Recorded decisions from {from} to {until}.", { from: shortTime(from), until: shortTime(until) })
    : t("No decisions are recorded for this time.");
}

export function Coverage({ coverage }: { coverage: Known }) {
  const isOff = coverage.kept_days === 0;
  return (
    <div className="coverage">
      {isOff && (
        <Note icon="warn">
          <strong>{t("The decision log is off.")}</strong>{" "}
          {rich("An operator turns it on with {command}, which keeps decisions for 90 days.", {
            command: <code>{"charter serve --decision-days 90"}</code>,
          })}
        </Note>
      )}
      {(!isOff || coverage.from) && (
        <>
          {coverage.gap_count > 0 && <Gaps {...coverage} />}
          <p className="small">
            {periodText(coverage)}{" "}
            <a href="docs/audit/decisions.html" target="_blank">
              {t("What is not recorded")}
            </a>
          </p>
        </>
      )}
    </div>
  );
}
