//! A sign-in as an event of OCSF's class Authentication. As in the export of the log, users have only their ids.

use charter_api_types::{BeganBy, SignInEntry, SignInOutcome, SignInProof};
use charter_events::LogId;
use charter_replay_tools::export_ocsf::OCSF_VERSION;
use serde_json::{Value, json};

const CATEGORY_IDENTITY: u32 = 3;
const CLASS_AUTHENTICATION: u32 = 3002;
const ACTIVITY_LOGON: u32 = 1;
const PROTOCOL_OPENID: u32 = 4;
const PROTOCOL_OTHER: u32 = 99;

pub(super) fn authentication(entry: &SignInEntry, log_id: LogId) -> Value {
    let is_accepted = entry.outcome == SignInOutcome::Accepted;
    let by_password = entry.method == BeganBy::Password;
    // The class requires a user with a name or an id. No username has brackets.
    let user = match &entry.user {
        Some(user) => json!({"uid": user.id}),
        None => json!({"name": "(unknown)", "type_id": 0, "type": "Unknown"}),
    };
    let checked = factor_type(entry.proof.unwrap_or(SignInProof::Password));
    let factors = entry.proof.map(|_| json!([{"factor_type_id": checked.id, "factor_type": checked.name}]));
    let mut event = json!({
        "activity_id": ACTIVITY_LOGON,
        "activity_name": "Logon",
        "category_uid": CATEGORY_IDENTITY,
        "category_name": "Identity & Access Management",
        "class_uid": CLASS_AUTHENTICATION,
        "class_name": "Authentication",
        "type_uid": CLASS_AUTHENTICATION * 100 + ACTIVITY_LOGON,
        "type_name": "Authentication: Logon",
        "time": entry.at.as_micros().div_euclid(1_000),
        "severity_id": 1,
        "severity": "Informational",
        "status_id": if is_accepted { 1 } else { 2 },
        "status": if is_accepted { "Success" } else { "Failure" },
        "status_code": entry.reason,
        "auth_protocol_id": if by_password { PROTOCOL_OTHER } else { PROTOCOL_OPENID },
        "auth_protocol": if by_password { checked.name } else { "OpenID" },
        "auth_factors": factors,
        "is_mfa": entry.proof.map(|proof| proof != SignInProof::Password),
        "user": user,
        "service": {"name": "Charter", "uid": log_id},
        "src_endpoint": entry.address.map(|address| json!({"ip": address})),
        "http_request": entry.user_agent.as_ref().map(|text| json!({"user_agent": text})),
        "metadata": metadata(entry, log_id),
        "unmapped": {"method": entry.method, "outcome": entry.outcome},
    });
    if let Some(members) = event.as_object_mut() {
        members.retain(|_, value| !value.is_null());
    }
    event
}

struct FactorType {
    id: u32,
    name: &'static str,
}

const fn factor_type(proof: SignInProof) -> FactorType {
    match proof {
        SignInProof::Code => FactorType { id: 7, name: "OTP" },
        SignInProof::Passkey => FactorType { id: 10, name: "WebAuthn" },
        SignInProof::Password => FactorType { id: 11, name: "Password" },
    }
}

fn metadata(entry: &SignInEntry, log_id: LogId) -> Value {
    json!({
        "version": OCSF_VERSION,
        "product": {"name": "Charter", "vendor_name": "Charter", "version": env!("CARGO_PKG_VERSION")},
        "uid": entry.id,
        "log_name": "charter-sign-ins",
        "original_time": entry.at,
        "tenant_uid": log_id,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refused_sign_in_names_what_was_wrong() {
        for (proof, expected) in [
            (json!("passkey"), json!([true, "WebAuthn"])),
            (json!("code"), json!([true, "OTP"])),
            (json!("password"), json!([false, "Password"])),
            (Value::Null, json!([null, "Password"])),
        ] {
            let id = LogId::from_u128(1);
            let at = "2026-01-01T00:00:00Z";
            let entry =
                json!({"id": id, "at": at, "method": "password", "outcome": "refused", "proof": proof});
            let event = authentication(&serde_json::from_value(entry).unwrap(), id);
            assert_eq!(charter_testkit::ocsf::faults(&event), [""; 0]);
            assert_eq!(json!([event["is_mfa"], event["auth_protocol"]]), expected);
        }
    }
}
