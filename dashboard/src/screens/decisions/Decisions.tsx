// The decision log: all of it, or what it has on one user or one object.

import { namesContainer } from "../../api/containers";
import { usePages } from "../../api/queries";
import { get } from "../../api/requests";
import { usePermissions } from "../../components/catalog";
import { PermissionFilter, SelectFilter, TimeFilter, UserFilter } from "../../components/filters";
import { Mark } from "../../components/Icon";
import { type Column, PagedTable } from "../../components/layout";
import { ScopeLink, UserLink } from "../../components/names";
import { current, Note } from "../../components/states";
import { exactTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link, useAddress } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { HistoryHeading } from "../history/HistoryHeading";
import { PastObjectFilter } from "../history/PastObjectFilter";
import { Coverage } from "./Coverage";
import { callerText, decisionPage, type Recorded, sourceText, timesText } from "./words";

const PAGE_SIZE = 50;

/** What the page around the list is about. It gets neither a filter nor a column. */
interface About {
  user?: string;
  object?: string;
}

function Filters({ about }: { about: About }) {
  const [{ user, object, permission, verdict, caller, from, to }, setAddress] = useAddress();
  return (
    <div className="filters">
      {!about.user && <UserFilter label={t("Person")} value={user} onChange={(user) => setAddress({ user })} />}
      <PermissionFilter
        label={t("Permission")}
        value={permission}
        onChange={(permission) => setAddress({ permission })}
      />
      {!about.object && <PastObjectFilter value={object} onChange={(object) => setAddress({ object })} />}
      <SelectFilter
        label={t("Result")}
        options={{ "": t("Everything"), allow: t("Allowed"), deny: t("Refused") }}
        value={verdict}
        onChange={(verdict) => setAddress({ verdict })}
      />
      <UserFilter label={t("Caller")} value={caller} onChange={(caller) => setAddress({ caller })} />
      <TimeFilter label={t("Since")} value={from} onChange={(from) => setAddress({ from })} />
      <TimeFilter label={t("Until")} value={to} onChange={(to) => setAddress({ to })} />
    </div>
  );
}

function Result({ allowed, reason_code }: Recorded) {
  if (allowed === undefined) return <span className="quiet">{t("Several answers")}</span>;
  const refusal = reason_code === "grant" || reason_code === "ceiling" ? "deny" : "unset";
  const shape = allowed ? "allow" : refusal;
  return (
    <span className={`state ${shape}`}>
      <Mark name={shape} />
      {allowed ? t("Allowed") : t("Refused")}
    </span>
  );
}

function Place({ kind, scope, unregistered_object }: Recorded) {
  if (unregistered_object) {
    return (
      <>
        {scope ? <ScopeLink scope={scope} /> : t("A deleted object")} / {unregistered_object}
      </>
    );
  }
  if (scope) return <ScopeLink scope={scope} />;
  return <span className="quiet">{kind === "list" ? t("A filter or a list") : t("A deleted object")}</span>;
}

function useColumns(about: About): (Column<Recorded> | false)[] {
  const { describe } = usePermissions();
  const types = useCaller().object_types;
  return [
    {
      head: t("Last asked"),
      cell: (it) => (
        <>
          <time dateTime={it.last_at}>{exactTime(it.last_at)}</time>
          {it.count > 1 && <small>{timesText(it.count)}</small>}
        </>
      ),
    },
    !about.user && { head: t("Person"), cell: (it) => <UserLink user={it.user} /> },
    { head: t("Permission"), cell: (it) => (it.permission ? describe(it.permission) : t("All permissions")) },
    (!about.object || namesContainer(about.object, types)) && { head: t("On"), cell: (it) => <Place {...it} /> },
    { head: t("Result"), cell: (it) => <Result {...it} /> },
    {
      head: t("Caller"),
      cell: (it) => (
        <>
          {callerText(it)}
          <small>{sourceText(it)}</small>
        </>
      ),
    },
    {
      head: t("Actions"),
      actions: true,
      cell: (it) => (
        <Link className="btn" to={decisionPage(it.id)}>
          {t("Why")}
        </Link>
      ),
    },
  ];
}

export function DecisionList({ about = {} }: { about?: About }) {
  const [{ user, object, permission, verdict: wanted, caller, grant, from, to }, setAddress] = useAddress();
  const verdict = (["allow", "deny"] as const).find((it) => it === wanted);
  const filter = { user, object, permission, verdict, caller, grant, from, to, ...about };
  const query = usePages((cursor) => get("/decisions", { query: { ...filter, cursor, limit: PAGE_SIZE } }));
  const columns = useColumns(about);
  const pages = current(query)?.pages ?? [];
  const coverage = pages[0]?.coverage;
  const isEmpty = pages.every((page) => page.items.length === 0);
  // Under a filter of time, `from` may be absent although other times are recorded.
  if (coverage?.kept_days === 0 && !coverage.from && !from && !to) return <Coverage coverage={coverage} />;
  const showAll = (
    <button className="btn" onClick={() => setAddress({ grant: undefined })}>
      {t("Show all")}
    </button>
  );
  return (
    <div className="recorded">
      <Filters about={about} />
      {coverage && <Coverage coverage={coverage} />}
      {grant && <Note action={showAll}>{t("Only the checks that one grant decided are listed.")}</Note>}
      {isEmpty && query.hasNextPage && <Note>{t("None so far. Older decisions are not searched yet.")}</Note>}
      <PagedTable
        label={t("Decisions")}
        query={query}
        rowKey={(it) => it.id}
        empty={t("No recorded decision matches.")}
        columns={columns}
      />
    </div>
  );
}

export function Decisions() {
  return (
    <>
      <HistoryHeading title={t("Decisions")} />
      <DecisionList />
    </>
  );
}
