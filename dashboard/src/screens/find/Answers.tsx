// The answers to a typed question. Each names whom and what it took the words for, and leads to its reason.

import { useRead } from "../../api/queries";
import { objectReference } from "../../api/references";
import { get, post } from "../../api/requests";
import type { CharterObject, Permission } from "../../api/types";
import { usePermissions } from "../../components/catalog";
import { searchWords, useUsers } from "../../components/choices";
import { Section } from "../../components/layout";
import { objectName, objectPage, userName } from "../../components/names";
import type { Choice } from "../../components/Picker";
import { errorMessage, Failure, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { address, Link, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AskForAccess } from "../access-requests/AskDialog";
import { permissionsWith, type Question, splitWords } from "./question";

const USERS_MAX = 2;
const OBJECTS_MAX = 4;
const PERMISSIONS_MAX = 2;

function Answer({ user, permission, object }: { user: Choice; permission: Permission; object?: CharterObject }) {
  const question = { user: user.id, permission: permission.key, object: object && objectReference(object) };
  const { data, error } = useRead(post("/check", { body: question, query: { as_of: useMoment() } }));
  const mayAsk = useCaller().user.id === user.id && data?.allowed === false && data.reason_code !== "ceiling";
  const place = object ? objectName(object) : t("Platform");
  return (
    <li className="answer">
      {data ? (
        <strong className={data.allowed ? "state allow" : "state deny"}>{data.allowed ? t("Yes.") : t("No.")}</strong>
      ) : (
        <span>{error && errorMessage(error)}</span>
      )}
      <Link to={address("/why", question)}>
        {t("{user}: “{action}” on {object}", { user: user.name, action: permission.description, object: place })}
      </Link>
      {mayAsk && question.object && (
        <AskForAccess label={t("Ask")} of={place} object={question.object} permission={permission.key} />
      )}
    </li>
  );
}

/** Without `users`, the question is who may do it. */
function AnswersOn({ users, action, object }: { users?: Choice[]; action: string[]; object?: CharterObject }) {
  const { permissions, isLoading } = usePermissions(object);
  const mayCheckOthers = useCaller().canRead("core.decision.read", object);
  const fitting = permissionsWith(permissions, action);
  if (fitting.length === 0 && object && !isLoading)
    return (
      <li className="quiet">
        {t("“{action}” is not an action on {object}.", {
          action: action.join(" "),
          object: objectName(object),
        })}
      </li>
    );
  if (!users)
    return (
      object &&
      fitting.slice(0, PERMISSIONS_MAX).map(({ key, description }) => {
        const values = { action: description, object: objectName(object) };
        return (
          <li key={key}>
            {mayCheckOthers ? (
              <Link to={address(`${objectPage(object)}/access`, { permission: key })}>
                {t("Who has “{action}” on {object}", values)}
              </Link>
            ) : (
              t("You may not see who has “{action}” on {object}.", values)
            )}
          </li>
        );
      })
    );
  return users.flatMap((user) =>
    fitting
      .slice(0, PERMISSIONS_MAX)
      .map((it) => <Answer key={`${user.id} ${it.key}`} user={user} permission={it} object={object} />),
  );
}

/** Returns who is meant, and the words after their name. */
function useAsked({ who, words }: Question) {
  const caller = useCaller();
  const found = useUsers(who ?? "");
  if (!who) return { users: [{ id: caller.user.id, name: userName(caller.user) }], words };
  const nameWords = (user: Choice) => user.name.toLowerCase().split(/\s+/);
  const byFullName = found.choices.filter((user) => nameWords(user).includes(words[0] ?? ""));
  if (byFullName.length > 0) return { ...found, users: byFullName, words: words.slice(1) };
  const exact = found.choices.filter((user) => user.hint === who);
  return { ...found, users: exact.length > 0 ? exact : found.choices, words };
}

export function Answers({ question }: { question: Question }) {
  const as_of = useMoment();
  const asked = useAsked(question);
  const catalog = usePermissions();
  const { action, object } = splitWords(asked.words, catalog.permissions);
  const words = searchWords(object.join(" "));
  const objects = useRead(!!words && get("/objects", { query: { words, as_of, limit: OBJECTS_MAX } }));
  const error = objects.error ?? ("error" in asked ? asked.error : undefined);
  if (error) return <Failure error={error} />;
  if (catalog.isLoading || objects.isLoading || ("isLoading" in asked && asked.isLoading)) return null;
  const lacking = [
    asked.users.length === 0 && t("No person that you may see is called “{name}”.", { name: question.who ?? "" }),
    permissionsWith(catalog.permissions, action).length === 0 &&
      t("No permission that you may see has the word “{word}”.", { word: action.join(" ") }),
    objects.data?.items.length === 0 && t("No object that you may see is called “{name}”.", { name: object.join(" ") }),
  ].find(Boolean);
  if (lacking) return <Note icon="find">{lacking}</Note>;
  const users = asked.users.slice(0, USERS_MAX);
  return (
    <Section title={t("Answers")}>
      {(!!objects.data?.next || asked.users.length > USERS_MAX) && (
        <p className="small">{t("Not all are listed. Type more to find the others.")}</p>
      )}
      <ul className="lines">
        {(objects.data?.items ?? [undefined]).map((it) => (
          <AnswersOn key={it?.id ?? ""} users={question.isAboutAll ? undefined : users} action={action} object={it} />
        ))}
      </ul>
    </Section>
  );
}
