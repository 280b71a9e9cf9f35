// The third step of a new application: who uses it. Confirming it creates everything.

import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { read, send, sendAs } from "../../api/client";
import { cache, queryOf, refresh } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Heading, Section } from "../../components/layout";
import { ErrorText, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { useGoTo } from "../../shell/address";
import { applicationPage, newToken, shownName } from "./connection";

type Draft = Schema<"ApplicationDraft">;

const USERS = {
  own: {
    name: t("Users of its own"),
    about: t(
      "For a product with customers. The application adds them under its own ids. They can't sign in to Charter.",
    ),
  },
  people: {
    name: t("The people in Charter"),
    about: t("For a tool of your company. You invite them. They see their access here, and can ask for more."),
  },
};

/** A role belongs to the application only if it is created with the application's token. */
async function addMissingRoles({ name, roles }: Draft, token: string) {
  const { usage } = await read(get("/integrations/{name}", { path: { name } }));
  for (const body of roles.slice(usage.roles)) await sendAs(token, post("/roles", { body }));
}

export function ChooseUsers({ draft, onBack }: { draft: Draft; onBack: () => void }) {
  const goTo = useGoTo();
  const [users, setUsers] = useState("own");
  // After a failure, another try continues with the application that exists.
  const [token, setToken] = useState<string>();
  const create = useMutation({
    async mutationFn() {
      const acts_for = users === "people" ? ["@people"] : [];
      const body = { name: draft.name, folder: draft.name, catalog: draft.catalog, acts_for };
      const secret = token ?? (await send(post("/integrations", { body }))).response.secret;
      setToken(secret);
      await addMissingRoles(draft, secret);
      await refresh();
      await cache.query(queryOf(get("/integrations")));
      newToken.set(secret);
      goTo(applicationPage(draft.name, "connect"));
    },
  });
  const name = shownName(draft.name);
  return (
    <>
      <Heading title={t("Who uses {name}?", { name })} />
      <p className="intro">{t("Either way, {name} signs them in itself and tells Charter who is asking.", { name })}</p>
      <div className="cols cols--guide">
        <div>
          <fieldset className="ways" disabled={token !== undefined}>
            <legend className="vh">{t("Users")}</legend>
            {Object.entries(USERS).map(([choice, { name, about }]) => (
              <label key={choice}>
                <input type="radio" name="users" checked={choice === users} onChange={() => setUsers(choice)} />
                {name}
                <small>{about}</small>
              </label>
            ))}
          </fieldset>
          {create.error && (
            <Note icon="warn" alert>
              <ErrorText error={create.error} />
            </Note>
          )}
          <p className="actions">
            <button
              className="btn btn--main"
              aria-busy={create.isPending}
              onClick={() => create.isPending || create.mutate()}
            >
              {token && create.error ? t("Try again") : t("Create {name}", { name })}
            </button>
            {!token && (
              <button className="btn" onClick={onBack}>
                {t("Back")}
              </button>
            )}
          </p>
        </div>
        <div>
          <Section title={t("What will be created")}>
            <ul className="lines advice">
              <li>{t("Its permissions, and the roles Viewer, Editor and Admin.")}</li>
              <li>
                {t("The folder “{name}” for all its objects. The application has no access outside this folder.", {
                  name: draft.name,
                })}
              </li>
              <li>
                {t("A token, shown once. It can do everything in that folder, in the name of any of these users.")}
              </li>
            </ul>
          </Section>
        </div>
      </div>
    </>
  );
}
