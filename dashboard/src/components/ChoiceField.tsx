// One of a few choices, each with what it means.

import { t } from "../i18n/texts";
import { type FieldProps, useField } from "./form";

export interface Described {
  id: string;
  name: string;
  about: string;
  /** The names of all its permissions, which unfold while it is chosen. */
  permissions?: string[];
}

/** The most permissions that are named beside a role. */
export const NAMED_MAX = 4;

/** Names some permissions, and counts the others. */
export function permissionsText(names: string[]): string {
  const permissions = names.slice(0, NAMED_MAX).join(", ");
  const count = names.length - NAMED_MAX;
  return count > 0 ? t("{permissions}, and {count} more", { permissions, count }) : permissions;
}

/** Returns the choice of a value. Until the user has chosen, that is the first. */
export function chosenOf<Choice extends Described>(choices: Choice[], value: string | undefined): Choice | undefined {
  return choices.find((choice) => choice.id === value) ?? choices[0];
}

export function ChoiceField({ choices, ...props }: FieldProps & { choices: Described[] }) {
  const { wrap, value, set, describedBy } = useField(props);
  const chosen = chosenOf(choices, value);
  const all = chosen?.permissions ?? [];
  return wrap(
    <fieldset className="choices" aria-describedby={describedBy}>
      <legend className="label">{props.label}</legend>
      {choices.map((choice) => (
        <label key={choice.id}>
          <input type="radio" name={props.name} checked={choice === chosen} onChange={() => set(choice.id)} />
          <strong>{choice.name}</strong> <span>{choice.about}</span>
        </label>
      ))}
      {all.length > NAMED_MAX && (
        <details className="gaps small">
          <summary>{t("All {count} permissions of {name}", { count: all.length, name: chosen?.name ?? "" })}</summary>
          {all.join("; ")}
        </details>
      )}
    </fieldset>,
    false,
  );
}
