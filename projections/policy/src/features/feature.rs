//! What every feature provides, and the macro that joins the features. Must not know any of them.

use super::description::{AuditDetails, Operation, UndoAdvice};
use crate::{FoldError, Policy, digest::writer::DigestWriter};
use charter_events::EventMeta;
use serde::{Serialize, de::DeserializeOwned};
use std::fmt::Display;

/// The state of a feature. A clone must be cheap. Its part of a snapshot is what it serializes to, in a format that
/// can read neither omitted members nor tagged enums.
pub(super) trait Feature: Clone + Default + Serialize + DeserializeOwned {
    /// The events of its area.
    type Event<'a>;

    /// Applies an event. One that does not fit the state is an error.
    fn apply(&mut self, event: Self::Event<'_>, context: FoldContext<'_>) -> Result<(), FoldError>;

    /// Adds the state to the digest of the policy. The empty state adds nothing, so that the digests of logs from
    /// before the feature stay the same.
    fn digest(&self, digest: &mut DigestWriter);

    /// Returns what the audit history records of an event.
    fn audit_details(before: &Policy, event: Self::Event<'_>) -> AuditDetails;

    /// Returns what an event does to which entity, for exports.
    fn operation(before: &Policy, event: Self::Event<'_>) -> Operation;

    /// Returns what to do in place of an undo; `None` if the event only records what happened.
    fn undo_advice(event: Self::Event<'_>) -> Option<UndoAdvice>;
}

/// What a fold knows of an event besides its payload.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FoldContext<'a> {
    pub(crate) meta: &'a EventMeta,
    pub(crate) type_name: &'static str,
}

impl FoldContext<'_> {
    pub(super) fn missing(self, kind: &'static str, id: &dyn Display) -> FoldError {
        FoldError::Missing { event: self.type_name, kind, id: id.to_string() }
    }

    pub(super) fn already_exists(self, kind: &'static str, id: &dyn Display) -> FoldError {
        FoldError::AlreadyExists { event: self.type_name, kind, id: id.to_string() }
    }
}

/// Serializes a persistent map as the list of its entries.
pub(super) mod as_entries {
    use imbl::OrdMap;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(crate) fn serialize<K: Ord + Serialize, V: Serialize, S: Serializer>(
        map: &OrdMap<K, V>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        map.iter().collect::<Vec<_>>().serialize(serializer)
    }

    pub(crate) fn deserialize<'de, K, V, D>(deserializer: D) -> Result<OrdMap<K, V>, D::Error>
    where
        K: Clone + Ord + Deserialize<'de>,
        V: Clone + Deserialize<'de>,
        D: Deserializer<'de>,
    {
        Ok(Vec::<(K, V)>::deserialize(deserializer)?.into_iter().collect())
    }
}

/// Defines the state of all features, and hands each event to the feature of its area. An area without a line does not
/// compile.
macro_rules! features {
    ($($area:ident => $module:ident::$state:ident;)+) => {
        /// The state of all features.
        #[derive(Debug, Clone, Default, serde::Serialize, serde::Deserialize)]
        pub(crate) struct Features {
            $($module: $module::$state),+
        }

        impl Features {
            pub(crate) fn apply(&mut self, event: FeatureEvent<'_>, context: FoldContext<'_>) -> Result<(), FoldError> {
                match event { $(FeatureEvent::$area(event) => self.$module.apply(event, context)),+ }
            }

            pub(crate) fn digest(&self, digest: &mut DigestWriter) {
                $(self.$module.digest(digest);)+
            }
        }

        /// Returns what the audit history records of an event, given the policy before it.
        pub fn audit_details(before: &Policy, event: FeatureEvent<'_>) -> AuditDetails {
            match event { $(FeatureEvent::$area(event) => $module::$state::audit_details(before, event)),+ }
        }

        /// Returns what an event does to which entity, given the policy before it.
        pub fn operation(before: &Policy, event: FeatureEvent<'_>) -> Operation {
            match event { $(FeatureEvent::$area(event) => $module::$state::operation(before, event)),+ }
        }

        /// Returns what to do in place of an undo; `None` if the event only records what happened.
        pub fn undo_advice(event: FeatureEvent<'_>) -> Option<UndoAdvice> {
            match event { $(FeatureEvent::$area(event) => $module::$state::undo_advice(event)),+ }
        }
    };
}
pub(super) use features;
