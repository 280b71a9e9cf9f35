// One row of the timeline: a user or a scope, with a bar for each period.

import { type ReactNode, useRef, useState } from "react";
import { Icon } from "../../components/Icon";
import { scopeName, userName } from "../../components/names";
import { fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link, useAddress } from "../../shell/address";
import { classNames } from "../map/parts";
import { Card, Disc, hasTimeLimit } from "./Card";
import type { Drawing } from "./drawing";
import { type Bar, barsOf, DISC_PIXELS, isDeniedBetween, lengthOf, placed, type Row, totalOf } from "./rows";
import { briefOriginsOf, endWord, permissionsOf, roughly } from "./words";

/** About the width of one character of a label. */
export const CHARACTER_PIXELS = 7;
const ROWS_STEP = 200;

export function Track({ drawing: { ticks, unknown, span }, children }: { drawing: Drawing; children?: ReactNode }) {
  return (
    <div className="timeline-track">
      {ticks.map((tick) => tick.isMajor && <i key={tick.start} className="timeline-line" style={placed(tick, span)} />)}
      {children}
      {unknown.map((gap, index) => (
        <i key={index} className="timeline-unknown" style={placed(gap, span)} />
      ))}
    </div>
  );
}

interface BarProps {
  name: string;
  bar: Bar;
  previous?: Bar;
  next?: Bar;
  drawing: Drawing;
}

/** Decides how a bar looks, and whether there is room for its word. */
function shapeOf({ bar, previous, next, drawing: { span, trackPixels, commands } }: BarProps) {
  const pixels = (start: number, end: number) => ((end - start) * trackPixels) / Math.max(1, lengthOf(span));
  const isShort = pixels(bar.start, bar.end) < DISC_PIXELS;
  const isDenied = next !== undefined && isDeniedBetween(bar.last, next.periods[0]);
  const length = bar.periods.length > 1 ? t("{count} periods", { count: bar.periods.length }) : roughly(lengthOf(bar));
  const isUncertain = bar.periods.some((period) => period.clock_corrected);
  const usualWord = isShort ? length : endWord(bar.last, commands);
  const word = (isUncertain ? t("time uncertain") : usualWord) ?? "";
  const needed = word.length * CHARACTER_PIXELS + (isShort ? DISC_PIXELS : 0) + (next ? DISC_PIXELS : 0);
  const fitsAfter = !isDenied && pixels(bar.end, next?.start ?? span.end) > needed;
  const fitsBefore = isShort && pixels(previous?.end ?? span.start, bar.start) > needed * (previous ? 3 : 1);
  const className = classNames(
    "period",
    isShort && "period--short",
    !bar.last.ended && "period--continued",
    hasTimeLimit(bar.last) && "period--limited",
    bar.last.partial && "period--partial",
    !fitsAfter && "period--word-before",
  );
  return { className, isShort, isDenied, length, word, showsWord: fitsAfter || fitsBefore };
}

function PeriodBar(props: BarProps) {
  const { name, bar, next, drawing } = props;
  const { className, isShort, isDenied, length, word, showsWord } = shapeOf(props);
  const [{ bar: chosen }, setAddress] = useAddress();
  const button = useRef<HTMLButtonElement>(null);
  const isChosen = chosen === bar.id;
  const close = () => {
    button.current?.focus();
    setAddress({ bar: undefined });
  };
  const times = `${t("from {time}", { time: fullTime(bar.start) })} ${t("until {time}", { time: fullTime(bar.end) })}`;
  const disc =
    bar.periods.length > 1 ? (
      <b className="mk mk--count" aria-hidden="true" data-text={bar.periods.length} />
    ) : (
      (isShort || bar.start > drawing.span.start) && <Disc period={bar.last} drawing={drawing} />
    );
  return (
    <div onKeyDown={(event) => event.key === "Escape" && close()}>
      <button
        className={className}
        style={placed(bar, drawing.span)}
        ref={button}
        aria-label={[`${name}: ${times}`, word].filter(Boolean).join(", ")}
        aria-expanded={isChosen}
        onClick={() => setAddress({ bar: isChosen ? undefined : bar.id })}
      >
        {disc}
        {showsWord && <em>{word}</em>}
      </button>
      {next && isDenied && (
        <span className="period period--denied" style={placed({ start: bar.end, end: next.start }, drawing.span)}>
          {!isShort && <b className="mk mk--deny" aria-hidden="true" />}
        </span>
      )}
      {isChosen && <Card title={`\u2068${name}\u2069, ${length}`} bar={bar} drawing={drawing} onClose={close} />}
    </div>
  );
}

