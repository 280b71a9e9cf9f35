//! An item of a comparison, with what its place in the order of repairs depends on.

use crate::{part::Part, report::Fault};
use charter_client::types::ChangeItem;
use serde_json::{Map, Value, json, value::RawValue};
use std::sync::Arc;

/// What a query's rows describe.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Source {
    Users,
    Customers,
    /// The objects of this type.
    Objects(String),
    Groups,
    Members,
    Grants,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Kind {
    User,
    Customer,
    Object,
    Group,
    CustomerMember,
    GroupMember,
    Allow,
    Deny,
}

impl Kind {
    /// Returns the member of an item that has its terms.
    const fn member(self) -> &'static str {
        match self {
            Self::User => "user",
            Self::Customer => "customer",
            Self::Object => "object",
            Self::Group => "group",
            Self::CustomerMember | Self::GroupMember => "member",
            Self::Allow | Self::Deny => "grant",
        }
    }
}

pub(crate) type Terms = Map<String, Value>;

/// An item keeps its JSON as text, which takes a fraction of the memory of a parsed value.
#[derive(Debug, Clone)]
pub(crate) struct Item {
    pub(crate) kind: Kind,
    pub(crate) is_removal: bool,
    /// The name of the query that has the item's row.
    pub(crate) query: Option<Arc<str>>,
    /// The object that the item describes or grants on, as `<type>:<id>`.
    pub(crate) place: Option<Box<str>>,
    /// The id in the column `container` of the item's row.
    pub(crate) container: Option<Box<str>>,
    pub(crate) json: Box<RawValue>,
    /// The items for the same grant with other times. They are sent together, so that they replace none of each other.
    pub(crate) later_times: Vec<Box<RawValue>>,
}

impl Item {
    pub(crate) fn new(kind: Kind, terms: &Terms, query: Option<Arc<str>>) -> Self {
        let json = raw(&json!({kind.member(): terms}));
        Self {
            kind,
            is_removal: false,
            query,
            place: place_of(kind, terms),
            container: None,
            json,
            later_times: Vec::new(),
        }
    }

    pub(crate) fn removal(kind: Kind, terms: &Terms) -> Self {
        let json = raw(&json!({kind.member(): terms, "remove": true}));
        Self {
            kind,
            is_removal: true,
            query: None,
            place: place_of(kind, terms),
            container: None,
            json,
            later_times: Vec::new(),
        }
    }

    /// Returns the item that takes everything from a user and deletes them.
    pub(crate) fn removal_of_user(id: &str) -> Self {
        Self::removal(Kind::User, &terms_of(json!({"external_id": id, "offboard": true})))
    }

    /// Reads the item with which the server describes something that only Charter has.
    pub(crate) fn of_surplus(change: &ChangeItem) -> Option<Self> {
        let change = json!(change);
        let (member, terms) =
            change.as_object()?.iter().find_map(|(member, it)| Some((member, it.as_object()?)))?;
        let kind = match member.as_str() {
            "user" => Kind::User,
            "customer" => Kind::Customer,
            "object" => Kind::Object,
            "group" => Kind::Group,
            "member" => member_kind(terms),
            "grant" => grant_kind(terms),
            _ => return None,
        };
        Some(Self::removal(kind, terms))
    }

    pub(crate) fn terms(&self) -> Terms {
        let mut whole: Value = serde_json::from_str(self.json.get()).unwrap_or_default();
        terms_of(whole.get_mut(self.kind.member()).map(Value::take).unwrap_or_default())
    }

    /// Returns the same row's item with other terms.
    pub(crate) fn with_terms(&self, terms: &Terms) -> Self {
        Self { container: self.container.clone(), ..Self::new(self.kind, terms, self.query.clone()) }
    }

    /// Returns the part that has the item's row.
    pub(crate) fn part(&self) -> Part {
        self.container.as_deref().map_or(Part::Rest, |id| Part::Container(id.to_owned()))
    }

    /// Returns the external id of a user, customer or object.
    pub(crate) fn external_id(&self) -> String {
        text(&self.terms(), "external_id").unwrap_or_default().to_owned()
    }

    /// Returns the user whom a grant, a membership or an object names.
    pub(crate) fn named_user(&self) -> Option<String> {
        user_in(&self.terms())
    }

    /// Returns the subject of a grant, or the group of a group's or a membership's item, as `group:<slug>`.
    pub(crate) fn subject(&self) -> Option<String> {
        let terms = self.terms();
        let group = text(&terms, "slug").or_else(|| text(&terms, "group"));
        group.map(|slug| format!("group:{slug}")).or_else(|| text(&terms, "subject").map(str::to_owned))
    }

    /// Whether the item describes a user who may act.
    pub(crate) fn is_active_user(&self) -> bool {
        self.kind == Kind::User && self.terms().get("active") == Some(&true.into())
    }

    /// Names the item by its ids. Display names are left out, because descriptions reach logs.
    pub(crate) fn describe(&self) -> String {
        let terms = self.terms();
        let get = |member| text(&terms, member).unwrap_or("?");
        let content = || terms.get("permissions").map_or_else(|| get("role").to_owned(), Value::to_string);
        let place = self.place.as_deref().unwrap_or("?");
        let description = match self.kind {
            Kind::User => format!("user {}", get("external_id")),
            Kind::Customer => format!("customer {place}"),
            Kind::Object => format!("object {place}"),
            Kind::Group => format!("group {}", get("slug")),
            Kind::CustomerMember => format!("member {} of {}", get("user"), get("customer")),
            Kind::GroupMember => format!("member {} of group {}", get("user"), get("group")),
            Kind::Allow => format!("grant of {} to {} on {place}", content(), get("subject")),
            Kind::Deny => format!("deny of {} to {} on {place}", content(), get("subject")),
        };
        description.replace(char::is_control, "\u{fffd}")
    }

    pub(crate) fn fault(&self, code: &str, detail: impl Into<String>) -> Fault {
        Fault {
            query: self.query.as_deref().map(str::to_owned),
            description: self.describe(),
            code: code.to_owned(),
            detail: detail.into(),
        }
    }
}

pub(crate) fn text<'a>(terms: &'a Terms, member: &str) -> Option<&'a str> {
    terms.get(member)?.as_str()
}

pub(crate) fn user_in(terms: &Terms) -> Option<String> {
    let of_subject = text(terms, "subject").and_then(|subject| subject.strip_prefix("user:"));
    of_subject.or_else(|| text(terms, "user")).or_else(|| text(terms, "owner")).map(str::to_owned)
}

pub(crate) fn terms_of(value: Value) -> Terms {
    match value {
        Value::Object(terms) => terms,
        _ => Terms::new(),
    }
}

pub(crate) fn member_kind(terms: &Terms) -> Kind {
    if terms.contains_key("group") { Kind::GroupMember } else { Kind::CustomerMember }
}

/// A grant whose effect can't be read counts as a deny, so that no deny is removed in its place.
pub(crate) fn grant_kind(terms: &Terms) -> Kind {
    if text(terms, "effect").is_none_or(|effect| effect == "allow") { Kind::Allow } else { Kind::Deny }
}

fn place_of(kind: Kind, terms: &Terms) -> Option<Box<str>> {
    match kind {
        Kind::Customer | Kind::Object => {
            Some(format!("{}:{}", text(terms, "type")?, text(terms, "external_id")?).into())
        }
        Kind::Allow | Kind::Deny => text(terms, "scope").map(Box::from),
        _ => None,
    }
}

/// A `Value` can always be written as JSON.
fn raw(value: &Value) -> Box<RawValue> {
    serde_json::value::to_raw_value(value).unwrap_or_default()
}
