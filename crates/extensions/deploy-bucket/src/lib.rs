//! Versions of apps in a bucket: code, access rules and configuration that change together.
//!
//! `format`, `component`, `deploy`, `difference` and `warning` are pure. `bucket`, `app`, `plan` and `collect` read and
//! write. Must not know who deploys, or how a component runs.

mod app;
mod bucket;
mod collect;
mod component;
mod deploy;
mod difference;
mod error;
mod format;
mod heartbeat;
mod plan;
mod warning;

pub use app::{App, StoredVersion, Version};
pub use bucket::{Bucket, Entry, Object, Revision};
pub use collect::{Collection, Retention};
pub use component::{actor_functions, check_actor};
pub use deploy::{COMPONENT_BYTES_MAX, Deploy, check_component, read_component};
pub use difference::Difference;
pub use error::{Error, Result};
pub use format::{
    access::{AccessRule, Admission, LISTED_NAMES_MAX},
    current::Current,
    manifest::{CLASSES_MAX, Class, Manifest},
    names::{ActorName, AppName, ClassName, Digest, NodeId, VersionId},
    values::{VALUES_BYTES_MAX, VALUES_MAX, Values},
};
pub use heartbeat::{Heartbeat, Peer};
pub use plan::{Plan, RecordedVersion};
pub use warning::Warning;
