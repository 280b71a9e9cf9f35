// The first-run setup, and signing in: with a password and a factor, at the identity provider, or on another device.

import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { problemOf, send, urlOf } from "../../api/client";
import { refresh, useRead } from "../../api/queries";
import { get, post, put } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Field } from "../../components/form";
import { Loaded, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { useAddress } from "../../shell/address";
import { Entry, EntryForm, NewPassword } from "./Entry";
import { DeviceCode, providerFailure } from "./Provider";
import { type FirstStep, SecondStep } from "./SecondStep";
import { TryAs } from "./TryAs";

export const signIn = (username: string, password: string) =>
  post("/session", { body: { username, password, cookie: true } });

function Setup() {
  const [{ setup }, setAddress] = useAddress();
  const start = useMutation({
    mutationFn: (session: ReturnType<typeof signIn>) => send(session),
    onMutate: () => setAddress({ setup: undefined }),
    onSettled: refresh,
    gcTime: 0,
  });
  return (
    <Entry title={t("Set up Charter")} intro={t("The code that the server printed makes you its first administrator.")}>
      <EntryForm
        required={["code", "username", "password"]}
        initial={{ code: setup }}
        submit={t("Become administrator")}
        request={({ code, username, display_name, password }) =>
          post("/setup", { body: { code, username, display_name, password } })
        }
        onDone={(_, { username, password }) => start.mutate(signIn(username, password))}
      >
        <Field name="code" label={t("Setup code")} autoFocus={!setup} />
        <Field
          name="username"
          label={t("Username")}
          autoComplete="username"
          autoCapitalize="none"
          autoFocus={!!setup}
        />
        <Field name="display_name" label={t("Full name")} autoComplete="name" />
        <NewPassword label={t("Password")} />
      </EntryForm>
    </Entry>
  );
}

export function ChoosePassword({ current, onDone }: { current: string; onDone: () => void }) {
  return (
    <Entry
      title={t("Choose your own password")}
      intro={t("Another user set the password that you typed, so it works only this once.")}
    >
      <EntryForm
        required={["new"]}
        submit={t("Save the password")}
        request={(values) => put("/user/me/password", { body: { current, new: values.new } })}
        onDone={() => refresh().then(onDone)}
      >
        <NewPassword name="new" />
      </EntryForm>
    </Entry>
  );
}

function Forgotten({ onBack }: { onBack: () => void }) {
  const [isSent, setSent] = useState(false);
  return (
    <Entry title={t("Reset your password")} intro={t("You get a link by e-mail. It works once, for an hour.")}>
      {isSent ? (
        <Note icon="ok" alert>
          {t("If the account has an e-mail address, the link is on its way.")}
        </Note>
      ) : (
        <EntryForm
          required={["username"]}
          submit={t("Send the link")}
          request={({ username }) => post("/password/forgotten", { body: { username } })}
          onDone={() => setSent(true)}
        >
          <Field name="username" label={t("Username")} autoComplete="username" autoFocus />
        </EntryForm>
      )}
      <button className="btn btn--bare" onClick={onBack}>
        {t("Back to sign-in")}
      </button>
    </Entry>
  );
}

/** Returns the page to come back to from the provider. The server takes no more than a short, plain path. */
function returnTo(): string {
  const page = location.pathname + location.hash.replace(/[?&]sign_in_error=[^&]*/, "");
  return page.length <= 512 && !/\/\/|\\/.test(page) ? page : location.pathname;
}

export function SignIn({
  hasEnded,
  keepsEditsOf,
  onOneTimePassword,
}: {
  hasEnded: boolean;
  /** The user whose unsaved work waits behind the sign-in. */
  keepsEditsOf?: string;
  onOneTimePassword: (password: string) => void;
}) {
  const setup = useRead(get("/setup"));
  const methods = useRead(get("/sign-in"));
  const [wantsPassword, setWantsPassword] = useState(false);
  const [hasForgotten, setForgotten] = useState(false);
  const [{ sign_in_error }, setAddress] = useAddress();
  const [first, setFirst] = useState<FirstStep>();
  const open = () => {
    if (sign_in_error) setAddress({ sign_in_error: undefined });
    return refresh();
  };
  const enter = (session: Schema<"SessionStarted">, password: string) =>
    session.must_change_password ? onOneTimePassword(password) : open();
  if (setup.data?.needed) return <Setup />;
  if (methods.data?.demo && !wantsPassword) return <TryAs onPassword={() => setWantsPassword(true)} />;
  if (first)
    return (
      <SecondStep
        first={first}
        onDone={(session) => enter(session, first.password)}
        onBack={() => setFirst(undefined)}
      />
    );
  if (hasForgotten) return <Forgotten onBack={() => setForgotten(false)} />;
  if (setup.isPending) return null;
  return (
    <Entry
      title={t("Sign in")}
      intro={
        hasEnded
          ? t("Your session has ended. Sign in to continue where you were.")
          : t("No password yet? Open the link in your invitation.")
      }
    >
      {keepsEditsOf && (
        <Note icon="clock">
          {t("Your unsaved changes are kept if you sign in as {user}. For another user, they are discarded.", {
            user: keepsEditsOf,
          })}
        </Note>
      )}
      {sign_in_error && (
        <Note icon="warn" alert>
          {providerFailure(sign_in_error)}
        </Note>
      )}
      <Loaded query={methods}>
        {({ password, oidc }) => (
          <>
            {password && (
              <>
                <EntryForm
                  required={["username", "password"]}
                  submit={t("Sign in")}
                  request={(values) => signIn(values.username, values.password)}
                  onDone={(session, values) => enter(session, values.password)}
                  onRefused={(error, { username, password }) => {
                    if (problemOf(error)?.code === "second_factor_required") setFirst({ username, password });
                  }}
                >
                  <Field
                    name="username"
                    label={t("Username")}
                    autoComplete="username"
                    autoCapitalize="none"
                    autoFocus
                  />
                  <Field name="password" type="password" label={t("Password")} autoComplete="current-password" />
                </EntryForm>
                <button className="btn btn--bare" onClick={() => setForgotten(true)}>
                  {t("I forgot my password")}
                </button>
              </>
            )}
            {password && oidc && <p className="or">{t("or")}</p>}
            {oidc && (
              <>
                <a
                  className="btn"
                  target={keepsEditsOf && "_blank"}
                  href={urlOf(get("/session/oidc", { query: { return_to: returnTo() } })).href}
                >
                  {t("Continue with {provider}", { provider: oidc.name })}
                </a>
                {keepsEditsOf && (
                  <p className="hint">{t("It opens in a new tab. Come back to this one afterwards.")}</p>
                )}
                <DeviceCode provider={oidc.name} onDone={open} />
              </>
            )}
          </>
        )}
      </Loaded>
    </Entry>
  );
}
