// What has arrived from an application: nothing yet, a call that was refused, or a check.

import { useRead } from "../../api/queries";
import { scopeReference } from "../../api/references";
import { post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { few } from "../../changes/summaryWords";
import { usePermissions } from "../../components/catalog";
import { Option, Section } from "../../components/layout";
import { objectPage, scopeName, userName } from "../../components/names";
import { asSentence, Failure, Note } from "../../components/states";
import { exactTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { address, Link } from "../../shell/address";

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

export function Answered({ application: { folder }, check }: Props & { check: Schema<"LastCheck"> }) {
  const { describe } = usePermissions();
  const { user, permission, scope, allowed } = check;
  const question = user && scope.kind === "object" && { user: user.id, permission, object: scopeReference(scope) };
  const { data: now, error } = useRead(question && post("/explain", { body: question }));
  const asked = {
    user: user ? userName(user) : t("A user whom the application has not added"),
    action: describe(permission),
    object: scopeName(scope),
  };
  return (
    <Section title={t("Its last check, {time}", { time: exactTime(check.at) })}>
      <p>{t("{user}: “{action}” on {object}", asked)}</p>
      <p className="because">
        <strong className={allowed ? "allow" : "deny"}>{allowed ? t("Yes.") : t("No.")}</strong>{" "}
        {now?.decision.allowed === allowed && asSentence(now.summary)}
      </p>
      {error && <Failure error={error} />}
      <ul className="options">
        {question && (
          <Option title={t("See how it is decided")} about={t("Choose another permission there to see a refusal.")}>
            <Link className="btn" to={address("/why", question)}>
              {t("Ask why")}
            </Link>
          </Option>
        )}
        {folder.kind === "object" && (
          <Option title={t("Share its folder")} about={t("A grant on a folder also applies to what is in it.")}>
            <Link className="btn" to={objectPage(folder.object)}>
              {t("Open the folder")}
            </Link>
          </Option>
        )}
      </ul>
    </Section>
  );
}
