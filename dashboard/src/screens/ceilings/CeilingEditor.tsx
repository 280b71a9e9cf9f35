// Sets a ceiling: its sentence, who would lose what, and what holds from then on.

import { useState } from "react";
import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import { Consequences, usePreview } from "../../changes/Consequences";
import { Dock } from "../../changes/Dock";
import { usePermissions } from "../../components/catalog";
import { matching, permissionChoices, useContainers, useOrdinaryGroups } from "../../components/choices";
import { Icon } from "../../components/Icon";
import { Heading, Option, Resource, Section } from "../../components/layout";
import { type Choice, Picker, type PickerProps } from "../../components/Picker";
import { rich, t } from "../../i18n/texts";
import { Link, useGoTo, useSegments } from "../../shell/address";
import { ALL_ACCESS, type Draft, draftOf, suggestedSlug, termsOf } from "./draft";
import { type Ceiling, CEILINGS_PAGE } from "./words";

interface WordsProps extends Pick<PickerProps, "label" | "placeholder" | "useChoices"> {
  chosen: Choice[];
  onChange: (chosen: Choice[]) => void;
}

/** Several choices as one part of a sentence. */
function Words({ chosen, onChange, placeholder, ...picker }: WordsProps) {
  const without = (choice: Choice) => chosen.filter((other) => other.id !== choice.id);
  return (
    <>
      {chosen.map((choice) => (
        <button
          key={choice.id}
          className="btn"
          aria-label={`${t("Remove")}: ${choice.name}`}
          onClick={() => onChange(without(choice))}
        >
          <strong>{choice.name}</strong>
          <Icon name="close" />
        </button>
      ))}
      <Picker
        {...picker}
        inline
        placeholder={chosen.length > 0 ? t("and…") : placeholder}
        value={undefined}
        onChange={(choice) => choice && onChange([...without(choice), choice])}
      />
    </>
  );
}

function usePlaces(text: string) {
  const folders = useContainers(text);
  return { ...folders, choices: [...matching([{ id: "global", name: t("Platform") }], text), ...folders.choices] };
}

function Sentence({ draft, isNew, edit }: { draft: Draft; isNew: boolean; edit: (change: Partial<Draft>) => void }) {
  const { choices: permissions, describe } = usePermissions();
  const access = { id: ALL_ACCESS, name: t("access"), hint: t("all permissions") };
  const useCapped = (text: string) => ({
    choices: [...matching([access], text), ...permissionChoices(permissions, text).choices],
  });
  const setCapped = (chosen: Choice[]) => {
    const keys = chosen.map((choice) => choice.id);
    edit({ permissions: keys.at(-1) === ALL_ACCESS ? [ALL_ACCESS] : keys.filter((key) => key !== ALL_ACCESS) });
  };
  const parts = {
    bound: (
      <Words
        label={t("Bound groups")}
        placeholder={t("a group")}
        useChoices={useOrdinaryGroups}
        chosen={draft.bound}
        onChange={(bound) => edit({ bound })}
      />
    ),
    excepted: (
      <Words
        label={t("Excepted groups")}
        placeholder={draft.form === "only" ? t("a group") : t("no group")}
        useChoices={useOrdinaryGroups}
        chosen={draft.excepted}
        onChange={(excepted) => edit({ excepted })}
      />
    ),
    what: (
      <Words
        label={t("Permissions")}
        placeholder={t("a permission")}
        useChoices={useCapped}
        chosen={draft.permissions.map((key) => (key === ALL_ACCESS ? access : { id: key, name: describe(key) }))}
        onChange={setCapped}
      />
    ),
    where: rich("in {folder}", {
      folder: isNew ? (
        <Picker
          inline
          label={t("Folder")}
          placeholder={t("a folder")}
          useChoices={usePlaces}
          value={draft.scope}
          onChange={(scope) => edit({ scope })}
        />
      ) : (
        <strong>{draft.scope?.name}</strong>
      ),
    }),
  };
  return (
    <div key={draft.form} className="question ceiling-sentence" role="group" aria-label={t("Ceiling")}>
      {draft.form === "only"
        ? rich("Only {excepted} may have {what} {where}", parts)
        : rich("{bound} may never have {what} {where}, except {excepted}", parts)}
    </div>
  );
}

function FromThenOn({ form }: Draft) {
  return (
    <Section title={t("From then on")}>
      <ul className="options">
        <Option
          title={t("No grant or approval gets past it.")}
          about={t("The ceiling also applies to owners, and where inheritance is off.")}
        />
        {form === "never" ? (
          <Option
            title={t("It binds accounts.")}
            about={t("Members can't leave the group by themselves. An account outside the group is not capped.")}
          />
        ) : (
          <Option
            title={t("A user who joins the group is not capped.")}
            about={t("The ceiling gives them nothing, so they still need a grant.")}
          />
        )}
        <Option
          title={t("Administrators are never capped.")}
          about={t("Only administrators can move an object out from under the ceiling.")}
        />
      </ul>
    </Section>
  );
}

function Editor({ saved }: { saved?: Ceiling }) {
  const goTo = useGoTo();
  const [edits, setEdits] = useState<Partial<Draft>>();
  const draft = { ...draftOf(saved), ...edits };
  const edit = (change: Partial<Draft>) => setEdits({ ...edits, ...change });
  const terms = edits && termsOf(draft);
  const request = terms && post("/ceilings", { body: terms });
  const previewed = usePreview(request);
  const forOnly = draft.permissions.length > 0 ? draft.permissions : [ALL_ACCESS];
  return (
    <>
      <p className="quiet">
        <Link to={CEILINGS_PAGE}>{t("Ceilings")}</Link>
      </p>
      <Heading title={saved ? t("Change the ceiling") : t("New ceiling")} />
      <div className="seg ceiling-forms" role="group" aria-label={t("Kind")}>
        <button aria-pressed={draft.form === "never"} onClick={() => edit({ form: "never" })}>
          {t("Some may never…")}
        </button>
        <button aria-pressed={draft.form === "only"} onClick={() => edit({ form: "only", permissions: forOnly })}>
          {t("Only some may…")}
        </button>
      </div>
      <Sentence draft={draft} isNew={!saved} edit={edit} />
      <div className="cols">
        <div>
          <Section title={t("Who loses what")}>
            {!request && (
              <p className="quiet">{t("Edit the sentence to see who would lose access. Nothing is saved yet.")}</p>
            )}
            <Consequences {...previewed} />
          </Section>
        </div>
        <div>
          <FromThenOn {...draft} />
          {!saved && (
            <label className="field">
              <span className="label">{t("Short name")}</span>
              <input
                className="in"
                maxLength={128}
                value={draft.slug}
                placeholder={suggestedSlug(draft)}
                onChange={(event) => edit({ slug: event.target.value.trim() })}
              />
            </label>
          )}
        </div>
      </div>
      {request && (
        <Dock
          count={1}
          request={request}
          isPreviewedAbove
          onSaved={() => goTo(CEILINGS_PAGE)}
          onDiscard={() => setEdits(undefined)}
        />
      )}
    </>
  );
}

export function CeilingEditor() {
  const { id = "new" } = useSegments();
  const query = useRead(id !== "new" && get("/ceilings/{id}", { path: { id } }));
  if (id === "new") return <Editor />;
  return (
    <Resource title={t("Ceiling")} query={query}>
      {(ceiling) => <Editor key={ceiling.id} saved={ceiling} />}
    </Resource>
  );
}
