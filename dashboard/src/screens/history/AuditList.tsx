// A part of the history, as a list of commands for each day.

import { type ReactNode, useState } from "react";
import { usePages } from "../../api/queries";
import { get } from "../../api/requests";
import { usePermissions } from "../../components/catalog";
import type { AuditCommand } from "../../components/commands";
import { ExportButton } from "../../components/ExportButton";
import { runs } from "../../components/grouped";
import { useNow } from "../../components/hooks";
import { Loaded, More } from "../../components/states";
import { formatter, TIME_ZONE } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { auditExport, type AuditFilter } from "./auditExport";
import { ChangeRow } from "./ChangeRow";
import { useFilterWords } from "./filterWords";

const dayName = formatter({ weekday: "long" });
const date = formatter({ day: "numeric", month: "long" });
const dayOf = (command: AuditCommand) => date(command.main.recorded_at);

/** Reads the commands. For an object, `inheritance` is the control that adds the changes which reached it. */
export function useCommands(filter: AuditFilter, limit = 50) {
  const moment = useMoment();
  const mayInherit = useCaller().can("core.audit.read") && !!filter.object;
  const [isInherited, setInherited] = useState(true);
  const selected: AuditFilter = {
    ...filter,
    to: filter.to ?? moment,
    inherited: mayInherit && isInherited ? "true" : undefined,
  };
  const query = usePages((cursor) => get("/audit/commands", { query: { ...selected, cursor, limit } }), {
    keepPrevious: true,
  });
  const inheritance = mayInherit && (
    <label className="tick">
      <input type="checkbox" checked={isInherited} onChange={(event) => setInherited(event.target.checked)} />
      {t("With the changes on its folders, groups and roles that reached it")}
    </label>
  );
  return { query, selected, inheritance };
}

function DayHeading({ time }: { time: string }) {
  const now = useNow(60_000);
  const yesterday = new Date(now).setDate(new Date(now).getDate() - 1);
  const recent = { [date(now)]: t("Today"), [date(yesterday)]: t("Yesterday") }[date(time)];
  return (
    <h2>
      {recent ?? dayName(time)} <span>{recent ? `${dayName(time)}, ${date(time)}` : date(time)}</span>
    </h2>
  );
}

interface ListProps {
  filter: AuditFilter;
  keep?: (command: AuditCommand) => boolean;
}

interface DaysProps extends ListProps {
  query: ReturnType<typeof useCommands>["query"];
  /** What follows the sentence at the end of the list. */
  children?: ReactNode;
}

function endText(isEmpty: boolean, { from, to }: AuditFilter): string {
  const hasPeriod = from !== undefined || to !== undefined;
  if (isEmpty)
    return hasPeriod ? t("No change in this period matches.") : t("No change matches. The whole history was searched.");
  return `${hasPeriod ? t("That is all in this period.") : t("That is all.")} ${t("The time zone is {zone}.", { zone: TIME_ZONE })}`;
}

export function Days({ query, filter, keep = () => true, children }: DaysProps) {
  const { describe } = usePermissions();
  const isOneCommand = filter.from !== undefined && filter.from === filter.to;
  return (
    <Loaded query={query}>
      {({ pages }) => {
        const commands = pages.flatMap((page) => page.items).filter(keep);
        // After a correction of the clock, a day can appear twice.
        const days = runs(commands, (command, [first]) => dayOf(command) === dayOf(first));
        return (
          <div aria-busy={query.isPlaceholderData}>
            {days.map((day, index) => (
              <section className="history-day" key={index}>
                <DayHeading time={day[0].main.recorded_at} />
                <ol>
                  {day.map((command) => (
                    <ChangeRow
                      key={command.first}
                      command={command}
                      describe={describe}
                      object={filter.object}
                      startsOpen={isOneCommand}
                    />
                  ))}
                </ol>
              </section>
            ))}
            <More query={query} />
            {!query.hasNextPage && !query.isPlaceholderData && (
              <p className="history-end">
                {endText(commands.length === 0, filter)} {children}
              </p>
            )}
          </div>
        );
      }}
    </Loaded>
  );
}

/** The history as a part of another page. `keep` may leave out most commands, so its pages are larger. */
export function AuditList({ filter, keep }: ListProps) {
  const mayReadAll = useCaller().can("core.audit.read");
  const { query, selected, inheritance } = useCommands(filter, keep && 500);
  const { phrases } = useFilterWords(filter);
  return (
    <>
      <div className="audit-tools">
        {inheritance}
        {!mayReadAll && <p className="hint">{t("You may not see the changes on its folders, groups and roles.")}</p>}
        {!keep && <ExportButton read={() => auditExport(selected, phrases)} />}
      </div>
      <Days query={query} filter={selected} keep={keep} />
    </>
  );
}
