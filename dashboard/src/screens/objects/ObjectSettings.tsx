// What can be done with an object itself: rename, move, inheritance, owner, deletion.

import { isContainer } from "../../api/containers";
import { useRead } from "../../api/queries";
import { pathOf } from "../../api/references";
import { get, patch, post, remove } from "../../api/requests";
import type { CharterObject } from "../../api/types";
import { Change } from "../../changes/Change";
import { PLATFORM, useContainers, useUsers, withPlatform } from "../../components/choices";
import { Field } from "../../components/form";
import { PickerField } from "../../components/PickerField";
import { Option } from "../../components/layout";
import { objectName, objectPage, UserLink } from "../../components/names";
import { Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { useGoTo } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { useDeletion } from "../modules/lifecycle";

const useFolders = (text: string) => withPlatform(useContainers(text), text);

function Namesake({ object: { id, type, name }, parent }: { object: CharterObject; parent: string }) {
  const query = { type, q: name, parent: parent === PLATFORM.id ? "none" : parent };
  const hasNamesake = useRead(get("/objects", { query })).data?.items.some((it) => it.name === name && it.id !== id);
  return (
    hasNamesake && <Note icon="warn">{t("That folder has a “{name}” already. It would have two.", { name })}</Note>
  );
}

export function ObjectSettings({ object }: { object: CharterObject }) {
  const caller = useCaller();
  const goTo = useGoTo();
  const path = pathOf(object);
  const version = object.changed_at;
  const name = object.name;
  const fullName = objectName(object);
  const type = caller.object_types?.find((it) => it.name === object.type);
  const mayManage = caller.can(type?.manage ?? "", object);
  const mayNameId = caller.can(type?.create ?? "");
  const externalId = object.external_id === object.id ? undefined : object.external_id;
  const useOwners = (text: string) => useUsers(text, object);
  const { isKnown: isDeletionKnown, byModule } = useDeletion(object);
  return (
    <ul className="options">
      <Option
        title={t("Name")}
        about={
          <>
            {name}{" "}
            <code>
              {object.type}:{object.external_id}
            </code>
          </>
        }
      >
        {mayManage && (
          <Change
            label={t("Rename")}
            title={t("Rename {name}", { name })}
            done={t("The object is renamed.")}
            object={object}
            required={["name"]}
            initial={{ name, external_id: externalId }}
            fields={
              <>
                <Field name="name" label={t("Name")} />
                {mayNameId && (
                  <Field
                    name="external_id"
                    label={t("External id")}
                    hint={t("Programs and the command line find the object by it.")}
                  />
                )}
              </>
            }
            request={({ name, external_id }) =>
              patch("/objects/{type}/{id}", {
                path,
                version,
                body: { name, external_id: external_id === externalId ? undefined : (external_id ?? null) },
              })
            }
          />
        )}
      </Option>
      <Option
        title={t("Folder")}
        about={
          object.parent
            ? objectName(object.parent)
            : object.parent_hidden
              ? t("A hidden folder")
              : t("It is not in a folder.")
        }
      >
        {caller.can("core.object.move", object) && (
          <Change
            label={t("Move")}
            title={t("Move {name}", { name: fullName })}
            done={t("The object is moved.")}
            object={object}
            required={["parent"]}
            fields={({ parent }) => (
              <>
                <PickerField name="parent" label={t("Folder")} useChoices={useFolders} />
                {parent && <Namesake object={object} parent={parent} />}
              </>
            )}
            request={({ parent }) =>
              post("/objects/{type}/{id}/move", { path, body: { parent: parent === PLATFORM.id ? null : parent } })
            }
          />
        )}
      </Option>
      <Option
        title={t("Inheritance")}
        about={
          object.inherits
            ? t("On: the grants of its folders and of the platform apply.")
            : t("Off: only grants on this object apply. Administrators keep their access.")
        }
      >
        {caller.can("core.grant.manage", object) && (
          <Change
            label={object.inherits ? t("Turn off") : t("Turn on")}
            title={t("Inheritance of {name}", { name: fullName })}
            done={object.inherits ? t("Inheritance is off.") : t("Inheritance is on.")}
            object={object}
            request={() => post("/objects/{type}/{id}/inheritance", { path, body: { inherits: !object.inherits } })}
            inverse={() => post("/objects/{type}/{id}/inheritance", { path, body: { inherits: object.inherits } })}
          />
        )}
      </Option>
      <Option title={t("Owner")} about={object.owner ? <UserLink user={object.owner} /> : t("No one")}>
        {caller.can("core.object.transfer", object) && (
          <Change
            label={t("Transfer")}
            title={t("Transfer {name}", { name: fullName })}
            done={t("The object has a new owner.")}
            object={object}
            required={["owner"]}
            fields={<PickerField name="owner" label={t("New owner")} useChoices={useOwners} />}
            request={({ owner }) => post("/objects/{type}/{id}/transfer", { path, body: { owner } })}
          />
        )}
      </Option>
      {isContainer(object) && (
        <Option
          title={t("Groups and roles")}
          about={
            object.home
              ? t("The folder is a home: it has groups and roles of its own.")
              : t("An administrator can let the folder have groups and roles of its own.")
          }
        >
          {!object.home && caller.administrator && (
            <Change
              label={t("Make it a home")}
              title={t("Make {name} a home", { name: fullName })}
              about={t(
                "Its owner can then manage groups and roles that count only in the folder. This can't be undone.",
              )}
              done={t("The folder is a home: it has groups and roles of its own.")}
              request={() =>
                post("/changes", {
                  body: { changes: [{ object: { type: object.type, external_id: object.id, home: true } }] },
                })
              }
            />
          )}
        </Option>
      )}
      {mayManage && isDeletionKnown && (
        <Option title={t("Deletion")} about={byModule?.about ?? t("Its grants end with it. A folder must be empty.")}>
          <Change<unknown>
            label={t("Delete")}
            title={t("Delete {name}", { name: fullName })}
            done={t("The object is deleted.")}
            object={object}
            confirmName={name}
            about={byModule?.about}
            preview={byModule ? "none" : "live"}
            request={() => byModule?.request ?? remove("/objects/{type}/{id}", { path, version })}
            onDone={() => goTo(object.parent ? objectPage(object.parent) : "/objects")}
          />
        </Option>
      )}
    </ul>
  );
}
