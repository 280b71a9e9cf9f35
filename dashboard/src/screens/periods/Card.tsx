// The card of a chosen bar: what began and ended each of its periods, and through what the user had access.

import { Fragment, useEffect, useRef } from "react";
import { Icon, Mark } from "../../components/Icon";
import { t } from "../../i18n/texts";
import { Cause } from "./Cause";
import type { Drawing } from "./drawing";
import { type Bar, fractionOf, intervalOf, type Period, roleOf } from "./rows";
import { originsOf, permissionsOf, remarksOf, sourcesOf } from "./words";

/** The width of the card with its distance from the bar. */
const CARD_PIXELS = 386;

export const hasTimeLimit = ({ through }: Period) => through.length > 0 && through.every((grant) => grant.expires_at);

/** The mark where access began, with the letters of its role. */
export function Disc({ period, drawing }: { period: Period; drawing: Drawing }) {
  const letters = drawing.roles.get(roleOf(period)?.id ?? "")?.letters ?? "+";
  return <b className={hasTimeLimit(period) ? "mk mk--time" : "mk"} aria-hidden="true" data-text={letters} />;
}

function Facts({ period, drawing }: { period: Period; drawing: Drawing }) {
  const { start, end } = intervalOf(period, drawing.span);
  const crossesUnknown = drawing.unknown.some((it) => it.start < end && start < it.end);
  const remarks = [...remarksOf(period), ...(crossesUnknown ? [t("A part of this time is unknown.")] : [])];
  return (
    <dl>
      <dt>{t("Through")}</dt>
      <dd>
        {sourcesOf(period).map((source) => (
          <p key={source}>{source}</p>
        ))}
        {originsOf(period).map((origin, index) => (
          <p className="small" key={index}>
            {origin}
          </p>
        ))}
      </dd>
      {(drawing.isOfUser || drawing.isOfSeveral) && (
        <>
          <dt>{t("What")}</dt>
          <dd>{permissionsOf(period, drawing.describe)}</dd>
        </>
      )}
      {remarks.length > 0 && (
        <>
          <dt>{t("Remarks")}</dt>
          <dd>{remarks.join(" ")}</dd>
        </>
      )}
    </dl>
  );
}

export function Card({
  title,
  bar,
  drawing,
  onClose,
}: {
  title: string;
  bar: Bar;
  drawing: Drawing;
  onClose: () => void;
}) {
  const card = useRef<HTMLElement>(null);
  useEffect(() => {
    const bar = card.current?.parentElement?.querySelector(".period");
    bar?.scrollIntoView({ block: "nearest" });
    card.current?.scrollIntoView({ block: "nearest" });
  }, []);
  // The rows are in the order of their start, so there is room below a bar and to its left.
  const start = fractionOf(bar.start, drawing.span);
  const isBeside = start * drawing.trackPixels >= CARD_PIXELS;
  return (
    <section
      className={isBeside ? "period-card period-card--beside" : "period-card"}
      style={{ left: `max(0px, ${start * 100}% - ${CARD_PIXELS}px)` }}
      ref={card}
      role="dialog"
      aria-label={title}
    >
      <h3>
        {title} {!drawing.isOfUser && <code>{bar.last.user.username}</code>}
      </h3>
      <button className="btn btn--bare" aria-label={t("Close")} onClick={onClose}>
        <Icon name="close" />
      </button>
      {bar.periods.map((period, index) => (
        <Fragment key={index}>
          <ol>
            <li>
              <Disc period={period} drawing={drawing} />
              <Cause period={period} end="began" drawing={drawing} />
            </li>
            <li>
              {period.ended ? <i /> : <Mark name="pass" />}
              <Cause period={period} end="ended" drawing={drawing} />
            </li>
          </ol>
          <Facts period={period} drawing={drawing} />
        </Fragment>
      ))}
    </section>
  );
}
