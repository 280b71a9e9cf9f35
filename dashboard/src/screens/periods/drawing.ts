// What all parts of the timeline need to draw themselves.

import type { Tick } from "./axis";
import type { Report } from "./report";

export interface Drawing extends Report {
  trackPixels: number;
  ticks: Tick[];
  /** The letters and the name of each role, by its id. */
  roles: Map<string, { letters: string; name: string }>;
  /** The names that several users of the report have. */
  sharedNames: Set<string>;
  describe: (key: string) => string;
}
