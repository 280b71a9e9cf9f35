// The audit history: every change with its author, its reason, and the values before and after.

import { type ReactNode, useState } from "react";
import { usePages } from "../../api/queries";
import { get } from "../../api/requests";
import type { AuditEntry } from "../../api/types";
import { isUndoneHere, Undo, undoRequest } from "../../changes/NoticeBar";
import { Author, Command, Sentence, Values } from "../../components/auditEntries";
import { usePermissions } from "../../components/catalog";
import { ExportButton } from "../../components/ExportButton";
import { SubjectFilter, TimeFilter, UserFilter } from "../../components/filters";
import { SearchBox } from "../../components/form";
import { useSettled } from "../../components/hooks";
import { Heading, PagedTable, Tabs } from "../../components/layout";
import { exactTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { address, Link, useAddress, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { ChooseMoment } from "../../shell/Past";
import { auditExport, type AuditFilter } from "./auditExport";
import { PastObjectFilter } from "./PastObjectFilter";
import { Prove } from "./Prove";

const AREAS = {
  "": t("Everything"),
  grant: t("Grants"),
  role: t("Roles"),
  group: t("Groups"),
  user: t("Accounts"),
  credential: t("Credentials"),
  factor: t("Second factor"),
  object: t("Objects"),
  escalation: t("Requests"),
  access_review: t("Access reviews"),
  catalog: t("Catalog"),
  module: t("Modules"),
  agent: t("Agents"),
  app: t("Deploys"),
  operations: t("System"),
};

export function HistoryHeading({ title, children }: { title: string; children?: ReactNode }) {
  const isPast = useMoment() !== undefined;
  // A reviewer opens their reviews without the other pages.
  if (!useCaller().can("core.audit.read")) return <Heading title={title}>{children}</Heading>;
  return (
    <>
      <Heading title={title}>
        {children}
        <ChooseMoment />
      </Heading>
      <Tabs
        label={t("Audit")}
        tabs={[
          ["/history", t("Changes")],
          ["/history/compare", t("Then and now")],
          !isPast && ["/reviews", t("Access reviews")],
          !isPast && ["/findings", t("Findings")],
          !isPast && ["/history/decisions", t("Decisions")],
          !isPast && ["/history/sign-ins", t("Sign-ins")],
          !isPast && ["/history/sets", t("Access in files")],
          !isPast && ["/history/proofs", t("Proofs")],
        ]}
      />
    </>
  );
}

/** With `keep`, most entries may be left out, so the pages are larger. */
export function AuditList({ filter, keep }: { filter: AuditFilter; keep?: (entry: AuditEntry) => boolean }) {
  const moment = useMoment();
  const mayReadAll = useCaller().can("core.audit.read");
  const { describe } = usePermissions();
  const [isInheritedWanted, setInheritedWanted] = useState(true);
  const selected: AuditFilter = {
    ...filter,
    to: filter.to ?? moment,
    inherited: filter.object && mayReadAll && isInheritedWanted ? "true" : undefined,
  };
  const query = usePages((cursor) => get("/audit", { query: { ...selected, cursor, limit: keep ? 500 : 50 } }), {
    keepPrevious: true,
  });
  const entries = (query.data?.pages.flatMap((page) => page.items) ?? []).filter((entry) => keep?.(entry) ?? true);
  // The events of a command are undone together, so one of them has the buttons: the first that is no mere consequence.
  const ranked = entries.toSorted((a, b) => Number(b.type === "grant.ended") - Number(a.type === "grant.ended"));
  const withButtons = new Map(ranked.map((entry) => [entry.command_id, entry.offset]));
  const undoable = new Set(entries.filter((it) => it.undoable && isUndoneHere(it)).map((it) => it.command_id));
  const actions = (entry: AuditEntry) => {
    const prove = <Prove offset={entry.offset} />;
    if (withButtons.get(entry.command_id) !== entry.offset) return prove;
    const of = t("event {offset}", { offset: String(entry.offset) });
    const before = entry.offset - entry.command_index - 1;
    return (
      <>
        {prove}
        {before > 0 && (
          <Link
            className="btn btn--bare"
            aria-label={`${t("Before")}: ${of}`}
            to={address("/objects", { at: String(before) })}
          >
            {t("Before")}
          </Link>
        )}
        {undoable.has(entry.command_id) && (
          <Undo of={of} request={undoRequest(entry.offset)} about={<Command entry={entry} />} />
        )}
      </>
    );
  };
  return (
    <div className="audit">
      <div className="audit-tools">
        {filter.object && mayReadAll && (
          <label className="tick">
            <input
              type="checkbox"
              checked={isInheritedWanted}
              onChange={(event) => setInheritedWanted(event.target.checked)}
            />
            {t("With the changes on its folders, groups and roles that reached it")}
          </label>
        )}
        {!mayReadAll && <p className="hint">{t("You may not see the changes on its folders, groups and roles.")}</p>}
        {!keep && <ExportButton read={() => auditExport(selected)} />}
      </div>
      <PagedTable
        label={t("Changes")}
        query={query}
        keep={keep}
        rowKey={(entry) => entry.offset}
        empty={t("No change matches. The whole history was searched.")}
        columns={[
          {
            head: t("When"),
            cell: (entry) => (
              <>
                {exactTime(entry.recorded_at)}
                <small className="key">
                  {entry.offset} {entry.type}
                </small>
              </>
            ),
          },
          {
            head: t("What"),
            cell: (entry) => (
              <>
                <Sentence entry={entry} describe={describe} />
                <small>
                  <Values entry={entry} />
                </small>
              </>
            ),
          },
          { head: t("Reason"), cell: (entry) => entry.reason },
          { head: t("By"), cell: (entry) => <Author entry={entry} /> },
          mayReadAll && { head: t("Actions"), actions: true, cell: actions },
        ]}
      />
    </div>
  );
}

export function Audit() {
  const [{ actor, subject, object, type, from, to, q }, setAddress] = useAddress();
  return (
    <>
      <HistoryHeading title={t("History")} />
      <div className="filters" role="search">
        <UserFilter label={t("Made by")} value={actor} onChange={(actor) => setAddress({ actor })} />
        <SubjectFilter
          label={t("About a person or group")}
          value={subject}
          onChange={(subject) => setAddress({ subject })}
        />
        <PastObjectFilter value={object} onChange={(object) => setAddress({ object })} />
        <label>
          <span className="label">{t("Kind")}</span>
          <select className="in" value={type ?? ""} onChange={(event) => setAddress({ type: event.target.value })}>
            {Object.entries({ [type ?? ""]: type, ...AREAS }).map(([area, name]) => (
              <option key={area} value={area}>
                {name}
              </option>
            ))}
          </select>
        </label>
        <TimeFilter label={t("Since")} value={from} onChange={(from) => setAddress({ from })} />
        <TimeFilter label={t("Until")} value={to} onChange={(to) => setAddress({ to })} />
        <SearchBox label={t("Find in names and reasons")} value={q} onChange={(q) => setAddress({ q })} />
      </div>
      <AuditList filter={{ actor, subject, object, type, from, to, q: useSettled(q, 120) }} />
    </>
  );
}
