// The items of a review, by tabs. Only one page is on the screen, because each answer makes it be read again.

import { useState } from "react";
import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { SelectFilter } from "../../components/filters";
import { current, Loaded } from "../../components/states";
import { formatNumber, t } from "../../i18n/texts";
import { address, Link, useAddress } from "../../shell/address";
import { Coverage } from "../decisions/Coverage";
import { AnswerBar } from "./AnswerBar";
import { ItemTable } from "./ItemTable";
import type { Marks } from "./marks";
import { type Item, type Review, reviewPage } from "./review";
import { STATES } from "./words";

const PAGE_SIZE = 100;

const KINDS: Record<Item["kind"], string> = {
  grant: t("Grants"),
  membership: t("Memberships"),
  eligibility: t("Eligibilities"),
};
const isKind = (text = ""): text is Item["kind"] => Object.hasOwn(KINDS, text);

interface Filter {
  view?: "mine" | "without_reviewer";
  state?: Item["state"];
  kind?: Item["kind"];
}

interface Tab {
  id: string;
  name: string;
  count: number;
  /** The marked items have none, because only the page knows them. */
  filter?: Filter;
}

function tabsOf({ counts }: Review, marks: Marks): Tab[] {
  const ofState = (state: Item["state"]) => ({
    id: state,
    name: STATES[state],
    count: counts[state],
    filter: { state },
  });
  return [
    { id: "mine", name: t("For you"), count: counts.waiting_for_you, filter: { view: "mine", state: "open" } },
    { id: "all", name: t("All"), count: counts.items, filter: {} },
    ofState("open"),
    {
      id: "no-reviewer",
      name: t("Without a reviewer"),
      count: counts.without_reviewer,
      filter: { view: "without_reviewer" },
    },
    { id: "marked", name: t("To revoke"), count: marks.items.length },
    ...(["kept", "revoked", "revoked_unanswered", "unanswered", "ended"] as const).map(ofState),
  ];
}

function Pages({ review, marks, filter }: { review: Review; marks: Marks; filter: Filter }) {
  const [cursors, setCursors] = useState<string[]>([]);
  // An item that is kept leaves a list of open ones. Its row stays, or the next would slide under the pointer.
  const [justKept, setJustKept] = useState<Item[]>([]);
  const query = useRead(
    get("/access-reviews/{id}/items", {
      path: { id: review.id },
      query: { ...filter, cursor: cursors.at(-1), limit: PAGE_SIZE },
    }),
  );
  const listed = current(query)?.items ?? [];
  const next = current(query)?.next;
  const staying = justKept.filter((kept) => !listed.some((it) => it.number === kept.number));
  const items = [...listed, ...staying].sort((a, b) => a.number - b.number);
  const isPaged = cursors.length > 0 || !!next;
  const onKept = (item: Item) => setJustKept((before) => [...before, { ...item, state: "kept" }]);
  const turnTo = (cursors: string[]) => {
    setCursors(cursors);
    setJustKept([]);
    scrollTo(0, 0);
  };
  return (
    <>
      <Loaded query={query}>
        {({ coverage }) => (
          <>
            {coverage && <Coverage coverage={coverage} />}
            <ItemTable review={review} items={items} marks={marks} isPaged={isPaged} onKept={onKept} />
          </>
        )}
      </Loaded>
      {isPaged && (
        <p className="actions">
          <button className="btn" disabled={cursors.length === 0} onClick={() => turnTo(cursors.slice(0, -1))}>
            {t("Previous page")}
          </button>
          <button className="btn" disabled={!next} onClick={() => next && turnTo([...cursors, next])}>
            {t("Next page")}
          </button>
          <span className="small">{t("Page {number}", { number: cursors.length + 1 })}</span>
        </p>
      )}
      <AnswerBar review={review} items={items} marks={marks} onSaved={() => setJustKept([])} />
    </>
  );
}

export function Items({ review, marks }: { review: Review; marks: Marks }) {
  // The tab must not change under the user with their last answer.
  const [firstTab] = useState(review.counts.waiting_for_you > 0 ? "mine" : "all");
  const [parameters, setAddress] = useAddress();
  const kind = isKind(parameters.kind) ? parameters.kind : undefined;
  const tabs = tabsOf(review, marks);
  const open = tabs.find((tab) => tab.id === parameters.show) ?? tabs.find((tab) => tab.id === firstTab);
  const offered = tabs.filter((tab) => tab.count > 0 || tab === open);
  return (
    <>
      <div className="review-views">
        <nav className="tabs" aria-label={t("Items")}>
          {offered.map((tab) => (
            <Link
              key={tab.id}
              to={address(reviewPage(review), { show: tab.id, kind })}
              aria-current={tab === open ? "page" : undefined}
            >
              {tab.name} <small>{formatNumber(tab.count)}</small>
            </Link>
          ))}
        </nav>
        {open?.filter && (
          <SelectFilter
            label={t("Kind")}
            options={{ "": t("Everything"), ...KINDS }}
            value={kind}
            onChange={(kind) => setAddress({ kind })}
          />
        )}
      </div>
      {open?.filter ? (
        <Pages key={[open.id, kind].join()} review={review} marks={marks} filter={{ ...open.filter, kind }} />
      ) : (
        <>
          <ItemTable review={review} items={marks.items} marks={marks} />
          <AnswerBar review={review} items={marks.items} marks={marks} />
        </>
      )}
    </>
  );
}
