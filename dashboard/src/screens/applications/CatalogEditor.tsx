// The types, permissions and roles of an application. They are one table and one file, and are saved together.

import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { DialogButton } from "../../changes/Change";
import { Dock } from "../../changes/Dock";
import { capitalized } from "../../components/catalog";
import { download } from "../../components/files";
import { Section } from "../../components/layout";
import { Loaded } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link, useAddress } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { type EditorProps, NewPermission, NewRole, NewType, UploadFile } from "./catalogDialogs";
import { type CatalogFile, completed, differences, type Edit, rolesInOrder, typeOf } from "./catalogEdits";
import { applicationPage, shownName } from "./connection";
import { PermissionTable } from "./PermissionTable";

interface Props {
  application: Schema<"Integration">;
}

/** The parameter with which a check of an unknown permission opens the dialog that adds it. */
const HARMLESS = ["add"];

const useCatalogFile = (namespace: string) => useRead(get("/catalog/{namespace}", { path: { namespace } }));

function FileText({ namespace, file, onEdit, mayEdit }: EditorProps & { mayEdit: boolean }) {
  const name = `${namespace}.yaml`;
  const writer = useQuery({
    queryKey: ["yaml", "writer"],
    queryFn: async () => (await import("./yaml")).stringify,
    staleTime: "static",
  });
  return (
    <Section title={t("All of it in one file")}>
      <Loaded query={writer}>
        {(stringify) => (
          <>
            <pre className="source" tabIndex={0} role="group" aria-label={name}>
              {stringify(file)}
            </pre>
            <p className="actions">
              <button className="btn" onClick={() => download(name, stringify(file))}>
                {t("Download {file}", { file: name })}
              </button>
              {mayEdit && (
                <DialogButton label={t("Upload a file")}>
                  <UploadFile namespace={namespace} file={file} onEdit={onEdit} />
                </DialogButton>
              )}
            </p>
          </>
        )}
      </Loaded>
      <p className="hint">
        {t("If {name} applies this file when it starts, update its copy. Otherwise it will undo your changes.", {
          name: shownName(namespace),
        })}
      </p>
    </Section>
  );
}

function Editor({ namespace, saved }: { namespace: string; saved: CatalogFile }) {
  const { administrator: mayEdit } = useCaller();
  const [edits, setEdits] = useState<Edit[]>([]);
  const withEdits = (all: Edit[]) => all.reduce((edited, edit) => edit(edited), saved);
  const file = withEdits(edits);
  const count = differences(saved, file).size;
  // Forget edits that cancel each other, because they could later reverse another user's change.
  const unlessVoid = (all: Edit[]) => (differences(saved, withEdits(all)).size > 0 ? all : []);
  const editor = { namespace, file, onEdit: (edit: Edit) => setEdits((before) => unlessVoid([...before, edit])) };

  const [{ add }, changeAddress] = useAddress();
  const actions = mayEdit && (
    <>
      <DialogButton label={t("Add a type")}>
        <NewType {...editor} />
      </DialogButton>
      <DialogButton label={t("Add a role")}>
        <NewRole {...editor} />
      </DialogButton>
    </>
  );
  return (
    <div className="cols">
      <div>
        <Section title={t("What each role may do")} actions={actions}>
          <PermissionTable {...editor} saved={saved} mayEdit={mayEdit} />
        </Section>
      </div>
      <div>
        <FileText {...editor} mayEdit={mayEdit} />
      </div>
      {add && mayEdit && <NewPermission {...editor} start={add} onClose={() => changeAddress({ add: undefined })} />}
      {count > 0 && (
        <Dock
          count={count}
          request={post("/catalog", { body: { file: JSON.stringify(file) } })}
          harmless={HARMLESS}
          onSaved={() => setEdits((all) => all.filter((edit) => !edits.includes(edit)))}
          onDiscard={() => setEdits([])}
        />
      )}
    </div>
  );
}

export function CatalogEditor({ application: { name } }: Props) {
  return <Loaded query={useCatalogFile(name)}>{(file) => <Editor namespace={name} saved={completed(file)} />}</Loaded>;
}

export function CatalogSummary({ application: { name } }: Props) {
  const { administrator } = useCaller();
  const edit = administrator && (
    <Link className="btn" to={applicationPage(name, "permissions")}>
      {t("Edit")}
    </Link>
  );
  return (
    <Section title={t("Permissions and roles")} actions={edit}>
      <Loaded query={useCatalogFile(name)}>
        {(document) => {
          const file = completed(document);
          const countOf = (type: string) => file.permissions.filter((it) => typeOf(file, it) === type).length;
          return (
            <ul className="application-facts">
              {file.object_types.map((type) => (
                <li key={type.name}>
                  <b>{capitalized(type.name)}</b>
                  {t("{count} permission|{count} permissions", { count: countOf(type.name) })}
                </li>
              ))}
              <li>
                <b>{t("Roles")}</b>
                {rolesInOrder(file, file)
                  .map((role) => capitalized(role.slug))
                  .join(", ") || t("None")}
              </li>
            </ul>
          );
        }}
      </Loaded>
    </Section>
  );
}
