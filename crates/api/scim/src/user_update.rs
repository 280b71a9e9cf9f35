//! The changes to a user that a message requests, and their conversion to a new account or a change of an account.
//!
//! Attributes of the standard that a profile does not store are accepted and ignored.

use crate::{
    error::{ErrorType, bad_request},
    filter::{Field, Filter},
    filter_eval::matches,
    json_object::{self, JsonObject},
    user::{EmailValue, SCHEMA, WORK, is_active, user_name},
};
use charter_control::{AccountChange, NewAccount, ProfilePatch};
use charter_events::Profile;
use charter_http_core::problem::Problem;
use charter_policy::UserView;
use serde_json::Value;

/// Whether a name in lower case belongs to a schema extension, of any vendor. Those are accepted and ignored.
pub(crate) fn is_extension(name: &str) -> bool {
    name.starts_with("urn:") && !name.starts_with("urn:ietf:params:scim:schemas:core:")
}
/// Attributes of the standard that are accepted and ignored.
pub(crate) const IGNORED_ATTRIBUTES: [&str; 16] = [
    "nickname",
    "profileurl",
    "title",
    "usertype",
    "preferredlanguage",
    "locale",
    "timezone",
    "password",
    "phonenumbers",
    "ims",
    "photos",
    "addresses",
    "entitlements",
    "roles",
    "x509certificates",
    "schemas",
];
/// Attributes that only the server sets.
const READ_ONLY: [&str; 3] = ["id", "meta", "groups"];

/// The attributes of a user after the changes that a message requests.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct UserUpdate {
    user_name: Option<String>,
    display_name: Option<String>,
    /// The id as it was sent, without trimming: see [`external_id_to_store`].
    external_id: Option<String>,
    email: Option<String>,
    active: Option<bool>,
    /// The `name` attribute. It is not stored, but can provide the display name.
    name: Name,
    /// Whether the message sets `displayName` itself.
    has_explicit_display_name: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Name {
    formatted: Option<String>,
    given: Option<String>,
    family: Option<String>,
}

impl Name {
    fn set(&mut self, part: &str, value: Value) -> Result<(), Problem> {
        match part {
            "formatted" => self.formatted = json_object::text("name.formatted", value)?,
            "givenname" => self.given = json_object::string("name.givenName", value)?,
            "familyname" => self.family = json_object::string("name.familyName", value)?,
            "middlename" | "honorificprefix" | "honorificsuffix" => {}
            _ => {
                let detail = format!("unknown attribute `name.{}`", json_object::printable(part));
                return Err(bad_request(ErrorType::Path, detail));
            }
        }
        Ok(())
    }

    /// Returns the formatted name, else given name and family name if both were sent. Either of the two may be empty.
    fn full_name(&self) -> Option<String> {
        let both = || match (&self.given, &self.family) {
            (Some(given), Some(family)) => Some(format!("{} {}", given.trim(), family.trim())),
            _ => None,
        };
        self.formatted
            .clone()
            .or_else(both)
            .map(|name| name.trim().to_owned())
            .filter(|name| !name.is_empty())
    }
}

/// Who has suspended an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Suspender {
    /// Only the caller.
    Caller,
    /// Only one other service, and the caller may suspend the account too.
    OtherDirectory,
    Others,
}

/// An operation on an attribute.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum PatchOp {
    Add(Value),
    Replace(Value),
    Remove,
    /// Removes only these values of a multi-valued attribute.
    RemoveValues(Value),
}

impl PatchOp {
    /// Returns the new value of the attribute. It is null if the attribute is removed.
    pub(crate) fn into_value(self) -> Value {
        match self {
            Self::Add(value) | Self::Replace(value) => value,
            Self::Remove | Self::RemoveValues(_) => Value::Null,
        }
    }
}

impl UserUpdate {
    /// Starts from the current attributes of a user, for a patch.
    pub(crate) fn of_user(profile: &Profile) -> Self {
        Self {
            user_name: Some(user_name(profile).to_owned()),
            display_name: profile.display_name.as_ref().map(ToString::to_string),
            external_id: profile.external_id.as_ref().map(ToString::to_string),
            email: profile.email.clone(),
            active: None,
            name: Name::default(),
            has_explicit_display_name: false,
        }
    }

