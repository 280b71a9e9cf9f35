// A command of the history in one sentence, however many events it has.

import type { AuditEntry, Schema } from "../api/types";
import { duration } from "../i18n/format";
import { rich, t } from "../i18n/texts";
import { Author, Sentence, textOf } from "./auditEntries";
import { UserLink } from "./names";

export type AuditCommand = Schema<"AuditCommand">;

export const isExpiry = ({ type }: AuditEntry) => type === "grant.expired" || type === "escalation.expired";

/** Returns the author's own words. The steps of requests and reviews have them in their events. */
export function reasonOf({ main }: AuditCommand): string {
  const ofCommand = (main.undoes ?? main.set) ? main.given_reason : main.reason;
  return [...new Set([textOf(main, "reason"), textOf(main, "note"), ofCommand])].filter(Boolean).join(" · ");
}

/** Says for how long the command gave access, if it issued one grant that ends. */
function lengthOf({ matched }: AuditCommand): string | undefined {
  const [grant, ...others] = matched.filter((entry) => entry.type === "grant.issued");
  const end = grant && textOf(grant, "expires_at");
  if (!end || others.length > 0) return undefined;
  const seconds = (Date.parse(end) - Date.parse(textOf(grant, "not_before") ?? grant.recorded_at)) / 1_000;
  // The end was chosen a moment before the command was recorded.
  return t("for {duration}", { duration: duration(Math.round(seconds / 60) * 60 || seconds) });
}

export function CommandSentence({ command, describe }: { command: AuditCommand; describe: (key: string) => string }) {
  const { action, main, changes } = command;
  const actor = <Author entry={main} />;
  const change = <Sentence entry={main} describe={describe} />;
  const length = lengthOf(command);
  switch (action) {
    case "offboarding":
      return rich("{actor} offboarded {user}", { actor, user: main.user && <UserLink user={main.user} /> });
    case "set":
      return rich("{actor} applied the plan of {set}", { actor, set: <span className="name">{main.set}</span> });
    case "undo":
      return changes > 1
        ? rich("{actor} undid {count} changes", { actor, count: changes })
        : rich("{change}, which undid an earlier change", { change });
    case "for_users":
      return <Sentence entry={main} describe={describe} otherUsers={changes - 1} />;
    case "several":
      if (command.given?.length)
        return (
          <>
            {change}
            {command.given.map((entry) => (
              <span key={entry.offset}>
                ; <Sentence entry={entry} describe={describe} />
              </span>
            ))}
            {changes - 1 > command.given.length && "; …"}
          </>
        );
      if (main.type === "grant.expired") return t("{count} grants expired", { count: changes });
      if (main.type === "escalation.expired") return t("{count} temporary roles ended", { count: changes });
      return rich("{change}, with {count} more change|{change}, with {count} more changes", {
        change,
        count: changes - 1,
      });
    default:
      return (
        <>
          {change}
          {length && `, ${length}`}
        </>
      );
  }
}
