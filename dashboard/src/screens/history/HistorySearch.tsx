// The search of the history. It searches for the typed text at once, and offers filters for the names that match.

import { useState } from "react";
import { ComboBox, Input, ListBox, ListBoxItem, Popover, Text } from "react-aria-components";
import { useSubjects, useUsers } from "../../components/choices";
import { useSettled } from "../../components/hooks";
import { Icon } from "../../components/Icon";
import type { Choice, Choices } from "../../components/Picker";
import { t } from "../../i18n/texts";
import type { AuditFilter } from "./auditExport";
import { usePastObjects } from "./PastObjectFilter";

const OFFERS_OF_A_KIND = 3;

interface Offer extends Choice {
  filter: AuditFilter;
}

function offersOf(member: "actor" | "subject" | "object", label: string, { choices }: Choices): Offer[] {
  return choices.slice(0, OFFERS_OF_A_KIND).map(({ id, name, hint }) => ({
    id: `${member}=${id}`,
    name: `${label} ${name}`,
    hint,
    filter: { [member]: id, q: undefined },
  }));
}

export function HistorySearch({ value = "", onChange }: { value?: string; onChange: (filter: AuditFilter) => void }) {
  // The address has the text without the spaces around it, which the field has to keep.
  const [typed, setTyped] = useState<string>();
  const search = useSettled(value, 120);
  const subjects = useSubjects(search);
  const users = useUsers(search);
  const objects = usePastObjects(search);
  const isSearching = search !== value || [subjects, users, objects].some((it) => it.isLoading);
  const offers: Offer[] = [
    { id: "text", name: t("“{text}” in any name or reason", { text: value }), filter: {} },
    ...offersOf("subject", t("About"), subjects),
    ...offersOf("actor", t("Made by"), users),
    ...offersOf("object", t("About"), objects),
  ];
  return (
    <ComboBox
      className="history-search"
      aria-label={t("Search names and reasons")}
      allowsCustomValue
      // The offers arrive a moment after a pasted text, and the list has to open without them.
      allowsEmptyCollection={value !== ""}
      items={value ? offers : []}
      value={null}
      inputValue={typed?.trim() === value ? typed : value}
      onInputChange={(text) => {
        setTyped(text);
        onChange({ q: text.trim() });
      }}
    >
      <Icon name="find" />
      <Input className="in" maxLength={128} placeholder={t("Search names and reasons")} />
      <Popover className="popover" placement="bottom start" offset={4}>
        <ListBox<Offer> render={(attributes) => <div {...attributes} aria-busy={isSearching} />}>
          {(offer) => (
            // An action closes the list although the text stays the same.
            <ListBoxItem textValue={offer.name} onAction={() => onChange(offer.filter)}>
              <Text slot="label">{offer.name}</Text>
              {offer.hint && <Text slot="description">{offer.hint}</Text>}
            </ListBoxItem>
          )}
        </ListBox>
      </Popover>
    </ComboBox>
  );
}
