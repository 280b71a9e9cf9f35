// The list of roles, and one role with its tabs.

import { useAll, useRead } from "../../api/queries";
import { get, patch, post, remove } from "../../api/requests";
import type { Role } from "../../api/types";
import { isCore, useIsOffered, usePermissions } from "../../components/catalog";
import { permissionsText } from "../../components/ChoiceField";
import { Change } from "../../changes/Change";
import { Field, SelectField, SlugField, slugOf } from "../../components/form";
import { Grants } from "../../components/grants";
import { Heading, Resource, Section, Table, Tabs } from "../../components/layout";
import { ListExport } from "../../components/ListExport";
import type { FileColumns } from "../../components/reportColumns";
import { RoleLink } from "../../components/names";
import { Loaded } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link, useGoTo, useMoment, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AddGrant } from "../objects/Share";
import { homePage, slugIn, useManagement } from "../homes/home";
import { PeopleHeading } from "../people/Users";
import { RoleEditor } from "./RoleEditor";

const SCOPES: Record<Role["scope"], string> = {
  both: t("On objects and platform-wide"),
  object: t("On objects"),
  global: t("Platform-wide"),
};

const EXPORTED: FileColumns<Role> = { report: "roles" };

function useRoleList() {
  const as_of = useMoment();
  const mayRead = useCaller().canRead("core.role.read");
  return useAll((cursor) => get("/roles", { query: { as_of, cursor, limit: 500 } }), mayRead);
}

export function NewRole({ copyOf, home = copyOf?.home }: { copyOf?: Role; home?: Role["home"] }) {
  const goTo = useGoTo();
  if (!useManagement(home).can("core.role.create")) return null;
  return (
    <Change
      label={copyOf ? t("Copy role") : t("New role")}
      main={!copyOf && !home}
      title={copyOf ? t("Copy {name}", { name: copyOf.name }) : t("New role")}
      submit={t("Create")}
      done={t("The role is created.")}
      required={["name", "scope"]}
      initial={{ scope: copyOf?.scope ?? "object" }}
      fields={({ name }) => (
        <>
          <Field name="name" label={t("Name")} />
          <SlugField name={name} />
          <SelectField name="scope" label={t("Can be granted")} options={home ? { object: SCOPES.object } : SCOPES} />
        </>
      )}
      request={({ name, slug = slugOf(name), scope }) =>
        post("/roles", {
          body: { name, slug: slugIn(home, slug), scope: scope as Role["scope"], permissions: copyOf?.permissions },
        })
      }
      onDone={(role) => goTo(`/roles/${role.id}`)}
    />
  );
}

export function Roles() {
  const { describe } = usePermissions();
  const isOffered = useIsOffered();
  // The permissions of applications come first, and those of unused features last.
  const rankOf = (key: string) => Number(isCore(key)) + Number(!isOffered(key));
  const as_of = useMoment();
  return (
    <>
      <PeopleHeading title={t("Roles")}>
        <ListExport
          name="roles"
          question={t("Which roles exist?")}
          request={(page) => get("/roles", { query: { ...page, as_of } })}
          columns={EXPORTED}
        />
        <NewRole />
      </PeopleHeading>
      <Loaded query={useRoleList()}>
        {(roles) => (
          <Table
            label={t("Roles")}
            rows={roles.toSorted((a, b) => Number(!!a.seeded) - Number(!!b.seeded) || a.name.localeCompare(b.name))}
            rowKey={(role) => role.id}
            empty={t("There is no role.")}
            columns={[
              {
                head: t("Name"),
                cell: (role) => (
                  <>
                    <RoleLink role={role} />
                    <small className="key">{role.slug}</small>
                  </>
                ),
              },
              {
                head: t("Can be granted"),
                cell: (role) => (
                  <>
                    {SCOPES[role.scope]}
                    {role.seeded && <small>{t("Built in")}</small>}
                  </>
                ),
              },
              {
                head: t("Permissions"),
                cell: ({ permissions }) =>
                  permissionsText(permissions.toSorted((a, b) => rankOf(a) - rankOf(b)).map(describe)),
              },
            ]}
          />
        )}
      </Loaded>
    </>
  );
}

function RoleActions({ role }: { role: Role }) {
  const caller = useManagement(role.home);
  const goTo = useGoTo();
  const { id, name, changed_at: version } = role;
  return (
    <>
      <NewRole copyOf={role} />
      {!role.protected && caller.can("core.role.edit") && (
        <Change
          label={t("Rename")}
          title={t("Rename {name}", { name })}
          done={t("The role is renamed.")}
          required={["name"]}
          initial={{ name }}
          fields={<Field name="name" label={t("Name")} />}
          request={({ name }) => patch("/roles/{id}", { path: { id }, version, body: { name } })}
        />
      )}
      {!role.protected && caller.can("core.role.delete") && (
        <Change
          label={t("Delete")}
          title={t("Delete {name}", { name })}
          about={t("Its grants end with it.")}
          done={t("The role is deleted.")}
          request={() => remove("/roles/{id}", { path: { id }, version })}
          onDone={() => goTo(role.home ? homePage(role.home) : "/roles")}
        />
      )}
    </>
  );
}

export function RolePage() {
  const { id = "", tab } = useSegments();
  const as_of = useMoment();
  const roles = useRoleList();
  const page = `/roles/${encodeURIComponent(id)}`;
  return (
    <Resource title={t("Role")} query={useRead(get("/roles/{id}", { path: { id }, query: { as_of } }))}>
      {(role) => (
        <>
          <Heading
            title={role.name}
            beside={
              <p className="beside">
                {role.slug} · {role.home ? <Link to={homePage(role.home)}>{role.home.name}</Link> : SCOPES[role.scope]}
              </p>
            }
          >
            <RoleActions role={role} />
          </Heading>
          <Tabs
            label={role.name}
            tabs={[
              [page, t("Permissions")],
              [`${page}/grants`, t("Who has it")],
            ]}
          />
          {tab === "grants" ? (
            <Section
              title={t("Grants of {role}", { role: role.name })}
              actions={role.seeded !== "owner" && <AddGrant given={{ role: role.id }} />}
            >
              <Grants filter={{ role: role.id }} empty={t("The role has no grant that you may see.")} />
            </Section>
          ) : (
            <RoleEditor key={role.id} role={role} others={(roles.data ?? []).filter((other) => other.id !== role.id)} />
          )}
        </>
      )}
    </Resource>
  );
}
