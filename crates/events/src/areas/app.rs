//! Apps: the deploys that began, and the switches of version that their bucket showed. No configuration value is here.

use crate::{ExternalId, ObjectId, Offset, UserId, registry::payload};

payload! {
    /// One class of a version.
    AppClass {
        /// Its name.
        name: String,
        /// SHA-256 of its component, in hexadecimal digits.
        component: String,
        /// Its access rule. A long list of names is cut off, and ends with `…`.
        access: String,
    }
}

payload! {
    /// A change of the version that the nodes of an app run.
    AppSwitch {
        /// The version that is current now.
        version: String,
        /// The version that was current before, as far as it is known.
        previous: Option<String>,
        /// The number of the switch. Each one of an app has a higher number than the one before.
        sequence: u64,
        /// The offset of its `app.deploy_started`; null if another tool switched, or the log was restored.
        started: Option<Offset>,
        /// The user who began it; null without `started`.
        requested_by: Option<UserId>,
        /// The classes of the version, sorted by name.
        classes: Vec<AppClass>,
        /// What changed, one line each: classes, rules, and the names of values.
        differences: Vec<String>,
        /// How many further differences did not fit.
        omitted_differences: u32,
    }
}

payload! {
    /// A user was permitted to switch an app to a version. Only `app.deployed` or `app.rolled_back` with this sequence
    /// says that it happened: another deploy may come first.
    AppDeployStarted {
        /// `TENANT/APP`.
        app: ExternalId,
        /// The object on which the permission was checked.
        object: ObjectId,
        /// The version to switch to.
        version: String,
        /// The version to switch from; null for the first deploy.
        previous: Option<String>,
        /// The number that the switch is to have.
        sequence: u64,
        /// Whether it is a rollback.
        rollback: bool,
        /// The user.
        requested_by: UserId,
    }
}

payload! {
    /// An app was switched to a version.
    AppDeployed {
        /// `TENANT/APP`.
        app: ExternalId,
        /// The app's object; null if it has none.
        object: Option<ObjectId>,
        /// The switch.
        switch: AppSwitch,
    }
}

payload! {
    /// An app was switched back to the version that the current one had replaced.
    AppRolledBack {
        /// `TENANT/APP`.
        app: ExternalId,
        /// The app's object; null if it has none.
        object: Option<ObjectId>,
        /// The switch.
        switch: AppSwitch,
    }
}
