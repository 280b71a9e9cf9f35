// The times of a request of either kind, as a line.

import { fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";

export interface Step {
  name: string;
  time: string | number;
  /** The classes that draw the step and the line after it. */
  look: string;
}

export function Timeline({ steps }: { steps: Step[] }) {
  return (
    <ol className="span" aria-label={t("Times")}>
      {steps.map(({ name, time, look }) => (
        <li key={name} className={look}>
          <strong>{name}</strong>
          {fullTime(time)}
        </li>
      ))}
    </ol>
  );
}
