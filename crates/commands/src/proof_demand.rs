//! The steps that can demand a fresh proof of who the caller is, and their refusals.

use crate::refusal::{Code, Refusal};

/// For how long a proof is fresh.
pub const FRESH_PROOF_SECONDS: u32 = 300;

/// A step for which the operator can demand a fresh proof.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProofDemand {
    /// Giving a privileged permission, or opening a privileged account. Every other demand includes it.
    Administrator,
    /// Installing or upgrading a module.
    Module,
    /// Issuing the bootstrap token of a node.
    Node,
    /// Taking a backup.
    Backup,
    /// Rotating a key of the installation.
    Keys,
    /// Removing another user's factors, or the demand of an eligibility.
    Weakening,
}

impl ProofDemand {
    /// All demands.
    pub const ALL: [Self; 6] =
        [Self::Administrator, Self::Module, Self::Node, Self::Backup, Self::Keys, Self::Weakening];

    /// Returns the name that the setting has for it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Administrator => "administrator",
            Self::Module => "module",
            Self::Node => "node",
            Self::Backup => "backup",
            Self::Keys => "keys",
            Self::Weakening => "weakening",
        }
    }

    /// Returns the refusal for a caller who takes this step without a fresh proof.
    pub fn refusal(self) -> Refusal {
        needs_proof(match self {
            Self::Administrator => "to give a privileged permission, or to open a privileged account",
            Self::Module => "to install or upgrade a module",
            Self::Node => "to enroll a node",
            Self::Backup => "to take a backup",
            Self::Keys => "to rotate a key",
            Self::Weakening => "to remove a user's factors or an eligibility's demand",
        })
    }
}

/// Returns the refusal for a caller who changes their own factors without a fresh proof. That is always demanded,
/// because otherwise an open session could add the factor with which it proves itself.
pub fn own_factors_refusal() -> Refusal {
    needs_proof("to change your second factors")
}

pub(crate) fn needs_proof(purpose: &str) -> Refusal {
    let detail = format!("you need a fresh proof of who you are {purpose}; a token can't give one");
    Refusal::new(Code::InsufficientUserAuthentication, detail)
}
