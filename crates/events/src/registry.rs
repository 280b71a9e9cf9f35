//! What the registry in [`crate::areas`] is made with: the macros that define payloads and event types, and the types
//! that describe them. Must not know any event.

/// The maximum size of a payload, in bytes.
pub const PAYLOAD_BYTES_MAX: usize = 256 * 1024;

/// A payload that can't be read. Readers must stop at it and never skip it.
#[derive(Debug, thiserror::Error)]
pub enum DecodeError {
    /// The type is not in this build's registry.
    #[error("this version of Charter does not know the event type `{0}`")]
    UnknownType(String),
    /// The type is known, but not this version of it.
    #[error("this version of Charter does not know version {schema} of the event type `{type_name}`")]
    UnknownSchema {
        /// The event type.
        type_name: String,
        /// The version that is not known.
        schema: u16,
    },
    /// The payload does not match the version's format.
    #[error("the payload of a `{type_name}` event can't be read")]
    Payload {
        /// The event type.
        type_name: &'static str,
        /// Why it can't be read.
        #[source]
        source: serde_json::Error,
    },
}

/// An event type of the registry.
#[derive(Debug, Clone, Copy)]
pub struct EventType {
    /// The type name: `<area>.<past tense>`.
    pub name: &'static str,
    /// The version that this build writes.
    pub schema: u16,
    /// Older versions, which are read as the current one.
    pub upcast: &'static [u16],
    /// The name of the payload's struct, for documentation.
    pub payload: &'static str,
}

/// Checks the encoding of a payload once, which is faster than checking each of its strings.
pub(crate) fn from_json<T: serde::de::DeserializeOwned>(payload: &[u8]) -> Result<T, serde_json::Error> {
    serde_json::from_str(
        std::str::from_utf8(payload).map_err(<serde_json::Error as serde::de::Error>::custom)?,
    )
}

/// Defines a payload struct, with the derives that all payloads have. It refuses unknown members: a reader that does
/// not know a member must stop, because a skipped revocation grants access.
macro_rules! payload {
    ($(#[$doc:meta])* $name:ident { $($(#[$field_attr:meta])* $field:ident: $type:ty),* $(,)? }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
        #[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
        #[serde(deny_unknown_fields)]
        pub struct $name { $($(#[$field_attr])* pub $field: $type),* }
    };
}
pub(crate) use payload;

pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Defines the enum of all events, and what follows from the name and the version of each.
macro_rules! registry {
    ($( $name:literal v $version:literal $variant:ident $(, upcast { $($old:literal => $old_type:ty),+ })? ;)+) => {
        /// An event of any type.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[expect(missing_docs, reason = "each variant is documented at its payload")]
        pub enum Event { $($variant($variant)),+ }

        /// All event types, in the order of the registry.
        pub const EVENT_TYPES: &[EventType] = &[
            $(EventType {
                name: $name,
                schema: $version,
                upcast: &[$($($old),+)?],
                payload: stringify!($variant),
            }),+
        ];

        impl Event {
            /// Returns the type name, such as `grant.issued`.
            pub const fn type_name(&self) -> &'static str {
                match self { $(Self::$variant(_) => $name),+ }
            }

            /// Returns the version that this build writes.
            pub const fn schema(&self) -> u16 {
                match self { $(Self::$variant(_) => $version),+ }
            }

            /// Returns the payload as JSON bytes. These are stored, hashed and published.
            ///
            /// # Errors
            /// Only what `serde_json` reports; no payload defined here can cause it.
            pub fn encode(&self) -> Result<Vec<u8>, serde_json::Error> {
                match self { $(Self::$variant(payload) => serde_json::to_vec(payload)),+ }
            }

            /// Reads a payload of any released version as the current version.
            ///
            /// # Errors
            /// [`DecodeError`] when the type, its version or the payload is not known.
            pub fn decode(type_name: &str, schema: u16, payload: &[u8]) -> Result<Self, DecodeError> {
                match type_name {
                    $($name => match schema {
                        $version => from_json::<$variant>(payload).map(Self::$variant),
                        $($($old => from_json::<$old_type>(payload)
                            .map(|old| Self::$variant(old.into())),)+)?
                        _ => return Err(DecodeError::UnknownSchema { type_name: type_name.to_owned(), schema }),
                    }
                    .map_err(|source| DecodeError::Payload { type_name: $name, source }),)+
                    _ => Err(DecodeError::UnknownType(type_name.chars().take(128).collect())),
                }
            }
        }

        $(impl From<$variant> for Event {
            fn from(payload: $variant) -> Self {
                Self::$variant(payload)
            }
        })+

        /// Returns the JSON Schema of every version of every payload: type name, version, schema.
        #[cfg(feature = "schema")]
        pub fn schemas() -> Vec<(&'static str, u16, schemars::Schema)> {
            vec![
                $($($(($name, $old, schemars::schema_for!($old_type)),)+)?
                ($name, $version, schemars::schema_for!($variant)),)+
            ]
        }
    };
}

pub(crate) use registry;

/// Defines the events by area, and the views by which consumers match an area, or all features, as a whole.
macro_rules! areas {
    (
        core { $($area:ident($view:ident) in $module:ident { $($events:tt)+ })+ }
        features { $($feature:ident($feature_view:ident) in $feature_module:ident { $($feature_events:tt)+ })+ }
    ) => {
        /// An event, by the area it belongs to. A consumer names the areas that don't concern it, and matches the
        /// events of the others. So a new event stops only those consumers from compiling that care about its area.
        #[derive(Debug, Clone, Copy)]
        #[expect(missing_docs, reason = "each variant is named after its area")]
        pub enum Area<'a> {
            $($area($view<'a>),)+
            /// An area that changes no access.
            Feature(FeatureEvent<'a>),
        }

        /// An event of a feature. It changes no decision, now or later: what a feature changes in access, it changes by
        /// events of the other areas.
        #[derive(Debug, Clone, Copy)]
        #[expect(missing_docs, reason = "each variant is named after its area")]
        pub enum FeatureEvent<'a> {
            $($feature($feature_view<'a>)),+
        }

        $(impl<'a> $view<'a> {
            const fn into_area(self) -> Area<'a> {
                Area::$area(self)
            }
        })+

        $(impl<'a> $feature_view<'a> {
            const fn into_area(self) -> Area<'a> {
                Area::Feature(FeatureEvent::$feature(self))
            }
        })+

        areas! {
            @all $($view in $module { $($events)+ })+ $($feature_view in $feature_module { $($feature_events)+ })+
        }
    };
    (@all $($view:ident in $module:ident {
        $($short:ident = $name:literal v $version:literal $variant:ident $(, upcast $old:tt)? ;)+
    })+) => {
        $(pub use $module::{$($variant),+};)+

        registry! { $($($name v $version $variant $(, upcast $old)?;)+)+ }

        /// The names of all areas. Each type name begins with one of them.
        pub const AREAS: &[&str] = &[$(stringify!($module)),+];

        $(
            #[doc = concat!("An event of the area `", stringify!($module), "`.")]
            #[derive(Debug, Clone, Copy)]
            #[expect(missing_docs, reason = "each variant is documented at its payload")]
            pub enum $view<'a> {
                $($short(&'a $variant)),+
            }
        )+

        impl Event {
            /// Returns the event by its area.
            pub const fn area(&self) -> Area<'_> {
                match self { $($(Self::$variant(payload) => $view::$short(payload).into_area(),)+)+ }
            }
        }
    };
}
pub(crate) use areas;

#[cfg(test)]
pub mod upcasting;
