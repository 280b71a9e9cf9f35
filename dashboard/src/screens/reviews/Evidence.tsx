// The evidence of a closed review, and the command that verifies it.

import { useMutation } from "@tanstack/react-query";
import { read } from "../../api/client";
import { get } from "../../api/requests";
import { download } from "../../components/files";
import { Section } from "../../components/layout";
import { ErrorText, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { untilSigned, VerifyCommand } from "../history/VerifyCommand";
import { Report } from "./Report";
import { type Review, reviewPage } from "./review";

export function Evidence({ review }: { review: Review }) {
  const { id } = review;
  const file = `review-${id}.json`;
  const save = useMutation({
    async mutationFn() {
      const evidence = await read(get("/access-reviews/{id}/evidence", { path: { id } }));
      download(file, JSON.stringify(evidence));
    },
    retry: untilSigned,
  });
  const button = (
    <button className="btn btn--main" aria-busy={save.isPending} onClick={() => save.isPending || save.mutate()}>
      {t("Download the evidence")}
    </button>
  );
  return (
    <Section
      title={t("Evidence")}
      actions={
        <>
          <Link className="btn" to={`${reviewPage(review)}/report`}>
            {t("Printable report")}
          </Link>
          <Report review={review} />
          {button}
        </>
      }
    >
      {save.error && (
        <Note icon="warn" alert>
          <ErrorText error={save.error} />
        </Note>
      )}
      <p className="lead-in">
        {t(
          "One file has every step of this review, bound to a signed checkpoint. This command verifies it without a server.",
        )}
      </p>
      <VerifyCommand label={t("Command that verifies the evidence")} command={`charter review verify ${file}`} />
    </Section>
  );
}
