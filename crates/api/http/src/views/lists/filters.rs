//! Resolves the names in the filters of lists, such as `subject=user:alice`.
//!
//! A name that does not exist is an error: an empty list would read as an answer, such as "alice has no grants". For
//! callers who may not know which users, groups or roles exist, such a name looks like one without entries: the list is
//! empty for both. The functions return `None` then.

use charter_events::{
    CorePermission, GroupId, Namespace, ObjectType, RoleId, Scope, Subject, SubjectReference, UserId,
};
use charter_http_core::{
    codes, parameter::Parameter, problem::Problem, request_context::AuthenticatedRequest,
};

/// Returns the result of a search for a name. It is an error to find nothing, if the caller may know that: they may
/// read such resources or the whole log, or they may share something, which shows whether a name exists.
fn found_or_hidden<T>(
    request: &AuthenticatedRequest,
    found: Option<T>,
    read_key: CorePermission,
    kind: &str,
    name: &str,
    parameter: &str,
) -> Result<Option<T>, Problem> {
    let may_know = || {
        [read_key, CorePermission::AuditRead]
            .iter()
            .any(|key| request.has_core_permission(*key, Scope::Global))
    };
    let may_share = || request.require_anywhere(CorePermission::GrantManage.key()).is_ok();
    // Sharing does not show a customer the users of other customers.
    let is_kept_apart = || kind == "user" && request.is_for_customer();
    if found.is_none() && (may_know() || may_share()) && !is_kept_apart() {
        Err(Problem::no_such(kind, name).with_field(parameter))
    } else {
        Ok(found)
    }
}

/// Finds the user that a parameter names by id, username or external id.
pub fn user(request: &AuthenticatedRequest, parameter: &str, name: &str) -> Result<Option<UserId>, Problem> {
    let found = request.find_user(name);
    found_or_hidden(request, found, CorePermission::UserRead, "user", name, parameter)
}

/// Finds the group that a parameter names by id or slug.
pub fn group(
    request: &AuthenticatedRequest,
    parameter: &str,
    name: &str,
) -> Result<Option<GroupId>, Problem> {
    let found = request.resolve_group(name);
    found_or_hidden(request, found, CorePermission::GroupRead, "group", name, parameter)
}

/// Resolves `user:…` or `group:…`. Returns `None` if no such subject exists.
pub fn resolve_subject(request: &AuthenticatedRequest, text: &str) -> Result<Option<Subject>, Problem> {
    match SubjectReference::parse(text) {
        Some(SubjectReference::User(name)) => Ok(request.find_user(name).map(Subject::User)),
        Some(SubjectReference::Group(name)) => Ok(request.resolve_group(name).map(Subject::Group)),
        None => Err(invalid_subject()),
    }
}

/// Finds the user or group that the parameter `subject` names.
pub fn subject(request: &AuthenticatedRequest, text: &str) -> Result<Option<Subject>, Problem> {
    match SubjectReference::parse(text) {
        Some(SubjectReference::User(name)) => Ok(user(request, "subject", name)?.map(Subject::User)),
        Some(SubjectReference::Group(name)) => Ok(group(request, "subject", name)?.map(Subject::Group)),
        None => Err(invalid_subject()),
    }
}

/// Returns the problem of a subject that names neither a user nor a group.
pub(crate) fn invalid_subject() -> Problem {
    let detail = "must be `user:<id, username or external id>` or `group:<id or slug>`";
    Problem::invalid_member(codes::INVALID_REFERENCE, "subject", detail)
}

/// Finds the role that a parameter names by id or slug.
pub(crate) fn role(
    request: &AuthenticatedRequest,
    parameter: &str,
    name: &str,
) -> Result<Option<RoleId>, Problem> {
    let found = request.resolve_role(name);
    found_or_hidden(request, found, CorePermission::RoleRead, "role", name, parameter)
}

/// Returns the object type that a parameter names. Every caller may know the types of the catalog.
pub fn object_type(
    request: &AuthenticatedRequest,
    parameter: Parameter,
) -> Result<Option<ObjectType>, Problem> {
    let Some(name) = request.params.get::<ObjectType>(parameter)? else { return Ok(None) };
    if let Some(known) = request.object_type(name.as_str()) {
        return Ok(Some(known.definition.name.clone()));
    }
    Err(Problem::no_such("object type", name.as_str()).with_field(parameter.name))
}

/// Refuses a namespace that has registered nothing. Every caller may know the namespaces of the catalog.
pub fn require_namespace(
    request: &AuthenticatedRequest,
    parameter: &str,
    namespace: &Namespace,
) -> Result<(), Problem> {
    let policy = &request.policy;
    let is_registered = policy.permissions().any(|permission| permission.key.is_in(namespace))
        || policy.object_types().any(|object_type| object_type.namespace == namespace);
    if is_registered {
        return Ok(());
    }
    Err(Problem::no_such("namespace", namespace.as_str()).with_field(parameter))
}
