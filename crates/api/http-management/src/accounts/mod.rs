//! Users with their invitations, tokens, factors, sessions and sign-ins, and the access of users who join or leave.

mod copied_access;
pub(crate) mod deletion;
pub(crate) mod factors;
pub(crate) mod handover;
pub(crate) mod import_listings;
pub(crate) mod invitation_draft;
pub(crate) mod invitations;
pub(crate) mod me;
pub(crate) mod offboarding;
pub(crate) mod running_sessions;
pub(crate) mod sign_ins;
pub(crate) mod tokens;
pub(crate) mod users;
