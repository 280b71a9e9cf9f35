//! The options for escalations: their maximum and their webhook.

use crate::{
    error::{Result, ServerError},
    input::{SecretArg, parse_seconds},
};
use charter_escalation_host::Endpoint;

#[derive(Debug, clap::Args)]
pub(crate) struct EscalationArgs {
    /// The longest escalation, whatever its eligibility says
    #[arg(long, env = "CHARTER_ESCALATION_MAX", value_name = "DURATION", default_value = "24h")]
    #[arg(value_parser = parse_seconds)]
    pub(crate) escalation_max: u32,
    /// How often one user can ask for access in 24 hours; 0 turns access requests off
    #[arg(long, env = "CHARTER_ACCESS_REQUESTS_PER_DAY", value_name = "NUMBER", default_value_t = 20)]
    pub(crate) access_requests_per_day: u16,
    /// Refuse an access request that gives no reason
    #[arg(long, env = "CHARTER_ACCESS_REQUESTS_NEED_REASON")]
    pub(crate) access_requests_need_reason: bool,
    /// URL that gets the events of escalations and access requests
    #[arg(long, env = "CHARTER_WEBHOOK_URL", hide_env_values = true, value_name = "URL")]
    webhook_url: Option<SecretArg>,
    /// Key that signs the requests to the webhook: 24 to 64 bytes in Base64
    #[arg(long, env = "CHARTER_WEBHOOK_SECRET", hide_env_values = true, value_name = "SECRET")]
    webhook_secret: Option<SecretArg>,
    /// Second key that signs the requests too, while the receiver changes from one key to another
    #[arg(long, env = "CHARTER_WEBHOOK_SECOND_SECRET", hide_env_values = true, value_name = "SECRET")]
    webhook_second_secret: Option<SecretArg>,
    /// Let the webhook have a private address, and use HTTP
    #[arg(long, env = "CHARTER_WEBHOOK_ALLOW_PRIVATE")]
    webhook_allow_private: bool,
}

impl EscalationArgs {
    pub(crate) fn webhook(&self) -> Result<Option<Endpoint>> {
        let [url, secret, second_secret] =
            [&self.webhook_url, &self.webhook_secret, &self.webhook_second_secret]
                .map(|arg| arg.as_ref().and_then(SecretArg::given));
        url.map(|url| {
            Endpoint::new(url, secret.unwrap_or_default(), second_secret, self.webhook_allow_private)
        })
        .transpose()
        .map_err(|error| ServerError::usage(error.to_string()))
    }
}
