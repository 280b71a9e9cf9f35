// Pickers as fields of a form. They are apart from the other fields, because the first page needs no picker.

import { useEffect, useEffectEvent, useState } from "react";
import { t } from "../i18n/texts";
import { type FieldProps, useField } from "./form";
import { type Choice, Picker, type PickerProps } from "./Picker";

interface Props extends FieldProps, Pick<PickerProps, "useChoices"> {
  /** For a dialog that reads more about the choice. */
  onChoose?: (id: string | undefined) => void;
}

export function PickerField({ useChoices, onChoose, ...props }: Props) {
  const { wrap, text, describedBy, set } = useField(props);
  const [choice, setChoice] = useState<Choice>();
  // A picker that leaves its form takes its value along.
  const clear = useEffectEvent(() => set(""));
  useEffect(() => () => clear(), []);
  const choose = (chosen: Choice | undefined) => {
    setChoice(chosen);
    set(chosen?.id ?? "");
    onChoose?.(chosen?.id);
  };
  return wrap(
    <Picker label={text} useChoices={useChoices} value={choice} onChange={choose} describedBy={describedBy} />,
    false,
  );
}

/** Collects several choices. Its value has their ids, one a line. */
export function ManyPickerField({ useChoices, ...props }: FieldProps & Pick<PickerProps, "useChoices">) {
  const { wrap, text, describedBy, set } = useField(props);
  const [chosen, setChosen] = useState<Choice[]>([]);
  const change = (choices: Choice[]) => {
    setChosen(choices);
    set(choices.map((choice) => choice.id).join("\n"));
  };
  const without = (choice: Choice) => chosen.filter((other) => other.id !== choice.id);
  return wrap(
    <>
      <Picker
        label={text}
        useChoices={useChoices}
        value={undefined}
        onChange={(choice) => choice && change([...without(choice), choice])}
        describedBy={describedBy}
      />
      <ul className="chosen">
        {chosen.map((choice) => (
          <li key={choice.id}>
            {choice.name} <span className="small">{choice.hint}</span>
            <button
              type="button"
              className="btn btn--bare"
              aria-label={`${t("Remove")}: ${choice.name}`}
              onClick={() => change(without(choice))}
            >
              {t("Remove")}
            </button>
          </li>
        ))}
      </ul>
    </>,
    false,
  );
}
