// Asks a signed-in user whether the command line on their machine may have a session. Nothing happens without a click.

import { useMutation } from "@tanstack/react-query";
import { send } from "../../api/client";
import { post } from "../../api/requests";
import { ErrorText, Note } from "../../components/states";
import { rich, t } from "../../i18n/texts";
import { useAddress } from "../../shell/address";
import { Entry } from "./Entry";

export const TERMINAL_PATH = "/terminal";
/** The command line prints so many characters of its challenge. */
const COMPARED_CHARS = 6;

export function Terminal({ user }: { user: string }) {
  const [{ port, challenge = "", proof }] = useAddress();
  const body = { port: Number(port) || 0, challenge, needs_proof: !!proof };
  const confirm = useMutation({
    mutationFn: () => send(post("/session/terminal/confirm", { body }), { demand: proof ? "fresh" : "recent" }),
    onSuccess: ({ response }) => location.replace(response.location),
    gcTime: 0,
  });
  return (
    <Entry
      title={t("Sign the command line in?")}
      intro={t("The program in your terminal will be able to do everything that you can, as {user}.", { user })}
    >
      <p>
        {rich(
          "Confirm only if you have just run the command yourself, and your terminal shows {code}. If the next page fails to load, paste its address into that terminal, and nowhere else.",
          { code: <strong className="marked">{challenge.slice(0, COMPARED_CHARS)}</strong> },
        )}
      </p>
      {confirm.error && (
        <Note icon="warn" alert>
          <ErrorText error={confirm.error} />
        </Note>
      )}
      <button
        className="btn btn--main"
        aria-busy={confirm.isPending}
        onClick={() => confirm.isPending || confirm.mutate()}
      >
        {t("Sign it in")}
      </button>
      <a className="btn" href={`http://127.0.0.1:${body.port}/?state=${encodeURIComponent(challenge)}`}>
        {t("Cancel")}
      </a>
    </Entry>
  );
}
