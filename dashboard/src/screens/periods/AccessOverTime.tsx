// Who had a permission during a span of time, or what access one person had, with what began and ended each period.

import { useState } from "react";
import { useReport } from "../../api/queries";
import { usePermissions } from "../../components/catalog";
import { ExportButton } from "../../components/ExportButton";
import { useUserName, wildcardName } from "../../components/filters";
import { userName } from "../../components/names";
import { PrintButton, ReportTerms } from "../../components/ReportTerms";
import { Loaded, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { HistoryHeading } from "../history/HistoryHeading";
import { usePastObjectName } from "../history/PastObjectFilter";
import { QuestionBar, useQuestion } from "./QuestionBar";
import { exportOf, PRIVILEGED, type Question, readReport, type Report } from "./report";
import { Timeline } from "./Timeline";

/** The parts of the question by their names. A part that is not asked about is empty. */
type Names = Record<"name" | "permission" | "object" | "span", string>;

function titleOf({ isOfUser, periods, stamp }: Report, names: Names, isOfPrivileged: boolean): string {
  const isWhole = stamp.gaps.length === 0;
  const count = new Set(periods.map((it) => it.user.id)).size;
  if (isOfUser) return t("The access of {name} {span}", names);
  if (isOfPrivileged) {
    const numbers = t("{count} user was privileged {span}|{count} users were privileged {span}", { ...names, count });
    return isWhole ? numbers : t("At least {numbers}", { numbers });
  }
  const scope = periods[0]?.scope;
  const values = { ...names, count, object: scope?.kind === "object" ? scope.object.name : names.object };
  if (count === 0)
    return isWhole
      ? t("No one had “{permission}” on {object} {span}", values)
      : t("No one is known to have had “{permission}” on {object} {span}", values);
  const numbers = t(
    "{count} user had “{permission}” on {object} {span}|{count} users had “{permission}” on {object} {span}",
    values,
  );
  return isWhole ? numbers : t("At least {numbers}", { numbers });
}

function termsOf({ user, contents, permission }: Partial<Question>, names: Names) {
  const use = t("Actual use: this shows what was allowed, not what was done.");
  if (permission === PRIVILEGED && !user) {
    return {
      question: t("Who had a privileged permission, or could escalate to one or approve that?"),
      omissions: [use, t("Whether a deny or a ceiling would have limited an escalation.")],
    };
  }
  const object = contents ? t("{object}, or on anything in it", names) : names.object || t("any object");
  const ofUser = names.permission
    ? t("When did {name} have “{permission}” on {object}?", { ...names, object })
    : t("Which permissions did {name} have on {object}?", { ...names, object });
  return {
    question: user ? ofUser : t("Who had “{permission}” on {object}?", { ...names, object }),
    omissions: [
      use,
      ...(user && !names.object
        ? [t("Only the topmost scope of each access is listed. Objects inside it may be excepted.")]
        : []),
    ],
  };
}

export function AccessOverTime() {
  const { question, isOfUser, span } = useQuestion();
  const [progress, setProgress] = useState<number>();
  const query = useReport(
    ["periods", question],
    question && ((signal) => readReport(question, signal, setProgress).finally(() => setProgress(undefined))),
  );
  const report = query.data;
  const { describe } = usePermissions();
  const { user, object, permission, contents } = question ?? {};
  const listedUser = report?.periods[0]?.user;
  const names = {
    name: useUserName(user) ?? (listedUser && userName(listedUser)) ?? user ?? "",
    permission: permission ? (permission.endsWith("*") ? wildcardName : describe)(permission) : "",
    object: usePastObjectName(object) ?? "",
    span: span.phrase,
  };
  const terms = termsOf({ user, contents, permission }, names);
  return (
    <div className="timeline-page">
      <HistoryHeading title={report ? titleOf(report, names, permission === PRIVILEGED) : t("Access over time")} />
      <QuestionBar>
        {report && <PrintButton />}
        {report && (
          <ExportButton
            read={() => Promise.resolve(exportOf(report, { ...terms, filter: { user, object, permission } }))}
          />
        )}
      </QuestionBar>
      {progress !== undefined && <progress aria-label={t("Progress")} value={progress} />}
      {question ? (
        <Loaded query={query}>
          {(report) => (
            <>
              <ReportTerms {...terms} period={report.period} stamp={report.stamp} />
              {report.periods.length > 0 ? (
                <Timeline report={report} />
              ) : (
                <p className="intro">{t("The history has no such access in this period.")}</p>
              )}
            </>
          )}
        </Loaded>
      ) : (
        <Note icon="clock" action={<Link to="/history/compare">{t("Compare two moments")}</Link>}>
          {isOfUser
            ? t("Choose a person and a period to see all the access that they had, and who gave it.")
            : t(
                "Choose an object, a permission and a period to see everyone who had access, however briefly, and who gave it.",
              )}
        </Note>
      )}
    </div>
  );
}
