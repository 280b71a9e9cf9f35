// The fields that a module asks for, and the body that their values become.

import { useRead } from "../../api/queries";
import type { Schema } from "../../api/types";
import { CheckField, Field, SelectField, type Values } from "../../components/form";
import { errorMessage } from "../../components/states";
import { t } from "../../i18n/texts";
import { memberOf, rowsOf, textOf } from "./answers";
import { say, type Scope } from "./description";
import { unexpectedAnswer } from "./frame";
import { yesOrNo } from "./values";

export type FieldOfModule = Schema<"ScreenField">;

/** The prefix keeps a module's names apart from those of the dialog. */
const nameInForm = (field: FieldOfModule) => `field.${field.name}`;

const isTick = (field: FieldOfModule) => field.kind === "switch" && !field.unset;

export const permitted = (scope: Scope, fields: FieldOfModule[] = []) => fields.filter((it) => scope.may(it.needs));

export const requiredNames = (fields: FieldOfModule[]) => fields.filter((it) => it.required).map(nameInForm);

/** Returns what the form begins with, for the values that the module has now. */
export function initialValues(fields: FieldOfModule[], stored: unknown): Values {
  const typed = (field: FieldOfModule) => {
    const value = memberOf(stored, field.name);
    if (field.kind !== "switch") return textOf(stored, field.name).trim();
    return value === true ? "yes" : value === false && field.unset ? "no" : "";
  };
  return Object.fromEntries(fields.map((field) => [nameInForm(field), typed(field)]));
}

export const hasChanged = (field: FieldOfModule, initial: Values, values: Values) =>
  (values[nameInForm(field)] ?? "") !== initial[nameInForm(field)];

/** `empty` is sent for a field without a value. */
export function bodyOf(fields: FieldOfModule[], values: Values, empty?: null) {
  const sent = (field: FieldOfModule) => {
    const typed = values[nameInForm(field)];
    if (typed === undefined) return isTick(field) ? false : empty;
    return field.kind === "switch" ? typed === "yes" : field.kind === "number" ? Number(typed) : typed;
  };
  return Object.fromEntries(fields.map((field) => [field.name, sent(field)]));
}

/** Returns the value of a field in words. */
export function valueInWords(field: FieldOfModule, stored: unknown): string {
  const value = memberOf(stored, field.name);
  const text = textOf(stored, field.name);
  if (typeof value === "boolean" || isTick(field)) return yesOrNo(value === true);
  if (!text) return field.unset ? say(field.unset) : t("Not set");
  const choice = field.choices?.find((it) => it.value === text);
  return choice ? say(choice.label) : text;
}

function ModuleField({ scope, field }: { scope: Scope; field: FieldOfModule }) {
  const listed = useRead(!!field.choices_path && scope.request("GET", field.choices_path));
  const props = { name: nameInForm(field), label: say(field.label), hint: field.hint && say(field.hint) };
  const unset = field.unset ? say(field.unset) : undefined;
  const max = field.max ?? undefined;
  if (isTick(field)) return <CheckField {...props} />;
  if (field.kind === "switch")
    return <SelectField {...props} options={{ "": unset ?? "", yes: yesOrNo(true), no: yesOrNo(false) }} />;
  if (field.kind === "number")
    return <Field {...props} type="number" placeholder={unset} min={field.min ?? undefined} max={max} />;
  if (field.kind !== "choice") return <Field {...props} placeholder={unset} maxLength={max} />;

  const rows = rowsOf(listed.data);
  const failure = listed.error ?? (listed.isSuccess && !rows ? unexpectedAnswer() : undefined);
  const options = [
    ["", unset ?? (field.required ? t("Choose") : t("Not set"))] as const,
    ...(field.choices ?? []).map((it) => [it.value, say(it.label)] as const),
    ...(rows ?? []).map((row) => [textOf(row, "name"), textOf(row, "name")] as const),
  ];
  return (
    <div aria-busy={listed.isLoading}>
      <SelectField
        {...props}
        hint={failure ? errorMessage(failure) : props.hint}
        options={Object.fromEntries(options)}
      />
    </div>
  );
}

export function ModuleFields({ scope, fields }: { scope: Scope; fields: FieldOfModule[] }) {
  return fields.map((field) => <ModuleField key={field.name} scope={scope} field={field} />);
}
