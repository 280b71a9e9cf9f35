// The dialogs of the catalog's editor. They save nothing: each adds an edit to the unsaved changes.

import { useMutation } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { read } from "../../api/client";
import { post } from "../../api/requests";
import { closeDialog, Dialog } from "../../changes/Dialog";
import { Field, Fields, SelectField, SlugField, slugOf, useForm, type Values } from "../../components/form";
import { t } from "../../i18n/texts";
import {
  addPermission,
  addRole,
  addTypes,
  type CatalogFile,
  type CatalogPermission,
  completed,
  describePermission,
  type Edit,
  removePermission,
  replaceBy,
} from "./catalogEdits";
import { CATALOG_FILE_FIELD } from "./catalogFile";
import { shownName } from "./connection";

export interface EditorProps {
  namespace: string;
  /** The file with the unsaved changes. */
  file: CatalogFile;
  onEdit: (edit: Edit) => void;
}

interface EditDialogProps<Required extends string> {
  title: string;
  submit: string;
  required: Required[];
  initial?: Values;
  /** It may throw if the values give no edit. */
  toEdit: (values: Values<Required>) => Edit | Promise<Edit>;
  onEdit: (edit: Edit) => void;
  /** Only for a dialog that the address has opened. */
  onClose?: () => void;
  otherAction?: ReactNode;
  children: ReactNode;
}

function EditDialog<Required extends string = never>(props: EditDialogProps<Required>) {
  const { onClose = closeDialog } = props;
  const form = useForm(props.required, props.initial);
  const submit = useMutation({
    mutationFn: async (values: Values<Required>) => props.toEdit(values),
    onSuccess(edit) {
      props.onEdit(edit);
      onClose();
    },
  });
  return (
    <Dialog title={props.title} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (form.complete && !submit.isPending) submit.mutate(form.complete);
        }}
      >
        <Fields form={form} error={submit.error}>
          {props.children}
        </Fields>
        <p className="actions">
          <button className="btn btn--main" aria-busy={submit.isPending}>
            {props.submit}
          </button>
          {props.otherAction}
          <button className="btn" type="button" onClick={onClose}>
            {t("Cancel")}
          </button>
        </p>
      </form>
    </Dialog>
  );
}

/** `start` is the beginning of the key, or a whole key that a check has asked for. */
export function NewPermission(props: EditorProps & { start: string; onClose?: () => void }) {
  const { namespace, file, onEdit, start, onClose } = props;
  const types = [...file.object_types.map((it) => it.name), "folder"];
  const type = types.find((name) => name === start.split(".")[1]) ?? types[0];
  return (
    <EditDialog
      title={t("Add a permission")}
      submit={t("Add to the table")}
      required={["key", "description", "type"]}
      initial={{ key: start, type }}
      onClose={onClose}
      onEdit={onEdit}
      toEdit={({ key, description, type }) => {
        if (!key.startsWith(`${namespace}.`) || key.endsWith("."))
          throw new Error(t("A key begins with “{name}.” and ends with the action.", { name: namespace }));
        if (file.permissions.some((it) => it.key === key))
          throw new Error(t("“{name}” exists already.", { name: key }));
        return addPermission({ key, description, object_types: [type] });
      }}
    >
      <Field name="description" label={t("What it allows")} hint={t("Such as: Publish a document.")} autoFocus />
      <Field
        name="key"
        label={t("Key")}
        hint={t("Your code asks for this key. It can't be changed once it is saved.")}
      />
      <SelectField name="type" label={t("Applies to")} options={Object.fromEntries(types.map((it) => [it, it]))} />
    </EditDialog>
  );
}

export function ChangePermission(props: EditorProps & { permission: CatalogPermission; isSaved: boolean }) {
  const { file, onEdit, isSaved } = props;
  const { key, description } = props.permission;
  const isNeededByType = file.object_types.some((it) => [it.read, it.create, it.manage].includes(key));
  const remove = () => {
    onEdit(removePermission(key));
    closeDialog();
  };
  return (
    <EditDialog
      title={key}
      submit={t("Change")}
      required={[]}
      initial={{ description: description ?? undefined }}
      onEdit={onEdit}
      toEdit={(values) => describePermission(key, values.description)}
      otherAction={
        !isNeededByType && (
          <button className="btn" type="button" onClick={remove}>
            {isSaved ? t("Deprecate") : t("Remove")}
          </button>
        )
      }
    >
      <Field name="description" label={t("What it allows")} autoFocus />
    </EditDialog>
  );
}

export function NewType({ namespace, file, onEdit }: EditorProps) {
  return (
    <EditDialog
      title={t("Add a type")}
      submit={t("Add to the table")}
      required={["types"]}
      initial={{ actions: "edit" }}
      onEdit={onEdit}
      toEdit={async ({ types: name, actions = "" }) => {
        const type = { name, actions: actions.split(",").filter((action) => action.trim()) };
        const draft = await read(post("/application-draft", { body: { name: namespace, types: [type] } }));
        const proposed = completed(draft.catalog);
        if (file.object_types.some((it) => it.name === proposed.object_types[0]?.name))
          throw new Error(t("“{name}” exists already.", { name }));
        return addTypes(proposed);
      }}
    >
      <Field
        name="types"
        label={t("Kind of thing")}
        hint={t("In the singular, such as doc, order or server.")}
        autoFocus
      />
      <Field name="actions" label={t("Further actions")} hint={t("Separated by commas, such as: edit, comment.")} />
    </EditDialog>
  );
}

export function NewRole({ namespace, file, onEdit }: EditorProps) {
  return (
    <EditDialog
      title={t("Add a role")}
      submit={t("Add to the table")}
      required={["name"]}
      onEdit={onEdit}
      toEdit={({ name, slug = slugOf(name) }) => {
        if (file.roles.some((it) => it.slug === slug)) throw new Error(t("“{name}” exists already.", { name }));
        // The roles of all applications share the list in a share, so the name says whose role this is.
        return addRole({ slug, name: `${shownName(namespace)} ${name}`, permissions: [] });
      }}
    >
      <Field name="name" label={t("Name")} autoFocus />
      <SlugField />
    </EditDialog>
  );
}

export function UploadFile({ namespace, onEdit }: EditorProps) {
  return (
    <EditDialog
      title={t("Upload a file")}
      submit={t("Show the changes")}
      required={["file"]}
      onEdit={onEdit}
      toEdit={async ({ file }) => {
        const catalog = await read(post("/catalog-document", { body: { file } }));
        if (catalog.namespace !== namespace)
          throw new Error(
            t("This file is for “{other}”, and not for “{name}”.", { other: catalog.namespace ?? "", name: namespace }),
          );
        const { outdated, changes } = await read(post("/catalog", { body: { file }, query: { dry_run: "true" } }));
        if (outdated)
          throw new Error(t("A file with a higher revision has been applied, so this file changes nothing."));
        if (!changes?.length) throw new Error(t("The file matches what is saved, so it changes nothing."));
        return replaceBy(completed(catalog));
      }}
    >
      {CATALOG_FILE_FIELD}
    </EditDialog>
  );
}
