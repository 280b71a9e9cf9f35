// The signed-in user, and what the dashboard offers them. The server checks every request again.

import { createContext, useContext } from "react";
import type { CharterObject, Schema } from "../api/types";
import { useMoment } from "./address";

export const CallerContext = createContext<Schema<"CurrentUser"> | undefined>(undefined);

/** A user who may read the whole log needs no grant of these for a report. */
const READS_OF_THE_LOG = /^core\.(audit|decision|escalation|grant|group|permission|role)\.read$/;

export function useCaller() {
  const me = useContext(CallerContext);
  const isPast = useMoment() !== undefined;
  if (!me) throw new Error("no user is signed in");
  const can = (permission: string, object?: CharterObject) => (object ?? me).permissions.includes(permission);
  const isAuditor = can("core.audit.read");
  return {
    ...me,
    /** Whether the caller has a permission on an object, or platform-wide. */
    can,
    /** Whether the installation has begun to use a feature. */
    uses: (feature: Schema<"OptionalFeature">) => !me.unused_features?.includes(feature),
    /** Does the same for a permission to read. In the past, reading the log is enough. */
    canRead: (permission: string, object?: CharterObject) =>
      isPast ? isAuditor : can(permission, object) || (isAuditor && READS_OF_THE_LOG.test(permission)),
  };
}
