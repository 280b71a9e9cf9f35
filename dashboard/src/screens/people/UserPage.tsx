// One person or service: their groups and grants, what they may do, and their history.

import { objectReference } from "../../api/references";
import { useAll, usePages, useRead } from "../../api/queries";
import { get, post, put } from "../../api/requests";
import type { CharterObject, Schema, User } from "../../api/types";
import { Change } from "../../changes/Change";
import { usePermissions } from "../../components/catalog";
import { useOrdinaryGroups } from "../../components/choices";
import { origin, State } from "../../components/decisions";
import { EligibilityTable } from "../../components/eligibilities";
import { PermissionFilter, ScopeFilter, useObject } from "../../components/filters";
import { PickerField } from "../../components/PickerField";
import { Grants } from "../../components/grants";
import { Heading, Resource, Section, Table, Tabs } from "../../components/layout";
import { GroupLink, isBuiltIn, PermissionKey, ScopeLink, userName } from "../../components/names";
import { current, Loaded, More, NoPermission, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { address, Link, useAddress, useMoment, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AddGrant } from "../objects/Share";
import { DecisionList } from "../decisions/Decisions";
import { AuditList } from "../history/AuditList";
import { GroupGrants, OwnedObjects, ReportExport } from "./AccessReport";
import { ConnectService } from "./ConnectService";
import { StillKept } from "./Keepers";
import { RemoveMember } from "./memberships";
import { Offboard, SameAccessAs } from "./Offboard";
import { Sessions } from "./Sessions";
import { SignIns } from "./SignIns";
import { Tokens } from "./Tokens";
import { statusName } from "./UserList";
import { UserSettings } from "./UserSettings";

function Eligibilities({ user }: { user: User }) {
  const as_of = useMoment();
  const name = userName(user);
  const { administrator } = useCaller();
  const query = useAll((cursor) => get("/eligibilities", { query: { user: user.id, cursor, limit: 500, as_of } }));
  return (
    <Section title={t("What {name} may ask for", { name })}>
      <Loaded query={query}>
        {(items) =>
          items.length > 0 ? (
            <EligibilityTable items={items} />
          ) : (
            <p className="quiet">{administrator ? t("None") : t("Nothing that you may see.")}</p>
          )
        }
      </Loaded>
    </Section>
  );
}

function Access({ user }: { user: User }) {
  const caller = useCaller();
  const subject = `user:${user.id}`;
  const name = userName(user);
  const mayManage = caller.can("core.group.manage");
  const join = mayManage && (
    <Change
      label={t("Add to a group")}
      title={t("Add {name} to a group", { name })}
      submit={t("Add")}
      done={t("The member is added.")}
      required={["group"]}
      fields={<PickerField name="group" label={t("Group")} useChoices={useOrdinaryGroups} />}
      request={({ group }) => put("/groups/{id}/members/{user}", { path: { id: group, user: user.id } })}
    />
  );
  return (
    <>
      {user.status !== "active" && <Note icon="warn">{t("The account is not active, so no grant counts.")}</Note>}
      <Section title={t("Groups")} actions={join}>
        {user.groups ? (
          <Table
            label={t("Groups")}
            rows={user.groups}
            rowKey={(group) => group.id}
            empty={t("{name} is in no group.", { name })}
            columns={[
              { head: t("Group"), cell: (group) => <GroupLink group={group} /> },
              mayManage && {
                head: t("Actions"),
                actions: true,
                cell: (group) => !isBuiltIn(group) && <RemoveMember group={group} user={user} of={group.name} />,
              },
            ]}
          />
        ) : (
          <NoPermission missing={["core.group.read"]} />
        )}
      </Section>
      <Section title={t("Own grants")} actions={<AddGrant given={{ subject }} />}>
        <Grants filter={{ subject }} empty={t("{name} has no grant of their own that you may see.", { name })} />
      </Section>
      <GroupGrants user={user} />
      <OwnedObjects user={user} />
      <Eligibilities user={user} />
      {caller.canRead("core.decision.read") && <Permissions user={user} />}
    </>
  );
}

function Effective({ user, scope, object }: { user: User; scope: string; object?: CharterObject }) {
  const { describe } = usePermissions(object);
  const as_of = useMoment();
  const query = useRead(
    post("/effective", { body: { user: user.id, object: scope === "global" ? undefined : scope }, query: { as_of } }),
  );
  const from = ({ state, reason_code: reason, scope, subject }: Schema<"EffectivePermission">) => {
    const text = origin({ state, reason, scope, grants: [], overruled: [] });
    return reason === "grant" ? `${subject === "group" ? t("through a group") : t("own grant")}, ${text}` : text;
  };
  return (
    <Loaded query={query}>
      {({ permissions }) => (
        <Table
          label={t("Permissions")}
          rows={permissions.filter((it) => !it.does_not_apply && it.state !== "not_set")}
          rowKey={(it) => it.permission}
          empty={t("Nothing is allowed or denied here.")}
          columns={[
            {
              head: t("Permission"),
              cell: (it) => (
                <>
                  {describe(it.permission)}
                  <small className="key">
                    <PermissionKey value={it.permission} />
                  </small>
                </>
              ),
            },
            { head: t("Result"), cell: (it) => <State state={it.state} /> },
            {
              head: t("From"),
              cell: (it) => (
                <Link to={address("/why", { user: user.id, permission: it.permission, object: scope })}>
                  {from(it)}
                </Link>
              ),
            },
          ]}
        />
      )}
    </Loaded>
  );
}

function AllowedObjects({ user, permission, type }: { user: User; permission: string; type: string }) {
  const as_of = useMoment();
  const query = usePages((cursor) =>
    post("/allowed-objects", { body: { user: user.id, permission, type, cursor }, query: { as_of } }),
  );
  return (
    <Loaded query={query}>
      {({ pages }) => (
        <>
          {pages.some((page) => !page.complete) && (
            <Note icon="warn">{t("Objects on which you may not check the access of others are missing.")}</Note>
          )}
          <Table
            label={type}
            rows={pages.flatMap((page) => page.objects)}
            rowKey={objectReference}
            empty={t("On no object of the type {type}.", { type })}
            columns={[
              { head: t("Object"), cell: (object) => <ScopeLink scope={{ kind: "object", object }} /> },
              { head: t("Type"), cell: (object) => object.type },
            ]}
          />
          <More query={query} />
        </>
      )}
    </Loaded>
  );
}

function Permissions({ user }: { user: User }) {
  const [{ object: scope, permission }, setAddress] = useAddress();
  const caller = useCaller();
  const name = userName(user);
  const object = current(useObject(scope));
  const listed = usePermissions().permissions.find((it) => it.key === permission)?.object_types ?? [];
  const types = listed.includes("any") ? (caller.object_types ?? []).map((type) => type.name) : listed;
  return (
    <>
      <Section
        title={t("Check a place")}
        actions={
          <ScopeFilter
            inline
            label={t("Where")}
            placeholder={t("an object")}
            value={scope}
            onChange={(object) => setAddress({ object })}
          />
        }
      >
        {scope && <Effective user={user} scope={scope} object={object} />}
      </Section>
      <Section
        title={t("Where {name} has a permission", { name })}
        actions={
          <PermissionFilter
            inline
            label={t("Permission")}
            placeholder={t("a permission")}
            value={permission}
            onChange={(permission) => setAddress({ permission })}
          />
        }
      >
        {permission &&
          types.map((type) => <AllowedObjects key={type} user={user} permission={permission} type={type} />)}
        {types.length === 0 && <Note>{t("Choose a permission that applies to objects.")}</Note>}
      </Section>
    </>
  );
}

export function UserPage() {
  const { id = "", tab = "" } = useSegments();
  const caller = useCaller();
  const as_of = useMoment();
  return (
    <Resource title={t("Person")} query={useRead(get("/users/{id}", { path: { id }, query: { as_of } }))}>
      {(user) => {
        const page = `/people/${encodeURIComponent(id)}`;
        const facts = [
          user.username,
          user.kind === "service" && t("Service"),
          user.integration && t("User of {integration}", { integration: user.integration }),
          user.administrator && t("Administrator"),
          user.status !== "active" && statusName(user),
        ];
        const showsTokens = !as_of && !user.integration && caller.can("core.user.edit");
        const showsSessions = showsTokens && user.kind === "person" && (caller.administrator || !user.administrator);
        const showsSignIns = !as_of && !user.integration && user.kind === "person" && caller.can("core.audit.read");
        const tabs: Partial<Record<string, React.ReactNode>> = {
          "sign-ins": (
            <>
              {showsSessions && <Sessions user={user.id === caller.user.id ? undefined : user} />}
              {showsTokens && <Tokens user={user} />}
              {showsSignIns && (
                <Section title={t("Sign-ins")}>
                  <SignIns of={{ user: user.id }} />
                </Section>
              )}
              {!showsTokens && !showsSignIns && <NoPermission missing={[]} />}
            </>
          ),
          history: (
            <>
              <AuditList filter={{ subject: `user:${user.id}` }} />
              {!as_of && (
                <Section title={t("Decisions")}>
                  <DecisionList about={{ user: user.id }} />
                </Section>
              )}
            </>
          ),
          settings: <UserSettings user={user} />,
        };
        return (
          <>
            <Heading title={userName(user)} beside={<p className="beside">{facts.filter(Boolean).join(" · ")}</p>}>
              {caller.canRead("core.decision.read") && (
                <Link className="btn" to={address("/map", { subject: `user:${user.id}` })}>
                  {t("Map")}
                </Link>
              )}
              {!as_of && caller.can("core.audit.read") && (
                <Link className="btn" to={address("/history/access", { user: user.id })}>
                  {t("Access over time")}
                </Link>
              )}
              {!tab && caller.canRead("core.decision.read") && <ReportExport user={user} />}
              <SameAccessAs user={user} />
              <Offboard user={user} />
            </Heading>
            <StillKept user={user} />
            <Tabs
              label={userName(user)}
              tabs={[
                [page, t("Access")],
                (showsSignIns || showsTokens) && [
                  `${page}/sign-ins`,
                  user.kind === "service" ? t("Tokens") : t("Sign-ins"),
                ],
                caller.can("core.audit.read") && [`${page}/history`, t("History")],
                [`${page}/settings`, t("Account")],
              ]}
            />
            {!tab && !as_of && caller.administrator && user.kind === "service" && <ConnectService user={user} />}
            {tabs[tab] ?? <Access user={user} />}
          </>
        );
      }}
    </Resource>
  );
}
