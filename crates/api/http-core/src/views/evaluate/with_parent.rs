//! Checks that describe the row of their object: its parent, and whether it is private. A caller learns about an
//! unregistered object what they would learn if the object were registered like that without grants.

use super::{QuestionSubject, Questions, as_caller_may_know, question_type, require_for_objects};
use crate::{
    attempt::record_once,
    codes::{self, Code},
    problem::Problem,
    views::decisions::decision_if,
};
use charter_api_types as dto;
use charter_events::{ExternalId, ObjectId, ObjectReference, PermissionKey, Scope};
use charter_policy::{Decision, DecisionReason, ObjectInParent};
use smallvec::SmallVec;

/// What a check says about its object's row in the caller's database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StatedRow<'a> {
    pub parent: Option<&'a str>,
    pub private: Option<bool>,
}

/// An evaluated check.
pub struct Checked {
    pub subject: QuestionSubject,
    /// The platform, the object, or the named parent if the stated row decided.
    pub scope: Scope,
    pub decision: Decision,
    /// The object as the check describes it, if that description decided.
    pub in_parent: Option<Box<ObjectInParent>>,
    /// Whether Charter does not know the object.
    pub is_unregistered: bool,
    /// Whether Charter has the object in another parent than the named parent.
    pub parent_differs: bool,
}

impl Checked {
    /// Describes a check that no stated row has influenced.
    pub const fn new(subject: QuestionSubject, scope: Scope, decision: Decision) -> Self {
        Self { subject, scope, decision, in_parent: None, is_unregistered: false, parent_differs: false }
    }
}

