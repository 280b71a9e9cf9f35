// The heading of a report. It says what was asked and what is left out, also when the report has no rows.

import type { ReactNode } from "react";
import { datedTime } from "../i18n/format";
import { t } from "../i18n/texts";
import { useCaller } from "../shell/caller";
import type { Stamp } from "./files";
import { userName } from "./names";

interface Props {
  question: ReactNode;
  period: string;
  /** What reports of this kind never contain. */
  omissions: string[];
  /** Its gaps are what this one report lacks, so they come first. */
  stamp: Stamp;
}

export function ReportTerms({ question, period, omissions, stamp }: Props) {
  const made = { name: userName(useCaller().user), time: datedTime(stamp.time), offset: String(stamp.version) };
  return (
    <dl className="terms">
      <div>
        <dt>{t("Question")}</dt>
        <dd>{question}</dd>
      </div>
      <div>
        <dt>{t("Period")}</dt>
        {/* A day stays on the line of its month. */}
        <dd>{period.replace(/(?<= \d\d?\.?) /g, "\u00a0")}</dd>
      </div>
      <div className="terms-omissions">
        <dt>{t("Not included")}</dt>
        <dd>
          <strong>{stamp.gaps?.join(" ")}</strong> {omissions.join(" ")}
        </dd>
      </div>
      <div className="print-only">
        <dt>{t("Made")}</dt>
        <dd>{t("By {name} on {time}, from the history up to event {offset}", made)}</dd>
      </div>
    </dl>
  );
}

export function PrintButton() {
  return (
    <button className="btn" onClick={() => print()}>
      {t("Print")}
    </button>
  );
}
