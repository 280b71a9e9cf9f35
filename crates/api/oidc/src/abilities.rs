//! What a provider says that it can do, beyond a plain sign-in.

use serde::Deserialize;
use serde_json::Value;

/// The optional members of a provider's metadata. A member of an unexpected type must not prevent a sign-in, so each
/// member takes any value.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Abilities {
    acr_values_supported: Value,
    backchannel_logout_supported: Value,
    claims_supported: Value,
    cloud_instance_name: Value,
    device_authorization_endpoint: Value,
    prompt_values_supported: Value,
}

fn lists(list: &Value, wanted: &str) -> bool {
    list.as_array().is_some_and(|values| values.iter().any(|value| value == wanted))
}

impl Abilities {
    /// Whether the provider can tell its clients that a user has signed out.
    pub fn has_back_channel_logout(&self) -> bool {
        self.backchannel_logout_supported == true
    }

    pub fn has_device_flow(&self) -> bool {
        self.device_authorization_endpoint.is_string()
    }

    /// Whether the provider announces a claim. The standard allows it to send claims that it does not announce.
    pub fn announces_claim(&self, claim: &str) -> bool {
        lists(&self.claims_supported, claim)
    }

    /// Returns the classes of sign-in that the provider announces, or `None` if it has no such list.
    pub fn announced_classes(&self) -> Option<Vec<&str>> {
        Some(self.acr_values_supported.as_array()?.iter().filter_map(Value::as_str).collect())
    }

    /// Entra has several hosts, and this member on all of them.
    pub fn is_entra(&self) -> bool {
        self.cloud_instance_name.is_string()
    }

    /// Google has no `prompt=login`, so a provider gets it only if it is known to have it.
    pub(crate) fn can_prompt_for_login(&self) -> bool {
        self.is_entra() || lists(&self.prompt_values_supported, "login")
    }
}
