// The screen Changes: the whole history, with its filters. Its heading repeats the filters.

import { joined, prefixed, useSubjects, useUsers } from "../../components/choices";
import { ExportButton } from "../../components/ExportButton";
import { TimeFilter } from "../../components/filters";
import { useNow, useSettled } from "../../components/hooks";
import { current } from "../../components/states";
import { t } from "../../i18n/texts";
import { useAddress } from "../../shell/address";
import { auditExport, type AuditFilter } from "./auditExport";
import { Days, useCommands } from "./AuditList";
import { PickerChip, SelectChip } from "./chips";
import { KINDS, useFilterWords } from "./filterWords";
import { HistoryHeading } from "./HistoryHeading";
import { HistorySearch } from "./HistorySearch";
import { usePastObjects } from "./PastObjectFilter";
import { namedSpan, OWN_SPAN, spanBetween, spanOptions } from "./span";

const USUAL_SPAN = "7d";
const ALL_TIME = "all";
const OBJECT = "object=";

function useSubjectsAndObjects(text: string) {
  return joined(useSubjects(text), prefixed(OBJECT, usePastObjects(text)));
}

/** The screen opens with the last days. A link with filters but without a period is about the whole history. */
function useHistoryAddress() {
  const [parameters, setAddress] = useAddress();
  const { actor, subject, object, type, from, to, q } = parameters;
  const unnamed = Object.keys(parameters).length === 0 ? USUAL_SPAN : ALL_TIME;
  const during = from || to ? OWN_SPAN : (parameters.during ?? unnamed);
  const now = useNow(60_000);
  const span = during === OWN_SPAN ? spanBetween(from, to) : namedSpan(during, now);
  return {
    during,
    span,
    spans: spanOptions(now),
    filter: { actor, subject, object, type, q, from: span?.from, to: span?.to },
    change: (changes: AuditFilter) => setAddress({ during, ...changes }),
    setSpan: (during = ALL_TIME) => setAddress({ during, from: undefined, to: undefined }),
  };
}

function Chips() {
  const { during, span, spans, filter, change, setSpan } = useHistoryAddress();
  const { names } = useFilterWords(filter);
  const setAbout = (id: string | undefined) => {
    if (!id) change({ subject: undefined, object: undefined });
    else change(id.startsWith(OBJECT) ? { object: id.slice(OBJECT.length) } : { subject: id });
  };
  return (
    <div className="history-chips">
      <SelectChip label={t("Period")} name={span?.name} value={span && during} options={spans} onChange={setSpan} />
      <PickerChip
        label={t("Made by")}
        name={names.actor}
        useChoices={useUsers}
        onChange={(actor) => change({ actor })}
      />
      <PickerChip label={t("About")} name={names.about} useChoices={useSubjectsAndObjects} onChange={setAbout} />
      <SelectChip
        label={t("Kind")}
        name={names.kind}
        value={filter.type}
        options={KINDS}
        onChange={(type) => change({ type })}
      />
    </div>
  );
}

function countText(count: number, hasMore: boolean): string {
  if (hasMore && count === 0) return t("Changes");
  if (hasMore) return t("At least {count} change|At least {count} changes", { count });
  return count === 0 ? t("No changes") : t("{count} change|{count} changes", { count });
}

export function Audit() {
  const { during, span, filter, change, setSpan } = useHistoryAddress();
  const { query, selected, inheritance } = useCommands({ ...filter, q: useSettled(filter.q, 120) });
  const { phrases } = useFilterWords(selected);
  const count = query.isPlaceholderData ? undefined : current(query)?.pages.flatMap((page) => page.items).length;
  const changes = count === undefined ? t("Changes") : countText(count, query.hasNextPage);
  return (
    <>
      <HistoryHeading title={[changes, ...phrases, span?.phrase].filter(Boolean).join(" ")} />
      <div className="history-filters" role="search">
        <HistorySearch value={filter.q} onChange={change} />
        <Chips />
        <ExportButton read={() => auditExport(selected, phrases)} />
      </div>
      {during === OWN_SPAN && (
        <div className="filters">
          <TimeFilter label={t("Since")} value={filter.from} onChange={(from) => change({ from })} />
          <TimeFilter label={t("Until")} value={filter.to} onChange={(to) => change({ to })} />
        </div>
      )}
      {inheritance && <div className="audit-tools">{inheritance}</div>}
      <Days query={query} filter={selected}>
        {span && (
          <button className="text-button" onClick={() => setSpan()}>
            {t("Search the whole history")}
          </button>
        )}
      </Days>
    </>
  );
}
