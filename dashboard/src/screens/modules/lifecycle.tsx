// How the objects of a module are created and deleted. The module does it, because it has data of its own.

import { objectReference } from "../../api/references";
import type { CharterObject, Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { Field } from "../../components/form";
import { objectName, objectPage } from "../../components/names";
import { t } from "../../i18n/texts";
import { useGoTo } from "../../shell/address";
import { announceAgain } from "./actions";
import { textOf } from "./answers";
import { type Described, say, useDescriptions, useScope } from "./description";
import { bodyOf, ModuleFields, permitted, requiredNames } from "./fields";
import { moduleRequest } from "./requests";

interface NewProps {
  described: Described;
  create: Schema<"ScreenCreation">;
  folder?: CharterObject;
}

export function NewModuleObject({ described, create, folder }: NewProps) {
  const goTo = useGoTo();
  const scope = useScope(described.module, folder);
  const fields = permitted(scope, create.fields);
  const label = say(create.label);
  return (
    <Change<unknown, string>
      label={label}
      title={folder ? `${label}: ${objectName(folder)}` : label}
      submit={t("Create")}
      done={t("The object is created. You own it.")}
      preview="none"
      required={["name", ...requiredNames(fields)]}
      fields={
        <>
          <Field name="name" label={t("Name")} />
          <ModuleFields scope={scope} fields={fields} />
        </>
      }
      request={(values) => ({
        ...scope.request("POST", create.path),
        body: { ...bodyOf(fields, values), name: values.name, folder: folder && objectReference(folder) },
      })}
      onDone={(response) => {
        announceAgain();
        const id = textOf(response, "id");
        if (id) goTo(objectPage({ type: described.object_type, id }));
      }}
    />
  );
}

/** Divides types into the buttons of those that their module creates, and the rest. */
export function useCreation<Type extends { name: string }>(types: Type[], folder?: CharterObject) {
  const { of } = useDescriptions();
  return {
    buttons: types.map(({ name }) => {
      const described = of(name);
      return described?.create && <NewModuleObject key={name} {...{ described, folder }} create={described.create} />;
    }),
    others: types.filter(({ name }) => !of(name)?.create),
  };
}

/** Returns how the object's module deletes it, if it does. Until that is known, no deletion may be offered. */
export function useDeletion(object: CharterObject) {
  const { query, of } = useDescriptions();
  const described = of(object.type);
  const deletion = described?.delete;
  return {
    isKnown: !query.isLoading || query.isFetched,
    byModule: deletion && {
      about: say(deletion.about),
      request: moduleRequest("DELETE", described.module.module, deletion.path, { object: object.id }),
    },
  };
}
