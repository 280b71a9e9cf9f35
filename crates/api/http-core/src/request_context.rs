//! One request as use cases see it: the caller, one policy and one time for the whole request, the parameters, and the
//! checks that every use case needs.

use crate::{app::App, body::IDEMPOTENCY_KEY, problem::Problem, query_params::Params, rule::RouteRule};
use axum::{
    extract::FromRequestParts,
    http::{HeaderMap, HeaderValue, header, request::Parts},
};
use charter_commands::Command;
use charter_control::{
    Authenticated, ClientKey, HistoricalPolicy, Preview, PreviewSlot, Receipt, Request, RequestMeta,
    SignInMethod, SignInOrigin,
};
use charter_events::{
    CorePermission, Hash, Head, ObjectId, ObjectReference, Offset, Pattern, PermissionKey, Profile, Scope,
    Timestamp, UserId, Via, envelope::REASON_BYTES_MAX,
};
use charter_policy::{AccessControl, AccessError, Caller, ObjectInParent, ObjectView, Policy, work};
use charter_store::as_of::AsOf;
use std::{
    collections::HashMap,
    net::IpAddr,
    ops::Deref,
    sync::{Arc, atomic::AtomicUsize},
};

mod homes;
mod integration;
mod pagination;
mod recording;
mod remembering;
mod sight;
mod staleness;

pub use crate::parameter::PAGE_ROWS_MAX;
pub use pagination::PageRequest;

/// The longest idempotency key, in bytes.
pub const IDEMPOTENCY_KEY_BYTES_MAX: usize = 128;

/// The permission on an object that the caller's action needs. A caller who has it may also see the object.
pub enum RequiredPermission {
    /// The action only reads the object.
    None,
    /// One of core's keys is needed.
    Core(CorePermission),
    /// This key is needed.
    Key(PermissionKey),
    /// The manage key of the object's type is needed.
    Manage,
}

/// What is known about every request, whether its route is public or not.
pub struct RequestContext {
    /// The state that all requests share.
    pub app: App,
    /// The same policy is used for the whole request.
    pub policy: Arc<Policy>,
    /// The head of the log at the requested version, if the request is for a historical state. `policy` is the policy
    /// of that version then. The caller may read the whole log, so nothing in it is hidden from them but what is
    /// encrypted. Only routes that change nothing can have one.
    pub as_of: Option<Head>,
    /// The time at which the policy is evaluated.
    pub now: Timestamp,
    /// The caller whose share of the server's limits the request uses.
    pub share: ClientKey,
    /// `None` when the address is not known.
    pub client_ip: Option<IpAddr>,
    /// The rule of the route that matched.
    pub route: &'static RouteRule,
    /// The query parameters that the rule accepts.
    pub params: Params,
    /// The names and values of the path's variable segments.
    pub path_params: Vec<(String, String)>,
    /// The version that a change depends on. None for `*`, and without the header.
    pub if_match: Option<Offset>,
    /// The headers of the request.
    pub headers: HeaderMap,
    /// Receives the preview, if the command is only previewed.
    pub preview: Option<PreviewSlot>,
    /// The profiles of the users who exist only in the preview that this request describes.
    pub previewed_users: HashMap<UserId, Arc<Profile>>,
    /// How many credentials ended with the command, because their account passed into other hands.
    pub credentials_ended: Arc<AtomicUsize>,
}

/// A request of a signed-in user.
#[derive(Clone)]
pub struct AuthenticatedRequest {
    context: Arc<RequestContext>,
    /// The caller, with the permissions of their token.
    pub caller: Caller,
    /// The user who is signed in, or the one that an integration acts for.
    pub user: UserId,
    /// The credential that they sent.
    pub authenticated: Authenticated,
}

/// A request to a public route.
#[derive(Clone)]
pub struct PublicRequest(pub Arc<RequestContext>);

impl Deref for AuthenticatedRequest {
    type Target = RequestContext;

    fn deref(&self) -> &RequestContext {
        &self.context
    }
}

