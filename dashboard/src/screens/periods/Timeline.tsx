// The periods as a picture: a disc where access began, a line while it lasted, and a word for what ended it.

import { type KeyboardEvent, useCallback, useMemo, useState } from "react";
import { usePermissions } from "../../components/catalog";
import { grouped } from "../../components/grouped";
import { userName } from "../../components/names";
import { t } from "../../i18n/texts";
import { lettersOf } from "../map/cells";
import { axisOf, type Tick } from "./axis";
import type { Drawing } from "./drawing";
import { PrintedPeriods } from "./PrintedPeriods";
import type { Report } from "./report";
import { arrange, fractionOf, type Interval, lengthOf, placed, roleOf, type Row } from "./rows";
import { CHARACTER_PIXELS, Rows, Track } from "./TimelineRow";
import { roughly } from "./words";

const USUAL_TRACK_PIXELS = 770;
const GAP_LABEL_PIXELS = 80;
const ARROW_STEPS: Partial<Record<string, number>> = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 };

function moveBetweenBars(event: KeyboardEvent) {
  const bars = [...event.currentTarget.querySelectorAll<HTMLElement>("button.period")];
  const index = bars.findIndex((bar) => bar === event.target);
  const step = ARROW_STEPS[event.key];
  if (index < 0 || !step || event.altKey) return;
  event.preventDefault();
  bars[index + step]?.focus();
}

function Scale({ drawing: { ticks, span, trackPixels, unknown }, captions }: { drawing: Drawing; captions: Tick[] }) {
  const fits = (tick: Tick) =>
    (lengthOf(tick) / lengthOf(span)) * trackPixels > (tick.label.length + 0.5) * CHARACTER_PIXELS;
  // Near an edge, the label of a gap would leave the page.
  const isInMiddle = ({ start, end }: Interval) =>
    (0.5 - Math.abs(fractionOf((start + end) / 2, span) - 0.5)) * trackPixels > GAP_LABEL_PIXELS;
  // The first and the last tick may be cut short by the span.
  const hasRoom = ticks.slice(1, -1).every(fits);
  return (
    <div aria-hidden="true">
      {captions.filter(fits).map((caption) => (
        <b key={caption.start} style={placed(caption, span)}>
          {caption.label}
        </b>
      ))}
      {unknown.filter(isInMiddle).map((gap, index) => (
        <span key={index} className="timeline-gap" style={placed(gap, span)}>
          <em>{t("{duration} unknown", { duration: roughly(lengthOf(gap)) })}</em>
        </span>
      ))}
      {ticks
        .filter((tick) => (hasRoom ? fits(tick) : tick.isMajor))
        .map((tick) => (
          <span key={tick.start} style={placed(tick, span)}>
            {tick.label}
          </span>
        ))}
    </div>
  );
}

function Part({ title, rows, drawing }: { title: string; rows: Row[]; drawing: Drawing }) {
  const count = new Set(rows.flatMap((row) => row.members ?? row).map((row) => row.periods[0].user.id)).size;
  if (count === 0) return null;
  return (
    <section aria-label={title}>
      <div className="timeline-row timeline-part">
        <h2>
          {title} {!drawing.isOfUser && <span>{t("{count} user|{count} users", { count })}</span>}
        </h2>
        <Track drawing={drawing} />
      </div>
      <Rows rows={rows} drawing={drawing} />
    </section>
  );
}

const LINES = {
  period: t("Ended"),
  "period period--continued": t("Continued"),
  "period period--limited": t("With a time limit"),
  "period period--partial": t("Only part of the folder"),
  "period period--denied": t("Denied"),
};

function Legend({ drawing, rows }: { drawing: Drawing; rows: Row[] }) {
  const lines = drawing.unknown.length > 0 ? { ...LINES, "timeline-unknown": t("Not known") } : LINES;
  const roles = new Set(rows.flatMap((row) => row.periods).map((period) => roleOf(period)?.id ?? ""));
  return (
    <ul className="legend timeline-legend" aria-label={t("Legend")}>
      {roles.size > 0 && <li>{t("Began as")}</li>}
      {[...roles].map((id) => (
        <li key={id}>
          <b className="mk" aria-hidden="true" data-text={drawing.roles.get(id)?.letters ?? "+"} />
          {drawing.roles.get(id)?.name ?? t("Single permissions")}
        </li>
      ))}
      {Object.entries(lines).map(([className, name]) => (
        <li key={name}>
          <span className="timeline-key">
            <span className={className} />
          </span>
          {name}
        </li>
      ))}
    </ul>
  );
}

function layOut({ periods, span, isOfUser, isOfSeveral }: Report) {
  const users = grouped(periods, (period) => period.user.id).map(([period]) => userName(period.user));
  return {
    ...arrange(periods, span, isOfUser, isOfSeveral),
    ...axisOf(span),
    roles: lettersOf({ grants: periods.map((period) => ({ role: roleOf(period) })) }),
    sharedNames: new Set(grouped(users, (name) => name).flatMap((names) => names.slice(1))),
  };
}

export function Timeline({ report }: { report: Report }) {
  const { describe } = usePermissions();
  const [trackPixels, setTrackPixels] = useState(USUAL_TRACK_PIXELS);
  const measure = useCallback((track: HTMLDivElement) => {
    const observer = new ResizeObserver(() => setTrackPixels(track.clientWidth || USUAL_TRACK_PIXELS));
    observer.observe(track);
    return () => observer.disconnect();
  }, []);
  const { throughout, partly, captions, ...layout } = useMemo(() => layOut(report), [report]);
  const drawing: Drawing = { ...report, ...layout, trackPixels, describe };
  const unknown = report.unknown.reduce((sum, gap) => sum + lengthOf(gap), 0);
  return (
    <>
      <div
        className={report.isOfUser || report.isOfSeveral ? "timeline timeline--scopes" : "timeline"}
        onKeyDown={moveBetweenBars}
      >
        <div className="timeline-row timeline-head">
          <p>{report.isOfUser ? t("Where") : t("Person")}</p>
          <p>{t("Through")}</p>
          <div className="timeline-track" ref={measure}>
            <Scale drawing={drawing} captions={captions} />
          </div>
          <p className="timeline-total">{t("Total")}</p>
        </div>
        <Part title={t("The whole time")} rows={throughout} drawing={drawing} />
        <Part title={t("Part of the time")} rows={partly} drawing={drawing} />
        <p className="hint">
          <span className="screen-only">{t("Select a bar to see what began and ended it.")}</span>
          {unknown > 0 && (
            <span>
              {t("Totals assume that nothing changed in the unknown time ({duration}).", {
                duration: roughly(unknown),
              })}
            </span>
          )}
        </p>
      </div>
      <Legend drawing={drawing} rows={partly} />
      <PrintedPeriods rows={[...throughout, ...partly]} drawing={drawing} />
    </>
  );
}
