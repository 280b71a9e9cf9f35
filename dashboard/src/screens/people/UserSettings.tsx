// What can be done with an account: its profile, its ways to sign in, suspension and deletion.

import { useRead } from "../../api/queries";
import { get, patch, post, put, remove } from "../../api/requests";
import type { User, UserRef } from "../../api/types";
import { Change } from "../../changes/Change";
import { Field } from "../../components/form";
import { Option } from "../../components/layout";
import { objectName, objectPage, userName } from "../../components/names";
import { fullTime } from "../../i18n/format";
import { rich, t } from "../../i18n/texts";
import { Link, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { FactorsOf } from "../factors/Factors";
import { NewPassword } from "../sign-in/Entry";
import { AccountsToAccept } from "./AcceptAccounts";
import { DeleteUser } from "./DeleteUser";
import { Keepers } from "./Keepers";
import { statusName } from "./UserList";
import { linkToPassOn } from "./links";
import { UsernameField } from "./Users";

const PROFILE = ["username", "display_name", "email", "external_id"] as const;

function Profile({ user }: { user: User }) {
  return (
    <Change
      label={t("Edit")}
      title={t("Edit {name}", { name: userName(user) })}
      submit={t("Save")}
      done={t("The profile is saved.")}
      required={["username"]}
      initial={Object.fromEntries(PROFILE.map((member) => [member, user[member] ?? undefined]))}
      fields={
        <>
          <Field name="display_name" label={t("Name")} />
          <UsernameField />
          <Field name="email" type="email" label={t("E-mail address")} />
          <Field name="external_id" label={t("External id")} />
        </>
      }
      // Only what was edited is sent, so that another user's change of the rest stays.
      request={(values) => {
        const edited = PROFILE.filter((member) => values[member] !== (user[member] ?? undefined));
        return patch("/users/{id}", {
          path: { id: user.id },
          body: Object.fromEntries(edited.map((member) => [member, values[member] ?? null])),
        });
      }}
    />
  );
}

function SignInMethods({ user, mayEdit }: { user: User; mayEdit: boolean }) {
  const path = { id: user.id };
  const name = userName(user);
  const { identity, set_by } = user;
  const isPast = useMoment() !== undefined;
  const caller = useCaller();
  const mayGetLink = !user.privileged || (caller.can("core.user.vouch") && user.id !== caller.user.id);
  const setBy = (by: UserRef | null | undefined) => (by ? ` ${t("Set by {name}.", { name: userName(by) })}` : "");
  const ends = t("All sessions of the account end.");
  return (
    <>
      <Option
        title={t("Password")}
        about={
          user.has_password
            ? t("The account has a password.") + setBy(set_by?.password)
            : t("The account has no password.")
        }
      >
        {mayEdit && mayGetLink && (
          <Change
            label={t("Make a reset link")}
            title={t("Reset link for {name}", { name })}
            about={ends}
            done={t("The reset link is made.")}
            preview="none"
            request={() => post("/users/{id}/reset-link", { path })}
            secret={(link) => linkToPassOn("reset-password", link)}
          />
        )}
        {mayEdit && (
          <Change
            label={t("Set a password")}
            title={t("Set a password for {name}", { name })}
            about={`${t("It works for one sign-in. Then they choose their own.")} ${ends}`}
            done={t("The password is set.")}
            preview="none"
            required={["password"]}
            fields={<NewPassword />}
            request={({ password }) => post("/users/{id}/credential-reset", { path, body: { password } })}
          />
        )}
      </Option>
      {mayEdit && !isPast && <FactorsOf user={user} />}
      <Option
        title={t("Identity at a provider")}
        about={
          identity
            ? `${identity.issuer}, ${identity.subject}.${setBy(set_by?.identity)}`
            : t("The account is not linked to an identity.")
        }
      >
        {mayEdit && identity && (
          <Change
            label={t("Unlink")}
            title={t("Unlink the identity of {name}", { name })}
            about={ends}
            done={t("The identity is unlinked.")}
            request={() => remove("/users/{id}/identity", { path })}
          />
        )}
        {mayEdit && !identity && (
          <Change
            label={t("Link an identity")}
            title={t("Link an identity to {name}", { name })}
            about={ends}
            done={t("The identity is linked.")}
            required={["issuer", "subject"]}
            fields={
              <>
                <Field name="issuer" type="url" label={t("URL of the provider")} />
                <Field name="subject" label={t("Their id at the provider")} />
              </>
            }
            request={({ issuer, subject }) => put("/users/{id}/identity", { path, body: { issuer, subject } })}
          />
        )}
      </Option>
    </>
  );
}

/** An owner can't be deleted, so the way leads over their objects. */
function OwnedObjects({ user }: { user: User }) {
  const list = useRead(useMoment() === undefined && get("/objects", { query: { owner: user.id, limit: 20 } })).data;
  if (!list?.items.length) return null;
  const links = list.items.map((object, index) => (
    <span key={object.id}>
      {index > 0 && ", "}
      <Link to={`${objectPage(object)}/settings`}>{objectName(object)}</Link>
    </span>
  ));
  return <> {rich("Transfer or delete their objects first: {objects}", { objects: [links, list.next && ", …"] })}</>;
}

export function UserSettings({ user }: { user: User }) {
  const caller = useCaller();
  const path = { id: user.id };
  const name = userName(user);
  const { status } = user;
  const mayEdit = caller.can("core.user.edit") && status !== "erased";
  const mayAccept = useMoment() === undefined && caller.can("core.user.vouch");
  const maySuspend = caller.can("core.user.suspend");
  const mayDelete = caller.can("core.user.delete");
  return (
    <ul className="options">
      <Option
        title={t("Profile")}
        about={[user.display_name, user.username, user.email, user.external_id].filter(Boolean).join(" · ")}
      >
        {mayEdit && <Profile user={user} />}
      </Option>
      {user.kind === "person" && !user.integration && <SignInMethods user={user} mayEdit={mayEdit} />}
      {!user.integration && <Keepers user={user} mayEdit={mayEdit} />}
      {mayAccept && status === "active" && <AccountsToAccept keeper={user} />}
      <Option title={t("Status")} about={statusName(user)}>
        {maySuspend && status === "active" && (
          <Change
            label={t("Suspend")}
            title={t("Suspend {name}", { name })}
            about={t("The account stops working at once. It keeps its grants and groups.")}
            done={t("The account is suspended.")}
            request={() => post("/users/{id}/suspend", { path })}
          />
        )}
        {maySuspend && ["suspended", "awaiting_deletion"].includes(status) && !user.has_left && (
          <Change
            label={t("Keep inactive")}
            title={t("Keep {name} inactive", { name })}
            about={t(
              "A directory can lift its own suspension or deletion. After this step, it can't activate the account again.",
            )}
            done={t("The account stays inactive.")}
            request={() => post("/users/{id}/suspend", { path })}
          />
        )}
        {maySuspend && status === "suspended" && (
          <Change
            label={t("Reactivate")}
            title={t("Reactivate {name}", { name })}
            done={t("The account is active.")}
            request={() => post("/users/{id}/reactivate", { path })}
          />
        )}
      </Option>
      {mayDelete && status !== "erased" && (
        <Option
          title={t("Deletion")}
          about={
            user.erase_at ? (
              t("The account is erased on {time}.", { time: fullTime(user.erase_at) })
            ) : (
              <>
                {t("The account stops working at once, and is erased later.")}
                <OwnedObjects user={user} />
              </>
            )
          }
        >
          {status === "awaiting_deletion" ? (
            <Change
              label={t("Restore")}
              title={t("Restore {name}", { name })}
              done={t("The account is restored.")}
              request={() => post("/users/{id}/restore", { path })}
            />
          ) : (
            <DeleteUser user={user} />
          )}
        </Option>
      )}
    </ul>
  );
}
