//! Accepting the accounts that a former administrator created.

use crate::users::User;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The accounts that a trusted user can accept from a former administrator.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct AcceptableAccounts {
    /// The number of these accounts, including those that are not listed.
    pub count: u64,
    /// The first 1,000 accounts, beginning with the privileged accounts.
    pub items: Vec<User>,
}

/// The accounts that the caller knows to be in the right hands.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AcceptAccountsRequest {
    /// The id, username or external id of each account.
    #[schema(min_items = 1, max_items = 1000, example = json!(["olga"]))]
    pub accounts: Vec<String>,
}

/// The result of accepting accounts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AcceptedAccounts {
    /// The number of different accounts in the request. The former administrator now keeps none of them.
    pub accepted: u64,
    /// The number of other accounts that the former administrator still keeps.
    pub still_kept: u64,
    /// How many of those other accounts are privileged.
    pub still_kept_privileged: u64,
}
