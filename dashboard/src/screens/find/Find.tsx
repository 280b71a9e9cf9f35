// Finds objects, people, groups and roles by name, and answers questions. Arrows move, and Enter opens the first.

import type { KeyboardEvent } from "react";
import { parseReference } from "../../api/references";
import { useGroups, useObjects, useRoles, useUsers } from "../../components/choices";
import { SearchBox } from "../../components/form";
import { useSettled } from "../../components/hooks";
import { Heading, Section } from "../../components/layout";
import { objectPage } from "../../components/names";
import type { Choices } from "../../components/Picker";
import { Failure, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link, useAddress } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { Answers } from "./Answers";
import { personAskedAbout, readQuestion } from "./question";
import { useScreens } from "./screens";

function Results({ text }: { text: string }) {
  const caller = useCaller();
  const users = useUsers(text);
  const kinds: [string, Choices, (id: string) => string][] = [
    [t("Objects"), useObjects(text), (id) => objectPage(parseReference(id))],
    [t("People and services"), caller.canRead("core.user.read") ? users : { choices: [] }, (id) => `/people/${id}`],
    [t("Groups"), useGroups(text), (id) => `/groups/${id}`],
    [t("Roles"), useRoles(text), (id) => `/roles/${id}`],
    [t("Pages"), useScreens(text), (id) => id],
  ];
  const found = kinds.filter(([, { choices, error }]) => choices.length > 0 || error);
  if (found.length === 0 && !kinds.some(([, { isLoading }]) => isLoading))
    return <Note icon="find">{t("Nothing that you may see matches.")}</Note>;
  return found.map(([title, { choices, error, cut }, page]) => (
    <Section key={title} title={title}>
      {!!error && <Failure error={error} />}
      {cut && <p className="small">{cut}</p>}
      <ul className="lines">
        {choices.map(({ id, name, hint }) => (
          <li key={id}>
            <Link to={page(id)}>{name}</Link> <span className="small">{hint}</span>
          </li>
        ))}
      </ul>
    </Section>
  ));
}

function moveByKeys(event: KeyboardEvent<HTMLElement>) {
  const stops = [...event.currentTarget.querySelectorAll<HTMLElement>("input, li a")];
  const index = stops.findIndex((stop) => stop === event.target);
  if (event.key === "Enter" && index === 0) stops[1]?.click();
  else if (event.key === "ArrowDown") stops[index + 1]?.focus();
  else if (event.key === "ArrowUp") stops[index - 1]?.focus();
  else return;
  event.preventDefault();
}

export function Find() {
  const [{ q }, setAddress] = useAddress();
  const text = useSettled(q, 80);
  const question = text && readQuestion(text);
  return (
    <div className="palette" onKeyDown={moveByKeys}>
      <Heading title={t("Find or ask")} />
      <div className="filters">
        <SearchBox autoFocus label={t("A name, or a question")} value={q} onChange={(q) => setAddress({ q })} />
      </div>
      {!text && (
        <p className="hint">
          {t("Type the name of an object, a person, a group or a role. Or ask: can bob restart survival")}
        </p>
      )}
      {question ? <Answers question={question} /> : text && <Results text={personAskedAbout(text) ?? text} />}
    </div>
  );
}
