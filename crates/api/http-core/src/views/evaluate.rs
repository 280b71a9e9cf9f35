//! Evaluates permission checks: resolves the user and the object of a question as far as the caller may know them, and
//! returns the decision as far as the caller may see it.
//!
//! If callers ask about themselves, the permissions of their token apply: a permission that the token does not allow is
//! denied.

mod remembering;
mod with_parent;

pub use with_parent::{Checked, StatedRow};

use super::decisions::decision_if;
use crate::{
    attempt::record_once,
    codes::{self, Code},
    problem::Problem,
    request_context::AuthenticatedRequest,
};
use charter_api_types as dto;
use charter_control::decision_log::CheckSeries;
use charter_events::{
    CeilingId, CorePermission, InvalidName, ObjectId, ObjectReference, ObjectType, PermissionKey, Scope,
    UserId,
};
use charter_policy::{
    AccessError, Decision, DecisionReason, EffectiveEntry, EffectiveState, Policy, PreparedCheck, StaleData,
    Staleness, Verdict,
};
use smallvec::SmallVec;
use std::{borrow::Cow, cell::RefCell};

/// The most applications among whose users an unknown name is looked for.
const SUGGESTING_APPLICATIONS_MAX: usize = 20;

/// The user that a question is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QuestionSubject {
    /// The user. `None` if no such user exists, and the caller may not know that.
    pub user: Option<UserId>,
    /// Whether callers ask about themselves.
    pub is_caller: bool,
    /// Whether the caller may know which users exist and whether they are active.
    pub may_see_accounts: bool,
}

impl QuestionSubject {
    /// Returns the ceilings that cap a decision about this user.
    pub fn capping_ceilings(
        self,
        request: &AuthenticatedRequest,
        decision: &Decision,
        permission: &PermissionKey,
        scope: Scope,
    ) -> Vec<CeilingId> {
        if decision.because != DecisionReason::Ceiling {
            return Vec::new();
        }
        let policy = self.policy(request);
        match self.user.filter(|user| policy.user(*user).is_some_and(|it| it.is_active())) {
            Some(user) => policy.ceilings_capping(user, permission, scope, request.now),
            None => policy.ceilings_capping_member(None, permission, scope, request.now),
        }
    }

    /// Returns the policy that answers the question. Callers get the answers that their own commands would.
    pub fn policy(self, request: &AuthenticatedRequest) -> Cow<'_, Policy> {
        if self.is_caller {
            request.policy.as_seen_by(&request.caller)
        } else {
            Cow::Borrowed(&request.policy)
        }
    }
}

/// Resolves the user that a question is about. For another user, the caller needs `core.decision.read` at the scope.
///
/// # Errors
/// 403 without that permission. 404 for an unknown user, if the caller may know which users exist.
pub fn question_subject(
    request: &AuthenticatedRequest,
    user: Option<&str>,
    scope: Scope,
) -> Result<QuestionSubject, Problem> {
    Questions::about(request, user).subject_at(scope)
}

/// Requires that a permission key is in the catalog.
///
/// # Errors
/// 422 for an unknown key.
pub fn require_in_catalog(
    request: &AuthenticatedRequest,
    key: &PermissionKey,
    field: &str,
) -> Result<(), Problem> {
    if request.knows_permission(key) {
        return Ok(());
    }
    Err(Problem::from(AccessError::UnknownPermission(key.clone())).with_field(field))
}

/// Requires that a permission key is in the catalog, and can be asked on objects. An owner's wildcard would match a
/// platform-wide permission too, and give a yes that means nothing.
///
/// # Errors
/// 422 for an unknown key, and for a platform-wide permission.
pub fn require_for_objects(
    request: &AuthenticatedRequest,
    key: &PermissionKey,
    field: &str,
) -> Result<(), Problem> {
    require_in_catalog(request, key, field)?;
    if !is_platform_wide(request, key) {
        return Ok(());
    }
    let detail = format!("`{key}` is a platform-wide permission: ask for it without an object");
    Err(Problem::invalid_member(Code::TypeMismatch, field, detail))
}

fn is_platform_wide(request: &AuthenticatedRequest, key: &PermissionKey) -> bool {
    request.policy.permission(key.as_str()).is_some_and(|known| known.object_types.is_empty())
}

/// Resolves the object type that a question names in its member `type`.
///
/// # Errors
/// 422 for an invalid name, or a type that is not in the catalog.
pub fn question_type(request: &AuthenticatedRequest, text: &str) -> Result<ObjectType, Problem> {
    let invalid =
        |error: InvalidName| Problem::invalid_member(codes::INVALID_VALUE, "type", error.to_string());
    let object_type: ObjectType = text.parse().map_err(invalid)?;
    let unknown =
        || Problem::invalid_member(Code::UnknownObjectType, "type", "the catalog has no such object type");
    Ok(request.object_type(object_type.as_str()).ok_or_else(unknown)?.definition.name.clone())
}