impl Deref for PublicRequest {
    type Target = RequestContext;

    fn deref(&self) -> &RequestContext {
        &self.0
    }
}

impl<S: Sync> FromRequestParts<S> for AuthenticatedRequest {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        // Only `middleware::authorize` inserts it, so a handler without a gate never runs.
        parts.extensions.remove::<Self>().ok_or_else(Problem::internal)
    }
}

impl<S: Sync> FromRequestParts<S> for PublicRequest {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        parts.extensions.remove::<Arc<RequestContext>>().map(Self).ok_or_else(Problem::internal)
    }
}

/// Returns a header that may be sent only once: it would be unclear which of two counts.
///
/// # Errors
/// 400, if it is sent twice.
pub fn single_header<'a>(headers: &'a HeaderMap, name: &str) -> Result<Option<&'a HeaderValue>, Problem> {
    let mut values = headers.get_all(name).iter();
    match (values.next(), values.next()) {
        (value, None) => Ok(value),
        (_, Some(_)) => Err(Problem::invalid_header(name, "send it only once")),
    }
}

/// Whether the `Accept` header names this media type.
pub fn accepts(headers: &HeaderMap, media_type: &str) -> bool {
    let accepted = headers.get_all(header::ACCEPT).iter().filter_map(|value| value.to_str().ok());
    accepted.flat_map(|value| value.split(',')).any(|media| {
        let name = media.split(';').next().unwrap_or_default().trim();
        name.eq_ignore_ascii_case(media_type)
    })
}

/// Whether the `Prefer` header states this preference (RFC 7240).
pub fn prefers(headers: &HeaderMap, preference: &str) -> bool {
    let stated = headers.get_all("prefer").iter().filter_map(|value| value.to_str().ok());
    stated.flat_map(|value| value.split(',')).any(|one| {
        let one = one.split(';').next().unwrap_or_default();
        one.replace([' ', '\t', '"'], "").eq_ignore_ascii_case(preference)
    })
}

impl RequestContext {
    /// Returns a variable segment of the path, decoded once.
    pub fn find_path_param(&self, name: &str) -> Option<&str> {
        self.path_params.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// Returns a variable segment that the route is known to have.
    pub fn path_param(&self, name: &str) -> &str {
        self.find_path_param(name).unwrap_or_default()
    }

    /// Describes how a session began with this request; the user can see that.
    pub fn sign_in_origin(&self, method: SignInMethod) -> SignInOrigin {
        let user_agent =
            self.headers.get(header::USER_AGENT).map(|value| String::from_utf8_lossy(value.as_bytes()));
        let user_agent = user_agent.map(|text| text.chars().filter(|char| !char.is_control()).collect());
        SignInOrigin { method, address: self.client_ip, user_agent, proved_at: None }
    }

    /// Lifts the limit of work, and returns what is recorded with a command: the request id, the reason, the
    /// idempotency key, and the version it depends on.
    ///
    /// After this call, the handler is never stopped or restarted, so do all costly reading before it. A preview has no
    /// effect, and keeps its limit.
    ///
    /// # Errors
    /// 400 with the header's name, if a header is invalid.
    pub fn begin_command(&self, body: Hash) -> Result<RequestMeta, Problem> {
        if self.preview.is_none() {
            // Lift the limit, because a handler that was stopped after its command would send the command again, or
            // report a refusal.
            work::remove_limit();
        }
        let text = |name: &'static str, bytes_max: usize| match single_header(&self.headers, name)? {
            None => Ok(None),
            Some(value) => match std::str::from_utf8(value.as_bytes()) {
                Ok(text) if (1..=bytes_max).contains(&text.len()) && !text.chars().any(char::is_control) => {
                    Ok(Some(text.to_owned()))
                }
                _ => Err(Problem::invalid_header(
                    name,
                    format!("must have 1 to {bytes_max} bytes, without control characters"),
                )),
            },
        };
        let key =
            if self.route.method == "GET" { None } else { text(IDEMPOTENCY_KEY, IDEMPOTENCY_KEY_BYTES_MAX)? };
        let reason = text("x-reason", REASON_BYTES_MAX)?;
        Ok(RequestMeta {
            request_id: text("x-request-id", charter_events::envelope::REQUEST_ID_BYTES_MAX)?,
            reason,
            idempotency: key.map(|key| (key, body)),
            if_match: self.if_match,
            preview: self.preview.clone(),
            ended_credentials: Some(Arc::clone(&self.credentials_ended)),
            ..RequestMeta::new(Via::Api)
        })
    }
}

