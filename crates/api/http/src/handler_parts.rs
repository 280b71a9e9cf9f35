//! What the handlers of other crates share with the handlers of the core.

pub use crate::routes::{
    grants::content_of,
    oidc::link_request_meta,
    proof_input::secret_text,
    proofs::{Handover, hand_over},
    session::session_created,
    users::{path_user, respond_with_user},
};
