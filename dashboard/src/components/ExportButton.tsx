// The button that saves a list as a CSV file. It says if the file lacks something, or could not be made.

import { useMutation } from "@tanstack/react-query";
import { t } from "../i18n/texts";
import { type Export, saveExport } from "./files";
import { errorMessage } from "./states";

export function ExportButton({ label = t("Export"), read }: { label?: string; read: () => Promise<Export> }) {
  const save = useMutation({
    async mutationFn() {
      const content = await read();
      saveExport(content);
      return content.gaps?.join(" ");
    },
  });
  const problem = save.error ? errorMessage(save.error) : save.data;
  return (
    <>
      <button type="button" className="btn" aria-busy={save.isPending} onClick={() => save.isPending || save.mutate()}>
        {label}
      </button>
      {problem && (
        <span className="small" role="alert">
          {problem}
        </span>
      )}
    </>
  );
}
