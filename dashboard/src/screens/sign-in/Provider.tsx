// What signing in and stepping up at the identity provider share: a code for another device, and failures in words.

import { useMutation } from "@tanstack/react-query";
import { useEffect, useRef } from "react";
import { problemOf, send } from "../../api/client";
import { post } from "../../api/requests";
import type { Demand } from "../../api/stepUp";
import { ErrorText, Note } from "../../components/states";
import { rich, t } from "../../i18n/texts";

const SLOW_DOWN_SECONDS = 5;

interface DeviceCodeProps {
  provider: string;
  /** With it, the provider has to ask for the user's credentials again. */
  demand?: Demand;
  onDone: () => unknown;
}

/** Shows a code, and waits until the user has entered it at the provider. */
export function DeviceCode({ provider, demand, onDone }: DeviceCodeProps) {
  const isShown = useRef(false);
  useEffect(() => {
    isShown.current = true;
    return () => {
      isShown.current = false;
    };
  }, []);
  const poll = useMutation({
    gcTime: 0,
    async mutationFn({ device_handle, interval }: { device_handle: string; interval: number }) {
      for (let seconds = interval; ;) {
        await new Promise((resolve) => setTimeout(resolve, seconds * 1_000));
        // A code that the user has abandoned must not replace their session later.
        if (!isShown.current) return;
        try {
          await send(post("/session/device/token", { body: { device_handle, cookie: true } }));
          return await onDone();
        } catch (error) {
          const code = problemOf(error)?.code;
          if (code === "slow_down") seconds += SLOW_DOWN_SECONDS;
          else if (code !== "authorization_pending") throw error;
        }
      }
    },
  });
  const begin = useMutation({
    mutationFn: () => send(post("/session/device", { query: demand ? { [demand]: "true" } : {} })),
    onSuccess: ({ response }) => poll.mutate(response),
  });
  const started = begin.data?.response;
  const error = begin.error ?? poll.error;
  if (started && !error) {
    return (
      <Note icon="clock" alert>
        {rich("On your other device, open {address} and enter {code}. This page continues by itself.", {
          address: <strong>{started.verification_uri}</strong>,
          code: <strong className="marked">{started.user_code}</strong>,
        })}
      </Note>
    );
  }
  return (
    <>
      {error && (
        <Note icon="warn" alert>
          <ErrorText error={error} />
        </Note>
      )}
      <button className="btn btn--bare" onClick={() => begin.mutate()}>
        {t("Use {provider} on another device", { provider })}
      </button>
    </>
  );
}

/** The server sends only a code: a text from the address would let any site write on this page. */
export function providerFailure(code: string): string {
  if (code === "identity_unknown")
    return t("No active account is linked to your identity at the provider. Ask an administrator for an invitation.");
  if (code === "sign_in_too_weak")
    return t("This installation requires a stronger or more recent sign-in. Sign out at the provider, and try again.");
  if (code === "no_proof_from_provider")
    return t(
      "Your identity provider did not confirm a new sign-in. Sign out there, and try again. If that fails too, ask the operator to turn on “auth_time” at the provider.",
    );
  if (code === "oidc_unavailable") return t("The identity provider did not respond. Try again in a moment.");
  return t("The sign-in at the identity provider failed. Try again.");
}
