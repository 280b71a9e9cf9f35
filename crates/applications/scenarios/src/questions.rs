//! Checks the names in questions and expectations before any question is evaluated. Otherwise a mistyped name could
//! match an answer by accident.

use crate::{
    error::Problem,
    event_writer::check_reach,
    file::{Check, Scenario},
    names::Names,
    references::{ObjectRef, ScopeRef},
};
use charter_events::{ObjectType, Pattern, PermissionKey, Reach, Slug};

/// Refuses the first question that uses a name which the scenario does not define.
pub(crate) fn check(scenario: &Scenario, names: &Names) -> Result<(), Problem> {
    let checker = NameChecker { scenario, names };
    let each = |list: &str, index: usize, checked: Result<(), String>| {
        checked.map_err(|reason| Problem::item(list, index, reason))
    };
    for (index, question) in scenario.checks.iter().enumerate() {
        each("checks", index, checker.check(question))?;
        let mut ceilings = question.expect.ceilings.iter().flat_map(|list| &**list);
        if let Some(unknown) = ceilings.find(|name| !names.ceilings.contains(*name)) {
            return Err(Problem::item(
                "checks",
                index,
                format!("`{unknown}` is not a ceiling of the scenario"),
            ));
        }
    }
    for (index, question) in scenario.who_can.iter().enumerate() {
        let checked = checker
            .key(&question.permission)
            .and_then(|()| checker.object(question.on.as_ref()))
            .and_then(|()| question.expect.iter().try_for_each(|user| checker.user(user)));
        each("who_can", index, checked)?;
    }
    for (index, question) in scenario.allowed_objects.iter().enumerate() {
        let checked = checker
            .key(&question.permission)
            .and_then(|()| checker.user(&question.user))
            .and_then(|()| checker.objects(&question.object_type, &question.expect));
        each("allowed_objects", index, checked)?;
    }
    for (index, question) in scenario.effective.iter().enumerate() {
        let states = &question.expect;
        let mut keys =
            [&states.allowed, &states.denied, &states.not_set].into_iter().flatten().flat_map(|list| &**list);
        let checked = checker
            .user(&question.user)
            .and_then(|()| checker.object(question.on.as_ref()))
            .and_then(|()| keys.try_for_each(|key| checker.key(key)));
        each("effective", index, checked)?;
    }
    for (index, question) in scenario.holds.iter().enumerate() {
        let reach = Reach { affects: question.affects, child_types: question.child_types };
        let mut items = question.content.iter().chain(&*question.expect.missing);
        let checked = checker
            .user(&question.user)
            .and_then(|()| checker.object(question.on.as_ref()))
            .and_then(|()| check_reach(names, question.on.as_ref(), reach))
            .and_then(|()| items.try_for_each(|item| checker.item(item)))
            .and_then(|()| require_in_content(&question.content, &question.expect.missing));
        each("holds", index, checked)?;
    }
    Ok(())
}

/// Only items of the content can be missing.
fn require_in_content(content: &[Pattern], missing: &[Pattern]) -> Result<(), String> {
    match missing.iter().find(|item| !content.contains(item)) {
        Some(item) => Err(format!("`{item}` is expected to be missing, but is not in the content")),
        None => Ok(()),
    }
}

struct NameChecker<'a> {
    scenario: &'a Scenario,
    names: &'a Names,
}

impl NameChecker<'_> {
    /// The permission of a check may be unknown, because `unknown_permission` is a valid answer.
    fn check(&self, question: &Check) -> Result<(), String> {
        self.user(&question.user)?;
        self.object(question.on.as_ref())?;
        if let Some(ScopeRef::Object(object)) = &question.expect.scope {
            self.object(Some(object))?;
        }
        for grant in question.expect.grants.iter().flatten() {
            self.names.grant(grant).ok_or_else(|| format!("there is no grant `{grant}`"))?;
        }
        Ok(())
    }

    fn user(&self, name: &Slug) -> Result<(), String> {
        self.names.user(name.as_str()).map(|_| ()).ok_or_else(|| format!("there is no user `{name}`"))
    }

    fn object(&self, object: Option<&ObjectRef>) -> Result<(), String> {
        match object {
            Some(object) if self.names.object(object).is_none() => {
                Err(format!("there is no object `{object}`"))
            }
            _ => Ok(()),
        }
    }

    fn objects(&self, object_type: &ObjectType, names: &[Slug]) -> Result<(), String> {
        names.iter().try_for_each(|name| {
            self.object(Some(&ObjectRef { object_type: object_type.clone(), name: name.clone() }))
        })
    }

    fn key(&self, key: &PermissionKey) -> Result<(), String> {
        let is_known = self.scenario.catalog.iter().any(|entry| entry.key == *key);
        if is_known { Ok(()) } else { Err(format!("the catalog has no permission `{key}`")) }
    }

    fn item(&self, item: &Pattern) -> Result<(), String> {
        item.as_key().map_or(Ok(()), |key| self.key(&key))
    }
}
