// What the server says while no check of an application has been answered: nothing has arrived, or a call was refused.

import type { Schema } from "../../api/types";
import { few } from "../../changes/summaryWords";
import { usePermissions } from "../../components/catalog";
import { Section } from "../../components/layout";
import { asSentence, Note } from "../../components/states";
import { exactTime } from "../../i18n/format";
import { t } from "../../i18n/texts";

interface Props {
  application: Schema<"Integration">;
}

export function Listening({ application, since }: Props & { since: string }) {
  const time = exactTime(Math.max(Date.parse(since), Date.parse(application.created_at)));
  return (
    <Section title={t("3. Watch it arrive")}>
      {application.status !== "active" && (
        <Note icon="warn">{t("The application is not active, so all its calls are refused.")}</Note>
      )}
      <p>
        <strong className="marked">{t("Listening…")}</strong>
      </p>
      <p className="hint">
        {t("This server has had no check from the application since {time}. The page continues when a check arrives.", {
          time,
        })}
      </p>
      <h3 className="sec">{t("If nothing arrives, read what your program prints")}</h3>
      <ul className="lines advice">
        <li>{t("Status 401 means that the token is missing or incomplete. Do both steps in the same terminal.")}</li>
        <li>
          {t(
            "No connection means that the address is wrong there. A container or another machine can't reach 127.0.0.1.",
          )}
        </li>
        <li>
          {t("If your program printed an answer, another server of this installation got the check, and you are done.")}
        </li>
      </ul>
    </Section>
  );
}

export function Refused({ application, refusal }: Props & { refusal: Schema<"LastRefusal"> }) {
  const keys = usePermissions()
    .permissions.map((it) => it.key)
    .filter((key) => key.startsWith(`${application.name}.`));
  return (
    <Note icon="warn" alert>
      <strong>{asSentence(refusal.detail)}</strong>{" "}
      {refusal.code === "unknown_permission" && t("Its permissions are: {keys}.", { keys: few(keys) })}{" "}
      {t("The address and the token are right: this was {route}, at {time}.", {
        route: refusal.route,
        time: exactTime(refusal.at),
      })}
    </Note>
  );
}