impl AuthenticatedRequest {
    /// Adds the caller to a request.
    pub fn new(context: Arc<RequestContext>, authenticated: Authenticated) -> Self {
        Self { context, caller: authenticated.caller.clone(), user: authenticated.user, authenticated }
    }

    /// Returns whose turn costly work waits for. That is the user whom an application acts for, so that one costly
    /// user does not hold up the application's other users.
    pub(crate) fn share_of_turns(&self) -> ClientKey {
        if self.is_for_user() { ClientKey::User(self.user) } else { self.share }
    }

    /// Returns the same request with another current policy: the one that a preview started from, or resulted in.
    pub fn with_policy(&self, policy: Arc<Policy>, now: Timestamp) -> Self {
        self.with_state(policy, None, now)
    }

    /// Returns the same request for a historical state.
    pub fn with_historical_policy(&self, historical: HistoricalPolicy) -> Self {
        self.with_state(historical.policy, Some(historical.head), historical.now)
    }

    /// Returns the same request with a policy that has a stand-in for an unregistered object.
    pub fn with_stand_in(&self, object: &ObjectInParent) -> Result<Self, Problem> {
        let policy = self.policy.with_stand_in(object).ok_or_else(Problem::internal)?;
        Ok(self.with_state(Arc::new(policy), self.as_of, self.now))
    }

    /// Returns the same request for one of the two policies of a preview.
    pub fn with_previewed_policy(&self, preview: &Preview, policy: &Arc<Policy>) -> Self {
        let previewed_users = self.app.control.accounts().profiles_of_new_users(preview);
        let context =
            RequestContext { previewed_users, ..self.context_with(Arc::clone(policy), None, preview.now) };
        Self { context: Arc::new(context), ..self.clone() }
    }

    fn with_state(&self, policy: Arc<Policy>, as_of: Option<Head>, now: Timestamp) -> Self {
        Self { context: Arc::new(self.context_with(policy, as_of, now)), ..self.clone() }
    }

    fn context_with(&self, policy: Arc<Policy>, as_of: Option<Head>, now: Timestamp) -> RequestContext {
        RequestContext {
            app: self.app.clone(),
            policy,
            as_of,
            now,
            share: self.share,
            client_ip: self.client_ip,
            route: self.route,
            params: self.params.clone(),
            path_params: self.path_params.clone(),
            if_match: None,
            headers: HeaderMap::new(),
            preview: None,
            previewed_users: self.previewed_users.clone(),
            credentials_ended: Arc::default(),
        }
    }

    /// Refuses unless the caller has one of core's keys at the scope. A request for a historical state passes, because
    /// the caller was checked against the current policy before that state was loaded.
    pub fn require(&self, permission: CorePermission, scope: Scope) -> Result<(), Problem> {
        self.require_key(permission.key(), scope)
    }

    /// Like [`Self::require`], for a key of any namespace.
    pub fn require_key(&self, key: &PermissionKey, scope: Scope) -> Result<(), Problem> {
        if self.as_of.is_some() || self.reads_as_auditor(key) {
            return Ok(());
        }
        Ok(self.policy.at(self.now).require(&self.caller, key, scope)?)
    }

