//! Builds an audit entry: what an event is about, and the values before and after.

use super::{members::Members, tables::TABLES};
use crate::{
    column_values::{self, push_searchable},
    projection::RecordedEvent,
    rows::{Row, Value},
};
use charter_events::{
    Actor, Event, GrantId, GroupId, Namespace, ObjectId, Offset, RoleId, Scope, StoredEvent, UserId,
};
use charter_policy::{Policy, Purpose};
use serde_json::Value as Json;

/// The maximum number of items of a list in an entry. It is the number of permissions that a namespace can have.
const LIST_ITEMS_MAX: usize = 10_000;
/// A list with more items has its length beside it.
const UNCOUNTED_ITEMS_MAX: usize = 100;
/// The maximum length of an entry's search text, in bytes; the rest is cut off.
pub(super) const SEARCH_BYTES_MAX: usize = 8 * 1024;
/// Most search texts fit into this many bytes.
const SEARCH_BYTES_TYPICAL: usize = 128;

pub(super) struct Entry<'a> {
    pub(super) before: &'a Policy,
    asked_by: Option<UserId>,
    user: Option<UserId>,
    group: Option<GroupId>,
    role: Option<RoleId>,
    grant: Option<GrantId>,
    object: Option<ObjectId>,
    scope: Option<Scope>,
    home: Option<ObjectId>,
    undoes: Option<Offset>,
    set: Option<String>,
    names: Members,
    old: Members,
    new: Members,
    /// The terms as they are searched, each after a line break.
    search_terms: String,
}

impl<'a> Entry<'a> {
    pub(super) fn new(before: &'a Policy) -> Self {
        Self {
            before,
            asked_by: None,
            user: None,
            group: None,
            role: None,
            grant: None,
            object: None,
            scope: None,
            home: None,
            undoes: None,
            set: None,
            names: Members::default(),
            old: Members::default(),
            new: Members::default(),
            search_terms: String::with_capacity(SEARCH_BYTES_TYPICAL),
        }
    }

    /// Sets the user who requested what the system did.
    pub(super) fn asked_by(self, user: Option<UserId>) -> Self {
        Self { asked_by: user, ..self.optional_new_value("asked_by", user.map(|user| user.to_string())) }
    }

    /// Names the integration that sent the command for its actor, if one did.
    pub(super) fn through(self, recorded: RecordedEvent<'_>) -> Self {
        let stored = recorded.stored;
        let integration = match recorded.event {
            Event::IntegrationActed(e) => self.before.integration_of_service(e.integration),
            _ => Offset::new(stored.offset.get().saturating_sub(stored.command_index.into()))
                .and_then(|first| self.before.integration_that_sent(first)),
        };
        match integration {
            Some(integration) => self.name("through", integration.name.as_str()),
            None => self,
        }
    }

    /// Records what the command is for. Clients find undos and applies by these search terms.
    pub(super) fn with_purpose(self, recorded: RecordedEvent<'_>) -> Self {
        match self.before.purpose_of_next(recorded.stored, recorded.event) {
            Some(Purpose::Undo(first)) => {
                Self { undoes: Some(first), ..self.search_term(&format!("undoes {first}")) }
            }
            Some(Purpose::ApplySet(set)) => {
                let entry = self.search_term(&format!("acl set {set}"));
                Self { set: Some(set), ..entry }
            }
            None => self,
        }
    }

    /// Sets the home of what the entry is about.
    pub(super) fn in_home(mut self, event: &Event) -> Self {
        let place = self.object.and_then(|object| super::homes::place_of(self.before, event, object));
        if place.as_ref().is_some_and(|place| place.is_private) {
            self.names.insert("private", true.into());
        }
        let of_group = || self.before.home_of_group(self.group?);
        let of_role = || self.before.home_of_role(self.role?);
        let home = match event {
            Event::GroupCreated(e) => e.home.filter(|home| self.before.is_home(*home)),
            Event::RoleCreated(e) => self.before.home_of_slug(e.slug.as_str()),
            _ => place.map(|place| place.home).or_else(of_group).or_else(of_role),
        };
        Self { home, ..self }
    }

    /// Sets the user that the entry is about.
    pub(super) const fn user(mut self, id: UserId) -> Self {
        self.user = Some(id);
        self
    }

    /// Sets the group that the entry is about, with its name before the event.
    pub(super) fn group(self, id: GroupId) -> Self {
        match self.before.group(id) {
            Some(view) => self.named_group(id, view.reference, view.name.as_str()),
            None => Self { group: Some(id), ..self },
        }
    }

    pub(super) fn named_group(self, id: GroupId, slug: &str, name: &str) -> Self {
        Self { group: Some(id), ..self.name("group", name).search_term(slug) }
    }

    /// Sets the role that the entry is about, with its name before the event.
    pub(super) fn role(self, id: RoleId) -> Self {
        match self.before.role(id) {
            Some(view) => self.named_role(id, view.slug.as_str(), view.name.as_str()),
            None => Self { role: Some(id), ..self },
        }
    }

    pub(super) fn named_role(self, id: RoleId, slug: &str, name: &str) -> Self {
        Self { role: Some(id), ..self.name("role", name).search_term(slug) }
    }

    /// Sets the object that the entry is about, with its name before the event.
    pub(super) fn object(self, id: ObjectId) -> Self {
        let Some(view) = self.before.object(id) else { return Self { object: Some(id), ..self } };
        let entry = self.named_object(id, view.object_type.as_str(), view.name.as_str());
        match view.external_id {
            Some(external) => entry.search_term(external.as_str()),
            None => entry,
        }
    }

