//! The objects of a type on which a user has a permission, as a condition for a database.
//!
//! An object that inherits and has no grant to the user gets what its folder says about its children, and that is the
//! same for all of them. So a filter has the size of the folders and the exceptions, not of the objects.

mod access;
mod nearby_grants;
mod types;
mod visibility;
mod walk;

pub use types::{ContainerFilter, FILTER_IDS_MAX, FilterError, FilterQuery, FilterReader, ListFilter};

use crate::{
    Caller, Integration, Policy,
    containers::index::ObjectIx,
    questions::evaluator::Principal,
    state::{ancestry::Ancestry, objects::Node},
};
use access::Access;
use charter_events::{ObjectId, ObjectType, Timestamp};
use std::{borrow::Cow, collections::BTreeSet};
use visibility::Visibility;
use walk::{Domain, Selection};

impl Policy {
    /// Returns a filter that selects the same objects as [`Policy::allowed_objects`], as far as the reader may know
    /// them. For callers who ask about themselves with a token that lacks the permission, it selects nothing. For
    /// the callers of an integration it selects only what lies in its folder.
    ///
    /// # Errors
    /// [`FilterError`] for an invalid query, or a filter with too many ids. If the filter would name a container
    /// that is no folder, the error is [`FilterError::Unavailable`]: use [`Policy::container_filter`] then.
    pub fn list_filter(
        &self,
        query: &FilterQuery<'_>,
        reader: FilterReader<'_>,
        now: Timestamp,
    ) -> Result<ListFilter, FilterError> {
        let filter = self.container_filter(query, None, reader, now)?;
        match filter.container_parents.keys().next() {
            None => Ok(filter.base),
            Some(container_type) => Err(FilterError::Unavailable(format!(
                "the filter depends on containers of the type `{container_type}`, so call `container_filter`"
            ))),
        }
    }

    /// Like [`Policy::list_filter`], and names the parents of each container type separately.
    ///
    /// With `parent_types`, the filter names only parents of those types, and never sets `top`. It lists the allowed
    /// objects that lie elsewhere in `allow`, so these objects must be registered.
    ///
    /// # Errors
    /// [`FilterError`] for an invalid query, or a filter with too many ids.
    pub fn container_filter(
        &self,
        query: &FilterQuery<'_>,
        parent_types: Option<&[ObjectType]>,
        reader: FilterReader<'_>,
        now: Timestamp,
    ) -> Result<ContainerFilter, FilterError> {
        if parent_types.unwrap_or_default().iter().any(|name| !self.is_container_type(name.as_str())) {
            return Err(FilterError::UnknownObjectType);
        }
        let caller = match reader {
            FilterReader::Caller(caller) => Some(caller),
            FilterReader::Unrestricted => None,
        };
        let of_reader = caller.map_or(Cow::Borrowed(self), |caller| self.as_seen_by(caller));
        let is_own_access = caller.is_some_and(|caller| caller.user() == Some(query.user));
        let policy = if is_own_access { &*of_reader } else { self };
        let requested = policy
            .registered_permission(query.permission)
            .ok_or_else(|| FilterError::UnknownPermission(query.permission.clone()))?;
        let domain =
            self.filter_domain(query, caller.and_then(|caller| self.integration_of_caller(caller)))?;
        let empty = ListFilter::empty(self.version(), now);
        let Some(principal) = policy.active_principal(query.user) else {
            return Ok(ContainerFilter::of(empty));
        };
        if let Some(caller) = caller
            && (!self.is_in_service(caller) || (is_own_access && !caller.token_allows(query.permission)))
        {
            return Ok(ContainerFilter::of(empty));
        }
        let access = Access { policy, principal, requested, now };
        let valid_until = self.next_boundary_in(principal, domain, now);
        if domain.root == ObjectIx::NONE && access.allows_everywhere() {
            return Ok(ContainerFilter::of(ListFilter { all: true, valid_until, ..empty }));
        }
        let visibility = Visibility::of(&of_reader, reader, query, now);
        let selection = walk::select(access, &visibility, domain, parent_types)?;
        Ok(self.filter_of_selection(selection, ListFilter { valid_until, ..empty }))
    }

