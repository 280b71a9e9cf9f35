// Says what the end of a deny gives. That depends on the other grants, so only the server knows it.

import { changeGrants } from "../../api/grants";
import { useRead } from "../../api/queries";
import { preview } from "../../api/requests";
import type { Grant } from "../../api/types";
import { exceptions, type Line, what, where, who } from "../../changes/summaryWords";
import { usePermissions } from "../../components/catalog";
import { t } from "../../i18n/texts";

const LINES_SHOWN = 2;
const NAMES_SHOWN = 3;

/** What the deny still takes away in its last moment comes back with its end. */
const isRegained = ({ kind, change, until }: Line, deny: Grant) =>
  kind === "access" && change === "gained" && (!until || Date.parse(until) >= Date.parse(deny.expires_at ?? ""));

export function AfterDeny({ deny, mayPreview }: { deny: Grant; mayPreview: boolean }) {
  const { describe } = usePermissions();
  const summary = useRead(mayPreview && preview(changeGrants([], [deny]).request)).data?.summary;
  const lines = summary?.lines.filter((line) => isRegained(line, deny)) ?? [];
  if (!summary || lines.length === 0) {
    return <small>{t("When a deny ends, other grants decide again, and may allow it.")}</small>;
  }
  const sentences = lines.slice(0, LINES_SHOWN).flatMap((line) => {
    const gain = t("The deny ends, and {who} may then: {what}, on {where}.", {
      who: who(line, NAMES_SHOWN),
      what: what(line, describe, NAMES_SHOWN),
      where: where(line, NAMES_SHOWN),
    });
    const except = exceptions(line, describe, NAMES_SHOWN);
    return except ? [gain, `${except}.`] : [gain];
  });
  const isWhole = summary.complete && summary.hidden_lines === 0 && !summary.next && lines.length <= LINES_SHOWN;
  return <small>{[...sentences, ...(isWhole ? [] : [t("There may be more.")])].join(" ")}</small>;
}
