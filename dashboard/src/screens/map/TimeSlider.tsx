// Moves the map through time, over a bar for the events of each period.

import { type CSSProperties, useEffect, useEffectEvent, useState } from "react";
import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { Failure } from "../../components/states";
import { duration, exactTime, shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useAddress } from "../../shell/address";

/** While the thumb is dragged, the map follows after this pause. A past state may take a replay. */
const PAUSE_MILLISECONDS = 150;
const LABELS = 4;
const BAR_HEIGHT = 32;

/** `shownAt` is the time of the map on the screen. */
export function TimeSlider({ shownAt }: { shownAt: string }) {
  const [{ at }, setAddress] = useAddress();
  const { data, error } = useRead(get("/history/activity"), { keepPrevious: true });
  const [dragged, setDragged] = useState<number>();
  const periods = data?.periods ?? [];
  const last = periods.length - 1;
  const apply = useEffectEvent((index: number) => {
    setAddress({ at: index < last ? periods[index]?.until : undefined });
    setDragged(undefined);
  });
  useEffect(() => {
    if (dragged === undefined) return;
    const timer = setTimeout(() => apply(dragged), PAUSE_MILLISECONDS);
    return () => clearTimeout(timer);
  }, [dragged]);
  if (!data) return error ? <Failure error={error} /> : <div className="days" />;

  const moment = Date.parse(at && !/^\d+$/.test(at) ? at : shownAt);
  const reached = periods.findIndex((period) => Date.parse(period.until) >= moment);
  const index = dragged ?? (at && reached >= 0 ? reached : last);
  const time = data.period_seconds < 60 ? exactTime : shortTime;
  const text =
    index === last && (!at || dragged !== undefined)
      ? t("Now")
      : time(dragged === undefined ? moment : (periods[index]?.until ?? moment));
  const most = Math.max(1, ...periods.map((period) => period.events));
  const share = (position: number) => ({ "--x": `${(position / periods.length) * 100}%` }) as CSSProperties;
  const labelled = new Set(Array.from({ length: LABELS }, (_, label) => Math.floor((label * periods.length) / LABELS)));
  return (
    <div className="days">
      <p className="small">
        <b>{t("Events in time")}</b>
        {t("Each bar covers {duration}.", { duration: duration(data.period_seconds) })}
      </p>
      <div className="days-line">
        <svg viewBox={`0 0 ${periods.length} ${BAR_HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
          {periods.map(({ until, events }, position) => {
            // With a root, one import does not flatten all other bars.
            const height = events && Math.max(2, Math.sqrt(events / most) * BAR_HEIGHT);
            return <rect key={until} x={position + 0.15} width={0.7} y={BAR_HEIGHT - height} height={height} />;
          })}
        </svg>
        <ol aria-hidden="true">
          {[...labelled].map((position) => (
            <li key={position} style={share(position)}>
              {time(Date.parse(periods[position]?.until ?? "") - data.period_seconds * 1_000)}
            </li>
          ))}
        </ol>
        <b
          className={index < last / 4 ? "days-hand days-hand--early" : "days-hand"}
          style={share(index + 1)}
          aria-hidden="true"
        >
          <span>{text}</span>
        </b>
        <input
          type="range"
          min={0}
          max={last}
          value={index}
          aria-label={t("Moment")}
          aria-valuetext={text}
          onChange={(event) => setDragged(Number(event.target.value))}
        />
      </div>
    </div>
  );
}
