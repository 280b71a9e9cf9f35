// The sign-in of a temporary demo: a visitor chooses whom they want to be.

import { useMutation } from "@tanstack/react-query";
import { send } from "../../api/client";
import { refresh } from "../../api/queries";
import { post } from "../../api/requests";
import { ErrorText, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { Entry } from "./Entry";

export function TryAs({ onPassword }: { onPassword: () => void }) {
  const people = {
    ada: t("Ada, the administrator"),
    "mia.novak": t("Mia, who owns Europe / Staging"),
    "lena.fischer": t("Lena, who approves roles in production"),
    "sam.okafor": t("Sam, an ordinary user"),
    "eleni.papadaki": t("Eleni, from the help desk"),
    "aisha.khan": t("Aisha, the auditor"),
  };
  const { mutate, error } = useMutation({
    mutationFn: (username: string) => send(post("/demo/session", { body: { username, cookie: true } })),
    onSuccess: refresh,
  });
  return (
    <Entry
      title={t("Try Charter as…")}
      intro={t("This company is made up, and is deleted when its server stops. Sign out to be someone else.")}
    >
      {error && (
        <Note icon="warn" alert>
          <ErrorText error={error} />
        </Note>
      )}
      {Object.entries(people).map(([username, text]) => (
        <button key={username} className="btn" onClick={() => mutate(username)}>
          {text}
        </button>
      ))}
      <button className="btn btn--bare" onClick={onPassword}>
        {t("Sign in with a password")}
      </button>
    </Entry>
  );
}
