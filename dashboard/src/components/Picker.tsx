// A combobox: type to search, Enter to choose. The server searches, so an empty list means that nothing matches.

import { useState } from "react";
import { Button, ComboBox, Input, Label, ListBox, ListBoxItem, Popover, Text } from "react-aria-components";
import { t } from "../i18n/texts";
import { useSettled } from "./hooks";
import { Icon } from "./Icon";
import { errorMessage } from "./states";

export interface Choice {
  id: string;
  name: string;
  hint?: string;
  /** What the field shows once it is chosen, if the name alone is ambiguous. */
  fullName?: string;
}

export interface Choices {
  choices: Choice[];
  isLoading?: boolean;
  error?: unknown;
  /** Says that more match than are listed. */
  cut?: string;
}

export interface PickerProps {
  label: string;
  /** A hook that returns the choices for the typed text. */
  useChoices: (text: string) => Choices;
  value: Choice | undefined;
  onChange: (choice: Choice | undefined) => void;
  placeholder?: string;
  /** For a word of a sentence: only screen readers get the label. */
  inline?: boolean;
  describedBy?: string;
  autoFocus?: boolean;
}

export function Picker({
  label,
  useChoices,
  value,
  onChange,
  placeholder,
  inline,
  describedBy,
  autoFocus,
}: PickerProps) {
  const [typed, setTyped] = useState<string>();
  // The list closes only if key and text change together, and the name of a value may come later than its id.
  const [chosen, setChosen] = useState<Choice>();
  const shown = value && chosen?.id === value.id ? chosen : value;
  const text = typed?.trim() ?? "";
  const search = useSettled(text, 80);
  const { choices, isLoading, error, cut } = useChoices(search);
  const isSearching = isLoading === true || search !== text;
  return (
    <ComboBox
      className={inline ? "picker picker--inline" : "picker"}
      aria-describedby={describedBy}
      items={choices}
      value={(value ?? chosen)?.id ?? null}
      inputValue={typed ?? shown?.fullName ?? shown?.name ?? ""}
      allowsEmptyCollection
      onInputChange={setTyped}
      onChange={(id) => {
        const choice = choices.find((it) => it.id === id);
        if (choice ?? typed === "") onChange(choice);
        if (choice) setChosen(choice);
        setTyped(undefined);
      }}
      onBlur={() => {
        if (typed === "") onChange(undefined);
        if (!value || typed === "") setChosen(undefined);
        setTyped(undefined);
      }}
    >
      <Label className={inline ? "vh" : "label"}>{label}</Label>
      <div>
        <Input
          className="in"
          autoFocus={autoFocus}
          title={shown?.fullName}
          placeholder={placeholder}
          onFocus={(event) => event.target.select()}
        />
        <Button aria-label={t("Show choices")}>
          <Icon name="down" />
        </Button>
      </div>
      <Popover className="popover" placement="bottom start" offset={4}>
        {cut && <p className="popover-cut small">{cut}</p>}
        <ListBox<Choice>
          // While the search runs, the list still has the choices for the earlier text.
          render={(attributes) => <div {...attributes} aria-busy={isSearching} />}
          renderEmptyState={() =>
            error
              ? errorMessage(error)
              : isSearching
                ? t("Searching…")
                : text
                  ? t("Nothing matches.")
                  : t("Type a name.")
          }
        >
          {(choice) => (
            <ListBoxItem textValue={choice.fullName ?? choice.name}>
              <Text slot="label">{choice.name}</Text>
              {choice.hint && <Text slot="description">{choice.hint}</Text>}
            </ListBoxItem>
          )}
        </ListBox>
      </Popover>
    </ComboBox>
  );
}