    pub(super) fn named_object(self, id: ObjectId, object_type: &str, name: &str) -> Self {
        let mut entry = self.name("object", name).search_term(object_type);
        entry.names.insert("object_type", object_type.into());
        Self { object: Some(id), ..entry }
    }

    pub(super) const fn grant(mut self, id: GrantId) -> Self {
        self.grant = Some(id);
        self
    }

    /// Sets the scope of the grant that the entry is about.
    pub(super) fn scope(mut self, scope: Scope) -> Self {
        self.scope = Some(scope);
        match scope {
            Scope::Global => self,
            Scope::Object(object) => self.object(object),
        }
    }

    /// Sets the namespace whose registrations changed.
    pub(super) fn namespace(self, namespace: &Namespace) -> Self {
        self.new_value("namespace", namespace.as_str()).search_term(namespace.as_str())
    }

    /// Adds the name of a resource, and makes it searchable.
    pub(super) fn name(mut self, member: &'static str, name: &str) -> Self {
        self.names.insert(member, name.into());
        self.search_term(name)
    }

    /// Adds a search term.
    pub(super) fn search_term(mut self, term: &str) -> Self {
        self.search_terms.push('\n');
        push_searchable(&mut self.search_terms, term);
        self
    }

    pub(super) fn old_value(mut self, member: &'static str, value: impl Into<Json>) -> Self {
        self.old.insert(member, value.into());
        self
    }

    pub(super) fn optional_old_value(self, member: &'static str, value: Option<impl Into<Json>>) -> Self {
        match value {
            Some(value) => self.old_value(member, value),
            None => self,
        }
    }

    pub(super) fn new_value(mut self, member: &'static str, value: impl Into<Json>) -> Self {
        self.new.insert(member, value.into());
        self
    }

    pub(super) fn optional_new_value(self, member: &'static str, value: Option<impl Into<Json>>) -> Self {
        match value {
            Some(value) => self.new_value(member, value),
            None => self,
        }
    }

    /// Adds a list of old values, and makes its items searchable.
    pub(super) fn old_list<'b>(
        mut self,
        member: &'static str,
        items: impl IntoIterator<Item = &'b str>,
    ) -> Self {
        let items: Vec<_> = items.into_iter().collect();
        list(&mut self.old, member, &items);
        items.into_iter().fold(self, Self::search_term)
    }

    /// Adds a list of new values, and makes its items searchable.
    pub(super) fn new_list<'b>(
        mut self,
        member: &'static str,
        items: impl IntoIterator<Item = &'b str>,
    ) -> Self {
        let items: Vec<_> = items.into_iter().collect();
        list(&mut self.new, member, &items);
        items.into_iter().fold(self, Self::search_term)
    }

    /// Returns the row of `audit_entries`.
    pub(super) fn row(self, stored: &StoredEvent) -> Row {
        let command = &stored.command;
        let id = |id: Option<uuid::Uuid>| Value::maybe(id, Value::Uuid);
        let scope = |scope: Scope| Value::text(if scope == Scope::Global { "global" } else { "object" });
        let search = self.search(stored);
        let mut row = Row::with_capacity(TABLES.first().map_or(0, |table| table.columns.len()));
        row.extend([
            column_values::offset(stored.offset),
            Value::Uuid(command.command_id.as_uuid()),
            column_values::count(stored.command_index),
            column_values::timestamp(stored.recorded_at),
            Value::text(&stored.type_name),
        ]);
        row.extend(column_values::actor(&command.actor));
        row.extend([
            id(self.asked_by.or_else(|| acting_user(&command.actor)).map(UserId::as_uuid)),
            Value::text(command.via.as_str()),
            Value::maybe(command.request_id.as_ref(), Value::text),
            Value::maybe(command.reason.as_ref(), Value::text),
            id(self.user.map(UserId::as_uuid)),
            id(self.group.map(GroupId::as_uuid)),
            id(self.role.map(RoleId::as_uuid)),
            id(self.grant.map(GrantId::as_uuid)),
            id(self.object.map(ObjectId::as_uuid)),
            Value::maybe(self.scope, scope),
            self.names.to_value(),
            self.old.to_value(),
            self.new.to_value(),
            search,
            id(self.home.map(ObjectId::as_uuid)),
            Value::maybe(self.undoes, column_values::offset),
            Value::maybe(self.set, Value::owned_text),
        ]);
        row
    }

    fn search(&self, stored: &StoredEvent) -> Value {
        let mut text = String::with_capacity(SEARCH_BYTES_TYPICAL);
        text.push_str(&stored.type_name);
        if let Some(reason) = &stored.command.reason {
            text.push('\n');
            push_searchable(&mut text, reason);
        }
        if let Actor::Module(module) = &stored.command.actor {
            text.push('\n');
            text.push_str(module.as_str());
        }
        text.push_str(&self.search_terms);
        let end = text.floor_char_boundary(SEARCH_BYTES_MAX);
        text.truncate(end);
        Value::owned_text(text)
    }
}

/// Returns the acting user, if the actor is one.
const fn acting_user(actor: &Actor) -> Option<UserId> {
    match actor {
        Actor::User(user) | Actor::Service(user) => Some(*user),
        Actor::Module(_) | Actor::System => None,
    }
}

fn list(members: &mut Members, member: &'static str, items: &[&str]) {
    let listed: Vec<_> = items.iter().take(LIST_ITEMS_MAX).copied().collect();
    members.insert(member, listed.into());
    if items.len() > UNCOUNTED_ITEMS_MAX {
        members.insert(format!("{member}_count"), items.len().into());
    }
}
