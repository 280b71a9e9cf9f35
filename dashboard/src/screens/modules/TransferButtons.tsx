// The buttons that download and upload a file.

import { useMutation } from "@tanstack/react-query";
import { useEffect, useRef, useState } from "react";
import { refresh } from "../../api/queries";
import type { ApiRequest } from "../../api/requests";
import { DialogButton } from "../../changes/Change";
import { closeDialog, Dialog } from "../../changes/Dialog";
import { download } from "../../components/files";
import { errorMessage, ErrorText, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { announce } from "./actions";
import { BODY_BYTES_MAX, readFile, readInParts, writeFile, writeInParts } from "./transfers";

interface Source {
  name: string;
  request: ApiRequest;
  inParts?: boolean;
}

/** Returns a function that draws the button of a row, and what says how its download goes. */
export function useDownloads() {
  const saving = useMutation({
    mutationFn: async ({ name, request, inParts }: Source) =>
      download(name, await (inParts ? readInParts : readFile)(request)),
  });
  return {
    button: (source: Source) => (
      <button
        className="btn"
        aria-label={`${t("Download")}: ${source.name}`}
        aria-busy={saving.isPending}
        onClick={() => saving.isPending || saving.mutate(source)}
      >
        {t("Download")}
      </button>
    ),
    outcome: saving.error ? (
      <Note icon="warn" alert>
        <ErrorText error={saving.error} />
      </Note>
    ) : (
      saving.isPending && <progress aria-label={t("Download")} />
    ),
  };
}

interface UploadProps {
  /** Where the file goes, in words. */
  place: string;
  request: (name: string) => ApiRequest;
  inParts?: boolean;
  /** The names that are there already. */
  taken: string[];
}

function UploadDialog({ place, request, inParts, taken }: UploadProps) {
  const [file, setFile] = useState<File>();
  const [sentBytes, setSentBytes] = useState(0);
  // No further part is sent once the dialog is closed.
  const closing = useRef(new AbortController());
  useEffect(() => {
    const controller = (closing.current = new AbortController());
    return () => controller.abort();
  }, []);
  const upload = useMutation({
    mutationFn: (chosen: File) =>
      inParts
        ? writeInParts(request(chosen.name), chosen, { signal: closing.current.signal, onProgress: setSentBytes })
        : writeFile(request(chosen.name), chosen),
    onSuccess(receipt, chosen) {
      announce(t("The file is saved."), chosen.name, receipt);
      void refresh();
    },
  });
  const isTooLarge = !inParts && file !== undefined && file.size > BODY_BYTES_MAX;
  const refusal = isTooLarge
    ? t("The file has more than {count} bytes.", { count: BODY_BYTES_MAX })
    : upload.error && errorMessage(upload.error);
  return (
    <Dialog title={`${t("Upload")}: ${place}`} isLocked={upload.isPending}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (file && !upload.isPending) upload.mutate(file, { onSuccess: closeDialog });
        }}
      >
        <div className="fields">
          <label className="field">
            <span className="label">{t("File")}</span>
            <input
              type="file"
              required
              autoFocus
              disabled={upload.isPending}
              onChange={(event) => {
                setFile(event.target.files?.[0]);
                setSentBytes(0);
                upload.reset();
              }}
            />
          </label>
          {file && taken.includes(file.name) && !refusal && (
            <Note icon="warn" alert>
              {t("“{name}” exists already, and may be replaced.", { name: file.name })}
            </Note>
          )}
          {upload.isPending && <progress aria-label={t("Upload")} value={sentBytes} max={file?.size} />}
          {refusal && (
            <Note icon="warn" alert>
              {refusal}
            </Note>
          )}
        </div>
        <p className="actions">
          <button className="btn btn--main" disabled={isTooLarge} aria-busy={upload.isPending}>
            {t("Upload")}
          </button>
          <button className="btn" type="button" onClick={closeDialog}>
            {t("Cancel")}
          </button>
        </p>
      </form>
    </Dialog>
  );
}

export function Upload(props: UploadProps) {
  return (
    <DialogButton label={t("Upload")} of={props.place}>
      <UploadDialog {...props} />
    </DialogButton>
  );
}
