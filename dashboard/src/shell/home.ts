// The first screen: Today for those who run the platform, and My access for all others.

import { usePath } from "./address";
import { useCaller } from "./caller";

/** Today has something to show to a user with one of these platform-wide. */
const OF_OPERATORS = [
  "core.audit.read",
  "core.grant.read",
  "core.projection.read",
  "core.module.read",
  "core.agent.read",
];

export function useHome(): "/today" | "/my-access" {
  const caller = useCaller();
  return OF_OPERATORS.some((key) => caller.can(key)) ? "/today" : "/my-access";
}

/** Returns the path of the screen that is shown. */
export function useScreenPath(): string {
  const path = usePath();
  const home = useHome();
  return path === "/" ? home : path;
}
