// A change that overrules a deny: the warning that comes first, and the confirmation that the history keeps.

import { useState } from "react";
import type { Schema, ScopeRef } from "../api/types";
import { onScope, subjectName } from "../components/names";
import { Note } from "../components/states";
import { list } from "../i18n/format";
import { t } from "../i18n/texts";

export type Overruled = Pick<Schema<"OverruledDenies">, "count" | "denies">;

/** For a request of which only the fact is known. */
export const SOME_DENY: Overruled = { count: 1, denies: [] };

/** It is not translated, so that auditors can search for it. It has no names, because a reason can't be erased. */
const CONFIRMATION = "Confirmed that this overrules a deny.";

interface NoteProps {
  overruled: Overruled;
  /** Where the denies lie. The note names these places if the caller may not read the denies themselves. */
  places?: ScopeRef[];
}

export function OverruledNote({ overruled: { count, denies }, places = [] }: NoteProps) {
  const sentences = denies.map((deny) =>
    t("This overrules the deny for {subject} {scope}.", {
      subject: subjectName(deny.subject),
      scope: onScope(deny.scope),
    }),
  );
  const isUnread = denies.length === 0;
  if (isUnread) sentences.push(t("This overrules a deny.|This overrules {count} denies.", { count }));
  else if (count > denies.length) sentences.push(t("In all, it overrules {count} denies.", { count }));
  const where = [...new Set(places.map(onScope))];
  if (isUnread && where.length > 0) sentences.push(t("The access is denied {where}.", { where: list(where) }));
  return (
    <Note icon="warn">
      <strong className="marked">{sentences.join(" ")}</strong>{" "}
      {isUnread && t("You can't read why. Ask an administrator, or the owner of the place where it is denied.")}
    </Note>
  );
}

/** A confirmation holds only for the denies that were shown when it was given. */
export function useOverruling(overruled: Overruled | undefined) {
  const [confirmed, setConfirmed] = useState<string>();
  const shown = overruled && JSON.stringify([overruled.count, overruled.denies.map((deny) => deny.id)]);
  return {
    isUnconfirmed: shown !== undefined && confirmed !== shown,
    /** Returns the reason for the history. */
    recorded: (reason = "") => (overruled ? `${CONFIRMATION} ${reason}` : reason),
    box: overruled && (
      <label className="tick">
        <input
          type="checkbox"
          checked={confirmed === shown}
          onChange={(event) => setConfirmed(event.target.checked ? shown : undefined)}
        />
        {t("Overrule the deny. The history will say that I did.")}
      </label>
    ),
  };
}
