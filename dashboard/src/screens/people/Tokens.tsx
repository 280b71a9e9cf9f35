// The API tokens of a user, or without one those of the caller.

import { useRead } from "../../api/queries";
import { get, post, remove } from "../../api/requests";
import type { Schema, User } from "../../api/types";
import { Change } from "../../changes/Change";
import { Field } from "../../components/form";
import { Section, Table } from "../../components/layout";
import { userName } from "../../components/names";
import { Loaded } from "../../components/states";
import { fromLocalInput, shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";

export function NewToken({ user }: { user?: User }) {
  return (
    <Change
      label={t("New token")}
      title={t("New token")}
      submit={t("Create")}
      done={t("The token is issued.")}
      preview="none"
      required={["name"]}
      fields={
        <>
          <Field name="name" label={t("Name")} hint={t("What the token is for.")} />
          <Field name="expires_at" type="datetime-local" label={t("Ends")} />
          <Field
            name="permissions"
            label={t("Only these permissions")}
            placeholder="core.decision.read"
            hint={t(
              "Permission keys or wildcards, separated by spaces. Leave this empty for all of the user's permissions.",
            )}
          />
        </>
      }
      request={({ name, expires_at, permissions }) => {
        const body = {
          name,
          expires_at: fromLocalInput(expires_at),
          permissions: permissions?.split(/[\s,]+/).filter(Boolean),
        };
        return user ? post("/users/{id}/tokens", { path: { id: user.id }, body }) : post("/user/me/tokens", { body });
      }}
      secret={({ secret }) => ({
        label: t("Token"),
        text: secret,
        about: t("A program sends it as its bearer token."),
      })}
    />
  );
}

export function Tokens({ user }: { user?: User }) {
  const query = useRead(user ? get("/users/{id}/tokens", { path: { id: user.id } }) : get("/user/me/tokens"));
  const revoke = ({ id, name }: Schema<"Token">) => (
    <Change
      label={t("Revoke")}
      of={name}
      title={t("Revoke the token {name}", { name })}
      about={t("Programs that use it are refused at once. This can't be undone.")}
      done={t("The token is revoked.")}
      preview="none"
      request={() =>
        user
          ? remove("/users/{id}/tokens/{token}", { path: { id: user.id, token: id } })
          : remove("/user/me/tokens/{id}", { path: { id } })
      }
    />
  );
  return (
    <Section
      title={t("API tokens")}
      actions={
        user?.kind === "person" ? (
          <p className="small">{t("People issue their own tokens.")}</p>
        ) : (
          <NewToken user={user} />
        )
      }
    >
      <Loaded query={query}>
        {({ items }) => (
          <Table
            label={t("API tokens")}
            rows={items}
            rowKey={(token) => token.id}
            empty={t("There is no token.")}
            columns={[
              {
                head: t("Name"),
                cell: (token) => (
                  <>
                    {token.name}
                    {token.made_by && <small>{t("made by {name}", { name: userName(token.made_by) })}</small>}
                  </>
                ),
              },
              {
                head: t("Permissions"),
                cell: (token) => token.permissions?.join(", ") ?? t("All of its user's permissions"),
              },
              {
                head: t("Last used"),
                cell: (token) =>
                  token.secret_lost
                    ? t("It no longer works")
                    : token.last_used
                      ? shortTime(token.last_used)
                      : t("Never"),
              },
              { head: t("Ends"), cell: (token) => (token.expires_at ? shortTime(token.expires_at) : t("Never")) },
              { head: t("Actions"), actions: true, cell: revoke },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}
