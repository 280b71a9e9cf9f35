// The lists of people, services and invitations.

import type { ReactNode } from "react";
import { usePages, useRead } from "../../api/queries";
import { get, post, remove } from "../../api/requests";
import type { Schema, User } from "../../api/types";
import { Change } from "../../changes/Change";
import { Field, SearchBox, slugOf, suggestSlug } from "../../components/form";
import { useSettled } from "../../components/hooks";
import { Heading, PagedTable, Section, Tabs } from "../../components/layout";
import { isBuiltIn, UserLink, userName } from "../../components/names";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useAddress, useGoTo, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AddPeople } from "./add/AddPeople";
import { AddToGroup, RemoveMembers } from "./memberships";
import { linkToPassOn } from "./links";
import { SignEveryoneOut } from "./Sessions";
import { UserList } from "./UserList";

export function PeopleHeading({ title, children }: { title: string; children?: ReactNode }) {
  const caller = useCaller();
  const isPast = useMoment() !== undefined;
  const users = caller.canRead("core.user.read");
  return (
    <>
      <Heading title={title}>{children}</Heading>
      <Tabs
        label={t("People")}
        tabs={[
          users && ["/people", t("People")],
          caller.canRead("core.group.read") && ["/groups", t("Groups")],
          caller.canRead("core.role.read") && ["/roles", t("Roles")],
          users && !isPast && ["/people?state=invited", t("Invitations")],
        ]}
      />
    </>
  );
}

/** Returns the search text of the address once the user pauses, and its field. The server does not search the past. */
export function useSearchField(label: string) {
  const isPast = useMoment() !== undefined;
  const [{ q }, setAddress] = useAddress();
  const settled = useSettled(q, 120);
  return {
    q: isPast ? undefined : settled,
    field: !isPast && (
      <div className="filters">
        <SearchBox label={label} value={q} onChange={(q) => setAddress({ q })} />
      </div>
    ),
  };
}

export function UsernameField({ name }: { name?: string }) {
  return (
    <Field
      name="username"
      label={t("Username")}
      placeholder={suggestSlug(name ?? "")}
      autoCapitalize="none"
      hint={t("Lower-case letters, digits and hyphens.")}
    />
  );
}

function NewService() {
  const goTo = useGoTo();
  return (
    <Change
      label={t("New service")}
      title={t("New service")}
      submit={t("Create")}
      about={t("A service is the account of a program. It calls the API with tokens.")}
      done={t("The account is created.")}
      required={["display_name"]}
      fields={({ display_name }) => (
        <>
          <Field name="display_name" label={t("Name")} />
          <UsernameField name={display_name} />
        </>
      )}
      request={({ display_name, username = slugOf(display_name) }) =>
        post("/users", { body: { username, display_name, kind: "service" } })
      }
      onDone={(user) => goTo(`/people/${user.id}`)}
    />
  );
}

export function People() {
  const caller = useCaller();
  const isPast = useMoment() !== undefined;
  return (
    <>
      <PeopleHeading title={t("People")}>
        <AddPeople />
      </PeopleHeading>
      <Users kind="person" />
      {caller.administrator && !isPast && (
        <p className="actions actions--start">
          <SignEveryoneOut />
        </p>
      )}
    </>
  );
}

export function Services() {
  return (
    <Section title={t("Services")} actions={useCaller().can("core.user.create") && <NewService />}>
      <Users kind="service" />
    </Section>
  );
}

function Users({ kind }: { kind: User["kind"] }) {
  const caller = useCaller();
  const [{ group: id }] = useAddress();
  const group = useRead(id !== undefined && get("/groups/{id}", { path: { id } })).data;
  return (
    <UserList
      label={kind === "person" ? t("People") : t("Services")}
      given={{ kind }}
      empty={t("There is no service yet. A service is the account of a program that only asks about existing objects.")}
      columns={[
        kind === "person" && { head: t("E-mail address"), cell: (user) => user.email },
        { head: t("Created"), cell: (user) => user.created_at && shortTime(user.created_at) },
      ]}
      actions={
        caller.can("core.group.manage") &&
        caller.can("core.group.read") &&
        ((users, onDone) => (
          <>
            <AddToGroup users={users} onDone={onDone} />
            {group && !isBuiltIn(group) && <RemoveMembers group={group} users={users} onDone={onDone} />}
          </>
        ))
      }
    />
  );
}

export function Invitations() {
  const caller = useCaller();
  const query = usePages((cursor) => get("/invitations", { query: { cursor } }));
  const emailStates = { sent: t("Sent"), waiting: t("Waiting"), failed: t("Failed") };
  const actions = ({ user }: Schema<"PendingInvitation">) => {
    const path = { id: user.id };
    const name = userName(user);
    return (
      <>
        {caller.can("core.user.create") && (
          <Change
            label={t("New link")}
            of={name}
            title={t("New link for {name}", { name })}
            about={t("The earlier link stops working.")}
            done={t("The new link is made.")}
            preview="none"
            request={() => post("/invitations/{id}/resend", { path })}
            secret={(invitation) => linkToPassOn("invitation", invitation)}
          />
        )}
        {caller.can("core.user.delete") && (
          <Change
            label={t("Withdraw")}
            of={name}
            title={t("Withdraw the invitation of {name}", { name })}
            about={t("The account is deleted. It must have no grants or memberships.")}
            done={t("The invitation is withdrawn.")}
            request={() => remove("/invitations/{id}", { path })}
          />
        )}
      </>
    );
  };
  return (
    <>
      <PeopleHeading title={t("Invitations")}>
        <AddPeople />
      </PeopleHeading>
      <PagedTable
        label={t("Invitations")}
        query={query}
        rowKey={({ user }) => user.id}
        empty={t("No invitation is open.")}
        columns={[
          { head: t("Name"), cell: ({ user }) => <UserLink user={user} /> },
          { head: t("E-mail"), cell: ({ email_status }) => (email_status ? emailStates[email_status] : t("None")) },
          {
            head: t("Link works until"),
            cell: ({ expires_at }) => (expires_at ? shortTime(expires_at) : t("It no longer works")),
          },
          { head: t("Actions"), actions: true, cell: actions },
        ]}
      />
    </>
  );
}
