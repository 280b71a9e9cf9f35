// Asks for one proof out of those that the account has. Signing in and stepping up share it.

import { useMutation } from "@tanstack/react-query";
import { type ReactNode, useRef, useState } from "react";
import type { Schema } from "../../api/types";
import { Field, Fields, useForm } from "../../components/form";
import { Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { signWithPasskey } from "./passkeys";

type Options = Schema<"ProofOptions">;
type Typed = "password" | "code" | "recovery_code";

interface ProofFormProps {
  options: Options;
  /** Returns the options again, with a new challenge. */
  renew: () => Promise<Options>;
  prove: (proof: Schema<"Proof">) => Promise<unknown>;
  /** Further buttons. */
  children?: ReactNode;
}

/** An older challenge may expire while the user looks for their passkey. */
const CHALLENGE_MILLISECONDS = 60_000;

/** Apps show a code in groups of digits. */
export const withoutSpaces = (code: string) => code.replace(/\s/g, "");

export function CodeField({ autoFocus }: { autoFocus?: boolean }) {
  return (
    <Field
      name="code"
      label={t("One-time code")}
      hint={t("The six digits that your authenticator app shows. Each code works once.")}
      autoComplete="one-time-code"
      inputMode="numeric"
      autoFocus={autoFocus}
    />
  );
}

function TypedField({ kind, autoFocus }: { kind: Typed; autoFocus: boolean }) {
  if (kind === "code") return <CodeField autoFocus={autoFocus} />;
  return kind === "password" ? (
    <Field name="password" type="password" label={t("Password")} autoComplete="current-password" autoFocus />
  ) : (
    <Field
      name="code"
      label={t("Recovery code")}
      hint={t("Enter a code that you saved with your first factor. Each code works once.")}
      autoCapitalize="none"
      spellCheck={false}
      autoFocus={autoFocus}
    />
  );
}

/** Returns a function that makes a passkey's proof. A challenge works once, so only the first try needs no request. */
function usePasskey({ options, renew }: Pick<ProofFormProps, "options" | "renew">) {
  const [shownAt] = useState(Date.now);
  const unused = useRef(options.passkey);
  return async () => {
    const first = Date.now() - shownAt < CHALLENGE_MILLISECONDS ? unused.current : undefined;
    unused.current = undefined;
    const challenge = first ?? (await renew()).passkey;
    if (!challenge) throw new Error(t("Your account no longer has a passkey."));
    return { passkey: await signWithPasskey(challenge) };
  };
}

export function ProofForm({ options, renew, prove, children }: ProofFormProps) {
  const usual = options.password ? "password" : options.code ? "code" : undefined;
  const [isRecovering, setRecovering] = useState(!usual && !options.passkey && options.recovery_code);
  const kind = isRecovering ? "recovery_code" : usual;
  const offersPasskey = !!options.passkey && !isRecovering;
  const field = kind === "password" ? "password" : "code";
  const form = useForm([field]);
  const byPasskey = usePasskey({ options, renew });
  const attempt = useMutation({
    gcTime: 0,
    mutationFn: async (make: () => Schema<"Proof"> | Promise<Schema<"Proof">>) => prove(await make()),
    onError: () => form.set(field, ""),
  });
  const switchKind = () => {
    setRecovering(!isRecovering);
    form.set(field, "");
    attempt.reset();
  };
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        const text = form.values[field];
        if (!text || attempt.isPending) return;
        attempt.mutate(() => (kind === "password" ? { password: text } : { code: withoutSpaces(text) }));
      }}
    >
      {offersPasskey && (
        <p className="actions">
          <button
            className="btn btn--main"
            type="button"
            autoFocus
            aria-busy={attempt.isPending}
            onClick={() => attempt.isPending || attempt.mutate(byPasskey)}
          >
            {t("Use a passkey")}
          </button>
        </p>
      )}
      {offersPasskey && kind && <p className="or">{t("or")}</p>}
      <Fields form={form} error={attempt.error}>
        {kind && <TypedField key={kind} kind={kind} autoFocus={!offersPasskey} />}
        {!kind && !offersPasskey && (
          <Note icon="warn">{t("None of your factors works here. An administrator can remove them.")}</Note>
        )}
      </Fields>
      <p className="actions">
        {kind && (
          <button className={offersPasskey ? "btn" : "btn btn--main"} aria-busy={attempt.isPending}>
            {t("Continue")}
          </button>
        )}
        {options.recovery_code && (usual ?? options.passkey) && (
          <button className="btn btn--bare" type="button" onClick={switchKind}>
            {isRecovering ? t("Use your usual factor") : t("Use a recovery code")}
          </button>
        )}
        {children}
      </p>
    </form>
  );
}
