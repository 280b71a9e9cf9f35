// The report of a review, which can be printed and handed over alone: its terms, its totals, and every item.

import { read } from "../../api/client";
import { useReport } from "../../api/queries";
import { get } from "../../api/requests";
import { usePermissions } from "../../components/catalog";
import { readPages } from "../../components/files";
import { DenyMark } from "../../components/grantWords";
import { Facts, Heading, Resource, Section, Table } from "../../components/layout";
import { userName } from "../../components/names";
import { PrintButton, ReportTerms } from "../../components/ReportTerms";
import { Note } from "../../components/states";
import { datedTime } from "../../i18n/format";
import { formatNumber, t } from "../../i18n/texts";
import { Link, useSegments } from "../../shell/address";
import { CeilingsOfReview } from "../ceilings/notes";
import { reportTerms } from "./reportTerms";
import { type Item, type Review, reviewPage } from "./review";
import { contentOf, holderName, remainingText, ROLE_GREW, STATES, stayText, termsOf } from "./words";

/** What changed, and what was not decided, comes before what was kept. */
const OUTCOMES: Item["state"][] = ["revoked", "revoked_unanswered", "ended", "unanswered", "open", "kept"];

async function readReport(id: string) {
  const review = await read(get("/access-reviews/{id}", { path: { id } }));
  const request = (cursor?: string) =>
    get("/access-reviews/{id}/items", { path: { id }, query: { cursor, limit: 500 } });
  const { pages, ...stamp } = await readPages(request, { isStable: review.state === "closed" });
  return { review, stamp, items: pages.flatMap((page) => page.items) };
}

function Totals({ items }: { items: Item[] }) {
  const totals = [
    { name: t("Items"), count: items.length },
    ...OUTCOMES.map((state) => ({ name: STATES[state], count: items.filter((it) => it.state === state).length })),
    { name: t("Access may have remained"), count: items.filter((it) => it.still_has).length },
    { name: t("Role has grown"), count: items.filter((it) => it.role_grew).length },
  ];
  return (
    <dl className="report-totals">
      {totals.map(({ name, count }) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{formatNumber(count)}</dd>
        </div>
      ))}
    </dl>
  );
}

function Dates({ review }: { review: Review }) {
  const { started_at, started_by, due_at, first_due_at, closed_at, closed_by } = review;
  const extended = first_due_at ? t("Its due date was extended from {time}.", { time: datedTime(first_due_at) }) : "";
  return (
    <Facts
      facts={[
        [t("Started"), `${datedTime(started_at)} · ${userName(started_by)}`],
        [t("Due"), [datedTime(due_at), extended].filter(Boolean).join(" · ")],
        [t("Closed"), closed_at && `${datedTime(closed_at)} · ${closed_by ? userName(closed_by) : "Charter"}`],
        [
          t("Evidence"),
          closed_at &&
            t("The signed file {file} has the same item numbers. This report is not signed.", {
              file: `review-${review.id}.json`,
            }),
        ],
      ]}
    />
  );
}

function Outcome({ state, items }: { state: Item["state"]; items: Item[] }) {
  const { describe } = usePermissions();
  if (items.length === 0) return null;
  return (
    <Section title={STATES[state]}>
      <Table
        label={STATES[state]}
        rows={items}
        rowKey={(it) => it.number}
        empty={null}
        columns={[
          { head: t("Item"), cell: (it) => it.number },
          {
            head: t("Who"),
            cell: (it) => (
              <>
                {holderName(it)} <small>{it.subject.user?.username}</small>
              </>
            ),
          },
          {
            head: t("What"),
            cell: (it) => (
              <>
                <DenyMark grant={it} />
                {it.permissions?.map(describe).join("; ") ?? contentOf(it, describe)}
                <small>{termsOf(it, datedTime)}</small>
              </>
            ),
          },
          {
            head: t("Answered by"),
            cell: ({ answer }) =>
              answer && (
                <>
                  {userName(answer.by)} <small>{datedTime(answer.at)}</small>
                </>
              ),
          },
          {
            head: t("Remarks"),
            cell: (it) => (
              <>
                {it.answer?.note && <q>{it.answer.note}</q>}
                {it.still_has && <strong>{remainingText(it.still_has)}</strong>}
                {it.role_grew && <strong>{ROLE_GREW}</strong>}
                {it.stayed_because && stayText(it.stayed_because)}
              </>
            ),
          },
        ]}
      />
    </Section>
  );
}

export function ReportPage() {
  const { id = "" } = useSegments();
  const query = useReport(["review", id], () => readReport(id));
  return (
    <Resource title={t("Access reviews")} query={query}>
      {({ review, stamp, items }) => (
        <div className="report-table review-report">
          <Heading title={t("Access review “{name}”", { name: review.name })}>
            <Link className="btn btn--bare" to={reviewPage(review)}>
              {t("Back to the review")}
            </Link>
            <PrintButton />
          </Heading>
          {review.state !== "closed" && (
            <Note icon="warn">{t("The review is not closed, so its results can still change.")}</Note>
          )}
          <ReportTerms {...reportTerms(review)} stamp={stamp} />
          <Totals items={items} />
          <Dates review={review} />
          {OUTCOMES.map((state) => (
            <Outcome key={state} state={state} items={items.filter((it) => it.state === state)} />
          ))}
          <CeilingsOfReview review={review} />
        </div>
      )}
    </Resource>
  );
}
