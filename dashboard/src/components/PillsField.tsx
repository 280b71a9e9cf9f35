// One of a few short choices, side by side, so that choosing takes one click.

import { type FieldProps, useField } from "./form";

interface Props extends FieldProps {
  options: { id: string; name: string }[];
  /** The option that counts as chosen. */
  chosen: string | undefined;
}

export function PillsField({ options, chosen, ...props }: Props) {
  const { wrap, set, describedBy } = useField(props);
  return wrap(
    <fieldset className="pills" aria-describedby={describedBy}>
      <legend className="label">{props.label}</legend>
      {options.map(({ id, name }) => (
        <label key={id}>
          <input type="radio" name={props.name} checked={id === chosen} onChange={() => set(id)} />
          {name}
        </label>
      ))}
    </fieldset>,
    false,
  );
}