    /// Refuses unless the caller has a permission at some scope.
    pub fn require_anywhere(&self, key: &PermissionKey) -> Result<(), Problem> {
        if !self.caller.token_allows(key) {
            return Err(AccessError::TokenTooNarrow { permission: key.clone() }.into());
        }
        // Another customer may have shared something with all users. This refusal would show that, so it is left to the
        // check on the object.
        if self.is_for_customer() {
            return Ok(());
        }
        let is_covered =
            || self.policy.integration_served_by(&self.caller).is_some_and(|it| it.covers(key.as_str()));
        // For the same reason, a customer's shares don't count for a user who belongs to no customer.
        let is_granted = if self.is_for_user() {
            self.policy.allows_where_admitted(self.user, key, self.now)
        } else {
            self.policy.allows_anywhere(self.user, key, self.now)
        };
        if is_granted || is_covered() || self.reads_as_auditor(key) {
            Ok(())
        } else {
            Err(Problem::forbidden(key.as_str()))
        }
    }

    /// Refuses a token that is limited to some permissions: it must not learn what else its user has.
    pub fn require_unlimited_token(&self) -> Result<(), Problem> {
        match self.caller.token_permissions() {
            Some(permissions) if !permissions.contains(&Pattern::all()) => {
                Err(Problem::token_too_narrow("*"))
            }
            _ => Ok(()),
        }
    }

    /// Whether the caller has a permission at the scope. A token is also limited by its own permissions.
    pub fn has_permission(&self, key: &PermissionKey, scope: Scope) -> bool {
        let at = self.policy.at(self.now);
        self.as_of.is_some()
            || match at.prepare(&self.caller, key) {
                Some(check) => check.allows(scope),
                None => at.is_allowed(&self.caller, key, scope).is_ok_and(|decision| decision.allowed()),
            }
            || self.reads_as_auditor(key)
    }

    /// Whether the caller has one of core's keys at the scope.
    pub fn has_core_permission(&self, permission: CorePermission, scope: Scope) -> bool {
        self.has_permission(permission.key(), scope)
    }

    /// Whether the caller has one of core's keys platform-wide in the current policy, even if the request is for a
    /// historical state. This protects what the log itself does not show, such as the names of users.
    pub fn has_core_permission_now(&self, permission: CorePermission) -> bool {
        let (policy, now) = match self.as_of {
            None => (Arc::clone(&self.policy), self.now),
            Some(_) => (self.app.control.policy(), self.app.control.now()),
        };
        let decision = policy.at(now).is_allowed(&self.caller, permission.key(), Scope::Global);
        decision.is_ok_and(|decision| decision.allowed())
    }

    /// Whether the caller may know that an object exists: they have its read key, or may query decisions about others
    /// there.
    pub fn can_see(&self, object: &ObjectView<'_>) -> bool {
        let scope = Scope::Object(object.id);
        let read = self
            .policy
            .object_type(object.object_type.as_str())
            .map(|object_type| &object_type.definition.read);
        read.is_some_and(|key| self.has_permission(key, scope))
            || self.has_core_permission(CorePermission::DecisionRead, scope)
    }

