// The buttons of a module: those that act at once, and those that ask first.

import type { Receipt } from "../../api/client";
import { refresh } from "../../api/queries";
import type { Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { notice } from "../../changes/feedback";
import { useSave } from "../../changes/save";
import type { Values } from "../../components/form";
import { ErrorText, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { memberOf } from "./answers";
import { say, type Scope } from "./description";
import { bodyOf, hasChanged, initialValues, ModuleFields, permitted, requiredNames } from "./fields";

export type Action = Schema<"ScreenAction">;

/** The notice gets no response, because it would read a module's members as those of Charter. */
export function announce(message: string, subject: string | undefined, receipt: Receipt<unknown>) {
  const isOpen = !!memberOf(receipt.response, "job");
  notice.set({
    message: isOpen ? t("The job is not finished yet.") : message,
    subject,
    receipt: { ...receipt, response: undefined },
  });
}

/** Replaces the notice of a dialog, before that is drawn. */
export function announceAgain() {
  const last = notice.get();
  if (last) announce(last.message, last.subject, last.receipt);
}

interface DialogProps {
  scope: Scope;
  action: Action;
  row?: string;
  /** For a form: its heading, and the values that the module has now. */
  form?: { title: string; stored: unknown };
}

export function ActionWithDialog({ scope, action, row, form }: DialogProps) {
  const label = say(action.label);
  const method = action.method ?? "POST";
  const fields = permitted(scope, action.fields);
  const initial = initialValues(fields, form?.stored);
  const request = (values: Values) => {
    const bare = scope.request(method, action.path, { row });
    if (!form) return fields.length > 0 ? { ...bare, body: bodyOf(fields, values) } : bare;
    // What another user has changed meanwhile stays, unless the route takes only the whole.
    const changed = fields.filter((field) => hasChanged(field, initial, values));
    return changed.length > 0
      ? { ...bare, body: bodyOf(method === "PATCH" ? changed : fields, values, null) }
      : undefined;
  };
  return (
    <Change<unknown, string>
      label={label}
      of={row ?? form?.title}
      title={`${form?.title ?? label}: ${row ?? scope.name}`}
      submit={form ? t("Save") : label}
      subject={row ?? scope.name}
      about={action.confirm && say(action.confirm)}
      done={say(action.done)}
      preview="none"
      withoutReason
      confirmName={action.irreversible ? scope.name : undefined}
      required={requiredNames(fields)}
      initial={initial}
      fields={fields.length > 0 ? <ModuleFields scope={scope} fields={fields} /> : undefined}
      request={request}
      onDone={announceAgain}
    />
  );
}

/** Says why something that the caller may do is not offered in this state. */
export function Otherwise({ scope, of }: { scope: Scope; of: Pick<Action, "needs" | "states" | "otherwise">[] }) {
  const waiting = of.filter((it) => scope.may(it.needs) && !scope.isIn(it.states));
  const texts = new Set(waiting.flatMap((it) => (it.otherwise ? say(it.otherwise) : [])));
  return texts.size > 0 && <p className="hint">{[...texts].join(" ")}</p>;
}

/** Returns a function that draws buttons, and their refusal. That outlasts a button which a new state removes. */
export function useActions(scope: Scope) {
  const save = useSave<unknown>();
  const button = (action: Action, index: number, row?: string) => {
    if (!scope.may(action.needs) || !scope.isIn(action.states)) return null;
    if (action.confirm ?? permitted(scope, action.fields).length > 0)
      return <ActionWithDialog key={index} scope={scope} action={action} row={row} />;
    const label = say(action.label);
    const request = scope.request(action.method ?? "POST", action.path, { row });
    const onSuccess = (receipt: Receipt<unknown>) => {
      announce(say(action.done), row ?? scope.name, receipt);
      void refresh();
    };
    return (
      <button
        key={index}
        className="btn"
        aria-label={row && `${label}: ${row}`}
        aria-busy={save.isPending}
        onClick={() => save.isPending || save.mutate({ request }, { onSuccess })}
      >
        {label}
      </button>
    );
  };
  return {
    buttons: (actions: Action[] = [], row?: string) => actions.map((action, index) => button(action, index, row)),
    outcome: save.error ? (
      <Note icon="warn" alert>
        <ErrorText error={save.error} />
      </Note>
    ) : (
      save.isPending && <progress aria-label={t("Running")} />
    ),
  };
}