/// Resolves the object that a question names, whether or not the caller may know it.
///
/// # Errors
/// 404 if it does not exist. 422 if the text is not a reference.
pub fn question_object(request: &AuthenticatedRequest, text: &str, field: &str) -> Result<ObjectId, Problem> {
    let Some(ObjectReference { object_type, name }) = ObjectReference::parse(text) else {
        return Err(Problem::invalid_reference(field));
    };
    let found = request.resolve_object_of(object_type, name);
    found.ok_or_else(|| Problem::no_such("object", text).with_field(field))
}

/// A caller's questions about one user. What does not depend on the permission and the object is determined once.
pub struct Questions<'a> {
    request: &'a AuthenticatedRequest,
    /// How the request names the user.
    name: Option<&'a str>,
    subject: QuestionSubject,
    read_decisions: &'static PermissionKey,
    /// A quicker way to learn that the caller has that permission.
    prepared_read: Option<PreparedCheck<'a>>,
    /// Whether the caller is an application, and has that permission on all that it reaches.
    reads_all_it_reaches: bool,
    /// Present if the decisions go into the decision log.
    recording: Option<RefCell<CheckSeries<'a>>>,
    /// Present if the questions are refused, because the decision log has no room for them.
    seconds_until_next_share: Option<u64>,
    /// What the questions are refused for.
    staleness: Staleness,
}

impl<'a> Questions<'a> {
    /// Begins the questions about a user or, without one, about the caller. Whether the caller may ask them, and
    /// whether the user exists, is reported with each question.
    pub fn about(request: &'a AuthenticatedRequest, name: Option<&'a str>) -> Self {
        let user = name.map_or(Some(request.user), |text| request.find_user(text));
        let is_caller = user == Some(request.user);
        let may_see_accounts =
            is_caller || request.has_core_permission(CorePermission::UserRead, Scope::Global);
        let subject = QuestionSubject { user, is_caller, may_see_accounts };
        let read_decisions = CorePermission::DecisionRead.key();
        let log = request.app.control.decision_log();
        let series =
            request.asker_about(user).zip(user).map(|(asker, user)| CheckSeries::new(log, asker, user));
        let access = request.policy.at(request.now);
        let is_application = request.policy.integration_served_by(&request.caller).is_some();
        Self {
            request,
            name,
            subject,
            prepared_read: access.prepare(&request.caller, read_decisions),
            reads_all_it_reaches: is_application && access.allows_everywhere(&request.caller, read_decisions),
            read_decisions,
            seconds_until_next_share: series
                .as_ref()
                .filter(|_| is_caller)
                .and_then(|_| request.seconds_until_next_share()),
            recording: series.map(RefCell::new),
            staleness: request.staleness(),
        }
    }

    /// Keeps the questions out of the decision log, and answers them from stale data too: to ask why a user has access
    /// is no use of it.
    #[must_use]
    pub fn unrecorded(self) -> Self {
        Self { recording: None, seconds_until_next_share: None, staleness: Staleness::default(), ..self }
    }

    /// The dashboard decides nothing by a check, so it gets an answer.
    #[inline]
    fn stale_data_at(&self, scope: Scope) -> Option<&StaleData> {
        if self.staleness.is_empty() || self.request.is_from_dashboard() {
            return None;
        }
        self.staleness.of_check(&self.request.policy, self.subject.user, scope)
    }

    fn require_room_to_record(&self) -> Result<(), Problem> {
        self.seconds_until_next_share
            .map_or(Ok(()), |seconds| Err(Problem::decision_log_share_used_up(seconds)))
    }

    fn check_and_record(&self, permission: &PermissionKey, scope: Scope) -> Decision {
        let decision = check(self.request, self.subject, permission, scope);
        if let Some(series) = &self.recording {
            record_once(|| series.borrow_mut().record(permission, scope, &decision));
        }
        decision
    }

    fn reads_decisions(&self, scope: Scope) -> bool {
        self.prepared_read.as_ref().is_some_and(|check| check.allows(scope))
            || (self.reads_all_it_reaches && self.request.reaches(scope))
            || self.request.has_permission(self.read_decisions, scope)
    }

    fn subject_at(&self, scope: Scope) -> Result<QuestionSubject, Problem> {
        if !self.request.reaches(scope) {
            let detail = "an integration can check only objects in its folder: name an object";
            return Err(AuthenticatedRequest::boundary_problem(detail).with_field("object"));
        }
        if !self.subject.is_caller && !self.reads_all_it_reaches && !self.reads_decisions(scope) {
            self.request.require_key(self.read_decisions, scope)?;
        }
        self.subject_known_at(scope)
    }