    /// Reads the whole user from a message.
    ///
    /// # Errors
    /// `invalidSyntax` for an unknown attribute, `invalidValue` for an invalid value.
    pub(crate) fn from_message(mut message: JsonObject) -> Result<Self, Problem> {
        json_object::require_schema(&mut message, SCHEMA)?;
        let mut update = Self::default();
        for (name, value) in message.into_rest() {
            let is_blank_option = name != "username" && json_object::is_blank(&value);
            let absent = is_blank_option || (name == "active" && value.is_null());
            let ignored = absent || READ_ONLY.contains(&name.as_str()) || is_extension(&name);
            if !ignored && !update.apply(&name, None, None, PatchOp::Replace(value))? {
                let detail = format!("unknown attribute `{}`", json_object::printable(&name));
                return Err(bad_request(ErrorType::Syntax, detail));
            }
        }
        if update.user_name.is_none() {
            return Err(bad_request(ErrorType::Value, "`userName` is required"));
        }
        Ok(update)
    }

    /// Applies an operation to an attribute. Returns `false` if the attribute is unknown.
    pub(crate) fn apply(
        &mut self,
        name: &str,
        filter: Option<&Filter>,
        part: Option<&str>,
        op: PatchOp,
    ) -> Result<bool, Problem> {
        if READ_ONLY.contains(&name) {
            return Err(bad_request(ErrorType::Mutability, format!("`{name}` can't be changed")));
        }
        match (name, part) {
            ("username", None) => {
                self.user_name = Some(json_object::required_text("userName", op.into_value())?);
            }
            ("displayname", None) => {
                self.display_name = json_object::text("displayName", op.into_value())?;
                self.has_explicit_display_name = true;
            }
            ("externalid", None) => self.external_id = json_object::string("externalId", op.into_value())?,
            ("active", None) => match op.into_value() {
                Value::Null => return Err(required_attribute("active")),
                value => self.active = Some(json_object::boolean("active", &value)?),
            },
            ("emails", part) => self.set_email(filter, part, op)?,
            ("name", Some(part)) => self.name.set(part, op.into_value())?,
            ("name", None) => match json_object::blank_as_null(op.into_value()) {
                Value::Null => self.name = Name::default(),
                value => {
                    for (part, value) in json_object::object("name", value)?.into_rest() {
                        self.name.set(&part, value)?;
                    }
                }
            },
            (name, _) => return Ok(IGNORED_ATTRIBUTES.contains(&name)),
        }
        Ok(true)
    }

    /// Sets the e-mail address. Only one is stored: the primary one, else one of type `work`, else one without a type,
    /// else the first.
    fn set_email(&mut self, filter: Option<&Filter>, part: Option<&str>, op: PatchOp) -> Result<(), Problem> {
        let matches_filter = |filter: &Filter, address: &Option<String>| {
            address.is_some() && matches(filter, &EmailValue(address.as_deref()))
        };
        if let PatchOp::RemoveValues(values) = op {
            let (address, _) = preferred_email(json_object::into_list(values))?;
            if address == self.email {
                self.email = None;
            }
            return Ok(());
        }
        if op == PatchOp::Remove {
            match part {
                None | Some("value") if filter.is_none_or(|filter| matches_filter(filter, &self.email)) => {
                    self.email = None
                }
                None | Some("value" | "type" | "primary" | "display") => {}
                Some(part) => return Err(unknown_sub_attribute("emails", part)),
            }
            return Ok(());
        }
        let adds = matches!(op, PatchOp::Add(_));
        let value = json_object::blank_as_null(op.into_value());
        let (address, replaces_current) = match part {
            Some("value") => (json_object::text("emails.value", value)?, true),
            // The stored address always counts as primary and as type `work`.
            Some("type" | "primary" | "display") => return Ok(()),
            Some(part) => return Err(unknown_sub_attribute("emails", part)),
            None => preferred_email(json_object::into_list(value))?,
        };
        if adds && part.is_none() && address.is_none() {
            return Ok(());
        }
        if let Some(filter) = filter
            && !matches_filter(filter, &self.email)
            && !matches_filter(filter, &address)
        {
            // Addresses of other types are not stored. An error would lose the rest of the patch, such as a suspension.
            return if filter.mentions(Field::Email) {
                Err(bad_request(ErrorType::NoTarget, "no e-mail address matches the path"))
            } else {
                Ok(())
            };
        }
        // An added address replaces the stored one only if it is primary, of type `work`, or has no type.
        if adds && filter.is_none() && self.email.is_some() && !replaces_current {
            return Ok(());
        }
        self.email = address;
        Ok(())
    }

    /// Returns what the message says about `active`.
    pub(crate) const fn active(&self) -> Option<bool> {
        self.active
    }

    /// Derives the display name from `name` if the user has none. Entra ID repeats `name` in unrelated patches.
    fn with_derived_display_name(mut self) -> Self {
        if !self.has_explicit_display_name
            && self.display_name.is_none()
            && let Some(name) = self.name.full_name()
        {
            self.display_name = Some(name);
        }
        self
    }

