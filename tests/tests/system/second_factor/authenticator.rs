//! A passkey in software, with its browser: WebAuthn's ES256, without attestation.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD as BASE64URL};
use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256, SigningKey};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use uuid::Uuid;

pub(super) const USER_PRESENT: u8 = 0x01;
const USER_VERIFIED: u8 = 0x04;
const HAS_CREDENTIAL: u8 = 0x40;

/// What a browser and an authenticator say of a ceremony, besides its challenge.
#[derive(Clone, Copy)]
pub(crate) struct Ceremony<'a> {
    pub(super) origin: &'a str,
    pub(super) rp_id: &'a str,
    pub(super) flags: u8,
    /// A synchronised passkey always counts 0. So only the challenge can stop a replay.
    pub(super) counter: u32,
    pub(super) is_cross_origin: bool,
}

impl<'a> Ceremony<'a> {
    pub(crate) const fn at(origin: &'a str) -> Self {
        Self {
            origin,
            rp_id: "localhost",
            flags: USER_PRESENT | USER_VERIFIED,
            counter: 0,
            is_cross_origin: false,
        }
    }

    fn client_data(self, kind: &str, challenge: &Value) -> String {
        json!({"type": kind, "challenge": challenge, "origin": self.origin, "crossOrigin": self.is_cross_origin}).to_string()
    }

    fn authenticator_data(self) -> Vec<u8> {
        [Sha256::digest(self.rp_id).as_slice(), &[self.flags], &self.counter.to_be_bytes()].concat()
    }
}

pub(crate) struct Authenticator {
    pub(crate) id: Uuid,
    pub(crate) key: KeyPair,
}

impl Authenticator {
    pub(crate) fn new() -> Self {
        Self { id: Uuid::now_v7(), key: KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).unwrap() }
    }

    /// Returns the request that completes an enrolment.
    pub(super) fn register(&self, enrolment: &Value, ceremony: Ceremony<'_>) -> Value {
        let ceremony = Ceremony { flags: ceremony.flags | HAS_CREDENTIAL, ..ceremony };
        let model = [0; 16];
        let id_length = 16_u16.to_be_bytes();
        let data =
            [&ceremony.authenticator_data()[..], &model, &id_length, self.id.as_bytes(), &self.cose_key()]
                .concat();
        // CBOR of {"fmt": "none", "attStmt": {}, "authData": bytes}.
        let head = b"\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58";
        let attestation = [&head[..], &[u8::try_from(data.len()).unwrap()], &data].concat();
        let client_data = ceremony.client_data("webauthn.create", &enrolment["passkey"]["challenge"]);
        json!({"enrolment": enrolment["id"], "passkey": {
            "id": BASE64URL.encode(self.id),
            "client_data_json": BASE64URL.encode(client_data),
            "attestation_object": BASE64URL.encode(attestation),
        }})
    }

    /// Returns the proof for the passkey's challenge among the options.
    pub(crate) fn prove(&self, options: &Value, ceremony: Ceremony<'_>) -> Value {
        let client_data = ceremony.client_data("webauthn.get", &options["passkey"]["challenge"]);
        let data = ceremony.authenticator_data();
        let signed = [&data[..], Sha256::digest(&client_data).as_slice()].concat();
        json!({"passkey": {
            "challenge_id": options["passkey"]["challenge_id"],
            "id": BASE64URL.encode(self.id),
            "client_data_json": BASE64URL.encode(client_data),
            "authenticator_data": BASE64URL.encode(data),
            "signature": BASE64URL.encode(self.key.sign(&signed).unwrap()),
        }})
    }

    /// CBOR of {1: EC2, 3: ES256, -1: P-256, -2: x, -3: y}.
    fn cose_key(&self) -> Vec<u8> {
        let point = self.key.public_key_raw();
        [&b"\xa5\x01\x02\x03\x26\x20\x01\x21\x58\x20"[..], &point[1..33], b"\x22\x58\x20", &point[33..]]
            .concat()
    }
}
