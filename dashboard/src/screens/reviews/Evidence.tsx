// The evidence of a closed review, and the command that verifies it.

import { useMutation } from "@tanstack/react-query";
import { problemOf, read } from "../../api/client";
import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { Copy } from "../../components/Copy";
import { download } from "../../components/files";
import { Section } from "../../components/layout";
import { errorMessage, Loaded, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import type { Review } from "./review";

/** The checkpoint that covers the close is signed a moment after it. */
const RETRIES_MAX = 4;

const shellQuoted = (text: string) => `'${text.replaceAll("'", "'\\''")}'`;

export function Evidence({ review: { id } }: { review: Review }) {
  const file = `review-${id}.json`;
  const save = useMutation({
    async mutationFn() {
      const evidence = await read(get("/access-reviews/{id}/evidence", { path: { id } }));
      download(file, JSON.stringify(evidence));
    },
    retry: (failures, error) => failures < RETRIES_MAX && problemOf(error)?.code === "checkpoint_not_made",
  });
  const button = (
    <button className="btn btn--main" aria-busy={save.isPending} onClick={() => save.isPending || save.mutate()}>
      {t("Download the evidence")}
    </button>
  );
  return (
    <Section title={t("Evidence")} actions={button}>
      {save.error && (
        <Note icon="warn" alert>
          {errorMessage(save.error)}
        </Note>
      )}
      <p className="lead-in">
        {t(
          "One file has every step of this review, bound to a signed checkpoint. This command verifies it without a server.",
        )}
      </p>
      <Loaded query={useRead(get("/log"))}>
        {({ verifier_key }) => (
          <Copy
            label={t("Command that verifies the evidence")}
            text={`charter review verify ${file} --key ${shellQuoted(verifier_key ?? "KEY")}`}
          />
        )}
      </Loaded>
      <p className="hint">
        {t("The key is that of this server today. An auditor compares it with the one that they kept.")}
      </p>
    </Section>
  );
}
