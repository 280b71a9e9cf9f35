// Asks for a fresh proof when the server demands one. What is below stays as it is, and its request goes on afterwards.

import { useMutation } from "@tanstack/react-query";
import { useEffect, useSyncExternalStore } from "react";
import { expectNewSession, read, send, urlOf } from "../api/client";
import { ME, refresh, useRead } from "../api/queries";
import { get, post } from "../api/requests";
import { cancelProof, type WantedProof, wantedProof } from "../api/stepUp";
import type { Schema } from "../api/types";
import { Dialog } from "../changes/Dialog";
import { ErrorText, Loaded, Loading, Note } from "../components/states";
import { t } from "../i18n/texts";
import { ProofForm } from "../screens/factors/ProofForm";
import { Entry } from "../screens/sign-in/Entry";
import { DeviceCode } from "../screens/sign-in/Provider";
import { address, useAddress } from "./address";

export const PROVED_PATH = "/proved";
/** On it, the tab that comes back from the provider tells the one that waits. */
const CHANNEL = "charter.proved";

interface QuestionProps {
  wanted: WantedProof;
  /** The id of the user whose request waits. */
  user: string;
}

const challenge = () => read(post("/session/step-up/challenge"));

function Refusal({ error }: { error: unknown }) {
  return (
    <Note icon="warn" alert>
      <ErrorText error={error} />
    </Note>
  );
}

/** The provider's pages can't be framed, so they open in another tab. The new cookie is this tab's too. */
function AtProvider({ wanted, user }: QuestionProps) {
  const methods = useRead(get("/sign-in"));
  const { mutate: goOn, error } = useMutation({
    async mutationFn() {
      // The provider may have signed in someone else, in whose name the request must not be sent.
      const isSameUser = (await read(ME)).user.id === user;
      wanted.finish(isSameUser);
      if (!isSameUser) await refresh();
    },
  });
  useEffect(() => {
    const channel = new BroadcastChannel(CHANNEL);
    channel.onmessage = ({ data }) => {
      if (data === wanted.id) goOn();
    };
    return () => channel.close();
  }, [wanted.id, goOn]);
  const return_to = `${location.pathname}#${address(PROVED_PATH, { for: wanted.id })}`;
  return (
    <Loaded query={methods}>
      {({ oidc }) =>
        oidc && (
          <>
            {error && <Refusal error={error} />}
            <p className="actions">
              <a
                className="btn btn--main"
                target="_blank"
                href={urlOf(get("/session/oidc", { query: { [wanted.demand]: "true", return_to } })).href}
                onClick={() => expectNewSession(wanted.outcome)}
              >
                {t("Continue with {provider}", { provider: oidc.name })}
              </a>
            </p>
            <p className="hint">{t("It opens in a new tab. This one continues by itself.")}</p>
            <DeviceCode provider={oidc.name} demand={wanted.demand} onDone={() => goOn()} />
          </>
        )
      }
    </Loaded>
  );
}

function Question({ wanted, user }: QuestionProps) {
  const { mutate: begin, data: options, error } = useMutation({ gcTime: 0, mutationFn: challenge, onError: refresh });
  useEffect(() => begin(), [begin]);
  // The browser's back button leaves the screen that the request belongs to.
  useEffect(() => {
    addEventListener("popstate", cancelProof);
    return () => removeEventListener("popstate", cancelProof);
  }, []);
  const prove = async (body: Schema<"Proof">) => {
    await send(post("/session/step-up", { body }));
    wanted.finish(true);
  };
  const cancel = (
    <button className="btn" type="button" onClick={cancelProof}>
      {t("Cancel")}
    </button>
  );
  const hasForm = options && (options.password || !options.provider);
  return (
    <Dialog title={t("Confirm that it is you")} isOnTop onClose={cancelProof}>
      <p className="intro">
        {t("This step needs a fresh proof of who you are. It then continues with what you entered.")}
      </p>
      {wanted.isRepeated && (
        <Note icon="warn" alert>
          {t("The server did not accept the last sign-in as a fresh proof.")}
        </Note>
      )}
      {error && <Refusal error={error} />}
      {!options && !error && <Loading />}
      {hasForm && (
        <ProofForm options={options} renew={challenge} prove={prove}>
          {cancel}
        </ProofForm>
      )}
      {hasForm && options.provider && <p className="or">{t("or")}</p>}
      {options?.provider && <AtProvider wanted={wanted} user={user} />}
      {!hasForm && <p className="actions">{cancel}</p>}
    </Dialog>
  );
}

export function StepUp({ user }: { user: string }) {
  const wanted = useSyncExternalStore(wantedProof.subscribe, wantedProof.get);
  return wanted && <Question key={wanted.id} wanted={wanted} user={user} />;
}

/** The page of the tab that comes back from the provider. */
export function ProvedAtProvider() {
  const [{ for: id }] = useAddress();
  useEffect(() => {
    const channel = new BroadcastChannel(CHANNEL);
    channel.postMessage(id);
    channel.close();
    // A browser may refuse this, and then the page says what to do.
    window.close();
  }, [id]);
  return <Entry title={t("You can close this tab")} intro={t("Charter continues in the tab that you came from.")} />;
}
