//! The names of the users in one response.

use crate::request_context::AuthenticatedRequest;
use charter_api_types as dto;
use charter_events::{CorePermission, Namespace, Profile, UserId};
use std::{collections::HashMap, sync::Arc};

/// The profiles of all users in one response, loaded at once.
#[derive(Debug, Default)]
pub struct UserNames {
    profiles: HashMap<UserId, Arc<Profile>>,
    /// Those that belong to the integration that sent the request, sorted.
    own_users: Vec<UserId>,
    /// The integration of each user who belongs to another one.
    integrations: HashMap<UserId, Namespace>,
    /// Whether the caller may read the keys of those users, which may be addresses.
    shows_keys: bool,
}

impl UserNames {
    /// Decrypts the names of these users. A customer's user gets no names of staff accounts.
    pub async fn of(request: &AuthenticatedRequest, users: impl IntoIterator<Item = UserId>) -> Self {
        let mut ids: Vec<UserId> = users.into_iter().collect();
        ids.sort_unstable();
        ids.dedup();
        if request.is_for_customer() {
            ids.retain(|user| !request.is_staff(*user));
        }
        let mut profiles = request.app.control.accounts().shared_profiles(&ids).await;
        profiles.extend(kept_names(request, &ids).await);
        let previewed = request.previewed_users.iter().filter(|(user, _)| ids.binary_search(user).is_ok());
        profiles.extend(previewed.map(|(user, profile)| (*user, Arc::clone(profile))));
        let (own_users, others): (Vec<UserId>, Vec<UserId>) =
            ids.into_iter().partition(|user| request.is_own_user(*user));
        let with_integration = |user| Some((user, request.policy.integration_of_user(user)?.name.clone()));
        let integrations: HashMap<_, _> = others.into_iter().filter_map(with_integration).collect();
        let shows_keys =
            !integrations.is_empty() && request.has_core_permission_now(CorePermission::UserRead);
        Self { profiles, own_users, integrations, shows_keys }
    }

    /// Returns a username or external id as the caller has to write it. Outside its integration that is `docs:alice`,
    /// because `alice` may be another user.
    pub fn as_written(&self, user: UserId, name: &str) -> String {
        self.integrations
            .get(&user)
            .map_or_else(|| name.to_owned(), |integration| format!("{integration}:{name}"))
    }

    /// Returns a user's names. An erased user has none, unless they are kept and the caller is an auditor.
    pub fn profile(&self, user: UserId) -> Option<&Profile> {
        self.profiles.get(&user).map(Arc::as_ref)
    }

    /// Names a user in another resource.
    pub fn user(&self, id: UserId) -> dto::UserRef {
        let profile = self.profile(id);
        let is_own = self.own_users.binary_search(&id).is_ok();
        dto::UserRef {
            id,
            external_id: profile
                .filter(|_| is_own)
                .and_then(|p| p.external_id.as_ref())
                .map(ToString::to_string),
            username: profile.map(|p| printed_name(p, self.integrations.get(&id), self.shows_keys)),
            display_name: profile.and_then(|p| p.display_name.as_ref()).map(ToString::to_string),
            deleted: false,
        }
    }
}

/// Only callers who may read the whole log get the kept names of erased users.
async fn kept_names(request: &AuthenticatedRequest, users: &[UserId]) -> Vec<(UserId, Arc<Profile>)> {
    let accounts = request.app.control.accounts();
    if !accounts.keeps_names() || !request.has_core_permission_now(CorePermission::AuditRead) {
        return Vec::new();
    }
    let found = accounts.kept_names(users).await.unwrap_or_else(|error| {
        tracing::error!(error = %charter_store::causes(&error), "the kept names of erased users can't be read");
        HashMap::new()
    });
    found.into_iter().map(|(user, names)| (user, Arc::new(names))).collect()
}

/// Returns the name by which a user is printed, and found again. Outside their integration, a user of one has its name
/// in front. If the user got no username from it, their key is printed, because a generated username tells a reader
/// nothing.
pub fn printed_name(profile: &Profile, integration: Option<&Namespace>, may_show_key: bool) -> String {
    let username = profile.username.as_str();
    match (integration, &profile.external_id) {
        (None, _) => username.to_owned(),
        (Some(integration), Some(key)) if may_show_key && is_generated(username) => {
            format!("{integration}:{key}")
        }
        (Some(integration), _) => format!("{integration}:{username}"),
    }
}

/// Whether a username is `user-` and 32 hexadecimal digits.
fn is_generated(username: &str) -> bool {
    let ending = username.strip_prefix("user-").unwrap_or_default();
    ending.len() == 32 && ending.bytes().all(|byte| byte.is_ascii_hexdigit())
}
