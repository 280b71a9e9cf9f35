// Who gained and who lost access between two moments.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { PermissionFilter, ScopeFilter, TimeFilter, UserFilter } from "../../components/filters";
import { useSettled } from "../../components/hooks";
import { current, Loaded } from "../../components/states";
import { fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useAddress } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { HistoryHeading } from "./HistoryHeading";
import { Differences, diffRequest } from "./Differences";

/** How many events back the comparison begins, unless the user chooses. */
const DEFAULT_EVENTS = 10;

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

export function Compare() {
  const [parameters, setAddress] = useAddress();
  const first = useFirstVersion();
  const last = useCaller().policy_version;
  const {
    from = first === undefined ? undefined : String(Math.max(first, last - DEFAULT_EVENTS)),
    to,
    user,
    object,
    permission,
  } = parameters;
  const settledFrom = useSettled(from, 100);
  const settledTo = useSettled(to, 100);
  const comparison = { from: settledFrom ?? "", to: settledTo, user, object, permission };
  const query = useRead(!!settledFrom && diffRequest(comparison), { keepPrevious: true });
  const diff = current(query);
  const offsetOf = (moment: string | undefined, version?: Schema<"DiffVersion">) =>
    moment === undefined ? last : /^\d+$/.test(moment) ? Number(moment) : (version?.policy_version ?? last);
  const a = offsetOf(from, diff?.from);
  const b = offsetOf(to, diff?.to);
  return (
    <>
      <HistoryHeading title={t("Compare two moments")} />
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
      <Loaded query={query}>
        {(diff) => <Differences diff={diff} summary={diff.summary} comparison={comparison} />}
      </Loaded>
    </>
  );
}
