// Creates and uses passkeys, with the browser's WebAuthn. The API has its bytes in base64url.

import type { Schema } from "../../api/types";
import { t } from "../../i18n/texts";

function toBytes(text: string) {
  return Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (it) => it.charCodeAt(0));
}

function toText(bytes: ArrayBuffer): string {
  const base64 = btoa(Array.from(new Uint8Array(bytes), (it) => String.fromCharCode(it)).join(""));
  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

const descriptor = (id: string) => ({ type: "public-key" as const, id: toBytes(id) });

/** The browser's own messages cite its specification. */
function explain(error: unknown, host: string): unknown {
  if (!(error instanceof DOMException)) return error;
  const messages: Partial<Record<string, string>> = {
    NotAllowedError: t("No passkey was used: it was cancelled, took too long, or this device has none that fits."),
    InvalidStateError: t("This device has a passkey for your account already."),
    SecurityError: t("Passkeys work only if you open Charter at {host}.", { host }),
  };
  const message = messages[error.name];
  return message ? new Error(message, { cause: error }) : error;
}

async function askBrowser(host: string, ask: () => Promise<Credential | null>): Promise<PublicKeyCredential> {
  if (!("PublicKeyCredential" in window)) throw new Error(t("This browser offers no passkeys on this page."));
  const credential = await ask().catch((error: unknown) => {
    throw explain(error, host);
  });
  if (!(credential instanceof PublicKeyCredential)) throw new Error(t("This browser offers no passkeys on this page."));
  return credential;
}

export async function createPasskey(enrolment: Schema<"PasskeyEnrolment">): Promise<Schema<"NewPasskey">> {
  const publicKey: PublicKeyCredentialCreationOptions = {
    challenge: toBytes(enrolment.challenge),
    rp: { id: enrolment.rp_id, name: enrolment.rp_name },
    user: { id: toBytes(enrolment.user_handle), name: enrolment.user_name, displayName: enrolment.user_name },
    pubKeyCredParams: enrolment.algorithms.map((alg) => ({ type: "public-key", alg })),
    excludeCredentials: enrolment.excluded_ids.map(descriptor),
    authenticatorSelection: { residentKey: "preferred", userVerification: "required" },
    attestation: "none",
  };
  const credential = await askBrowser(enrolment.rp_id, () => navigator.credentials.create({ publicKey }));
  const response = credential.response as AuthenticatorAttestationResponse;
  return {
    id: toText(credential.rawId),
    client_data_json: toText(response.clientDataJSON),
    attestation_object: toText(response.attestationObject),
  };
}

export async function signWithPasskey(challenge: Schema<"PasskeyChallenge">): Promise<Schema<"PasskeyProof">> {
  const publicKey: PublicKeyCredentialRequestOptions = {
    challenge: toBytes(challenge.challenge),
    rpId: challenge.rp_id,
    allowCredentials: challenge.credential_ids.map(descriptor),
    userVerification: "required",
  };
  const credential = await askBrowser(challenge.rp_id, () => navigator.credentials.get({ publicKey }));
  const response = credential.response as AuthenticatorAssertionResponse;
  return {
    challenge_id: challenge.challenge_id,
    id: toText(credential.rawId),
    client_data_json: toText(response.clientDataJSON),
    authenticator_data: toText(response.authenticatorData),
    signature: toText(response.signature),
  };
}
