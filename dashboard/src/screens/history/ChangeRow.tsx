// One command of the history: its sentence, and folded beneath it who lost and gained, its events and its buttons.

import { type MouseEvent, useId, useState } from "react";
import { usePages } from "../../api/queries";
import { get } from "../../api/requests";
import type { AuditEntry } from "../../api/types";
import { isUndoneHere, Undo, undoRequest } from "../../changes/NoticeBar";
import { Sentence, Values } from "../../components/auditEntries";
import { type AuditCommand, CommandSentence, isExpiry, reasonOf } from "../../components/commands";
import { Icon, Mark } from "../../components/Icon";
import { Loaded, More } from "../../components/states";
import { clockTime, exactTime, fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { address, Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { Effects } from "./Effects";
import { Prove } from "./Prove";

interface Props {
  command: AuditCommand;
  describe: (key: string) => string;
  /** The object that the list is about. A user who reads only its history has to name it in each request. */
  object?: string;
}

function Events({ command, describe, object }: Props) {
  const mayReadAll = useCaller().can("core.audit.read");
  const range = { from: String(command.first), to: String(command.last), object: mayReadAll ? undefined : object };
  const query = usePages((cursor) => get("/audit", { query: { ...range, cursor } }));
  const line = (entry: AuditEntry) => (
    <li key={entry.offset}>
      <code>{entry.offset}</code>
      <p>
        <Sentence entry={entry} describe={describe} />
        <small>
          <Values entry={entry} />
        </small>
      </p>
      <code>{entry.type}</code>
      <span>{mayReadAll && command.event_count > 1 && <Prove isBare offset={entry.offset} />}</span>
    </li>
  );
  // The pages begin with the newest event, so further events are added at the top.
  return (
    <>
      <More query={query} />
      <Loaded query={query}>
        {({ pages }) => (
          <ol>
            {pages
              .flatMap((page) => page.items)
              .toReversed()
              .map(line)}
          </ol>
        )}
      </Loaded>
    </>
  );
}

function whyNotUndoable({ undone_by, main }: AuditCommand): string {
  if (undone_by) return t("It was undone on {time}.", { time: fullTime(undone_by.at) });
  return isExpiry(main) ? t("An expiry can't be undone.") : t("You can't undo this change here.");
}

function Actions({ command, describe }: Props) {
  const { first, main, undoable } = command;
  const of = t("event {offset}", { offset: String(main.offset) });
  return (
    <div className="actions">
      {undoable && isUndoneHere(main) ? (
        <Undo
          of={of}
          request={undoRequest(main.offset)}
          about={<CommandSentence command={command} describe={describe} />}
        />
      ) : (
        <span className="small">{whyNotUndoable(command)}</span>
      )}
      {first > 1 && (
        <Link className="btn" aria-label={`${t("Before")}: ${of}`} to={address("/objects", { at: String(first - 1) })}>
          {t("Before")}
        </Link>
      )}
      <Prove offset={main.offset} />
    </div>
  );
}

function Details(props: Props) {
  const { first, event_count: count, complete } = props.command;
  const mayReadAll = useCaller().can("core.audit.read");
  const [showsEvents, setShowsEvents] = useState(!mayReadAll);
  return (
    <div className="change-more">
      {mayReadAll && first > 1 && <Effects command={props.command} />}
      <details
        className="change-events"
        open={showsEvents}
        onToggle={(event) => setShowsEvents(event.currentTarget.open)}
      >
        <summary>
          <Icon name="down" />
          {complete
            ? t("The event, as recorded|The {count} events, as recorded", { count })
            : t("The events that you may see")}
        </summary>
        {showsEvents && <Events {...props} />}
      </details>
      {mayReadAll && <Actions {...props} />}
    </div>
  );
}

/** Says why a command is in a filtered list, if its sentence does not. */
function Match({ command: { main, matched, more_matched }, describe }: Props) {
  const [first] = matched;
  if (!first || matched.some((entry) => entry.offset === main.offset)) return null;
  const count = matched.length - 1;
  const others = more_matched
    ? t("More events match.")
    : t("{count} more event matches.|{count} more events match.", { count });
  return (
    <small>
      <Sentence entry={first} describe={describe} />. {count > 0 && others}
    </small>
  );
}

export function ChangeRow({ startsOpen, ...props }: Props & { startsOpen: boolean }) {
  const { command, describe } = props;
  const time = command.main.recorded_at;
  const reason = reasonOf(command);
  const [isOpen, setOpen] = useState(startsOpen);
  const sentenceId = useId();
  // The whole line opens the row. The button's click arrives here too, so the keyboard needs nothing more.
  const toggle = ({ target }: MouseEvent) => {
    if (target instanceof Element && !target.closest("a")) setOpen(!isOpen);
  };
  return (
    <li className="change">
      <div className="change-line" onClick={toggle}>
        <time dateTime={time} title={exactTime(time)}>
          {clockTime(time)}
        </time>
        {isExpiry(command.main) ? <Icon name="clock" /> : <Mark name="own" />}
        <p className="change-sentence" id={sentenceId}>
          <CommandSentence command={command} describe={describe} />
          {command.undone_by && <span className="change-tag">{t("Undone")}</span>}
          <Match {...props} />
        </p>
        <p className="change-reason">{reason && <q>{reason}</q>}</p>
        <button className="fold" aria-expanded={isOpen} aria-describedby={sentenceId}>
          {t("{count} event|{count} events", { count: command.event_count })}
          <Icon name="down" />
        </button>
      </div>
      {isOpen && <Details {...props} />}
    </li>
  );
}
