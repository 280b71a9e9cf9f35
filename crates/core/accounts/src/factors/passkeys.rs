//! Passkeys (WebAuthn). The library verifies everything: challenge, origin, user verification, signature and counter.
//! Binary values are in base64url, as browsers and the API have them.

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_events::UserId;
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;
use webauthn_rs::prelude::{
    AuthenticationResult, Passkey, PasskeyAuthentication, PasskeyRegistration, PublicKeyCredential, Url,
    Webauthn, WebauthnBuilder, WebauthnError,
};

/// Where the authenticator's data has its flags (WebAuthn, 6.1).
const FLAGS_POSITION: usize = 32;
const BACKUP_ELIGIBLE: u8 = 0x08;

/// What a browser needs to create a passkey.
#[derive(Debug, Clone)]
pub struct PasskeyEnrolment {
    pub challenge: String,
    pub rp_id: String,
    pub rp_name: String,
    pub user_handle: String,
    pub user_name: String,
    /// The accepted COSE algorithms.
    pub algorithms: Vec<i64>,
    /// The passkeys that the user has already.
    pub excluded_ids: Vec<String>,
}

/// A passkey that a browser has created.
#[derive(Debug, Clone)]
pub struct NewPasskey {
    pub id: String,
    pub client_data_json: String,
    pub attestation_object: String,
}

/// What a browser needs to sign with a passkey.
#[derive(Debug, Clone)]
pub struct PasskeyChallenge {
    pub challenge_id: Uuid,
    pub challenge: String,
    pub rp_id: String,
    pub credential_ids: Vec<String>,
}

/// The signature of a passkey over a challenge.
#[derive(Debug, Clone)]
pub struct PasskeyProof {
    pub challenge_id: Uuid,
    pub id: String,
    pub client_data_json: String,
    pub authenticator_data: String,
    pub signature: String,
}

/// The first half of a ceremony.
pub(super) struct Started<Options, State> {
    pub(super) for_browser: Options,
    /// The server keeps it for the second half.
    pub(super) state: State,
}

/// This installation, as passkeys know it.
pub(super) struct RelyingParty(Webauthn);

impl RelyingParty {
    /// Returns none unless the URL has a host name: browsers bind no passkey to an IP address.
    pub(super) fn new(public_url: &str, name: &str) -> Option<Self> {
        let origin = Url::parse(&Url::parse(public_url).ok()?.origin().ascii_serialization()).ok()?;
        let builder = WebauthnBuilder::new(origin.domain()?, &origin).ok()?;
        builder.rp_name(name).build().ok().map(Self)
    }

    pub(super) fn begin_enrolment(
        &self,
        user: UserId,
        name: &str,
        known: &[Passkey],
    ) -> Result<Started<PasskeyEnrolment, PasskeyRegistration>, WebauthnError> {
        let excluded = known.iter().map(|passkey| passkey.cred_id().clone()).collect();
        let (response, state) =
            self.0.start_passkey_registration(user.as_uuid(), name, name, Some(excluded))?;
        let options = response.public_key;
        let for_browser = PasskeyEnrolment {
            challenge: URL_SAFE_NO_PAD.encode(&options.challenge),
            rp_id: options.rp.id,
            rp_name: options.rp.name,
            user_handle: URL_SAFE_NO_PAD.encode(&options.user.id),
            user_name: options.user.name,
            algorithms: options.pub_key_cred_params.iter().map(|parameters| parameters.alg).collect(),
            excluded_ids: ids_of(known),
        };
        Ok(Started { for_browser, state })
    }

    pub(super) fn finish_enrolment(
        &self,
        new: &NewPasskey,
        state: &PasskeyRegistration,
    ) -> Result<Passkey, WebauthnError> {
        let response =
            json!({"clientDataJSON": new.client_data_json, "attestationObject": new.attestation_object});
        self.0.finish_passkey_registration(&serde_json::from_value(credential(&new.id, response))?, state)
    }

    pub(super) fn challenge(
        &self,
        challenge_id: Uuid,
        known: &[Passkey],
    ) -> Result<Started<PasskeyChallenge, PasskeyAuthentication>, WebauthnError> {
        let (response, state) = self.0.start_passkey_authentication(known)?;
        let for_browser = PasskeyChallenge {
            challenge_id,
            challenge: URL_SAFE_NO_PAD.encode(&response.public_key.challenge),
            rp_id: response.public_key.rp_id,
            credential_ids: ids_of(known),
        };
        Ok(Started { for_browser, state })
    }

    pub(super) fn verify(
        &self,
        proof: &PasskeyProof,
        state: &PasskeyAuthentication,
    ) -> Result<AuthenticationResult, WebauthnError> {
        let response = json!({
            "clientDataJSON": proof.client_data_json,
            "authenticatorData": proof.authenticator_data,
            "signature": proof.signature,
            "userHandle": null,
        });
        let assertion: PublicKeyCredential = serde_json::from_value(credential(&proof.id, response))?;
        // The library refuses a frame inside another site only for a new passkey (WebAuthn, 7.2).
        let client_data: ClientData = serde_json::from_slice(&assertion.response.client_data_json)?;
        if client_data.cross_origin == Some(true) {
            return Err(WebauthnError::CredentialCrossOrigin);
        }
        let flags = assertion.response.authenticator_data.get(FLAGS_POSITION).copied().unwrap_or_default();
        let state = with_backup_eligibility(state, flags & BACKUP_ELIGIBLE != 0)?;
        self.0.finish_passkey_authentication(&assertion, &state)
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ClientData {
    cross_origin: Option<bool>,
}

/// The library refuses a passkey whose backup flags have changed, and has no option for that. Password managers change
/// the flags when they begin to sync, and no rule of Charter uses them. So the library is told to expect what came.
fn with_backup_eligibility(
    state: &PasskeyAuthentication,
    is_eligible: bool,
) -> serde_json::Result<PasskeyAuthentication> {
    let mut state = serde_json::to_value(state)?;
    let passkeys = state.pointer_mut("/ast/credentials").and_then(serde_json::Value::as_array_mut);
    for expected in passkeys.into_iter().flatten().filter_map(|passkey| passkey.get_mut("backup_eligible")) {
        *expected = is_eligible.into();
    }
    serde_json::from_value(state)
}

impl PasskeyProof {
    pub(super) fn is_by(&self, passkey: &Passkey) -> bool {
        // The library also accepts the other alphabet of Base64, and padding.
        self.id.trim_end_matches('=').replace('+', "-").replace('/', "_")
            == URL_SAFE_NO_PAD.encode(passkey.cred_id())
    }
}

/// Returns a `PublicKeyCredential` in its standard form as JSON.
fn credential(id: &str, response: serde_json::Value) -> serde_json::Value {
    json!({"id": id, "rawId": id, "type": "public-key", "response": response})
}

fn ids_of(passkeys: &[Passkey]) -> Vec<String> {
    passkeys.iter().map(|passkey| URL_SAFE_NO_PAD.encode(passkey.cred_id())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passkeys_belong_to_the_host_name_of_the_public_url() {
        let rp_id = |url| {
            let started = RelyingParty::new(url, "Charter")?.begin_enrolment(UserId::UNKNOWN, "ada", &[]);
            Some(started.unwrap().for_browser.rp_id)
        };
        assert_eq!(rp_id("https://Tools.example.com:8443/charter").as_deref(), Some("tools.example.com"));
        assert_eq!(rp_id("http://localhost:7070").as_deref(), Some("localhost"));
        assert_eq!(rp_id("http://127.0.0.1:7070"), None);
        assert_eq!(rp_id("https://[::1]"), None);
    }
}
