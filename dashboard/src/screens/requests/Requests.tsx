// All requests that the caller may see, in one list: first those that wait for them.

import type { ReactNode } from "react";
import { useAll, usePages } from "../../api/queries";
import { get } from "../../api/requests";
import { type Column, Heading, Section, Table, Tabs } from "../../components/layout";
import { Failure, Loading, More, Note } from "../../components/states";
import { duration } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { requestPage } from "../access-requests/words";
import { RequestsExport } from "./RequestExports";
import { type RequestRow, rowOfAccessRequest, rowOfEscalation, type Stage } from "./rows";
import { useOpenEscalations } from "./words";

export function RequestsHeading({ title, children }: { title: string; children?: ReactNode }) {
  const caller = useCaller();
  return (
    <>
      <Heading title={title}>{children}</Heading>
      {(caller.canRead("core.escalation.read") || caller.can("core.escalation.configure")) && (
        <Tabs
          label={t("Requests")}
          tabs={[
            ["/requests", t("Requests")],
            ["/requests/eligibilities", t("Who may ask")],
          ]}
        />
      )}
    </>
  );
}

const STAGES: Record<Stage, string> = {
  forYou: t("Waiting for you"),
  forOthers: t("Waiting for others"),
  active: t("Active"),
  ended: t("Ended"),
};

const COLUMNS: Column<RequestRow>[] = [
  {
    head: t("Who, and why"),
    cell: (it) => (
      <>
        <Link to={requestPage(it)}>{it.who}</Link>
        <small>{it.reason}</small>
      </>
    ),
  },
  {
    head: t("Asks for"),
    cell: (it) => (
      <>
        {it.what}
        <small>{it.where}</small>
      </>
    ),
  },
  { head: t("For how long"), cell: (it) => (it.seconds === undefined ? t("No end") : duration(it.seconds)) },
  {
    head: t("Status"),
    cell: (it) => (
      <>
        {it.state}
        {it.warning && (
          <small>
            <strong className="marked">{it.warning}</strong>
          </small>
        )}
        {it.details.map((text) => (
          <small key={text}>{text}</small>
        ))}
      </>
    ),
  },
  {
    head: t("Actions"),
    actions: true,
    cell: (it) =>
      it.stage === "forYou" && (
        <Link className="btn" to={requestPage(it)} aria-label={`${t("Decide")}: ${it.who}, ${it.what}`}>
          {t("Decide")}
        </Link>
      ),
  },
];

/** The open requests are read whole, and the others page by page. */
function useRequestRows() {
  const caller = useCaller();
  const as_of = useMoment();
  const open = useOpenEscalations();
  const escalations = usePages((cursor) => get("/escalations", { query: { cursor, as_of } }));
  const pending = useAll(
    (cursor) => get("/access-requests", { query: { state: "pending", cursor, limit: 500 } }),
    !as_of,
  );
  const toOwners = usePages((cursor) => get("/access-requests", { query: { cursor } }), { enabled: !as_of });
  const reader = { id: caller.user.id, mayReviewAll: caller.can("core.escalation.approve") };
  const allEscalations = [...(escalations.data?.pages.flatMap((page) => page.items) ?? []), ...(open.data ?? [])];
  const allToOwners = [...(toOwners.data?.pages.flatMap((page) => page.items) ?? []), ...(pending.data ?? [])];
  const rows = [
    ...allEscalations.map((it) => rowOfEscalation(it, reader)),
    ...(as_of ? [] : allToOwners.map(rowOfAccessRequest)),
  ];
  const queries = [open, escalations, pending, toOwners];
  const cut = (as_of ? [escalations] : [escalations, toOwners]).filter((query) => query.hasNextPage);
  return {
    rows: [...new Map(rows.map((it) => [it.id, it])).values()].sort((a, b) => b.askedAt.localeCompare(a.askedAt)),
    isLoading: queries.some((query) => query.isLoading),
    error: queries.find((query) => query.error)?.error,
    older: {
      hasNextPage: cut.length > 0,
      isFetchingNextPage: cut.some((query) => query.isFetchingNextPage),
      fetchNextPage: () => Promise.all(cut.map((query) => query.fetchNextPage())),
    },
  };
}

export function Requests() {
  const isPast = useMoment() !== undefined;
  const { rows, isLoading, error, older } = useRequestRows();
  const count = isPast ? 0 : rows.filter((it) => it.stage === "forYou").length;
  const title = count > 0 ? t("{count} request waits for you|{count} requests wait for you", { count }) : t("Requests");
  return (
    <>
      <RequestsHeading title={title}>
        <RequestsExport />
        {!isPast && (
          <Link className="btn" to="/requests?ask=1">
            {t("Ask for access")}
          </Link>
        )}
      </RequestsHeading>
      {error && <Failure error={error} />}
      {isPast && (
        <Note icon="clock">
          {t("Requests to owners are missing here, because they are listed only for the present.")}
        </Note>
      )}
      {older.hasNextPage && (
        <p className="hint">{t("Older requests are not listed yet. Some of them may still be active.")}</p>
      )}
      {isLoading && <Loading />}
      {!isLoading && !error && rows.length === 0 && <Note>{t("There is no request that you may see.")}</Note>}
      <div className="requests">
        {Object.entries(STAGES).map(([stage, name]) => {
          const ofStage = rows.filter((it) => it.stage === stage);
          return (
            ofStage.length > 0 && (
              <Section key={stage} title={name}>
                <Table label={name} rows={ofStage} rowKey={(it) => it.id} empty="" columns={COLUMNS} />
              </Section>
            )
          );
        })}
      </div>
      <More query={older} />
    </>
  );
}
