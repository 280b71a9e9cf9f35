//! Validates ID tokens (OpenID Connect Core, 3.1.3.7) and logout tokens (Back-Channel Logout, 2.6).

use crate::{
    error::TokenFault,
    keys::{ALGORITHMS, Keys},
    provider_error::for_log,
    secret::Secret,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_input::has_reserved_key;
use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode, decode_header, errors::ErrorKind};
use serde::{Deserialize, Deserializer, de::Error};
use serde_json::{Number, Value};
use std::collections::HashSet;
use subtle::ConstantTimeEq;

/// The allowed difference between the provider's clock and ours, in seconds.
pub(crate) const SKEW_SECONDS: i64 = 60;
/// The longest token, in bytes.
const TOKEN_BYTES_MAX: usize = 32 * 1024;
/// The longest subject, in bytes (Core, 2).
const SUBJECT_BYTES_MAX: usize = 255;
const LOGOUT_EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";

/// The values that a token must have.
pub(crate) struct Expected<'a> {
    pub(crate) issuer: &'a str,
    pub(crate) audience: Audience<'a>,
    /// The flow's nonce, if it has one.
    pub(crate) nonce: Option<&'a Secret>,
    /// The current time, in seconds since 1970.
    pub(crate) now: i64,
}

/// Whom a token must be for.
#[derive(Clone, Copy)]
pub(crate) enum Audience<'a> {
    /// This client, which must also have requested it.
    Client(&'a str),
    /// This application, whichever client requested it.
    Application(&'a str),
    /// One of these clients, as the notice that a user has signed out.
    SignedOutClient([&'a str; 2]),
}

/// The signature algorithm and the key id that a token names.
#[derive(Debug)]
pub(crate) struct TokenHeader {
    pub(crate) algorithm: Algorithm,
    pub(crate) key: Option<String>,
}

/// The claims that are read. A repeated claim is an error. Other claims, such as names and addresses, are ignored.
#[derive(Deserialize)]
pub(crate) struct Claims {
    iss: String,
    pub(crate) sub: String,
    #[serde(deserialize_with = "one_or_several")]
    aud: Vec<String>,
    #[serde(default)]
    azp: Option<String>,
    #[serde(deserialize_with = "timestamp")]
    exp: i64,
    #[serde(deserialize_with = "timestamp")]
    pub(crate) iat: i64,
    #[serde(default, deserialize_with = "optional_timestamp")]
    nbf: Option<i64>,
    #[serde(default)]
    nonce: Option<String>,
    // Providers differ in the types of these. That must not fail a sign-in of which nothing is required.
    #[serde(default)]
    pub(crate) acr: Value,
    /// Entra lists its classes here.
    #[serde(default)]
    pub(crate) acrs: Value,
    #[serde(default)]
    pub(crate) amr: Value,
    #[serde(default)]
    auth_time: Value,
    #[serde(default)]
    events: Value,
}

impl Claims {
    /// Returns `auth_time` in whole seconds since 1970.
    pub(crate) fn signed_in_at(&self) -> Option<i64> {
        timestamp(&self.auth_time).ok()
    }
}

/// Parses the header of a token and checks its algorithm.
pub(crate) fn parse_header(token: &str) -> Result<TokenHeader, TokenFault> {
    if token.len() > TOKEN_BYTES_MAX || token.split('.').count() != 3 {
        return Err(TokenFault::Malformed);
    }
    // The library reads the header's unknown members before any signature is checked.
    let mut documents = token.split('.').take(2).filter_map(|part| URL_SAFE_NO_PAD.decode(part).ok());
    if documents.any(|json| has_reserved_key(&json)) {
        return Err(TokenFault::Malformed);
    }
    // Unknown algorithms, including `none`, can't be parsed.
    let header = decode_header(token).map_err(|error| match error.kind() {
        ErrorKind::Json(_) | ErrorKind::InvalidAlgorithmName => TokenFault::Algorithm,
        _ => TokenFault::Malformed,
    })?;
    if !ALGORITHMS.contains(&header.alg) {
        return Err(TokenFault::Algorithm);
    }
    Ok(TokenHeader { algorithm: header.alg, key: header.kid })
}

/// Validates a token and returns its claims.
pub(crate) fn verify(token: &str, keys: &Keys, expected: &Expected<'_>) -> Result<Claims, TokenFault> {
    let TokenHeader { algorithm, key } = parse_header(token)?;
    let key = keys.find(key.as_deref(), algorithm)?;
    let claims = verify_signature(token, key, algorithm)?;
    if claims.iss != expected.issuer {
        return Err(TokenFault::Issuer);
    }
    check_audience(&claims, expected.audience)?;
    check_purpose(&claims, expected.audience)?;
    if claims.exp.saturating_add(SKEW_SECONDS) <= expected.now {
        return Err(TokenFault::Expired);
    }
    let begins = claims.nbf.unwrap_or(claims.iat).max(claims.iat);
    if begins.saturating_sub(SKEW_SECONDS) > expected.now {
        return Err(TokenFault::NotYet);
    }
    if let Some(nonce) = expected.nonce {
        let actual = claims.nonce.as_deref().unwrap_or_default().as_bytes();
        if !bool::from(actual.ct_eq(nonce.expose().as_bytes())) {
            return Err(TokenFault::Nonce);
        }
    }
    let names_one = (1..=SUBJECT_BYTES_MAX).contains(&claims.sub.len());
    if !names_one || claims.sub.chars().any(char::is_control) || claims.sub.trim() != claims.sub {
        return Err(TokenFault::Subject);
    }
    Ok(claims)
}

/// Verifies the signature and returns the claims. The library checks none of them, because the current time comes from
/// the caller.
fn verify_signature(token: &str, key: &DecodingKey, algorithm: Algorithm) -> Result<Claims, TokenFault> {
    let mut signature_alone = Validation::new(algorithm);
    signature_alone.required_spec_claims = HashSet::new();
    signature_alone.validate_exp = false;
    signature_alone.validate_aud = false;
    decode::<Claims>(token, key, &signature_alone).map(|read| read.claims).map_err(|error| {
        match error.kind() {
            ErrorKind::InvalidSignature => TokenFault::Signature,
            ErrorKind::InvalidAlgorithm => TokenFault::Algorithm,
            _ => faulty_claim(token).unwrap_or(TokenFault::Malformed),
        }
    })
}

/// Finds the claim for which a token could not be read. The parser's own message would repeat the claim's value.
fn faulty_claim(token: &str) -> Option<TokenFault> {
    let json = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let claims: serde_json::Map<String, Value> = serde_json::from_slice(&json).ok()?;
    let required = ["iss", "sub", "aud", "exp", "iat"];
    let has_its_type = |name, value: &Value| match name {
        "exp" | "iat" | "nbf" => value.is_number(),
        "aud" => one_or_several(value).is_ok(),
        "azp" | "nonce" => value.is_string() || value.is_null(),
        _ => value.is_string(),
    };
    required.into_iter().chain(["nbf", "azp", "nonce"]).find_map(|name| match claims.get(name) {
        None => required.contains(&name).then_some(TokenFault::MissingClaim(name)),
        Some(value) => (!has_its_type(name, value)).then_some(TokenFault::InvalidClaim(name)),
    })
}

/// Checks that the token was issued for this audience. If it has several, a client must have requested it.
fn check_audience(claims: &Claims, expected: Audience<'_>) -> Result<(), TokenFault> {
    let is_named = |name: &str| claims.aud.iter().any(|audience| audience == name);
    let has_requested = |name: &str| claims.azp.as_ref().map_or(claims.aud.len() == 1, |party| party == name);
    let fits = match expected {
        Audience::Client(name) => is_named(name) && has_requested(name),
        Audience::Application(name) if is_named(name) => true,
        Audience::Application(_) => {
            return Err(TokenFault::OtherApplication(for_log(&format!("{:?}", claims.aud))));
        }
        Audience::SignedOutClient(names) => names.into_iter().any(is_named),
    };
    if fits { Ok(()) } else { Err(TokenFault::Audience) }
}

/// The same keys sign both kinds for the same audience, so neither may pass as the other.
fn check_purpose(claims: &Claims, expected: Audience<'_>) -> Result<(), TokenFault> {
    let logout = claims.events.get(LOGOUT_EVENT);
    let fits = match expected {
        Audience::SignedOutClient(_) => logout.is_some_and(Value::is_object) && claims.nonce.is_none(),
        Audience::Client(_) | Audience::Application(_) => logout.is_none(),
    };
    if fits { Ok(()) } else { Err(TokenFault::Purpose) }
}

fn one_or_several<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    match Value::deserialize(deserializer)? {
        Value::String(one) => Ok(vec![one]),
        several => serde_json::from_value(several).map_err(D::Error::custom),
    }
}

/// Parses seconds and rounds them down, because the standard allows fractions.
fn timestamp<'de, D: Deserializer<'de>>(deserializer: D) -> Result<i64, D::Error> {
    let number = Number::deserialize(deserializer)?;
    #[expect(clippy::cast_possible_truncation, reason = "a float beyond the range becomes its end")]
    let rounded =
        || number.as_f64().filter(|seconds| seconds.is_finite()).map(|seconds| seconds.floor() as i64);
    number.as_i64().or_else(rounded).ok_or_else(|| D::Error::custom("not a timestamp"))
}

fn optional_timestamp<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<i64>, D::Error> {
    timestamp(deserializer).map(Some)
}

#[cfg(test)]
mod tests {
    use super::*;
    use jsonwebtoken::{EncodingKey, Header, encode};
    use serde_json::json;

    const ISSUER: &str = "https://login.example";
    const NOW: i64 = 1_800_000_000;

    /// A signing key, and the key set that publishes it.
    struct Pair {
        private: EncodingKey,
        keys: Keys,
        published: String,
    }

    impl Pair {
        fn of(algorithm: Algorithm) -> Self {
            let kind = match algorithm {
                Algorithm::ES256 => &rcgen::PKCS_ECDSA_P256_SHA256,
                Algorithm::ES384 => &rcgen::PKCS_ECDSA_P384_SHA384,
                Algorithm::EdDSA => &rcgen::PKCS_ED25519,
                _ => &rcgen::PKCS_RSA_SHA256,
            };
            let der = rcgen::KeyPair::generate_for(kind).unwrap().serialize_der();
            let private = match algorithm {
                Algorithm::ES256 | Algorithm::ES384 => EncodingKey::from_ec_der(&der),
                Algorithm::EdDSA => EncodingKey::from_ed_der(&der),
                // The wrapper of a 2,048-bit key takes the first 26 bytes.
                _ => EncodingKey::from_rsa_der(&der[26..]),
            };
            let mut jwk = public(kind, &der);
            jwk["kid"] = json!("k");
            let published = json!({ "keys": [jwk] }).to_string();
            Self { private, keys: Keys::parse(published.as_bytes()).unwrap(), published }
        }

        fn sign(&self, algorithm: Algorithm, claims: &Value) -> String {
            encode(&Header { kid: Some("k".to_owned()), ..Header::new(algorithm) }, claims, &self.private)
                .unwrap()
        }
    }

    /// Returns the public key as a JWK.
    fn public(kind: &'static rcgen::SignatureAlgorithm, der: &[u8]) -> Value {
        let pair = rcgen::KeyPair::from_pkcs8_der_and_sign_algo(&der.into(), kind).unwrap();
        let raw = pair.public_key_raw();
        let coded = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
        if kind == &rcgen::PKCS_ED25519 {
            return json!({"kty": "OKP", "crv": "Ed25519", "x": coded(raw)});
        }
        if kind == &rcgen::PKCS_RSA_SHA256 {
            // SEQUENCE of the modulus, of 256 bytes and one for its sign, and of the exponent, 65537.
            let modulus = &raw[9..9 + 256];
            let exponent = &raw[raw.len() - 3..];
            return json!({"kty": "RSA", "n": coded(modulus), "e": coded(exponent)});
        }
        let half = (raw.len() - 1) / 2;
        let curve = if half == 32 { "P-256" } else { "P-384" };
        json!({"kty": "EC", "crv": curve, "x": coded(&raw[1..=half]), "y": coded(&raw[1 + half..])})
    }

    fn claims() -> Value {
        json!({
            "iss": ISSUER, "sub": "ada", "aud": "charter", "exp": NOW + 300, "iat": NOW, "nonce": "n",
            "email": "grace@example.org", "email_verified": true,
        })
    }

    fn with(name: &str, value: Value) -> Value {
        let mut claims = claims();
        claims[name] = value;
        claims
    }

    fn without(name: &str) -> Value {
        let mut claims = claims();
        claims.as_object_mut().unwrap().remove(name);
        claims
    }

    fn validate(token: &str, keys: &Keys) -> Result<String, TokenFault> {
        let nonce = Secret::new("n");
        verify(
            token,
            keys,
            &Expected {
                issuer: ISSUER,
                audience: Audience::Client("charter"),
                nonce: Some(&nonce),
                now: NOW,
            },
        )
        .map(|claims| claims.sub)
    }

    #[test]
    fn token_of_each_algorithm_is_accepted() {
        for algorithm in ALGORITHMS {
            let pair = Pair::of(algorithm);
            assert_eq!(
                validate(&pair.sign(algorithm, &claims()), &pair.keys),
                Ok("ada".to_owned()),
                "{algorithm:?}"
            );
        }
    }

    #[test]
    fn token_with_a_wrong_claim_is_rejected() {
        let pair = Pair::of(Algorithm::ES256);
        let long = "x".repeat(SUBJECT_BYTES_MAX + 1);
        for (claims, fault) in [
            (with("iss", json!("https://login.example/")), TokenFault::Issuer),
            (with("iss", json!("https://evil.example")), TokenFault::Issuer),
            (with("aud", json!("another")), TokenFault::Audience),
            (with("aud", json!([])), TokenFault::Audience),
            (with("aud", json!(["another"])), TokenFault::Audience),
            (with("aud", json!(["charter", "another"])), TokenFault::Audience),
            (with("azp", json!("another")), TokenFault::Audience),
            (with("exp", json!(NOW - SKEW_SECONDS)), TokenFault::Expired),
            (with("exp", json!(-1e300)), TokenFault::Expired),
            (with("iat", json!(NOW + SKEW_SECONDS + 1)), TokenFault::NotYet),
            (with("nbf", json!(NOW + SKEW_SECONDS + 1)), TokenFault::NotYet),
            (with("nonce", json!("another")), TokenFault::Nonce),
            (with("nonce", json!("")), TokenFault::Nonce),
            (with("nonce", json!(null)), TokenFault::Nonce),
            (without("nonce"), TokenFault::Nonce),
            (with("sub", json!("")), TokenFault::Subject),
            (with("sub", json!(" ada")), TokenFault::Subject),
            (with("sub", json!("a\u{0}da")), TokenFault::Subject),
            (with("sub", json!(long)), TokenFault::Subject),
        ] {
            let token = pair.sign(Algorithm::ES256, &claims);
            assert_eq!(validate(&token, &pair.keys), Err(fault), "{claims}");
        }
        for name in ["iss", "sub", "aud", "exp", "iat"] {
            let token = pair.sign(Algorithm::ES256, &without(name));
            assert_eq!(validate(&token, &pair.keys), Err(TokenFault::MissingClaim(name)));
            for claims in [with(name, json!(null)), with(name, json!({"a": 1}))] {
                let token = pair.sign(Algorithm::ES256, &claims);
                assert_eq!(validate(&token, &pair.keys), Err(TokenFault::InvalidClaim(name)), "{claims}");
            }
        }
        for name in ["exp", "iat", "nbf"] {
            let token = pair.sign(Algorithm::ES256, &with(name, json!("1800000000")));
            assert_eq!(validate(&token, &pair.keys), Err(TokenFault::InvalidClaim(name)), "{name} as a text");
        }
    }

    #[test]
    fn clock_skew_and_several_audiences_are_accepted() {
        let pair = Pair::of(Algorithm::ES256);
        for claims in [
            with("exp", json!(NOW - SKEW_SECONDS + 1)),
            with("iat", json!(NOW + SKEW_SECONDS)),
            with("exp", json!(NOW as f64 + 0.5)),
            with("aud", json!(["charter"])),
            with("azp", json!("charter")),
        ] {
            assert!(validate(&pair.sign(Algorithm::ES256, &claims), &pair.keys).is_ok(), "{claims}");
        }
        let mut several = with("aud", json!(["another", "charter"]));
        several["azp"] = json!("charter");
        assert!(validate(&pair.sign(Algorithm::ES256, &several), &pair.keys).is_ok());
    }

    #[test]
    fn token_with_a_document_within_a_text_is_not_read() {
        let plain = json!({"alg": "ES256"});
        let nested = json!({"alg": "ES256", "more": {charter_input::RESERVED_KEY: "[]"}});
        for parts in [[&nested, &plain], [&plain, &nested]] {
            let token = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".") + ".";
            assert_eq!(parse_header(&token).err(), Some(TokenFault::Malformed));
        }
    }

    #[test]
    fn token_without_a_valid_signature_is_rejected() {
        let pair = Pair::of(Algorithm::ES256);
        let other = Pair::of(Algorithm::ES256);
        let token = other.sign(Algorithm::ES256, &claims());
        assert_eq!(validate(&token, &pair.keys), Err(TokenFault::Signature));
        let good = pair.sign(Algorithm::ES256, &claims());
        let (body, signature) = good.rsplit_once('.').unwrap();
        let (header, _) = body.split_once('.').unwrap();
        let part = |value: Value| URL_SAFE_NO_PAD.encode(value.to_string());
        let forged = part(with("sub", json!("root")));
        assert_eq!(
            validate(&format!("{header}.{forged}.{signature}"), &pair.keys),
            Err(TokenFault::Signature)
        );
        assert_eq!(validate(&format!("{body}."), &pair.keys), Err(TokenFault::Signature));
        for algorithm in ["none", "None", "NONE", "", "HS256", "HS384", "HS512", "ES512", "x"] {
            let header = part(json!({"alg": algorithm, "kid": "k"}));
            let token = format!("{header}.{forged}.{signature}");
            assert_eq!(validate(&token, &pair.keys), Err(TokenFault::Algorithm), "{algorithm}");
            assert_eq!(validate(&format!("{header}.{forged}."), &pair.keys), Err(TokenFault::Algorithm));
        }
        // The public key must not work as a symmetric secret.
        let secret = EncodingKey::from_secret(pair.published.as_bytes()).unwrap();
        let header = Header { kid: Some("k".to_owned()), ..Header::new(Algorithm::HS256) };
        let token = encode(&header, &claims(), &secret).unwrap();
        assert_eq!(validate(&token, &pair.keys), Err(TokenFault::Algorithm));
        let header = Header { kid: Some("other".to_owned()), ..Header::new(Algorithm::ES256) };
        let token = encode(&header, &claims(), &pair.private).unwrap();
        assert_eq!(validate(&token, &pair.keys), Err(TokenFault::UnknownKey));
    }

    #[test]
    fn malformed_token_is_rejected() {
        let pair = Pair::of(Algorithm::ES256);
        let good = pair.sign(Algorithm::ES256, &claims());
        let long = format!("{good}{}", "A".repeat(TOKEN_BYTES_MAX));
        for token in ["", ".", "..", "a.b.c", "a.b", &format!("{good}.x"), &format!(" {good}"), &long] {
            let fault = validate(token, &pair.keys).unwrap_err();
            assert!([TokenFault::Malformed, TokenFault::Algorithm].contains(&fault), "{token}: {fault:?}");
        }
        // A repeated claim is ambiguous.
        let text = claims().to_string();
        let twice = format!("{{\"sub\":\"root\",{}", &text[1..]);
        let header = URL_SAFE_NO_PAD.encode(r#"{"alg":"ES256","kid":"k"}"#);
        let body = format!("{header}.{}", URL_SAFE_NO_PAD.encode(twice));
        let signature = jsonwebtoken::crypto::sign(body.as_bytes(), &pair.private, Algorithm::ES256).unwrap();
        assert_eq!(validate(&format!("{body}.{signature}"), &pair.keys), Err(TokenFault::Malformed));
        let header = URL_SAFE_NO_PAD.encode(r#"{"alg":"ES256","kid":"k","crit":["exp"]}"#);
        let body = format!("{header}.{}", URL_SAFE_NO_PAD.encode(claims().to_string()));
        let signature = jsonwebtoken::crypto::sign(body.as_bytes(), &pair.private, Algorithm::ES256).unwrap();
        assert_eq!(validate(&format!("{body}.{signature}"), &pair.keys), Err(TokenFault::Malformed));
    }

    #[test]
    fn logout_token_and_id_token_do_not_pass_as_each_other() {
        let pair = Pair::of(Algorithm::ES256);
        let mut logout = without("nonce");
        logout["events"] = json!({LOGOUT_EVENT: {}});
        let signed_out = Audience::SignedOutClient(["devices", "charter"]);
        for (claims, audience, fault) in [
            (&logout, signed_out, None),
            (&logout, Audience::SignedOutClient(["other", "other"]), Some(TokenFault::Audience)),
            (&logout, Audience::Client("charter"), Some(TokenFault::Purpose)),
            (&logout, Audience::Application("charter"), Some(TokenFault::Purpose)),
            (
                &logout,
                Audience::Application("wiki"),
                Some(TokenFault::OtherApplication(r#"["charter"]"#.into())),
            ),
            (&without("nonce"), signed_out, Some(TokenFault::Purpose)),
            (&with("events", json!({LOGOUT_EVENT: {}})), signed_out, Some(TokenFault::Purpose)),
        ] {
            let expected = Expected { issuer: ISSUER, audience, nonce: None, now: NOW };
            let token = pair.sign(Algorithm::ES256, claims);
            assert_eq!(verify(&token, &pair.keys, &expected).err(), fault, "{claims}");
        }
    }

    #[test]
    fn nonce_is_not_required_for_a_flow_without_one() {
        let pair = Pair::of(Algorithm::ES256);
        let expected =
            Expected { issuer: ISSUER, audience: Audience::Client("charter"), nonce: None, now: NOW };
        let token = pair.sign(Algorithm::ES256, &without("nonce"));
        assert_eq!(verify(&token, &pair.keys, &expected).map(|claims| claims.sub), Ok("ada".to_owned()));
    }
}
