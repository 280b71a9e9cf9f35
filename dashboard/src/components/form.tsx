// Forms: their values, and fields that show the server's refusal beside what it is about.

import { type ComponentProps, createContext, type ReactNode, useContext, useId, useState } from "react";
import { problemOf } from "../api/client";
import { t } from "../i18n/texts";
import { ErrorText, Note } from "./states";

/** The values of the fields that a form requires are there. Others are missing while they are empty. */
export type Values<Required extends string = never> = Record<Required, string> & Partial<Record<string, string>>;

export function useForm<Required extends string>(required: readonly Required[], initial: Values = {}) {
  const [typed, setTyped] = useState(initial);
  const filled = Object.entries(typed).flatMap(([name, text = ""]) => {
    // Spaces around a name come from pasting it. Those of a password belong to it.
    const value = /password|current|new/.test(name) ? text : text.trim();
    return value ? [[name, value] as const] : [];
  });
  const values: Values = Object.fromEntries(filled);
  return {
    typed,
    values,
    required: required as readonly string[],
    /** The values, once all required ones are there. */
    complete: required.every((name) => name in values) ? (values as Values<Required>) : undefined,
    set: (name: string, value: string) => setTyped((before) => ({ ...before, [name]: value })),
  };
}

type Form = Pick<ReturnType<typeof useForm>, "typed" | "required" | "set">;
const FormContext = createContext<(Form & { error: unknown }) | undefined>(undefined);

/** Gives fields their form. An error that is about none of them follows them. */
export function Fields({ form, error, children }: { form: Form; error: unknown; children: ReactNode }) {
  return (
    <FormContext value={{ ...form, error }}>
      <div className="fields">
        {children}
        {!!error && (
          <div className="form-error">
            <Note icon="warn" alert>
              <ErrorText error={error} />
            </Note>
          </div>
        )}
      </div>
    </FormContext>
  );
}

export interface FieldProps {
  /** The member of the request, so that a refusal finds its field. */
  name: string;
  label: string;
  hint?: ReactNode;
  /** For a field that is required whenever it is shown, although its form does not always show it. */
  isNeeded?: boolean;
}

export function useField({ name, label, hint, isNeeded = false }: FieldProps) {
  const form = useContext(FormContext);
  const id = useId();
  if (!form) throw new Error("a field is outside of a form");
  const isWrong = problemOf(form.error)?.field === name;
  const isRequired = isNeeded || form.required.includes(name);
  const describedBy = isWrong || hint ? `${id}-hint` : undefined;
  const text = isRequired ? label : t("{label} (optional)", { label });
  return {
    text,
    describedBy,
    value: form.typed[name] ?? "",
    set: (value: string) => form.set(name, value),
    control: { id, name, required: isRequired, "aria-invalid": isWrong, "aria-describedby": describedBy },
    wrap: (control: ReactNode, shownLabel: string | false = text) => (
      <div className={isWrong ? "field wrong" : "field"}>
        {shownLabel && (
          <label className="label" htmlFor={id}>
            {shownLabel}
          </label>
        )}
        {control}
        {describedBy && (
          <p className="hint" id={describedBy} role={isWrong ? "alert" : undefined}>
            {isWrong ? <ErrorText error={form.error} /> : hint}
          </p>
        )}
      </div>
    ),
  };
}

export function Field({ name, label, hint, isNeeded, ...input }: FieldProps & ComponentProps<"input">) {
  const { wrap, control, value, set } = useField({ name, label, hint, isNeeded });
  return wrap(
    <input
      className="in"
      autoComplete="off"
      {...control}
      {...input}
      value={value}
      onChange={(event) => set(event.target.value)}
    />,
  );
}

type TextProps = FieldProps & Pick<ComponentProps<"textarea">, "rows" | "autoFocus" | "placeholder">;

export function TextField({ rows = 3, autoFocus, placeholder, ...props }: TextProps) {
  const { wrap, control, value, set } = useField(props);
  return wrap(
    <textarea
      className="in"
      rows={rows}
      autoFocus={autoFocus}
      placeholder={placeholder}
      {...control}
      value={value}
      onChange={(event) => set(event.target.value)}
    />,
  );
}

export function SelectField({ options, ...props }: FieldProps & { options: Record<string, string> }) {
  const { wrap, control, value, set } = useField(props);
  return wrap(
    <select className="in" {...control} value={value} onChange={(event) => set(event.target.value)}>
      {Object.entries(options).map(([option, name]) => (
        <option key={option} value={option}>
          {name}
        </option>
      ))}
    </select>,
    props.label,
  );
}

export function CheckField(props: FieldProps) {
  const { wrap, control, value, set } = useField(props);
  return wrap(
    <label className="tick">
      <input
        type="checkbox"
        {...control}
        checked={value !== ""}
        onChange={(event) => set(event.target.checked ? "yes" : "")}
      />
      {props.label}
    </label>,
    false,
  );
}

/** Reads a text file into a field's value, also one that Windows saved as UTF-16. */
export function FileField({ accept, bytesMax, ...props }: FieldProps & { accept: string; bytesMax: number }) {
  const { wrap, control, set } = useField(props);
  const load = async (input: HTMLInputElement) => {
    const file = input.files?.[0];
    const isTooLarge = file !== undefined && file.size > bytesMax;
    input.setCustomValidity(isTooLarge ? t("The file has more than {count} bytes.", { count: bytesMax }) : "");
    const bytes = new Uint8Array(file && input.reportValidity() ? await file.arrayBuffer() : []);
    const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8";
    set(new TextDecoder(encoding).decode(bytes));
  };
  return wrap(<input type="file" accept={accept} {...control} onChange={(event) => void load(event.target)} />);
}

/** A search field for a parameter of the address. */
export function SearchBox({
  label,
  value = "",
  autoFocus,
  onChange,
}: {
  label: string;
  value?: string;
  autoFocus?: boolean;
  onChange: (text: string) => void;
}) {
  // The address follows a moment later, and must not move the caret.
  const [typed, setTyped] = useState<string>();
  return (
    <input
      className="in"
      type="search"
      maxLength={128}
      autoFocus={autoFocus}
      aria-label={label}
      placeholder={label}
      value={typed ?? value}
      onChange={(event) => {
        setTyped(event.target.value);
        onChange(event.target.value.trim());
      }}
      onBlur={() => setTyped(undefined)}
    />
  );
}

const LETTERS: Partial<Record<string, string>> = { ß: "ss", æ: "ae", œ: "oe", ø: "o", ł: "l", ı: "i", đ: "d" };

/** Suggests the slug for a name: `Game operator` becomes `game-operator`. For other scripts it suggests none. */
export function suggestSlug(name: string): string {
  const plain = name
    .toLowerCase()
    .normalize("NFKD")
    .replace(/\p{M}/gu, "")
    .replace(/./gu, (letter) => LETTERS[letter] ?? letter);
  return /(?![a-z])\p{L}/u.test(plain) ? "" : plain.replace(/[^a-z0-9]+/g, "-").replace(/^-|-$/g, "");
}

/** Returns the slug for a form in which the user typed none. */
export function slugOf(name: string): string {
  const slug = suggestSlug(name);
  if (!slug) throw new Error(t("Programs need a second name in Latin letters. Type one in the second field."));
  return slug;
}

/** The field for a slug. While it is empty, it shows the one that the name leads to. */
export function SlugField({ name = "" }: { name?: string }) {
  return (
    <Field
      name="slug"
      label={t("Short name")}
      placeholder={suggestSlug(name)}
      autoCapitalize="none"
      hint={t("For programs and the command line: lower-case letters, digits and hyphens.")}
    />
  );
}
