//! Who has access to an object: the grants that apply to it, where they come from, and the resulting permissions of
//! each subject.

use crate::views::{UserNames, as_user, grant, object_ref, subject_ref};
use charter_api_types as dto;
use charter_events::{CorePermission, Scope, Subject};
use charter_http::views::access::{eligible_access, scopes::evaluated_scopes, subject_access};
use charter_http_core::{
    parameter::CURSOR,
    request_context::{AuthenticatedRequest, PageRequest},
};
use charter_policy::{GrantView, ObjectView};

/// Returns one page of the grants that apply to an object. The nearest scope comes first, and within a scope the oldest
/// grant. With `only`, they are the grants to that subject and to its groups.
pub(crate) async fn object_access(
    request: &AuthenticatedRequest,
    object: &ObjectView<'_>,
    only: Option<Subject>,
    page: &PageRequest,
) -> dto::ObjectAccess {
    let (entries, next) = entries(request, object, only, page);
    let subjects = subjects(request, object, &entries, only);
    let names = UserNames::of(request, subjects.iter().copied().filter_map(as_user)).await;
    let explained = only.is_some_and(|subject| as_user(subject).is_none() || may_inspect(request, object));
    let to_access = |subject| dto::SubjectAccess {
        subject: subject_ref(request, subject, &names),
        permissions: subject_access::permissions(request, object, subject, explained),
    };
    let eligibilities = match request.params.text(CURSOR) {
        None => {
            let wanted = wanted_subjects(request, object, only);
            eligible_access::on_scope(request, Scope::Object(object.id), None, wanted.as_deref()).await
        }
        Some(_) => None,
    };
    let mut access = dto::ObjectAccess {
        eligibilities,
        object: object_ref(request, object),
        inherits: object.inherits,
        own: Vec::new(),
        inherited: Vec::new(),
        hidden_grants: hidden_grants(request, object) as u64,
        scopes: evaluated_scopes(request, Scope::Object(object.id)),
        subjects: subjects.into_iter().map(to_access).collect(),
        next,
    };
    for (level, view) in &entries {
        let list = if *level == 0 { &mut access.own } else { &mut access.inherited };
        list.push(grant(request, view, &names));
    }
    access
}

/// Counts the grants that apply to the object from scopes where the caller may not read grants.
fn hidden_grants(request: &AuthenticatedRequest, object: &ObjectView<'_>) -> usize {
    let scope = Scope::Object(object.id);
    let chain = request.policy.scopes_of_check(scope).into_iter();
    let hidden = chain.filter(|above| !request.has_core_permission(CorePermission::GrantRead, *above));
    hidden.map(|above| listed_grants(request, above, scope).len()).sum()
}

/// An object's own grants are listed even if they are only for its contents.
fn listed_grants(request: &AuthenticatedRequest, above: Scope, scope: Scope) -> Vec<GrantView<'_>> {
    if above == scope {
        request.policy.grants_at(scope).collect()
    } else {
        request.policy.grants_reaching_from(above, scope).collect()
    }
}

/// Returns the one subject that is asked for, with the groups of a user if the caller may know them.
fn wanted_subjects(
    request: &AuthenticatedRequest,
    object: &ObjectView<'_>,
    only: Option<Subject>,
) -> Option<Vec<Subject>> {
    only.map(|subject| match subject {
        Subject::User(user) if may_inspect(request, object) => request.policy.subjects_of(user).collect(),
        _ => vec![subject],
    })
}

type Entry<'a> = (u32, GrantView<'a>);

fn entries<'a>(
    request: &'a AuthenticatedRequest,
    object: &ObjectView<'_>,
    only: Option<Subject>,
    page: &PageRequest,
) -> (Vec<Entry<'a>>, Option<String>) {
    let wanted = wanted_subjects(request, object, only);
    let mut found: Vec<Entry<'a>> = Vec::new();
    for (level, scope) in (0..).zip(request.policy.scopes_of_check(Scope::Object(object.id))) {
        if level < page.start.part || !request.has_core_permission(CorePermission::GrantRead, scope) {
            continue;
        }
        let after = if level == page.start.part { page.after() } else { None };
        let mut here = listed_grants(request, scope, Scope::Object(object.id));
        here.retain(|view| wanted.as_ref().is_none_or(|wanted| wanted.contains(&view.subject)));
        here.retain(|view| after.is_none_or(|after| view.position > after));
        here.sort_by_key(|view| view.position);
        for view in here {
            if found.len() == page.limit {
                let next =
                    found.last().map(|(level, view)| page.next_cursor_in_part(*level, Some(view.position)));
                return (found, next);
            }
            found.push((level, view));
        }
    }
    (found, None)
}

/// Whether the caller can find any user and check their access on the object in other ways. Only then are they shown a
/// subject without a listed grant, and which grants reach a user through groups.
fn may_inspect(request: &AuthenticatedRequest, object: &ObjectView<'_>) -> bool {
    let has = |key| request.has_core_permission(key, Scope::Object(object.id));
    has(CorePermission::DecisionRead)
        && (has(CorePermission::GrantManage)
            || request.has_core_permission(CorePermission::UserRead, Scope::Global))
}

/// Returns the subjects to report.
fn subjects(
    request: &AuthenticatedRequest,
    object: &ObjectView<'_>,
    entries: &[Entry<'_>],
    only: Option<Subject>,
) -> Vec<Subject> {
    let mut distinct: Vec<Subject> = Vec::new();
    for (_, view) in entries {
        if !distinct.contains(&view.subject) {
            distinct.push(view.subject);
        }
    }
    let Some(only) = only else { return distinct };
    let may_know = distinct.contains(&only) || may_inspect(request, object);
    may_know.then_some(only).into_iter().collect()
}