    /// Returns when the next grant begins or ends that can matter for a domain.
    fn next_boundary_in(
        &self,
        principal: Principal<'_>,
        domain: Domain,
        now: Timestamp,
    ) -> Option<Timestamp> {
        if let Some(grants) = self.nearby_grants(principal, domain.root, now) {
            return self.next_boundary_of(&grants, now);
        }
        self.grant_boundaries_after(principal, now, |scope| self.can_reach(scope, domain)).first().copied()
    }

    fn filter_of_selection(&self, selection: Selection, empty: ListFilter) -> ContainerFilter {
        let ids = |objects: BTreeSet<ObjectIx>| objects.into_iter().map(|ix| self.object_id(ix)).collect();
        let mut filter = ContainerFilter::of(ListFilter {
            complete: !selection.has_omissions,
            top: selection.top,
            allow: ids(selection.allow),
            deny: ids(selection.deny),
            ..empty
        });
        for parent in selection.parents {
            let parents = match self.type_at(parent).filter(|name| !name.is_folder()) {
                Some(container_type) => filter.container_parents.entry(container_type.clone()).or_default(),
                None => &mut filter.base.parents,
            };
            parents.push(self.object_id(parent));
        }
        filter
    }

    /// Returns a filter of this policy with external ids. An object that was given none keeps its id.
    pub fn with_external_ids(&self, filter: ListFilter) -> ListFilter<String> {
        self.with_keys_of(&Caller::System, filter)
    }

    /// Like [`Policy::with_external_ids`], with the ids as the caller writes them.
    pub fn with_keys_of(&self, caller: &Caller, filter: ListFilter) -> ListFilter<String> {
        filter.map_ids(|id| self.key_or_id(caller, id))
    }

    /// Returns the external id of an object as the caller writes it or, without an external id, the object's id.
    pub fn key_or_id(&self, caller: &Caller, id: ObjectId) -> String {
        let key = self.object(id).and_then(|object| self.key_of(caller, &object));
        key.map_or_else(|| id.to_string(), str::to_owned)
    }

    fn type_at(&self, object: ObjectIx) -> Option<&ObjectType> {
        let facts = self.catalog.type_facts(self.objects.node(object)?.object_type())?;
        facts.definition.as_ref().map(|(definition, _)| &definition.name)
    }

    fn filter_domain(
        &self,
        query: &FilterQuery<'_>,
        integration: Option<&Integration>,
    ) -> Result<Domain, FilterError> {
        let registered = self.object_type(query.object_type).and(self.catalog.type_ix(query.object_type));
        let object_type = registered.ok_or(FilterError::UnknownObjectType)?;
        let is_container = |object: &ObjectIx| self.objects.node(*object).is_some_and(Node::is_container);
        let root = match query.within.or(integration.map(|it| it.folder)) {
            None => ObjectIx::NONE,
            Some(folder) if integration.is_some_and(|it| !self.lies_in(it, folder)) => {
                return Err(FilterError::NotAFolder);
            }
            Some(folder) => self.objects.find(folder).filter(is_container).ok_or(FilterError::NotAFolder)?,
        };
        let includes_root = integration.is_some() && query.within.is_none();
        Ok(Domain {
            object_type,
            is_container_type: self.is_container_type(query.object_type),
            root,
            includes_root,
        })
    }

    /// Whether a grant at a scope can matter for a domain. The times of other grants are not the reader's concern.
    fn can_reach(&self, scope: ObjectIx, domain: Domain) -> bool {
        scope == ObjectIx::NONE
            || scope == domain.root
            || domain.contains(&self.objects, scope)
            || self.objects.is_below(domain.root, scope)
    }
}