interface RowProps {
  row: Row;
  drawing: Drawing;
}

function Frame({ row, drawing, name, children }: RowProps & { name: ReactNode; children: ReactNode }) {
  const origins = row.periods.flatMap(briefOriginsOf);
  const through = [...new Set(origins.map((origin) => origin.text))].join(", ");
  return (
    <div className="timeline-row">
      <p className="timeline-name">{name}</p>
      <p className="timeline-origin" title={through}>
        {origins[0] && <Icon name={origins[0].icon} />}
        <span>{through}</span>
      </p>
      <Track drawing={drawing}>{children}</Track>
      <p className="timeline-total">{roughly(totalOf(row, drawing.span))}</p>
    </div>
  );
}

function SingleRow({ row, drawing }: RowProps) {
  const [period] = row.periods;
  const name = drawing.isOfUser ? scopeName(period.scope) : userName(period.user);
  const label = drawing.isOfUser ? (
    <>
      <span title={name}>{name}</span>
      <small>{permissionsOf(period, drawing.describe, 2)}</small>
    </>
  ) : (
    <>
      <Link to={`/people/${period.user.id}`} title={name}>
        <bdi>{name}</bdi>
      </Link>{" "}
      {drawing.sharedNames.has(name) && <code>{period.user.username}</code>}
      {drawing.isOfSeveral && <small>{permissionsOf(period, drawing.describe, 2)}</small>}
    </>
  );
  const bars = barsOf(row, drawing.span, drawing.trackPixels);
  return (
    <Frame row={row} drawing={drawing} name={label}>
      {bars.map((bar, index) => (
        <PeriodBar
          key={bar.id}
          name={name}
          bar={bar}
          previous={bars[index - 1]}
          next={bars[index + 1]}
          drawing={drawing}
        />
      ))}
    </Frame>
  );
}

/** The members of a group joined it at different times, so their common bar unfolds them and has no card. */
function FoldedRow({ row, members, drawing }: RowProps & { members: Row[] }) {
  const [{ bar }] = useAddress();
  const [isOpen, setOpen] = useState(members.some((member) => bar?.startsWith(member.id)));
  const toggle = () => setOpen(!isOpen);
  const name = (
    <button className="fold" aria-expanded={isOpen} onClick={toggle}>
      {t("{count} user|{count} users", { count: members.length })}
      <Icon name="down" />
    </button>
  );
  const [period] = row.periods;
  return (
    <>
      <Frame
        row={row}
        drawing={drawing}
        name={
          <>
            {name}
            {drawing.isOfSeveral && <small>{permissionsOf(period, drawing.describe, 2)}</small>}
          </>
        }
      >
        <span
          className={classNames(
            "period period--continued",
            period.partial && "period--partial",
            hasTimeLimit(period) && "period--limited",
          )}
          onClick={toggle}
        />
      </Frame>
      {isOpen && <Rows rows={members} drawing={drawing} />}
    </>
  );
}

export function Rows({ rows, drawing }: { rows: Row[]; drawing: Drawing }) {
  const [shown, setShown] = useState(ROWS_STEP);
  return (
    <ul>
      {rows.length > shown && (
        <li className="actions small">
          {t("{shown} of {total}", { shown, total: rows.length })}
          <button className="btn btn--bare" onClick={() => setShown(shown + ROWS_STEP)}>
            {t("Show more")}
          </button>
        </li>
      )}
      {rows.slice(0, shown).map((row) => (
        <li key={row.id}>
          {row.members ? (
            <FoldedRow row={row} members={row.members} drawing={drawing} />
          ) : (
            <SingleRow row={row} drawing={drawing} />
          )}
        </li>
      ))}
    </ul>
  );
}
