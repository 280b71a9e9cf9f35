// The access reviews that the caller has a part in, and the start of a new one.

import { usePages } from "../../api/queries";
import { get } from "../../api/requests";
import { PagedTable } from "../../components/layout";
import { scopeName, userName } from "../../components/names";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { HistoryHeading } from "../history/HistoryHeading";
import { type Review, reviewPage } from "./review";
import { Start } from "./Start";
import { dateText } from "./words";

export function Progress({ review }: { review: Review }) {
  const { items: total, open, unanswered } = review.counts;
  const done = total - open - unanswered;
  const text = review.uncounted ? t("Too many items to count") : t("{done} of {total} done", { done, total });
  return (
    <div className="tally">
      <b>{text}</b> <span>{dateText(review)}</span>
      <progress max={total} value={done} aria-label={text} />
    </div>
  );
}

function Name({ review }: { review: Review }) {
  const count = review.counts.waiting_for_you;
  return (
    <>
      <Link to={reviewPage(review)}>{review.name}</Link>
      {count > 0 && (
        <small>{t("{count} item waits for your decision|{count} items wait for your decision", { count })}</small>
      )}
    </>
  );
}

export function Reviews() {
  const caller = useCaller();
  const seesAll = caller.can("core.audit.read");
  const query = usePages((cursor) => get("/access-reviews", { query: { cursor } }));
  return (
    <>
      <HistoryHeading title={t("Access reviews")}>{caller.administrator && <Start />}</HistoryHeading>
      <p className="intro">
        {t(
          "Owners keep or revoke each grant, membership and eligibility by a due date. No one reviews their own access.",
        )}{" "}
        {!seesAll && t("Only the items that you may see are counted.")}
      </p>
      <PagedTable
        label={t("Access reviews")}
        query={query}
        rowKey={(it) => it.id}
        isMarked={(it) => it.counts.waiting_for_you > 0}
        empty={seesAll ? t("No review has been started yet.") : t("No review has an item that you may see.")}
        columns={[
          { head: t("Name"), cell: (it) => <Name review={it} /> },
          { head: t("Scope"), cell: (it) => scopeName(it.scope) },
          { head: t("Started"), cell: (it) => `${shortTime(it.started_at)}, ${userName(it.started_by)}` },
          { head: t("Progress"), cell: (it) => <Progress review={it} /> },
        ]}
      />
    </>
  );
}
