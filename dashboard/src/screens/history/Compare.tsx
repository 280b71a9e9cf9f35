// Who gained and who lost access between two moments.

import { useState } from "react";
import { objectReference } from "../../api/references";
import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { relevant } from "../../changes/Consequences";
import { usePermissions } from "../../components/catalog";
import { State, stateOfDecision } from "../../components/decisions";
import { PermissionFilter, ScopeFilter, TimeFilter, UserFilter } from "../../components/filters";
import { useSettled } from "../../components/hooks";
import { Section, Table } from "../../components/layout";
import { scopeName, UserLink } from "../../components/names";
import { current, Loaded } from "../../components/states";
import { fullTime, shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { address, Link, useAddress } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { HistoryHeading } from "./Audit";

/** How many events back the comparison begins, unless the user chooses. */
const DEFAULT_EVENTS = 10;
const ROWS_STEP = 200;

/** Returns the earliest version there is: the end of the log's first command. */
function useFirstVersion(): number | undefined {
  const entries = useRead(get("/audit", { query: { to: "100", limit: 100 } })).data?.items;
  return entries?.find((entry) => entry.command_id === entries.at(-1)?.command_id)?.offset;
}

interface Thumb {
  name: string;
  offset: number;
  time?: string;
  onChange: (offset: number) => void;
}

/** Two thumbs on the line of all events. An arrow key moves one by an event. */
function Slider({ first, last, thumbs }: { first: number; last: number; thumbs: [Thumb, Thumb] }) {
  const at = (offset: number) => `${((offset - first) / Math.max(1, last - first)) * 100}%`;
  const [a, b] = thumbs;
  return (
    <div className="scrub-line">
      <span className="scrub-sel" style={{ left: at(a.offset), right: `calc(100% - ${at(b.offset)})` }} />
      {thumbs.map(({ name, offset, time, onChange }, index) => (
        <span key={name} className={index === 0 ? "thumb thumb--a" : "thumb thumb--b"}>
          <span className="hand" style={{ left: at(offset) }} aria-hidden="true">
            <b>{name}</b>
          </span>
          <input
            type="range"
            min={first}
            max={last}
            value={offset}
            aria-label={t("Event of {name}", { name })}
            aria-valuetext={[time && fullTime(time), t("event {offset}", { offset: String(offset) })]
              .filter(Boolean)
              .join(", ")}
            onChange={(event) => onChange(event.target.valueAsNumber)}
          />
        </span>
      ))}
    </div>
  );
}

function Differences({ diff: { from, to, changes } }: { diff: Schema<"DiffResponse"> }) {
  const [{ describe }, [shown, setShown]] = [usePermissions(), useState(ROWS_STEP)];
  const rows = relevant(changes);
  const count = new Set(rows.map((row) => row.user.id)).size;
  const state = (row: Schema<"AccessChange">, side: "before" | "after", { at }: Schema<"DiffVersion">) => {
    const object = row.scope.kind === "object" ? objectReference(row.scope.object) : undefined;
    return (
      <Link className="plain" to={address("/why", { user: row.user.id, permission: row.permission, object, at })}>
        <State state={stateOfDecision(row[side])} />
      </Link>
    );
  };
  const [a, b] = [String(from.policy_version), String(to.policy_version)];
  const links = (
    <>
      <Link
        className="btn btn--bare"
        to={address("/history", { from: String(Math.min(from.policy_version + 1, to.policy_version)), to: b })}
      >
        {t("The changes between")}
      </Link>
      <Link className="btn btn--bare" to={address("/objects", { at: a })}>
        {t("Open everything as of A")}
      </Link>
    </>
  );
  return (
    <Section
      title={t("The access of {count} user differs|The access of {count} users differs", { count })}
      actions={links}
    >
      <Table
        label={t("Differences")}
        rows={rows.slice(0, shown)}
        rowKey={(row) => JSON.stringify([row.user.id, row.permission, row.scope])}
        empty={t("No one gained or lost access between A and B.")}
        columns={[
          { head: t("Person"), cell: (row) => <UserLink user={row.user} /> },
          { head: t("Permission"), cell: (row) => describe(row.permission) },
          { head: t("On"), cell: (row) => scopeName(row.scope) },
          { head: `A, ${shortTime(from.at)}`, cell: (row) => state(row, "before", from) },
          { head: `B, ${shortTime(to.at)}`, cell: (row) => state(row, "after", to) },
        ]}
      />
      {rows.length > shown && (
        <p className="actions">
          <button className="btn" onClick={() => setShown(shown + ROWS_STEP)}>
            {t("Show more")}
          </button>
        </p>
      )}
    </Section>
  );
}

export function Compare() {
  const [[parameters, setAddress], first, last] = [useAddress(), useFirstVersion(), useCaller().policy_version];
  const {
    from = first === undefined ? undefined : String(Math.max(first, last - DEFAULT_EVENTS)),
    to,
    user,
    object,
    permission,
  } = parameters;
  const [settledFrom, settledTo] = [useSettled(from, 100), useSettled(to, 100)];
  const query = useRead(
    !!settledFrom &&
      get("/history/diff", { query: { from: settledFrom, to: settledTo, user, object, permission, rows: 10_000 } }),
    { keepPrevious: true },
  );
  const diff = current(query);
  const offsetOf = (moment: string | undefined, version?: Schema<"DiffVersion">) =>
    moment === undefined ? last : /^\d+$/.test(moment) ? Number(moment) : (version?.policy_version ?? last);
  const [a, b] = [offsetOf(from, diff?.from), offsetOf(to, diff?.to)];
  return (
    <>
      <HistoryHeading title={t("Then and now")} />
      <div className="filters">
        <TimeFilter label={t("Moment A")} value={diff?.from.at ?? from} onChange={(from) => setAddress({ from })} />
        <TimeFilter label={t("Moment B")} value={diff?.to.at ?? to} onChange={(to) => setAddress({ to })} />
        <UserFilter label={t("Person")} value={user} onChange={(user) => setAddress({ user })} />
        <PermissionFilter
          label={t("Permission")}
          value={permission}
          onChange={(permission) => setAddress({ permission })}
        />
        <ScopeFilter label={t("Scope")} value={object} onChange={(object) => setAddress({ object })} />
      </div>
      {first !== undefined && (
        <Slider
          first={first}
          last={last}
          thumbs={[
            {
              name: "A",
              offset: a,
              time: diff?.from.at,
              onChange: (offset) => setAddress({ from: String(Math.min(offset, b)) }),
            },
            {
              name: "B",
              offset: b,
              time: diff?.to.at,
              onChange: (offset) => setAddress({ to: offset === last ? undefined : String(Math.max(offset, a)) }),
            },
          ]}
        />
      )}
      <Loaded query={query}>{(diff) => <Differences diff={diff} />}</Loaded>
    </>
  );
}
