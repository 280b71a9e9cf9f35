// The tree of objects beside the selected one, or beside the platform.

import type { ReactNode } from "react";
import { objectReference } from "../../api/references";
import { post } from "../../api/requests";
import type { CharterObject } from "../../api/types";
import { Change } from "../../changes/Change";
import { searchWords } from "../../components/choices";
import { Field, SearchBox, SelectField, suggestSlug } from "../../components/form";
import { Grants } from "../../components/grants";
import { useSettled } from "../../components/hooks";
import { Mark } from "../../components/Icon";
import { Heading, Section } from "../../components/layout";
import { objectName, objectPage } from "../../components/names";
import { current } from "../../components/states";
import { t } from "../../i18n/texts";
import { address, Link, useAddress, useGoTo, useMoment, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AddGrant } from "./Share";
import { useCreation } from "../modules/lifecycle";
import { Overviews } from "../modules/Overviews";
import { useObjectPath } from "./path";
import { Tree } from "./Tree";

export function Browser({ children }: { children: ReactNode }) {
  const moment = useMoment();
  const goTo = useGoTo();
  const path = current(useObjectPath());
  const { id } = useSegments();
  const [{ find }, setAddress] = useAddress();
  const search = searchWords(useSettled(find, 120) ?? "");
  return (
    <div className={id ? "browse browse--object" : "browse"}>
      <section aria-label={t("All objects")}>
        <SearchBox label={t("Find an object")} value={find} onChange={(find) => setAddress({ find })} />
        <div className="node node--head" aria-hidden="true">
          <span className="node-name">{t("Scope")}</span>
          <span className="node-type">{t("Type")}</span>
          {search ? (
            <span className="node-path">{t("Folder")}</span>
          ) : (
            <>
              <span className="node-owner">{t("Owner")}</span>
              <span className="node-grants">{t("Own grants")}</span>
            </>
          )}
        </div>
        {!search && (
          <Link className="node node--top" to="/objects" aria-current={id ? undefined : "page"}>
            <Mark name="own" />
            {t("Platform")}
          </Link>
        )}
        <Tree
          key={`${moment ?? ""} ${search ?? ""}`}
          search={search}
          path={path ?? []}
          onSelect={(object) => goTo(address(objectPage(object), { find }))}
        />
      </section>
      <div>{children}</div>
    </div>
  );
}

/** Creates an object of a type that the caller may create in a folder, or at the top. */
export function NewObject({ folder }: { folder?: CharterObject }) {
  const caller = useCaller();
  const goTo = useGoTo();
  const creatable = (caller.object_types ?? []).filter((type) => caller.can(type.create, folder));
  const { buttons: ofModules, others: types } = useCreation(creatable, folder);
  const mayNameId = (name?: string) => types.some((type) => type.name === name && caller.can(type.create));
  // Names repeat in other folders, so the id begins with that of the folder.
  const idFor = (name: string) => {
    const slug = suggestSlug(name);
    if (!slug || (folder && folder.external_id === folder.id)) return undefined;
    return folder ? suggestSlug(`${folder.external_id} ${slug}`) : slug;
  };
  return (
    <>
      {ofModules}
      {types.length > 0 && (
        <Change
          label={t("New object")}
          title={folder ? t("New object in {folder}", { folder: objectName(folder) }) : t("New object")}
          submit={t("Create")}
          done={t("The object is created. You own it.")}
          object={folder}
          required={["type", "name"]}
          initial={{ type: (types.find((type) => type.name === "folder") ?? types[0])?.name }}
          fields={({ type, name = "" }) => (
            <>
              <Field name="name" label={t("Name")} />
              <SelectField
                name="type"
                label={t("Type")}
                options={Object.fromEntries(types.map(({ name }) => [name, name]))}
              />
              {mayNameId(type) && (
                <Field
                  name="external_id"
                  label={t("External id")}
                  placeholder={idFor(name)}
                  hint={t("Programs and the command line find the object by it.")}
                />
              )}
            </>
          )}
          request={({ type, name, external_id = mayNameId(type) ? idFor(name) : undefined }) =>
            post("/objects", { body: { type, name, external_id, parent: folder && objectReference(folder) } })
          }
          onDone={(object) => goTo(objectPage(object))}
        />
      )}
    </>
  );
}

export function Platform() {
  const caller = useCaller();
  return (
    <>
      <Heading title={t("Platform")}>
        <NewObject />
      </Heading>
      <p className="intro">
        {t(
          "Choose an object to see who may do what there. A grant applies to everything below its scope, unless a nearer grant says otherwise.",
        )}
      </p>
      <Overviews />
      {caller.canRead("core.grant.read") && (
        <Section title={t("Platform-wide grants")} actions={<AddGrant given={{ scope: "global" }} />}>
          <Grants filter={{ scope: "global" }} empty={t("There is no platform-wide grant.")} />
        </Section>
      )}
    </>
  );
}