impl Questions<'_> {
    /// Like [`Self::evaluate`], for a check that may describe its row.
    ///
    /// # Errors
    /// As [`Self::evaluate`] and [`Self::evaluate_row`].
    #[inline]
    pub fn check(
        &self,
        permission: &PermissionKey,
        object: Option<&str>,
        row: StatedRow<'_>,
    ) -> Result<Checked, Problem> {
        // This comes first, so that the refusal is the same for a hidden object.
        self.require_room_to_record()?;
        if row.parent.is_some() || row.private == Some(true) {
            require_for_objects(self.request, permission, "permission")?;
            let Some(object) = object else {
                let field = if row.parent.is_some() { "parent" } else { "private" };
                return Err(Problem::invalid_member(codes::INVALID_VALUE, field, "needs an `object`"));
            };
            let object =
                ObjectReference::parse(object).ok_or_else(|| Problem::invalid_reference("object"))?;
            if let Some(checked) = self.evaluate_row(permission, object, row)? {
                return Ok(checked);
            }
        }
        let (subject, scope, decision) = self.evaluate(permission, object)?;
        Ok(Checked::new(subject, scope, decision))
    }

    /// Evaluates a key of the catalog on an object as its row describes it. The row can only take access away from a
    /// registered object. Returns `None` if the row names no parent and changes nothing, so that the object decides.
    ///
    /// # Errors
    /// 422 for a parent without `private`, an unknown type, an invalid id, or a parent that is no container. 404 with
    /// the field `parent`, which is the same for a hidden object, a hidden parent and a missing parent. Otherwise as
    /// [`Self::evaluate`].
    pub fn evaluate_row(
        &self,
        permission: &PermissionKey,
        object: ObjectReference<'_>,
        row: StatedRow<'_>,
    ) -> Result<Option<Checked>, Problem> {
        match row {
            StatedRow { parent: Some(parent), private } => {
                let is_private = private.map_or_else(|| self.unstated_privacy(), Ok)?;
                self.evaluate_in_parent(permission, object, parent, is_private).map(Some)
            }
            StatedRow { parent: None, private: Some(true) } => self.denial_of_private_row(permission, object),
            StatedRow { parent: None, .. } => Ok(None),
        }
    }

    /// A server of release 0.6.0 refuses `private`. So while such a server may be running, a client has to be able to
    /// leave the member out, whichever server it reaches.
    #[cold]
    fn unstated_privacy(&self) -> Result<bool, Problem> {
        if self.request.app.control.policy().has_old_format() {
            return Ok(false);
        }
        let detail = "is required with `parent`: say whether your table marks the row as private, or send `false` \
                      if the table has no private rows";
        Err(Problem::invalid_member(codes::MISSING_MEMBER, "private", detail))
    }

    fn denial_of_private_row(
        &self,
        permission: &PermissionKey,
        object: ObjectReference<'_>,
    ) -> Result<Option<Checked>, Problem> {
        let Some(id) = self.request.resolve_object_of(object.object_type, object.name) else {
            return Ok(None);
        };
        let parent = self.request.policy.ancestors(id).next();
        match self.denial_by_row(permission, id, object, parent, true) {
            // The plain evaluation refuses a hidden object in the same words as a missing object.
            Err(problem) if problem.field() == Some("object") => Ok(None),
            result => result,
        }
    }

    fn evaluate_in_parent(
        &self,
        permission: &PermissionKey,
        object: ObjectReference<'_>,
        parent: &str,
        is_private: bool,
    ) -> Result<Checked, Problem> {
        let registered = self.request.resolve_object_of(object.object_type, object.name);
        if let Some(id) = registered {
            match self.evaluate_registered(permission, id, object, parent, is_private) {
                Ok(checked) => return Ok(checked),
                // Continue with a hidden object, so that a faulty parent is refused as it is for a missing object.
                Err(problem) if problem.field() == Some("object") => {}
                Err(problem) => return Err(problem),
            }
        }
        let checked = match self.resolve_unregistered(object, parent, is_private)? {
            Some(object) if registered.is_none() => self.evaluate_unregistered(permission, object)?,
            Some(_) | None => None,
        };
        checked.ok_or_else(|| {
            let detail = "the parent does not exist, or you can't see the object";
            self.with_likely_cause(Problem::new(Code::NotFound, detail).with_field("parent"))
        })
    }

    fn evaluate_registered(
        &self,
        permission: &PermissionKey,
        id: ObjectId,
        object: ObjectReference<'_>,
        parent: &str,
        is_private: bool,
    ) -> Result<Checked, Problem> {
        let request = self.request;
        let scope = Scope::Object(id);
        let parent = ObjectReference::parse(parent)
            .and_then(|parent| request.resolve_object_of(parent.object_type, parent.name))
            .filter(|parent| request.policy.type_of_object(*parent).is_some());
        let parent_differs = parent.is_none() || request.policy.ancestors(id).next() != parent;
        let privacy_differs = is_private && request.policy.object(id).is_some_and(|known| known.inherits);
        if (parent_differs || privacy_differs)
            && let Some(checked) = self.denial_by_row(permission, id, object, parent, is_private)?
        {
            return Ok(Checked { parent_differs, ..checked });
        }
        let (subject, decision) = self.evaluate_on_object(permission, id, "object")?;
        Ok(Checked { parent_differs, ..Checked::new(subject, scope, decision) })
    }

    /// Returns the check of a registered object, if a row that differs from the object takes a yes away.
    #[cold]
    fn denial_by_row(
        &self,
        permission: &PermissionKey,
        id: ObjectId,
        object: ObjectReference<'_>,
        parent: Option<ObjectId>,
        is_private: bool,
    ) -> Result<Option<Checked>, Problem> {
        let request = self.request;
        let unrecorded = Questions::about(request, self.name).unrecorded();
        let (subject, stored) = unrecorded.evaluate_on_object(permission, id, "object")?;
        let (Some(user), Some(object_type)) = (subject.user, request.policy.type_of_object(id)) else {
            return Ok(None);
        };
        let external_id = object.name.parse().map_err(|_| Problem::invalid_reference("object"))?;
        let is_container =
            |parent: &ObjectId| request.policy.object(*parent).is_some_and(|it| it.is_container());
        let parent = parent.filter(is_container).unwrap_or(ObjectId::UNKNOWN);
        let named = ObjectInParent::new(object_type.clone(), external_id, parent, is_private);
        let Some(decision) = subject.policy(request).denial_by_row(user, permission, id, &named, &stored)
        else {
            return Ok(None);
        };
        if let Some(series) = &self.recording {
            record_once(|| series.borrow_mut().record_in_parent(permission, &named, &decision));
        }
        // A hidden parent is answered like an unknown parent, so that the answer names none of its ceilings.
        let is_seen = request.policy.object(parent).is_some_and(|parent| request.can_see(&parent));
        let (parent, decision) = if is_seen {
            (parent, decision)
        } else {
            let not_set =
                Decision { because: DecisionReason::NotSet, scope: None, subject: None, ..decision };
            (ObjectId::UNKNOWN, Decision { grants: SmallVec::new(), ..not_set })
        };
        let shown = ObjectInParent::new(named.object_type, named.external_id, parent, is_private);
        let scope = Scope::Object(if is_seen { parent } else { id });
        Ok(Some(Checked { in_parent: Some(Box::new(shown)), ..Checked::new(subject, scope, decision) }))
    }

    /// Returns `None` if the parent is missing, or if the object is registered, even out of the caller's reach.
    fn resolve_unregistered(
        &self,
        object: ObjectReference<'_>,
        parent: &str,
        is_private: bool,
    ) -> Result<Option<ObjectInParent>, Problem> {
        let request = self.request;
        let policy = &request.policy;
        let type_in = |field, name| question_type(request, name).map_err(|problem| problem.with_field(field));
        let object_type = type_in("object", object.object_type)?;
        let parent = ObjectReference::parse(parent).ok_or_else(|| Problem::invalid_reference("parent"))?;
        if !policy.is_container_type(type_in("parent", parent.object_type)?.as_str()) {
            let detail = format!("objects of the type `{}` hold no other objects", parent.object_type);
            return Err(Problem::invalid_member(Code::NotAFolder, "parent", detail));
        }
        // An application has no object of another namespace's type, and must not learn which of those exist.
        let is_foreign = request.integration().zip(policy.object_type(object_type.as_str())).is_some_and(
            |(application, known)| !object_type.is_folder() && *known.namespace != application.name,
        );
        let parent = request.resolve_object_of(parent.object_type, parent.name).filter(|_| !is_foreign);
        // A filter selects such a row through its parent, so a plain no would silently disagree with the list.
        let external_id = object
            .name
            .parse::<ExternalId>()
            .map_err(|error| Problem::invalid_member(codes::INVALID_VALUE, "object", error.to_string()))?;
        let found = parent.map(|parent| ObjectInParent::new(object_type, external_id, parent, is_private));
        Ok(found.filter(|object| policy.registered_as(object).is_none()))
    }

    /// Returns `None` if the caller could not know such an object.
    fn evaluate_unregistered(
        &self,
        permission: &PermissionKey,
        object: ObjectInParent,
    ) -> Result<Option<Checked>, Problem> {
        let request = self.request;
        let scope = Scope::Object(object.parent);
        if !self.subject.is_caller && !self.caller_has(self.read_decisions, &object) {
            return if self.caller_sees(&object) { Err(self.may_not_ask()) } else { Ok(None) };
        }
        let subject = self.subject_known_at(scope)?;
        let policy = subject.policy(request);
        let decision = subject
            .user
            .map(|user| policy.check_with_parent(user, permission, &object, request.now).decision);
        let decision = as_caller_may_know(request, subject, permission, scope, decision);
        let stale = self.stale_data_at(scope);
        if let Some(series) = self.recording.as_ref().filter(|_| stale.is_none()) {
            record_once(|| series.borrow_mut().record_in_parent(permission, &object, &decision));
        }
        let may_know = !subject.is_caller || decision.allowed() || self.caller_sees(&object);
        if let Some(stale) = stale.filter(|_| may_know) {
            return Err(stale.into());
        }
        let checked = Checked { is_unregistered: true, ..Checked::new(subject, scope, decision) };
        Ok(may_know.then(|| Checked { in_parent: Some(Box::new(object)), ..checked }))
    }

    fn may_not_ask(&self) -> Problem {
        if self.request.caller.token_allows(self.read_decisions) {
            Problem::forbidden(self.read_decisions.as_str())
        } else {
            Problem::token_too_narrow(self.read_decisions.as_str())
        }
    }

    fn caller_sees(&self, object: &ObjectInParent) -> bool {
        let known = self.request.policy.object_type(object.object_type.as_str());
        known.is_some_and(|known| self.caller_has(&known.definition.read, object))
            || self.caller_has(self.read_decisions, object)
    }

    fn caller_has(&self, key: &PermissionKey, object: &ObjectInParent) -> bool {
        let request = self.request;
        let caller = &request.caller;
        // These callers need no grant, so they have in a container whatever they have on it.
        if request.as_of.is_some() || request.policy.integration_served_by(caller).is_some() {
            return request.has_permission(key, Scope::Object(object.parent));
        }
        let own = request.policy.as_seen_by(caller).check_with_parent(request.user, key, object, request.now);
        (own.decision.allowed() && caller.token_allows(key) && request.policy.is_in_service(caller))
            || request.reads_as_auditor(key)
    }

    /// Converts the result of [`Self::check`].
    #[inline]
    pub fn response_to(&self, checked: &Checked, permission: &PermissionKey) -> dto::Decision {
        let Checked { scope, decision, parent_differs, .. } = checked;
        let Some(object) = &checked.in_parent else {
            return dto::Decision {
                parent_differs: *parent_differs,
                ..self.to_response(decision, permission, *scope)
            };
        };
        let known = self.request.policy.permission(permission.as_str());
        let may_see = !self.subject.is_caller && decision.scope.is_some_and(|at| self.reads_decisions(at));
        dto::Decision {
            does_not_apply: known.is_some_and(|known| !known.applies_to_type(&object.object_type)),
            ceilings: checked.subject.capping_ceilings(self.request, decision, permission, *scope),
            unregistered: checked.is_unregistered,
            parent_differs: *parent_differs,
            ..decision_if(self.request, decision, may_see)
        }
    }
}
