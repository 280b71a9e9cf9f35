//! Commands that the control plane sends itself: the first events, the core catalog, the first administrator and the
//! recovery of an administrator. Each command has its own file.

mod change_format;
mod create;
mod recover_administrator;
mod setup;
mod upsert_core_catalog;

pub use change_format::ChangeFormat;
pub use create::CreateInstallation;
pub use recover_administrator::RecoverAdministrator;
pub use setup::Setup;
pub use upsert_core_catalog::UpsertCoreCatalog;