    /// Returns the user as a caller who may ask at this scope knows them.
    #[inline]
    fn subject_known_at(&self, scope: Scope) -> Result<QuestionSubject, Problem> {
        self.require_room_to_record()?;
        if self.subject.user.is_none() {
            self.report_unknown_user()?;
        }
        let request = self.request;
        let is_outsider = |user: &UserId| {
            request.is_outsider(*user, scope) && !request.policy.is_administrator(*user, request.now)
        };
        Ok(QuestionSubject { user: self.subject.user.filter(|user| !is_outsider(user)), ..self.subject })
    }

    /// Refuses a name that finds no user, as far as the caller may learn that, and suggests the likely name.
    #[cold]
    fn report_unknown_user(&self) -> Result<(), Problem> {
        let request = self.request;
        let name = self.name.unwrap_or_default();
        let exists = |name: &str| request.find_user(name).is_some();
        // Never accept the prefix, because `user:alice` may become the external id of another user.
        let unprefixed = name.strip_prefix("user:").filter(|rest| exists(rest));
        if self.subject.may_see_accounts {
            let applications = request.policy.integrations().take(SUGGESTING_APPLICATIONS_MAX);
            let mut long_names = applications.map(|application| format!("{}:{name}", application.name));
            let problem = Problem::no_such("user", name).with_field("user");
            return Err(
                match unprefixed.map(str::to_owned).or_else(|| long_names.find(|name| exists(name))) {
                    Some(likely) => problem.with_advice(&format!("did you mean `{likely}`?")),
                    None => problem,
                },
            );
        }
        if unprefixed.is_some() && request.policy.integration_served_by(&request.caller).is_some() {
            let detail = "name the user without `user:`, which only the subject of a grant has";
            return Err(Problem::invalid_member(codes::INVALID_VALUE, "user", detail));
        }
        Ok(())
    }

    /// Evaluates whether the user has a permission on an object, or platform-wide. Problems name the fields
    /// `permission`, `object` and `user`.
    ///
    /// # Errors
    /// 422 for an unknown key, or a platform-wide key on an object. 404 for an object that does not exist or that the
    /// caller may not know. 403 if the caller may not read decisions about this user. Callers who ask about themselves
    /// may know an object if the decision is allow.
    pub fn evaluate(
        &self,
        permission: &PermissionKey,
        object: Option<&str>,
    ) -> Result<(QuestionSubject, Scope, Decision), Problem> {
        let Some(text) = object else {
            // An application can't ask about the platform, whichever permission it names.
            if self.request.reaches(Scope::Global) {
                require_in_catalog(self.request, permission, "permission")?;
            }
            let subject = self.subject_at(Scope::Global)?;
            return Ok((subject, Scope::Global, self.check_and_record(permission, Scope::Global)));
        };
        require_for_objects(self.request, permission, "permission")?;
        let id = question_object(self.request, text, "object")
            .map_err(|problem| self.with_likely_cause(problem))?;
        let (subject, decision) = self
            .evaluate_on_object(permission, id, "object")
            .map_err(|problem| self.with_likely_cause(problem.naming("object", "object", text)))?;
        Ok((subject, Scope::Object(id), decision))
    }

    /// A new service sees no object, and its developer would look for a mistake in the object's name. The advice is the
    /// same for a hidden object and a missing object.
    fn with_likely_cause(&self, problem: Problem) -> Problem {
        let may_lack_permission = !self.subject.is_caller
            && self.request.integration().is_none()
            && !self.reads_decisions(Scope::Global);
        if problem.error_code() == Code::NotFound.error_code() && may_lack_permission {
            problem.with_advice("to check another user, you need core.decision.read")
        } else {
            problem
        }
    }

    /// Like [`Self::evaluate`], for a key that is in the catalog and an object that exists.
    ///
    /// # Errors
    /// As [`Self::evaluate`].
    pub fn evaluate_on_object(
        &self,
        permission: &PermissionKey,
        object: ObjectId,
        field: &str,
    ) -> Result<(QuestionSubject, Decision), Problem> {
        let request = self.request;
        let scope = Scope::Object(object);
        let can_see = || request.policy.object(object).is_some_and(|view| request.can_see(&view));
        let hidden = || Problem::not_found().with_field(field);
        let subject = self.subject_at(scope).map_err(|problem| if can_see() { problem } else { hidden() })?;
        let stale = self.stale_data_at(scope);
        let decision = match stale {
            None => self.check_and_record(permission, scope),
            Some(_) => check(request, self.subject, permission, scope),
        };
        // A caller who may ask about another user reads decisions on the object, and so can see it.
        if subject.is_caller && !decision.allowed() && !can_see() {
            return Err(hidden());
        }
        stale.map_or(Ok((subject, decision)), |stale| Err(stale.into()))
    }

