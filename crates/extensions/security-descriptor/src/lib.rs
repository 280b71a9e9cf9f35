//! Windows security descriptors: their formats, inheritance and access check.
//!
//! It follows MS-DTYP, except where the text disagrees with what Windows does; those places say so. It must not know
//! where a descriptor is stored, or the name of any account.

mod access;
mod ace;
mod binary;
mod descriptor;
mod inheritance;
pub mod rights;
mod sddl;
mod sid;

pub use access::Token;
pub use ace::{Ace, AceFlags, AceType, Guid};
pub use descriptor::{Acl, Descriptor};
pub use inheritance::ObjectKind;
pub use sddl::SDDL_BYTES_MAX;
pub use sid::Sid;

/// Why a descriptor can't be read or written.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// A text is not a SID.
    #[error("`{0}` is not a SID such as S-1-5-32-544")]
    Sid(String),
    /// A text is not SDDL.
    #[error("invalid SDDL at character {column}: {cause}")]
    Sddl {
        /// Where the faulty part begins, counted from 1.
        column: usize,
        /// What is wrong there.
        cause: String,
    },
    /// Bytes are not a self-relative descriptor.
    #[error("invalid security descriptor: {0}")]
    Binary(&'static str),
    /// A list does not fit its 16-bit size field.
    #[error("the access control list would have {0} bytes, and Windows allows 65,535")]
    TooLarge(usize),
    /// The descriptor has something that only the binary form can hold here.
    #[error("a condition or a resource attribute in the binary form can't be written as SDDL")]
    NotInSddl,
    /// The descriptor has something that only SDDL can hold here.
    #[error("a condition or a resource attribute in SDDL can't be written in the binary form")]
    NotInBinary,
}
