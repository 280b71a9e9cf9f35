// The one way in which a dialog changes something: fields, who gains and loses, a reason, and then a notice with undo.

import { type ReactNode, useEffect, useRef, useState } from "react";
import { problemOf, withProof } from "../api/client";
import { cache, refresh } from "../api/queries";
import type { ApiRequest } from "../api/requests";
import type { CharterObject } from "../api/types";
import { Field, Fields, useForm, type Values } from "../components/form";
import { t } from "../i18n/texts";
import { useMoment } from "../shell/address";
import { Consequences, hasConsequences, previewQuery, usePreview } from "./Consequences";
import { closeDialog, Dialog, type Secret, ShownOnce } from "./Dialog";
import { dialog, notice } from "./feedback";
import { useOverruling } from "./Overruling";
import { errorOf, useSave } from "./save";

export interface ChangeProps<Response, Required extends string> {
  title: string;
  /** The text of the button that saves. */
  submit: string | ((values: Values) => string);
  /** The notice afterwards. */
  done: string | ((response: Response) => string);
  /** What the notice names; by default the title, unless `done` is a function, whose sentence names it. */
  subject?: string;
  about?: ReactNode;
  required?: Required[];
  initial?: Values;
  fields?: ReactNode | ((values: Values) => ReactNode);
  /** It may throw if the values can't be read. While it returns nothing, the dialog can't be saved. */
  request: (values: Values<Required>) => ApiRequest<Response> | undefined;
  /** Messages that replace the server's, by the code of the refusal. */
  refusals?: Partial<Record<string, string>>;
  /** The texts after a refused preview, if the server makes a part of this request even when it refuses the whole. */
  ifRefused?: { submit: string; about: string };
  /** `none` is for what is no command or holds a password, `on-submit` for a preview that starts a program. */
  preview?: "live" | "on-submit" | "none";
  /** Whether the log's reason is left out, because there is no event or a field has the reason. */
  withoutReason?: boolean;
  isWide?: boolean;
  /** What follows the buttons. */
  footer?: ReactNode;
  /** The name that the user types to confirm what can't be undone. */
  confirmName?: string;
  /** The object that the change is about, for callers who only know its permissions. */
  object?: CharterObject;
  secret?: (response: Response) => Secret | undefined;
  inverse?: (response: Response) => ApiRequest | undefined;
  onDone?: (response: Response) => void;
}

export function attempt<Result>(build: () => Result): { result?: Result; error?: unknown } {
  try {
    return { result: build() };
  } catch (error) {
    return { error };
  }
}

