// The dialog that shows a text file of a module, and writes it.

import { useMutation, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { problemOf } from "../../api/client";
import { refresh } from "../../api/queries";
import type { ApiRequest } from "../../api/requests";
import { closeDialog, Dialog } from "../../changes/Dialog";
import { ErrorText, Loaded, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { announce } from "./actions";
import { editableText } from "./text";
import { BODY_BYTES_MAX, readFile, writeFile } from "./transfers";

/** Returns the request for a file of the open folder. A new one may lie in folders that don't exist yet. */
export type FileRequest = (method: string, name: string) => ApiRequest;

type Content = NonNullable<ReturnType<typeof editableText>>;

/** Returns null for a file that is no plain text, or too large to be written again. */
async function readText(request: ApiRequest): Promise<Content | null> {
  const file = await readFile(request);
  return (file.size <= BODY_BYTES_MAX && editableText(await file.arrayBuffer())) || null;
}

/** Files have no versions, so this looks just before it writes. */
async function requireUnchanged(request: ApiRequest, name: string, opened: Content | undefined) {
  const now = await readText(request).catch((error: unknown) => {
    if (problemOf(error)?.status !== 404) throw error;
  });
  if (!opened && now !== undefined) throw new Error(t("“{name}” exists already.", { name }));
  if (now?.text !== opened?.text)
    throw new Error(t("The file has changed since you opened it. Copy your text, and open it again."));
}

interface EditorProps {
  request: FileRequest;
  /** A new file has neither. */
  name?: string;
  opened?: Content;
  mayWrite: boolean;
  onEdit: () => void;
}

function Editor({ request, name: givenName, opened, mayWrite, onEdit }: EditorProps) {
  const [name, setName] = useState(givenName ?? "");
  const [text, setText] = useState(opened?.text ?? "");
  const save = useMutation({
    async mutationFn() {
      if (name.split("/").some((segment) => /^\.{0,2}$/.test(segment)))
        throw new Error(t("This is not a valid file name."));
      await requireUnchanged(request("GET", name), name, opened);
      return writeFile(request("PUT", name), new Blob([text.replaceAll("\n", opened?.lineEnd ?? "\n")]));
    },
    onSuccess(receipt) {
      announce(t("The file is saved."), name, receipt);
      void refresh();
    },
  });
  return (
    <form
      className="editor"
      onChange={onEdit}
      onSubmit={(event) => {
        event.preventDefault();
        if (!save.isPending) save.mutate(undefined, { onSuccess: closeDialog });
      }}
    >
      <div className="fields">
        {!opened && (
          <label className="field">
            <span className="label">{t("Name")}</span>
            <input className="in" required autoFocus value={name} onChange={(event) => setName(event.target.value)} />
          </label>
        )}
        <textarea
          className="in"
          rows={18}
          spellCheck={false}
          aria-label={t("Content")}
          autoFocus={!!opened}
          readOnly={!mayWrite}
          value={text}
          onChange={(event) => setText(event.target.value)}
        />
        {save.error && (
          <Note icon="warn" alert>
            <ErrorText error={save.error} />
          </Note>
        )}
      </div>
      <p className="actions">
        {mayWrite && (
          <button className="btn btn--main" disabled={text === opened?.text} aria-busy={save.isPending}>
            {t("Save")}
          </button>
        )}
        <button className="btn" type="button" onClick={closeDialog}>
          {mayWrite ? t("Cancel") : t("Close")}
        </button>
      </p>
    </form>
  );
}

/** Without a name, it makes a new file. */
export function FileDialog({ request, name, mayWrite }: Pick<EditorProps, "request" | "name" | "mayWrite">) {
  // Escape would throw the edits away unasked.
  const [isEdited, setEdited] = useState(false);
  // It is read once: a live update must not replace what is being edited.
  const query = useQuery({
    queryKey: [request("GET", name ?? ""), "text"],
    queryFn: () => readText(request("GET", name ?? "")),
    enabled: name !== undefined,
    staleTime: "static",
    gcTime: 0,
  });
  const editor = (opened?: Content) => (
    <Editor request={request} name={name} opened={opened} mayWrite={mayWrite} onEdit={() => setEdited(true)} />
  );
  return (
    <Dialog title={name ?? t("New file")} isLocked={isEdited}>
      {name === undefined ? (
        editor()
      ) : (
        <Loaded query={query}>
          {(opened) => (opened ? editor(opened) : <p>{t("This file is not plain text. Download it instead.")}</p>)}
        </Loaded>
      )}
      {name !== undefined && !query.data && (
        <p className="actions">
          <button className="btn" onClick={closeDialog}>
            {t("Close")}
          </button>
        </p>
      )}
    </Dialog>
  );
}
