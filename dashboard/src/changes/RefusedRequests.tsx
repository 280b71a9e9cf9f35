// What a change would have broken: the recorded requests of the last week that it would refuse.

import type { Schema } from "../api/types";
import { onScope, userName } from "../components/names";
import { shortTime } from "../i18n/format";
import { t } from "../i18n/texts";
import { Coverage } from "../screens/decisions/Coverage";
import { decisionPage, timesText } from "../screens/decisions/words";
import { Link } from "../shell/address";

interface Props {
  refused: Schema<"RefusedRequests">;
  describe: (key: string) => string;
}

function Questions({ refused: { items = [], questions }, describe }: Props) {
  if (items.length === 0) return null;
  return (
    <details>
      <summary>{t("Show the checks")}</summary>
      {questions > items.length && (
        <p>{t("{shown} of {total} are listed.", { shown: items.length, total: questions })}</p>
      )}
      <ul className="lines">
        {items.map((it) => (
          <li key={it.decision}>
            {/* In this tab, the link would leave the change that is not saved yet. */}
            <Link to={decisionPage(it.decision)} target="_blank">
              <strong>{userName(it.user)}</strong>: {describe(it.permission)} {onScope(it.scope)}
            </Link>
            <p className="small">
              {t("{times}, last on {time}", { times: timesText(it.count), time: shortTime(it.last_at) })}
            </p>
          </li>
        ))}
      </ul>
    </details>
  );
}

function Numbers({ requests: count, users, complete, only_own, coverage }: Props["refused"]) {
  if (!coverage?.from) return t("No decisions are recorded for this time.");
  const time = shortTime(coverage.from);
  if (count === 0) {
    return complete && !only_own
      ? t("None of the checks recorded since {time} would now be refused.", { time })
      : t("None of the checks that were tried would now be refused.");
  }
  return (
    <strong className="marked">
      {t("One check since {time} would now be refused.|{count} checks since {time} would now be refused.", {
        count,
        time,
      })}{" "}
      {t("This affects one person.|This affects {count} people.", { count: users })}
    </strong>
  );
}

export function RefusedRequests({ refused, describe }: Props) {
  if (!refused.coverage)
    return <p>{t("The decision log could not be read, so it is not known which checks would now be refused.")}</p>;
  const hasGaps = refused.coverage.gap_count > 0;
  return (
    <div className="refused" role="group" aria-label={t("Last week's checks")}>
      {hasGaps && <Coverage coverage={refused.coverage} />}
      {refused.only_own && <p>{t("Of last week's checks, only your own were tried.")}</p>}
      {!refused.complete && <p>{t("Not all of last week's checks were tried: more may be refused.")}</p>}
      <p>
        <Numbers {...refused} />
      </p>
      <Questions refused={refused} describe={describe} />
    </div>
  );
}
