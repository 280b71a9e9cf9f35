// Running sessions, and the ways to end them: the caller's own, a person's, and everyone's.

import { useRead } from "../../api/queries";
import { get, remove } from "../../api/requests";
import type { Schema, User } from "../../api/types";
import { Change } from "../../changes/Change";
import { Section, Table } from "../../components/layout";
import { userName } from "../../components/names";
import { Loaded } from "../../components/states";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";

export const METHODS: Record<Schema<"BeganBy">, string> = {
  password: t("Password"),
  identity_provider: t("Identity provider"),
  device_code: t("Code on another device"),
  link: t("Link"),
};

function End({ session, user }: { session: Schema<"Session">; user?: User }) {
  return (
    <Change
      label={t("End")}
      of={shortTime(session.began_at)}
      title={t("End a session")}
      about={session.user_agent}
      done={t("The session has ended.")}
      preview="none"
      withoutReason={!user}
      request={() =>
        user
          ? remove("/users/{id}/sessions/{session}", { path: { id: user.id, session: session.id } })
          : remove("/user/me/sessions/{id}", { path: { id: session.id } })
      }
    />
  );
}

function EndAllOwn() {
  return (
    <Change
      label={t("End all")}
      title={t("End all your sessions")}
      about={t("You are signed out here too.")}
      done={t("All your sessions have ended.")}
      preview="none"
      withoutReason
      request={() => remove("/user/me/sessions")}
    />
  );
}

function EndAllOf({ user }: { user: User }) {
  return (
    <Change
      label={t("End all")}
      title={t("End all sessions of {name}", { name: userName(user) })}
      about={t("Passwords and tokens still work.")}
      done={t("The sessions have ended.")}
      preview="none"
      request={() => remove("/users/{id}/sessions", { path: { id: user.id } })}
    />
  );
}

export function SignEveryoneOut() {
  return (
    <Change
      label={t("Sign everyone out")}
      title={t("Sign everyone out")}
      about={`${t("All sessions end, except this one.")} ${t("Passwords and tokens still work.")}`}
      done={t("The sessions have ended.")}
      preview="none"
      request={() => remove("/sessions")}
    />
  );
}

/** Without a user, it shows the caller's own. */
export function Sessions({ user }: { user?: User }) {
  const query = useRead(user ? get("/users/{id}/sessions", { path: { id: user.id } }) : get("/user/me/sessions"));
  return (
    <Section title={t("Sessions")} actions={user ? <EndAllOf user={user} /> : <EndAllOwn />}>
      <Loaded query={query}>
        {({ items }) => (
          <Table
            label={t("Sessions")}
            rows={items}
            rowKey={(it) => it.id}
            empty={t("None")}
            columns={[
              {
                head: t("Began"),
                cell: (it) => (
                  <>
                    {shortTime(it.began_at)}
                    {it.current && <small>{t("This session")}</small>}
                  </>
                ),
              },
              { head: t("Signed in with"), cell: (it) => it.began_by && METHODS[it.began_by] },
              {
                head: t("From"),
                cell: (it) => (
                  <>
                    {it.address}
                    <small>{it.user_agent}</small>
                  </>
                ),
              },
              { head: t("Last used"), cell: (it) => it.last_used && shortTime(it.last_used) },
              { head: t("Actions"), actions: true, cell: (it) => !it.current && <End session={it} user={user} /> },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}
