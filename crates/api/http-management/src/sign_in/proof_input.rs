//! Reads the proof in a request.

use charter_api_types as dto;
use charter_control::{FactorProof, PasskeyProof, Proof, SecretText};
use charter_http_core::{codes, problem::Problem};

/// Reads the second factor of a sign-in.
pub(crate) fn factor_proof(given: dto::Proof) -> Result<FactorProof, Problem> {
    match proof(given) {
        Ok(Proof::Factor(proof)) => Ok(proof),
        _ => Err(Problem::invalid_member(
            codes::INVALID_VALUE,
            "proof",
            "must have either `code` or `passkey`",
        )),
    }
}

pub(crate) fn proof(given: dto::Proof) -> Result<Proof, Problem> {
    match given {
        dto::Proof { password: Some(password), code: None, passkey: None } => {
            Ok(Proof::Password(secret_text(password)))
        }
        dto::Proof { password: None, code: Some(code), passkey: None } => {
            Ok(Proof::Factor(FactorProof::Code(secret_text(code))))
        }
        dto::Proof { password: None, code: None, passkey: Some(passkey) } => {
            let dto::PasskeyProof { challenge_id, id, client_data_json, authenticator_data, signature } =
                passkey;
            let proof = PasskeyProof { challenge_id, id, client_data_json, authenticator_data, signature };
            Ok(Proof::Factor(FactorProof::Passkey(proof)))
        }
        _ => Err(Problem::invalid_member(
            codes::INVALID_VALUE,
            "",
            "send exactly one of `password`, `code` and `passkey`",
        )),
    }
}

pub(crate) fn secret_text(secret: dto::Secret) -> SecretText {
    SecretText::new(secret.into_inner())
}