export function ChangeDialog<Response, Required extends string = never>(props: ChangeProps<Response, Required>) {
  const { title, confirmName, preview = "live" } = props;
  const form = useForm<Required | "confirmation">(
    [...(props.required ?? []), ...(confirmName ? ["confirmation" as const] : [])],
    props.initial,
  );
  const isFilled = (props.required ?? []).every((name) => name in form.values);
  const { result: request, error: unreadable } = attempt(() =>
    isFilled ? props.request(form.values as Values<Required>) : undefined,
  );
  const save = useSave<Response>();
  const [secret, setSecret] = useState<Secret>();
  const previewed = usePreview(
    preview === "none" || save.isSuccess ? undefined : request,
    preview === "live" && !save.isPending,
  );
  const overruling = useOverruling(previewed.result?.summary.overruled);
  const isNameTyped = confirmName === undefined || form.values.confirmation === confirmName;
  const isReady = request !== undefined && isNameTyped && !overruling.isUnconfirmed;
  // The browser reports an empty field, but not a picker without a choice.
  const [wasSentUnfilled, setSentUnfilled] = useState(false);
  const isSubmitting = useRef(false);

  const isRefused = [403, 409, 422].includes(problemOf(previewed.error)?.status ?? 0);
  const partly = isRefused ? props.ifRefused : undefined;

  const submit = async (request: ApiRequest<Response>) => {
    if (preview !== "none" && !previewed.result && !partly) {
      // The user was faster than the preview. They see it first, unless it has nothing to say.
      // A preview that starts a program needs the same proof as its change.
      const result = await withProof(() => cache.query(previewQuery(request)));
      if (hasConsequences(result)) return;
    }
    const reason = overruling.recorded(form.values.log_reason);
    const receipt = await save.mutateAsync({ request, reason });
    const shownOnce = props.secret?.(receipt.response);
    if (shownOnce) setSecret(shownOnce);
    else closeDialog();
    notice.set({
      ...(typeof props.done === "string"
        ? { message: props.done, subject: props.subject ?? title }
        : { message: props.done(receipt.response), subject: props.subject, isWhole: !props.subject }),
      receipt,
      inverse: props.inverse?.(receipt.response),
    });
    props.onDone?.(receipt.response);
    await refresh();
  };

  // The focus begins in the first field, or on the harmless button.
  const element = useRef<HTMLFormElement>(null);
  const start = props.fields && !confirmName ? "input, select, textarea" : "[data-cancel]";
  useEffect(() => element.current?.querySelector<HTMLElement>(start)?.focus(), [start]);

  const failure = unreadable ?? errorOf(save, request) ?? (save.isPending ? undefined : previewed.error);
  const message =
    wasSentUnfilled && !isFilled
      ? t("A choice is missing. Type a name into the empty field, and choose it from the list.")
      : props.refusals?.[problemOf(failure)?.code ?? ""];
  const error = message ? new Error(message, { cause: isFilled && failure }) : failure;
  return (
    <Dialog
      title={title}
      isAlert={confirmName !== undefined}
      isLocked={secret !== undefined || save.isPending}
      isWide={props.isWide ?? preview === "live"}
    >
      {secret ? (
        <ShownOnce {...secret} />
      ) : (
        <form
          ref={element}
          onSubmit={(event) => {
            event.preventDefault();
            setSentUnfilled(!isFilled);
            if (!isReady || isSubmitting.current) return;
            isSubmitting.current = true;
            // The preview and the mutation each keep their error, and the form shows it.
            void Promise.allSettled([submit(request)]).then(() => (isSubmitting.current = false));
          }}
        >
          {props.about && <div className="intro">{props.about}</div>}
          <Fields form={form} error={error}>
            {typeof props.fields === "function" ? props.fields(form.values) : props.fields}
            {!props.withoutReason && (
              <Field name="log_reason" label={t("Reason, kept in the history")} maxLength={250} />
            )}
            {preview !== "none" && <Consequences {...previewed} object={props.object} />}
            {overruling.box}
            {confirmName && (
              <Field
                name="confirmation"
                label={t("Type “{name}” to confirm", { name: confirmName })}
                hint={t("This can't be undone.")}
              />
            )}
          </Fields>
          {partly && !save.isError && <p className="intro">{partly.about}</p>}
          <p className="actions">
            <button className="btn btn--main" disabled={isFilled && !isReady} aria-busy={save.isPending}>
              {partly?.submit ?? (typeof props.submit === "string" ? props.submit : props.submit(form.values))}
            </button>
            <button className="btn" type="button" data-cancel onClick={closeDialog}>
              {t("Cancel")}
            </button>
          </p>
        </form>
      )}
      {props.footer}
    </Dialog>
  );
}

interface ButtonProps {
  label: string;
  /** What the button is about, if several have the same label. */
  of?: string;
  main?: boolean;
}

/** A button that opens a dialog. In the past, everything that changes something is gone. */
export function DialogButton({ label, of, main, children }: ButtonProps & { children: ReactNode }) {
  if (useMoment()) return null;
  return (
    <button
      type="button"
      className={main ? "btn btn--main" : "btn"}
      aria-label={of && `${label}: ${of}`}
      onClick={() => dialog.set(children)}
    >
      {label}
    </button>
  );
}

export function Change<Response, Required extends string = never>({
  label,
  of,
  main,
  ...props
}: ButtonProps & Omit<ChangeProps<Response, Required>, "submit"> & { submit?: string }) {
  return (
    <DialogButton label={label} of={of} main={main}>
      <ChangeDialog submit={label} subject={of && `${label}: ${of}`} {...props} />
    </DialogButton>
  );
}
