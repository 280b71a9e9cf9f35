// Creates and uses passkeys. A library converts between JSON and the browser's WebAuthn, because the oldest browsers
// that the dashboard supports can't do that themselves.

import {
  browserSupportsWebAuthn,
  type PublicKeyCredentialCreationOptionsJSON,
  type PublicKeyCredentialRequestOptionsJSON,
  startAuthentication,
  startRegistration,
} from "@simplewebauthn/browser";
import type { Schema } from "../../api/types";
import { t } from "../../i18n/texts";

const descriptor = (id: string) => ({ type: "public-key" as const, id });

/** The browser's own messages cite its specification. */
function explain(error: unknown, host: string): unknown {
  if (!(error instanceof Error)) return error;
  const messages: Partial<Record<string, string>> = {
    NotAllowedError: t("No passkey was used: it was cancelled, took too long, or this device has none that fits."),
    InvalidStateError: t("This device has a passkey for your account already."),
    SecurityError: t("Passkeys work only if you open Charter at {host}.", { host }),
  };
  const message = messages[error.name];
  return message ? new Error(message, { cause: error }) : error;
}

async function askBrowser<Answer>(host: string, ask: () => Promise<Answer>): Promise<Answer> {
  if (!browserSupportsWebAuthn()) throw new Error(t("This browser offers no passkeys on this page."));
  return ask().catch((error: unknown) => {
    throw explain(error, host);
  });
}

export async function createPasskey(enrolment: Schema<"PasskeyEnrolment">): Promise<Schema<"NewPasskey">> {
  const optionsJSON: PublicKeyCredentialCreationOptionsJSON = {
    challenge: enrolment.challenge,
    rp: { id: enrolment.rp_id, name: enrolment.rp_name },
    user: { id: enrolment.user_handle, name: enrolment.user_name, displayName: enrolment.user_name },
    pubKeyCredParams: enrolment.algorithms.map((alg) => ({ type: "public-key", alg })),
    excludeCredentials: enrolment.excluded_ids.map(descriptor),
    // A passkey follows the password here, so it need not take one of a security key's few slots.
    authenticatorSelection: { residentKey: "discouraged", userVerification: "required" },
    attestation: "none",
  };
  const { rawId, response } = await askBrowser(enrolment.rp_id, () => startRegistration({ optionsJSON }));
  return {
    id: rawId,
    client_data_json: response.clientDataJSON,
    attestation_object: response.attestationObject,
  };
}

export async function signWithPasskey(challenge: Schema<"PasskeyChallenge">): Promise<Schema<"PasskeyProof">> {
  const optionsJSON: PublicKeyCredentialRequestOptionsJSON = {
    challenge: challenge.challenge,
    rpId: challenge.rp_id,
    allowCredentials: challenge.credential_ids.map(descriptor),
    userVerification: "required",
  };
  const { rawId, response } = await askBrowser(challenge.rp_id, () => startAuthentication({ optionsJSON }));
  return {
    challenge_id: challenge.challenge_id,
    id: rawId,
    client_data_json: response.clientDataJSON,
    authenticator_data: response.authenticatorData,
    signature: response.signature,
  };
}
