//! Second factors: passkeys, one-time codes and recovery codes.
//!
//! The log says which factors a user has. Their secrets are records beside it, encrypted with the user's key. Whatever
//! works once is spent by inserting a record, which only one request of all servers can do.

mod codes;
mod copied_passkey;
mod enrolment;
mod list;
mod passkeys;
mod proofs;
mod records;
mod recovery_codes;

pub use enrolment::{
    AddedFactor, CodeEnrolment, Enrolment, EnrolmentAnswer, EnrolmentOptions, ReplacedCodes,
};
pub use list::FactorInfo;
pub use passkeys::{NewPasskey, PasskeyChallenge, PasskeyEnrolment, PasskeyProof};
pub use proofs::{FactorProof, ProofOptions};
