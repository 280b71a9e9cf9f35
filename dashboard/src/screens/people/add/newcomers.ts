// The people of the dialog: what was typed or pasted becomes one row for each person.

import { useState } from "react";
import { useRead } from "../../../api/queries";
import { post } from "../../../api/requests";
import type { Schema } from "../../../api/types";
import { suggestSlug } from "../../../components/form";
import { useSettled } from "../../../components/hooks";
import { current } from "../../../components/states";
import { t } from "../../../i18n/texts";

export interface Newcomer extends Omit<Schema<"ListedPerson">, "fault"> {
  /** Why the person is left out. Correcting the row removes it. */
  fault?: string;
}

const FAULTS: Record<Schema<"ListedPersonFault">, string | undefined> = {
  unclear_columns: t("The columns are not clear. Add a first line such as: name, email"),
  unknown_status: t("The status is not clear. Write “active” or “suspended”."),
  disabled: t("This account is disabled, and is not invited."),
  not_a_person: t("This is not a person."),
  invalid_address: t("This is not an e-mail address."),
  repeated: t("The list has this address or username twice."),
  // A person without an address gets a link, and a username can be typed into the row.
  no_address: undefined,
  no_username: undefined,
};

export const usernameOf = ({ username, display_name }: Newcomer) => username ?? suggestSlug(display_name ?? "");

export const nameOf = (it: Newcomer) => it.display_name ?? it.username ?? t("Line {number}", { number: it.line });

export function faultOf(newcomer: Newcomer): string | undefined {
  return newcomer.fault ?? (usernameOf(newcomer) ? undefined : t("Type a username in Latin letters."));
}

/** Returns the rows that the user has kept, followed by those of the text that is still in the field. */
export function useNewcomers(text: string, clearText: () => void) {
  const [kept, setKept] = useState<Newcomer[]>([]);
  const settled = useSettled(text, 200);
  const isBlank = text.trim() === "";
  const query = useRead(!isBlank && settled.trim() !== "" && post("/invitation-draft", { body: { text: settled } }), {
    keepPrevious: true,
  });
  const draft = isBlank ? undefined : current(query);
  const typed = (draft?.people ?? []).map((person) => ({ ...person, fault: person.fault && FAULTS[person.fault] }));
  const rows = [...kept, ...typed];
  // The rows of an earlier text stay on the screen for a moment, and must not be added.
  const isCurrent = isBlank || (settled === text && !query.isPlaceholderData && !query.isLoading);
  return {
    rows,
    draft,
    isCurrent,
    error: isBlank ? undefined : query.error,
    /** Replaces all rows, and empties the field. */
    keep(all: Newcomer[]) {
      setKept(all);
      clearText();
    },
  };
}
