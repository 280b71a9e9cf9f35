// Whom an application serves: always its own users, and the people in the groups that it acts for.

import { patch } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { useOrdinaryGroups } from "../../components/choices";
import { CheckField, SelectField, type Values } from "../../components/form";
import { Icon, Mark } from "../../components/Icon";
import { Section } from "../../components/layout";
import { groupName } from "../../components/names";
import { ManyPickerField } from "../../components/PickerField";
import { list } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import { shownName } from "./connection";

interface Props {
  application: Schema<"Integration">;
}

const ALL_PEOPLE = "@people";

const CHOICES = {
  own: t("Only its own users"),
  people: t("Also all people of your company"),
  groups: t("Also the members of some groups"),
};

/** Returns `undefined` while groups are wanted and none is chosen. */
function chosenGroups(present: Schema<"GroupRef">[], values: Values): string[] | undefined {
  if (values.serves === "own") return [];
  if (values.serves === "people") return [ALL_PEOPLE];
  const kept = present.map((group) => group.id).filter((id) => values[id]);
  const groups = [...new Set([...kept, ...(values.added?.split("\n") ?? [])])];
  return groups.length > 0 ? groups : undefined;
}

export function ChangeServed({ application: { name, acts_for, changed_at }, label }: Props & { label: string }) {
  const { administrator } = useCaller();
  if (!administrator) return null;
  const groups = acts_for.some((group) => group.slug !== ALL_PEOPLE) ? acts_for : [];
  const withoutGroups = acts_for.length > 0 ? "people" : "own";
  const ticks = Object.fromEntries(groups.map((group) => [group.id, "yes"]));
  return (
    <Change
      label={label}
      title={t("Whom does {name} serve?", { name: shownName(name) })}
      submit={t("Save")}
      about={t(
        "The application can check the users whom it serves, and make changes in their name inside its folder. They get only what is shared with them.",
      )}
      done={t("The application is changed.")}
      preview="none"
      required={["serves"]}
      initial={{ ...ticks, serves: groups.length > 0 ? "groups" : withoutGroups }}
      fields={({ serves }) => (
        <>
          <SelectField name="serves" label={t("It serves")} options={CHOICES} />
          {serves === "groups" && groups.map((it) => <CheckField key={it.id} name={it.id} label={groupName(it)} />)}
          {serves === "groups" && (
            <ManyPickerField name="added" label={t("Add a group")} useChoices={useOrdinaryGroups} />
          )}
        </>
      )}
      request={(values) => {
        const chosen = chosenGroups(groups, values);
        return (
          chosen && patch("/integrations/{name}", { path: { name }, version: changed_at, body: { acts_for: chosen } })
        );
      }}
    />
  );
}

function Switch({ isOn }: { isOn: boolean }) {
  return (
    <span className={isOn ? "state" : "state unset"}>
      {isOn ? <Icon name="ok" /> : <Mark name="unset" />}
      {isOn ? t("Served") : t("Not served")}
    </span>
  );
}

export function Served({ application }: Props) {
  const { acts_for, usage } = application;
  const servesPeople = acts_for.length > 0;
  return (
    <Section title={t("Whom it serves")} actions={<ChangeServed application={application} label={t("Change")} />}>
      <ul className="application-facts">
        <li>
          <div>
            <b>{t("Its own users")}</b>
            <small>{t("{count} user|{count} users", { count: usage.users })}</small>
          </div>
          <Switch isOn />
        </li>
        <li>
          <div>
            <b>{t("People of your company")}</b>
            <small>
              {servesPeople
                ? list(acts_for.map(groupName))
                : t("They get a no in {name}, even for what is shared with them.", {
                    name: shownName(application.name),
                  })}
            </small>
          </div>
          <Switch isOn={servesPeople} />
        </li>
      </ul>
    </Section>
  );
}
