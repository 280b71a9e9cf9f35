//! Reads the discovery document of the identity provider, and says what won't work with that provider.

use super::protection::Protection;
use charter_oidc::{Abilities, Issuer, discover};

/// The server's settings for its identity provider.
#[derive(Debug, clap::Args)]
pub(super) struct ProviderArgs {
    /// Issuer URL of the identity provider, as for `serve`
    #[arg(long, env = "CHARTER_OIDC_ISSUER", value_name = "URL")]
    oidc_issuer: Option<String>,
    /// Classes of sign-in that the server requires, as for `serve`
    #[arg(long, env = "CHARTER_OIDC_REQUIRE_ACR", value_name = "CLASSES")]
    oidc_require_acr: Option<String>,
    /// Methods of sign-in that the server requires, as for `serve`
    #[arg(long, env = "CHARTER_OIDC_REQUIRE_AMR", value_name = "METHODS")]
    oidc_require_amr: Option<String>,
}

fn given(setting: Option<&String>) -> Option<&str> {
    setting.map(|text| text.trim()).filter(|text| !text.is_empty())
}

impl ProviderArgs {
    /// Fails if no user could sign in at the provider.
    pub(super) async fn examine(&self) -> Result<Vec<Protection>, String> {
        let Some(url) = given(self.oidc_issuer.as_ref()) else { return Ok(Vec::new()) };
        let issuer: Issuer =
            url.parse().map_err(|error| format!("`{url}` is not a valid issuer: {error}"))?;
        let abilities = discover(issuer).await.map_err(|error| error.to_string())?;
        let read = Protection::InPlace(format!("{url} has valid metadata; no sign-in was tried"));
        Ok([read].into_iter().chain(self.gaps(&abilities).into_iter().map(Protection::Recommended)).collect())
    }

    fn gaps(&self, provider: &Abilities) -> Vec<String> {
        let mut gaps = Vec::new();
        if !provider.has_back_channel_logout() {
            gaps.push(
                "the provider has no back-channel logout, so a sign-out there ends no session: let SCIM suspend leavers"
                    .to_owned(),
            );
        }
        if !provider.has_device_flow() {
            gaps.push(
                "the provider has no device flow for `charter login --oidc`: use `--browser`".to_owned(),
            );
        }
        let mut needs = |claim: &str, what: &str| {
            // Entra announces optional claims too.
            if provider.is_entra() || !provider.announces_claim(claim) {
                gaps.push(format!(
                    "the provider may not send `{claim}` by default, and {what} fails without it"
                ));
            }
        };
        needs("auth_time", "a step-up there");
        if given(self.oidc_require_acr.as_ref()).is_some() {
            needs(if provider.is_entra() { "acrs" } else { "acr" }, "every sign-in there");
        }
        if given(self.oidc_require_amr.as_ref()).is_some() {
            needs("amr", "every sign-in there");
        }
        gaps.extend(self.unknown_classes(provider));
        gaps
    }

    /// This is only a warning, because Keycloak does not announce the classes that a single client defines.
    fn unknown_classes(&self, provider: &Abilities) -> Option<String> {
        let announced = provider.announced_classes()?;
        let required = given(self.oidc_require_acr.as_ref())?.replace(',', " ");
        let (known, unknown): (Vec<&str>, Vec<&str>) =
            required.split_whitespace().partition(|class| announced.contains(class));
        if unknown.is_empty() {
            return None;
        }
        let effect =
            if known.is_empty() { "every sign-in there may fail" } else { "no sign-in may have them" };
        Some(format!(
            "the provider's `acr_values_supported` is {announced:?}, and lacks {unknown:?} of `oidc_require_acr`: \
             {effect}"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn what_the_metadata_lacks_is_named() {
        let args =
            ProviderArgs { oidc_issuer: None, oidc_require_acr: None, oidc_require_amr: Some("mfa".into()) };
        let gaps = |metadata| args.gaps(&serde_json::from_value(metadata).unwrap()).join("\n");
        let of_plain_provider = gaps(json!({"claims_supported": ["sub"]}));
        for words in ["back-channel logout", "device flow", "`auth_time`", "`amr`"] {
            assert!(of_plain_provider.contains(words), "{of_plain_provider}");
        }
        let complete = json!({
            "backchannel_logout_supported": true,
            "device_authorization_endpoint": "https://login.example/device",
            "claims_supported": ["auth_time", "amr"],
        });
        assert_eq!(gaps(complete), "");
    }

    #[test]
    fn required_classes_are_compared_with_the_announced_classes() {
        let warning = |required: &str, metadata| {
            let args = ProviderArgs {
                oidc_issuer: None,
                oidc_require_acr: Some(required.into()),
                oidc_require_amr: None,
            };
            args.unknown_classes(&serde_json::from_value(metadata).unwrap())
        };
        let default_realm = || json!({"acr_values_supported": ["0", "1"]});
        let of_gold = warning("gold", default_realm()).unwrap();
        assert!(of_gold.contains(r#"lacks ["gold"]"#) && of_gold.contains("every sign-in"), "{of_gold}");
        assert!(!warning("1, gold", default_realm()).unwrap().contains("every sign-in"));
        assert_eq!(warning("0,1", default_realm()), None);
        assert_eq!(warning("gold", json!({})), None);
    }
}
