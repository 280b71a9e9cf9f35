//! Examples and properties that need no server. `charter-acl-windows` compares this crate with Samba and Windows.
#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod formats;
mod semantics;

use charter_security_descriptor::Descriptor;

fn sddl(text: &str) -> Descriptor {
    Descriptor::from_sddl(text, None).unwrap()
}
