// The frame and the form of the screens before a session.

import type { ReactNode } from "react";
import type { ApiRequest } from "../../api/requests";
import { useSave } from "../../changes/save";
import { Field, Fields, useForm, type Values } from "../../components/form";
import { Brand } from "../../components/Icon";
import { useTitle } from "../../components/layout";
import { t } from "../../i18n/texts";

export function Entry({ title, intro, children }: { title: string; intro?: ReactNode; children?: ReactNode }) {
  useTitle(title);
  return (
    <main className="entry">
      <a className="brand" href="./">
        <Brand />
      </a>
      <div className="entry-in">
        <h1>{title}</h1>
        {intro && <p className="intro">{intro}</p>}
        {children}
      </div>
    </main>
  );
}

interface EntryFormProps<Response, Required extends string> {
  required: Required[];
  initial?: Values;
  submit: string;
  request: (values: Values<Required>) => ApiRequest<Response>;
  onDone: (response: Response, values: Values<Required>) => unknown;
  onRefused?: (error: unknown, values: Values<Required>) => void;
  children: ReactNode;
}

export function EntryForm<Response, Required extends string>(props: EntryFormProps<Response, Required>) {
  const form = useForm(props.required, props.initial);
  const save = useSave<Response>();
  const values = form.complete;
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (!values || save.isPending) return;
        save.mutate(
          { request: props.request(values) },
          {
            onSuccess: ({ response }) => void props.onDone(response, values),
            onError: (error) => {
              form.set("password", "");
              props.onRefused?.(error, values);
            },
          },
        );
      }}
    >
      <Fields form={form} error={save.error}>
        {props.children}
      </Fields>
      <button className="btn btn--main" aria-busy={save.isPending}>
        {props.submit}
      </button>
    </form>
  );
}

export function NewPassword({ name = "password", label = t("New password") }: { name?: string; label?: string }) {
  return (
    <Field
      name={name}
      type="password"
      autoComplete="new-password"
      label={label}
      hint={t("At least 8 characters, and not a common one.")}
    />
  );
}
