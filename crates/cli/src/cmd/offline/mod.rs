//! The verbs that work without a server.

pub(crate) mod accept_loss;
pub(crate) mod bench;
pub(crate) mod doctor;
pub(crate) mod migrate;
pub(crate) mod recover;
pub(crate) mod replay;
pub(crate) mod restore;
pub(crate) mod test;
pub(crate) mod verify;