    /// Converts a decision that [`Self::evaluate`] returned for a permission on a scope.
    pub fn to_response(
        &self,
        decision: &Decision,
        permission: &PermissionKey,
        scope: Scope,
    ) -> dto::Decision {
        // A caller who asks about another user reads decisions on the scope, and mostly on the folders above it too.
        let reads_decisions = |at: Scope| at == scope || self.reads_decisions(at);
        let may_see = !self.subject.is_caller && decision.scope.is_some_and(reads_decisions);
        dto::Decision {
            does_not_apply: !self.request.policy.permission_applies(permission, scope),
            ceilings: self.subject.capping_ceilings(self.request, decision, permission, scope),
            ..decision_if(self.request, decision, may_see)
        }
    }
}

fn check(
    request: &AuthenticatedRequest,
    subject: QuestionSubject,
    permission: &PermissionKey,
    scope: Scope,
) -> Decision {
    let decision =
        subject.user.map(|user| subject.policy(request).check(user, permission, scope, request.now));
    as_caller_may_know(request, subject, permission, scope, decision)
}

/// Applies the limits of the caller's token. If the caller may not know which users exist, the result for an unknown or
/// inactive user is the same as for a user without grants.
#[inline]
fn as_caller_may_know(
    request: &AuthenticatedRequest,
    subject: QuestionSubject,
    permission: &PermissionKey,
    scope: Scope,
    decision: Option<Decision>,
) -> Decision {
    match decision {
        Some(decision) if subject.is_caller => decision.restricted_to_token(&request.caller, permission),
        Some(decision) if subject.may_see_accounts || decision.because != DecisionReason::InactiveSubject => {
            decision
        }
        _ => decision_for_stranger(request, permission, scope),
    }
}

/// Returns the decision without the limits of the token, if only these deny the permission.
pub fn decision_without_token(
    request: &AuthenticatedRequest,
    decision: &Decision,
    permission: &PermissionKey,
    scope: Scope,
) -> Option<Decision> {
    (decision.because == DecisionReason::TokenTooNarrow).then(|| {
        request.policy.as_seen_by(&request.caller).check(request.user, permission, scope, request.now)
    })
}

/// Returns the decision for a user without grants and groups. It stands in for an account whose status is hidden.
pub fn decision_for_stranger(
    request: &AuthenticatedRequest,
    permission: &PermissionKey,
    scope: Scope,
) -> Decision {
    let capping = request.policy.ceilings_capping_member(None, permission, scope, request.now);
    Decision {
        verdict: Verdict::Deny,
        because: if capping.is_empty() { DecisionReason::NotSet } else { DecisionReason::Ceiling },
        scope: None,
        subject: None,
        grants: SmallVec::new(),
        version: request.policy.version(),
        at: request.now,
    }
}

/// Returns the state of each permission that a user has at a scope. An object has no platform-wide permissions.
///
/// # Errors
/// As [`Questions::evaluate`]. Callers who ask about themselves may know an object if they have any permission on it.
pub fn effective(
    request: &AuthenticatedRequest,
    user: Option<&str>,
    scope: Scope,
) -> Result<(QuestionSubject, Vec<EffectiveEntry>), Problem> {
    let can_see = match scope {
        Scope::Global => true,
        Scope::Object(id) => request.policy.object(id).is_some_and(|view| request.can_see(&view)),
    };
    let hidden = || Problem::not_found().with_field("object");
    let subject =
        question_subject(request, user, scope).map_err(|problem| if can_see { problem } else { hidden() })?;
    let mut entries =
        subject.policy(request).effective(subject.user.unwrap_or(UserId::UNKNOWN), scope, request.now);
    entries.retain(|entry| request.knows_permission(&entry.key));
    if subject.is_caller {
        entries = entries.into_iter().map(|entry| entry.restricted_to_token(&request.caller)).collect();
    }
    let allowed = entries.iter().any(|entry| entry.state == EffectiveState::Allowed);
    let may_know = can_see || (subject.is_caller && allowed);
    if !may_know {
        return Err(hidden());
    }
    entries.retain(|entry| scope == Scope::Global || !is_platform_wide(request, &entry.key));
    for entry in &mut entries {
        if !subject.may_see_accounts && entry.decision.because == DecisionReason::InactiveSubject {
            entry.decision = decision_for_stranger(request, &entry.key, scope);
            if entry.decision.because == DecisionReason::Ceiling {
                entry.state = EffectiveState::Denied;
            }
        }
    }
    Ok((subject, entries))
}
