// Names a time that a report lacks.

import type { Schema } from "../../api/types";
import { datedTime } from "../../i18n/format";
import { t } from "../../i18n/texts";

export function unknownText({ from, to }: Schema<"UnknownSpan">): string {
  return t("Changes from {from} to {to}, which were lost.", {
    from: datedTime(from),
    to: datedTime(to),
  });
}
