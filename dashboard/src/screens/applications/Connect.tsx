// The last guided step of an application: its token, a program that sends a check, and the first answer.

import { useEffect, useState } from "react";
import type { Schema } from "../../api/types";
import { Copy } from "../../components/Copy";
import { Heading, Resource, Section } from "../../components/layout";
import { Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { Listening, Refused } from "./arrivals";
import { CheckList } from "./Checks";
import { applicationPage, newToken, quotedServerUrl, shownName, useConnection } from "./connection";
import { Steps } from "./Steps";

type Connection = Schema<"ConnectionWithChecks">;

const POLL_MILLISECONDS = 1_000;
const LANGUAGES: Partial<Record<string, string>> = { python: "Python", typescript: "TypeScript", go: "Go" };

function Snippets({ connection: { snippets, install_commands } }: { connection: Connection }) {
  const [language, setLanguage] = useState("curl");
  const install = install_commands[language];
  const code = snippets.find((it) => it.language === language)?.code;
  if (!code)
    return (
      <Note>{t("The example needs a type of object and a role “viewer”. This application lacks one of them.")}</Note>
    );
  return (
    <div className="snippet">
      <div className="actions" role="group" aria-label={t("Language")}>
        {snippets.map((it) => (
          <button
            key={it.language}
            className="btn"
            aria-pressed={it.language === language}
            onClick={() => setLanguage(it.language)}
          >
            {LANGUAGES[it.language] ?? it.language}
          </button>
        ))}
      </div>
      {install && (
        <div className="snippet-install">
          <p className="hint">{t("First install the SDK in your project. This server has its package.")}</p>
          <Copy key={install} label={t("Install the SDK")} text={install} />
        </div>
      )}
      <Copy key={language} label={t("Example")} text={code} rowsMax={20} />
      <p className="hint">
        {t("It adds the object “welcome”, shares it with a user, and asks whether they may read it.")}{" "}
        {language === "curl" &&
          t("In your application, let a user pass only if the status is 200 and “allowed” is true.")}
      </p>
    </div>
  );
}

function titleOf(name: string, { last_check, last_refusal }: Connection): string {
  if (last_check) return t("Your application asked its first question");
  if (last_refusal) return t("{name} got through, and was refused", { name });
  return t("{name} is ready. Let it ask.", { name });
}

export function Connect({ application }: { application: Schema<"Integration"> }) {
  const [token] = useState(newToken.get);
  useEffect(() => newToken.set(undefined), []);
  const [isNew] = useState(token !== undefined || application.usage.objects === 0);
  const name = shownName(application.name);
  return (
    <Resource title={name} query={useConnection(application.name, POLL_MILLISECONDS)}>
      {(connection) => (
        <>
          {isNew && <Steps current={connection.last_check ? "asked" : "connect"} />}
          <div aria-live="polite">
            <Heading title={isNew ? titleOf(name, connection) : t("Example code for {name}", { name })}>
              <Link
                className={isNew && connection.last_check ? "btn btn--main" : "btn"}
                to={applicationPage(application.name)}
              >
                {t("Open the page of {name}", { name })}
              </Link>
            </Heading>
          </div>
          {connection.last_refusal && <Refused application={application} refusal={connection.last_refusal} />}
          {isNew && connection.last_check && (
            <CheckList application={application} checks={connection.recent_checks.slice(0, 1)} />
          )}
          <div className="cols">
            <div>
              <Section title={t("1. Put its token in your terminal")}>
                <Copy
                  label={t("Variables")}
                  text={`export CHARTER_URL=${quotedServerUrl()}\nexport APPLICATION_TOKEN=${token ?? ""}`}
                />
                <p className="hint">
                  {token
                    ? t(
                        "The token is shown until you leave this page, and never again. Keep it as you would a password.",
                      )
                    : t("Add the application's token at the end.")}{" "}
                  {!token && <Link to={applicationPage(application.name)}>{t("Make another token")}</Link>}
                </p>
              </Section>
              <Section title={t("2. Run this")}>
                <Snippets connection={connection} />
              </Section>
            </div>
            <div>
              {!connection.last_check && <Listening application={application} since={connection.watched_since} />}
            </div>
          </div>
        </>
      )}
    </Resource>
  );
}