    /// Finds an object by its type and its id or external id, if the caller may see it. The permission that the action
    /// needs also lets them see it.
    ///
    /// # Errors
    /// 404, which is the same for an object that does not exist and for one that the caller may not see.
    pub fn object(
        &self,
        object_type: &str,
        name: &str,
        key: &RequiredPermission,
    ) -> Result<ObjectView<'_>, Problem> {
        self.resolve_object_of(object_type, name)
            .and_then(|id| self.policy.object(id))
            .filter(|object| self.can_see(object) || self.has_required_permission(object, key))
            .ok_or_else(|| Problem::no_such("object", &format!("{object_type}:{name}")))
    }

    /// Finds a folder by its id or external id, or another container by its id or `type:external_id`.
    ///
    /// # Errors
    /// 404, as for [`Self::object`].
    pub fn container(&self, name: &str, key: &RequiredPermission) -> Result<ObjectView<'_>, Problem> {
        self.policy
            .container_by_name(&self.caller, name)
            .and_then(|id| self.policy.object(id))
            .filter(|object| self.can_see(object) || self.has_required_permission(object, key))
            .ok_or_else(|| Problem::no_such("object", &charter_events::reference::of_container(name)))
    }

    fn has_required_permission(&self, object: &ObjectView<'_>, needs: &RequiredPermission) -> bool {
        let scope = Scope::Object(object.id);
        match needs {
            RequiredPermission::None => false,
            RequiredPermission::Core(permission) => self.has_core_permission(*permission, scope),
            RequiredPermission::Key(key) => self.has_permission(key, scope),
            RequiredPermission::Manage => {
                let object_type = self.policy.object_type(object.object_type.as_str());
                object_type
                    .is_some_and(|object_type| self.has_permission(&object_type.definition.manage, scope))
            }
        }
    }

    /// Finds a user by id, username or external id.
    pub fn find_user(&self, text: &str) -> Option<UserId> {
        let control = &self.app.control;
        match self.as_of {
            None => control.accounts().resolve_user_for(&self.policy, &self.caller, text),
            Some(_) => control.accounts().resolve_historical_user(&self.policy, text),
        }
    }

    /// Finds the object that the path names.
    pub fn path_object(&self, needs: &RequiredPermission) -> Result<ObjectView<'_>, Problem> {
        self.object(self.path_param("type"), self.path_param("id"), needs)
    }

    /// Finds an object that a body or a parameter names, as `type:id` or `type:external_id`.
    pub fn object_ref(
        &self,
        text: &str,
        field: &str,
        needs: &RequiredPermission,
    ) -> Result<ObjectId, Problem> {
        let Some(ObjectReference { object_type, name }) = ObjectReference::parse(text) else {
            return Err(Problem::invalid_reference(field));
        };
        self.object(object_type, name, needs)
            .map(|object| object.id)
            .map_err(|problem| problem.with_field(field))
    }

    /// Finds the scope that a body or a parameter names: `global`, or an object.
    pub fn scope_ref(&self, text: &str, field: &str, needs: &RequiredPermission) -> Result<Scope, Problem> {
        if text == "global" {
            Ok(Scope::Global)
        } else {
            self.object_ref(text, field, needs).map(Scope::Object)
        }
    }

    /// Sends a command to the writer. A client that disconnects does not cancel it.
    pub async fn submit(&self, command: impl Into<Command>, body: Hash) -> Result<Receipt, Problem> {
        let request = Request::new(self.caller.clone(), command.into(), self.begin_command(body).await?);
        Ok(self.app.control.submit(request).await?)
    }

    /// Lifts the limit of work like [`RequestContext::begin_command`], and checks the credential again. Reading the
    /// body may take long, so a credential that was revoked in the meantime is refused here.
    ///
    /// # Errors
    /// 401, if the credential is no longer valid; 400 with the header's name, if a header is invalid.
    pub async fn begin_command(&self, body: Hash) -> Result<RequestMeta, Problem> {
        let bound = self
            .app
            .control
            .accounts()
            .bind_to_credential(self.context.begin_command(body)?, &self.authenticated);
        bound.await.map_err(|_| Problem::invalid_token())
    }

    /// Returns the same request with a policy that includes this version.
    pub async fn after_version(&self, version: Offset) -> Result<Self, Problem> {
        let policy = self.app.control.wait_for_version(version).await?;
        Ok(self.with_policy(policy, self.app.control.now()))
    }

    /// Returns the same request with a policy that shows what a command created or changed. If another command has
    /// deleted that since, this is the policy right after the first command. A repeated request gets the current
    /// policy.
    pub async fn after_command(
        &self,
        receipt: &Receipt,
        exists: impl FnOnce(&Policy) -> bool,
    ) -> Result<Self, Problem> {
        let after = self.after_version(receipt.last).await?;
        if receipt.repeated || exists(&after.policy) {
            return Ok(after);
        }
        let historical = self.app.control.as_of_for(self.share, AsOf::Offset(receipt.last)).await?;
        Ok(self.with_policy(historical.policy, historical.now))
    }
}
