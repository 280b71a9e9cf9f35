// The forms that add a passkey or an authenticator app, in a dialog of the account or before the first screen.

import { useMutation } from "@tanstack/react-query";
import { type ReactNode, useEffect } from "react";
import { problemOf, type Receipt, send } from "../../api/client";
import { post } from "../../api/requests";
import type { Schema } from "../../api/types";
import type { Secret } from "../../changes/Dialog";
import { Copy } from "../../components/Copy";
import { Field, Fields, useForm } from "../../components/form";
import { ErrorText, Loading, Note } from "../../components/states";
import { rich, t } from "../../i18n/texts";
import { createPasskey } from "./passkeys";
import { CodeField, withoutSpaces } from "./ProofForm";
import { QrCode } from "./QrCode";

export type NewKind = "passkey" | "code";

interface AddProps {
  /** It is called even if the form is gone by then, because the response may have the recovery codes. */
  onAdded: (receipt: Receipt<Schema<"FactorAdded">>) => void;
  /** The button that leads back. */
  back: ReactNode;
}

const enrol = async (kind: NewKind) => (await send(post("/user/me/factors/enrolments", { body: { kind } }))).response;
const add = (body: Schema<"AddFactorRequest">) => send(post("/user/me/factors", { body }));

export const addTitle = (kind: NewKind) => (kind === "passkey" ? t("Add a passkey") : t("Add an authenticator app"));

export const recoverySecret = (codes: string[]): Secret => ({
  label: t("Recovery codes"),
  text: codes.join("\n"),
  about: t(
    "If you lose your second factor, you can use each of these codes once instead. Keep them apart from your password.",
  ),
});

function NameField({ autoFocus }: { autoFocus?: boolean }) {
  return (
    <Field
      name="name"
      label={t("Name")}
      hint={t("The name helps you to tell your factors apart.")}
      autoFocus={autoFocus}
    />
  );
}

function AddPasskey({ onAdded, back }: AddProps) {
  const form = useForm([]);
  const save = useMutation({
    gcTime: 0,
    async mutationFn(name: string | undefined) {
      const { id, passkey } = await enrol("passkey");
      if (!passkey) throw new Error("the enrolment is not that of a passkey");
      return add({ enrolment: id, name, passkey: await createPasskey(passkey) });
    },
    onSuccess: onAdded,
  });
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (!save.isPending) save.mutate(form.values.name);
      }}
    >
      <p className="intro">{t("Your browser asks where to keep it: on this device, a phone or a security key.")}</p>
      <p className="hint">
        {rich("A terminal can't use a passkey, so you then sign in there with {command}.", {
          command: <code>{"charter login --browser"}</code>,
        })}
      </p>
      <Fields form={form} error={save.error}>
        <NameField autoFocus />
      </Fields>
      <p className="actions">
        <button className="btn btn--main" aria-busy={save.isPending}>
          {t("Save")}
        </button>
        {!save.isPending && back}
      </p>
    </form>
  );
}

function AddApp({ onAdded, back }: AddProps) {
  const form = useForm(["code"]);
  const { mutate: begin, data: enrolment, error } = useMutation({ gcTime: 0, mutationFn: () => enrol("code") });
  const save = useMutation({ gcTime: 0, mutationFn: add, onSuccess: onAdded, onError: () => form.set("code", "") });
  useEffect(() => begin(), [begin]);
  const failure = error ?? (problemOf(save.error)?.code === "enrolment_expired" ? save.error : undefined);
  if (failure) {
    const again = () => {
      save.reset();
      begin();
    };
    return (
      <>
        <Note icon="warn" alert>
          <ErrorText error={failure} />
        </Note>
        <p className="actions">
          <button className="btn btn--main" autoFocus onClick={again}>
            {t("Try again")}
          </button>
          {back}
        </p>
      </>
    );
  }
  if (!enrolment?.code) return <Loading />;
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (!form.complete || save.isPending) return;
        save.mutate({ enrolment: enrolment.id, name: form.values.name, code: withoutSpaces(form.complete.code) });
      }}
    >
      <p className="intro">{t("Scan the QR code with the app, or type the secret into it. Then enter its code.")}</p>
      <QrCode text={enrolment.code.uri} label={t("QR code with the secret")} />
      <Copy label={t("Secret")} text={enrolment.code.secret} />
      <Fields form={form} error={save.error}>
        <CodeField autoFocus />
        <NameField />
      </Fields>
      <p className="actions">
        <button className="btn btn--main" aria-busy={save.isPending}>
          {t("Save")}
        </button>
        {!save.isPending && back}
      </p>
    </form>
  );
}

export function AddFactor({ kind, ...props }: AddProps & { kind: NewKind }) {
  return kind === "passkey" ? <AddPasskey {...props} /> : <AddApp {...props} />;
}
