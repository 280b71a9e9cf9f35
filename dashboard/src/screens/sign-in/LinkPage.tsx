// The screens that links in e-mails open: accepting an invitation, and choosing a new password.

import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { send } from "../../api/client";
import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import { Field } from "../../components/form";
import { ErrorText, Loaded, Note } from "../../components/states";
import { rich, t } from "../../i18n/texts";
import { Entry, EntryForm, NewPassword } from "./Entry";
import { signIn } from "./SignIn";

interface OpenedLink {
  page: "invitation" | "reset-password";
  secret: string;
}

/** Returns the link that opened this page, if any, and takes its secret out of the address and its history. */
export function takeLink(): OpenedLink | undefined {
  const page = location.pathname.split("/").at(-1);
  if (page !== "invitation" && page !== "reset-password") return undefined;
  const secret = location.hash.slice(1);
  history.replaceState(null, "", location.pathname);
  // The user may open another link in the same tab.
  addEventListener("hashchange", () => location.reload());
  return { page, secret };
}

const home = () => new URL("./", location.href).pathname;

/** Takes a whole link that the user pasted, or only its secret. */
const secretOf = (text: string) => text.slice(text.lastIndexOf("#") + 1);

function LinkField({ secret }: { secret: string }) {
  return !secret && <Field name="secret" label={t("Link")} hint={t("Paste the link that you were sent.")} />;
}

function Invitation({ secret }: { secret: string }) {
  const methods = useRead(get("/sign-in"));
  const [accepted, setAccepted] = useState<string>();
  const session = useMutation({ mutationFn: (request: ReturnType<typeof signIn>) => send(request), gcTime: 0 });
  const atProvider = useMutation({
    mutationFn: () => send(post("/invitations/oidc", { body: { secret, return_to: home() } })),
    onSuccess: ({ response }) => location.assign(response.location),
  });
  if (accepted !== undefined && !session.isPending) {
    return (
      <Entry
        title={t("Your account is ready")}
        intro={rich("Your username is {username}. You sign in with it next time.", {
          username: <strong>{accepted}</strong>,
        })}
      >
        <a className="btn btn--main" href={home()} autoFocus>
          {t("Open the dashboard")}
        </a>
      </Entry>
    );
  }
  return (
    <Entry title={t("Accept your invitation")} intro={t("Choose how you sign in to Charter.")}>
      <Loaded query={methods}>
        {({ password, oidc }) => (
          <>
            {password && (
              <EntryForm
                required={["secret", "password"]}
                initial={{ secret }}
                submit={t("Accept")}
                request={(values) =>
                  post("/invitations/accept", { body: { ...values, secret: secretOf(values.secret) } })
                }
                onDone={({ username }, values) => {
                  setAccepted(username ?? "");
                  session.mutate(signIn(username ?? "", values.password));
                }}
              >
                <LinkField secret={secret} />
                <Field name="display_name" label={t("Full name")} autoComplete="name" />
                <NewPassword label={t("Password")} />
              </EntryForm>
            )}
            {password && oidc && secret && <p className="or">{t("or")}</p>}
            {atProvider.error && (
              <Note icon="warn" alert>
                <ErrorText error={atProvider.error} />
              </Note>
            )}
            {oidc && secret && (
              <button className="btn" onClick={() => atProvider.mutate()}>
                {t("Continue with {provider}", { provider: oidc.name })}
              </button>
            )}
            {!password && !secret && <Note>{t("Open the link in your invitation again.")}</Note>}
          </>
        )}
      </Loaded>
    </Entry>
  );
}

function Reset({ secret }: { secret: string }) {
  const [isDone, setDone] = useState(false);
  if (isDone) {
    return (
      <Entry title={t("Your password is changed")} intro={t("All your sessions have ended.")}>
        <a className="btn btn--main" href={home()} autoFocus>
          {t("Sign in")}
        </a>
      </Entry>
    );
  }
  return (
    <Entry title={t("Choose a new password")}>
      <EntryForm
        required={["secret", "password"]}
        initial={{ secret }}
        submit={t("Save the password")}
        request={(values) =>
          post("/password/reset", { body: { secret: secretOf(values.secret), password: values.password } })
        }
        onDone={() => setDone(true)}
      >
        <LinkField secret={secret} />
        <NewPassword />
      </EntryForm>
    </Entry>
  );
}

export function LinkPage({ page, secret }: OpenedLink) {
  return page === "invitation" ? <Invitation secret={secret} /> : <Reset secret={secret} />;
}