    /// Returns the account to create. `is_stored` says whether a user has exactly this external id.
    ///
    /// # Errors
    /// `invalidValue`.
    pub(crate) fn into_account(self, is_stored: impl Fn(&str) -> bool) -> Result<NewAccount, Problem> {
        let Self { user_name, display_name, external_id, email, active, .. } =
            self.with_derived_display_name();
        let external_id = external_id_to_store(external_id, is_stored);
        Ok(NewAccount {
            login_name: user_name.ok_or_else(|| required_attribute("userName"))?,
            display_name: json_object::parse("displayName", display_name.as_deref())?,
            email,
            external_id: json_object::parse("externalId", external_id.as_deref())?,
            active: active.unwrap_or(true),
        })
    }

    /// Returns the change to an existing account, or `None` if nothing changes. `suspender` says who has suspended the
    /// account, if it is suspended.
    ///
    /// # Errors
    /// `invalidValue`.
    pub(crate) fn into_change(
        self,
        view: &UserView<'_>,
        profile: &Profile,
        suspender: Suspender,
    ) -> Result<Option<AccountChange>, Problem> {
        let before = Self::of_user(profile);
        let now = self.with_derived_display_name();
        let mut names = ProfilePatch::default();
        if now.user_name != before.user_name {
            names.login_name = Some(now.user_name);
        }
        if now.display_name != before.display_name {
            names.display_name = Some(json_object::parse("displayName", now.display_name.as_deref())?);
        }
        let external_id =
            external_id_to_store(now.external_id, |id| before.external_id.as_deref() == Some(id));
        if external_id != before.external_id {
            names.external_id = Some(json_object::parse("externalId", external_id.as_deref())?);
        }
        if now.email != before.email {
            names.email = Some(now.email);
        }
        let active = now.active.filter(|active| match (is_active(view), *active) {
            (true, active) => !active,
            // A directory lifts only its own suspension.
            (false, true) => suspender == Suspender::Caller,
            // Repeat the suspension of another directory, so that the other directory can't lift it alone.
            (false, false) => suspender == Suspender::OtherDirectory,
        });
        let unchanged = active.is_none()
            && names.login_name.is_none()
            && names.display_name.is_none()
            && names.external_id.is_none()
            && names.email.is_none();
        Ok((!unchanged).then_some(AccountChange { names, active, expected_version: None }))
    }
}

/// Trims an external id, and drops a blank id. An id that is already stored with its spaces stays as it is, because
/// changing the id would make the user another person for the directory, and could relink their identity.
fn external_id_to_store(sent: Option<String>, is_stored: impl Fn(&str) -> bool) -> Option<String> {
    let sent = sent?;
    let id = if is_stored(&sent) { &sent } else { sent.trim() };
    (!id.trim().is_empty()).then(|| id.to_owned())
}

fn required_attribute(name: &str) -> Problem {
    bad_request(ErrorType::Mutability, format!("`{name}` can't be removed"))
}

pub(crate) fn unknown_sub_attribute(name: &str, part: &str) -> Problem {
    bad_request(ErrorType::Path, format!("unknown attribute `{name}.{}`", json_object::printable(part)))
}

/// Returns the address to store out of several, and whether it may replace a stored one when it is added. Entries
/// without an address are skipped.
fn preferred_email(values: Vec<Value>) -> Result<(Option<String>, bool), Problem> {
    let mut best: Option<(u8, String)> = None;
    for value in values {
        let mut entry = json_object::object("emails", value)?;
        let Some(address) = json_object::text("emails.value", entry.take("value").unwrap_or_default())?
        else {
            // An address under another name would be lost without a word.
            let is_known = |name: &str| ["type", "primary", "display"].contains(&name);
            if entry.into_rest().iter().all(|(name, _)| is_known(name)) {
                continue;
            }
            return Err(bad_request(ErrorType::Value, "an e-mail address needs a `value`"));
        };
        let primary = match entry.take("primary").map(json_object::blank_as_null) {
            None | Some(Value::Null) => false,
            Some(value) => json_object::boolean("emails.primary", &value)?,
        };
        let kind = json_object::text("emails.type", entry.take("type").unwrap_or_default())?;
        let rank = match kind.as_deref() {
            _ if primary => 3,
            Some(kind) if kind.eq_ignore_ascii_case(WORK) => 2,
            None => 1,
            Some(_) => 0,
        };
        if best.as_ref().is_none_or(|(known, _)| rank > *known) {
            best = Some((rank, address));
        }
    }
    let replaces_current = best.as_ref().is_none_or(|(rank, _)| *rank > 0);
    Ok((best.map(|(_, address)| address), replaces_current))
}
