// One file that proves an event: the event itself, and the proof that it is in the signed log.

import { useMutation } from "@tanstack/react-query";
import { read } from "../../api/client";
import { get } from "../../api/requests";
import { closeDialog, Dialog } from "../../changes/Dialog";
import { dialog } from "../../changes/feedback";
import { download } from "../../components/files";
import { ErrorText } from "../../components/states";
import { t } from "../../i18n/texts";
import { untilSigned, VerifyCommand } from "./VerifyCommand";

/** The proof covers the exact bytes of the payload, so the event's line is saved as it came. */
async function readEvent(offset: number): Promise<string> {
  const { method, path, query } = get("/events", { query: { after: offset - 1, limit: 1 } });
  const line = await read<Blob>({ method, path, query, isFile: true });
  return (await line.text()).trimEnd();
}

function Saved({ file, offset }: { file: string; offset: number }) {
  return (
    <Dialog title={t("The proof is saved")}>
      <p className="intro">
        {t("The file has event {offset} and its proof. This command checks both without a server.", {
          offset: String(offset),
        })}
      </p>
      <VerifyCommand label={t("Command that checks the proof")} command={`charter system replay check-proof ${file}`} />
      <p className="actions">
        <button className="btn btn--main" autoFocus onClick={closeDialog}>
          {t("Done")}
        </button>
      </p>
    </Dialog>
  );
}

export function Prove({ offset, isBare }: { offset: number; isBare?: boolean }) {
  const save = useMutation({
    async mutationFn() {
      const file = `event-${offset}.proof`;
      const proof = await read(get("/log/proof", { query: { offset } }));
      download(file, `${await readEvent(offset)}\n${proof}`);
      dialog.set(<Saved offset={offset} file={file} />);
    },
    retry: untilSigned,
  });
  return (
    <>
      <button
        className={isBare ? "btn btn--bare" : "btn"}
        aria-label={`${t("Prove")}: ${t("event {offset}", { offset: String(offset) })}`}
        aria-busy={save.isPending}
        onClick={() => save.isPending || save.mutate()}
      >
        {t("Prove")}
      </button>
      {save.error && (
        <small role="alert">
          <ErrorText error={save.error} />
        </small>
      )}
    </>
  );
}
