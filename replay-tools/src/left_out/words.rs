//! Says what a later event did. The names are those of the backup, or of the later event that created a thing.

use charter_events::{
    Actor, Content, Effect, Event, GrantId, GroupId, IntegrationResource, Namespace, ObjectId, Pattern,
    RoleId, Scope, SealedProfile, SlugInHome, StoredEvent, Subject, UserId,
};
use charter_policy::{ContentView, Policy};
use std::collections::HashMap;
use uuid::Uuid;

/// Decrypts a username, if the user's key is at hand.
pub type Usernames<'a> =
    &'a dyn Fn(UserId, &SealedProfile, Option<&charter_events::Namespace>) -> Option<String>;

pub struct Words<'a> {
    backup: &'a Policy,
    usernames: Usernames<'a>,
    /// The names of what was created after the backup. A forged event can't rename what the backup has.
    created: HashMap<Uuid, String>,
    /// How a slug would name each object that was created after the backup, if the object became a home.
    home_names: HashMap<ObjectId, String>,
    /// The integration of each service and each user that was created after the backup.
    integrations: HashMap<UserId, Namespace>,
}

impl<'a> Words<'a> {
    pub fn new(backup: &'a Policy, usernames: Usernames<'a>) -> Self {
        Self {
            backup,
            usernames,
            created: HashMap::new(),
            home_names: HashMap::new(),
            integrations: HashMap::new(),
        }
    }

    /// Describes the events in their order, so that later events can name what earlier events have created.
    pub fn describe(&mut self, stored: &StoredEvent) -> String {
        match stored.decode() {
            Ok(event) => self.describe_decoded(&event),
            Err(_) => type_in_words(&stored.type_name),
        }
    }

    /// Names who has sent a command.
    pub fn actor(&self, actor: &Actor) -> String {
        match actor {
            Actor::User(user) | Actor::Service(user) => self.user(*user),
            Actor::Module(name) => format!("the module {name}"),
            Actor::System => "the system".to_owned(),
        }
    }

    fn note_integration(&mut self, event: &Event) {
        match event {
            Event::IntegrationCreated(it) => self.integrations.extend([(it.integration, it.name.clone())]),
            Event::IntegrationResourceAdded(it) => {
                let IntegrationResource::User(user) = it.resource else { return };
                let of_backup = self.backup.integration_of_service(it.integration).map(|it| &it.name);
                let name = of_backup.or(self.integrations.get(&it.integration)).cloned();
                self.integrations.extend(name.map(|name| (user, name)));
            }
            _ => {}
        }
    }

    pub fn describe_decoded(&mut self, event: &Event) -> String {
        self.note_integration(event);
        if let Event::ObjectCreated(it) = event
            && let Some(key) = &it.external_id
        {
            let name = if it.object_type.is_folder() {
                key.to_string()
            } else {
                format!("{}:{key}", it.object_type)
            };
            self.home_names.insert(it.object, name);
        }
        self.created.extend(self.name_given_by(event));
        let sentence = self.of_access(event).or_else(|| self.of_account(event));
        sentence.unwrap_or_else(|| type_in_words(event.type_name()))
    }

    fn name_given_by(&self, event: &Event) -> Option<(Uuid, String)> {
        Some(match event {
            Event::UserInvited(it) => (it.user.as_uuid(), self.new_user(it.user, &it.profile)?),
            Event::UserRegistered(it) => (it.user.as_uuid(), self.new_user(it.user, &it.profile)?),
            Event::GroupCreated(it) => (it.group.as_uuid(), self.slug(it.slug.as_str())),
            Event::RoleCreated(it) => (it.role.as_uuid(), self.slug(it.slug.as_str())),
            Event::ObjectCreated(it) => (it.object.as_uuid(), format!("the {} {}", it.object_type, it.name)),
            Event::GrantIssued(it) => {
                (it.grant.as_uuid(), self.grant_text(it.effect, &it.content, it.subject, it.scope))
            }
            _ => return None,
        })
    }

    fn of_access(&self, event: &Event) -> Option<String> {
        Some(match event {
            Event::GrantIssued(it) => {
                format!("Issued {}", self.grant_text(it.effect, &it.content, it.subject, it.scope))
            }
            Event::GrantRevoked(it) => format!("Revoked {}", self.grant(it.grant)),
            Event::GrantEnded(it) => format!("Ended {}", self.grant(it.grant)),
            Event::GrantExpired(it) => format!("Recorded the expiry of {}", self.grant(it.grant)),
            Event::GroupCreated(it) => format!("Created {}", self.group(it.group)),
            Event::GroupDeleted(it) => format!("Deleted {}", self.group(it.group)),
            Event::GroupMemberAdded(it) => {
                format!("Added {} to {}", self.user(it.user), self.group(it.group))
            }
            Event::GroupMemberRemoved(it) => {
                format!("Removed {} from {}", self.user(it.user), self.group(it.group))
            }
            Event::RoleCreated(it) => format!("Created {}", self.role(it.role)),
            Event::RoleDeleted(it) => format!("Deleted {}", self.role(it.role)),
            Event::RolePermissionsChanged(it) => {
                format!(
                    "Changed {}: removed {}, added {}",
                    self.role(it.role),
                    listed(&it.removed),
                    listed(&it.added)
                )
            }
            Event::ObjectCreated(it) => format!("Created {}", self.object(it.object)),
            Event::ObjectDeleted(it) => format!("Deleted {}", self.object(it.object)),
            Event::ObjectMoved(it) => {
                let folder = it.parent.map_or_else(|| "the top".to_owned(), |parent| self.object(parent));
                format!("Moved {} to {folder}", self.object(it.object))
            }
            Event::ObjectTransferred(it) => {
                format!("Transferred {} to {}", self.object(it.object), self.user(it.owner))
            }
            Event::ObjectInheritanceChanged(it) => {
                format!(
                    "Turned inheritance {} for {}",
                    if it.inherits { "on" } else { "off" },
                    self.object(it.object)
                )
            }
            Event::CeilingSet(it) => format!("Set the ceiling {} {}", it.slug, self.place(it.scope)),
            Event::EligibilityWithdrawn(it) => {
                let known = self.backup.eligibility(it.eligibility)?;
                format!(
                    "Withdrew the eligibility of {} for {} {}",
                    self.subject(known.subject),
                    self.role(known.role),
                    self.place(known.scope)
                )
            }
            Event::EscalationRevoked(it) => format!("Revoked the escalation {}", it.escalation),
            Event::EscalationCancelled(it) => format!("Cancelled the escalation {}", it.escalation),
            Event::EscalationDenied(it) => format!("Denied the escalation {}", it.escalation),
            Event::PermissionsRemoved(it) => {
                format!("Removed permissions of {} from the catalog", it.namespace)
            }
            Event::AccessReviewClosed(it) => {
                format!("Closed the review {}", self.backup.access_review(it.review)?.started.name)
            }
            _ => return None,
        })
    }

    fn of_account(&self, event: &Event) -> Option<String> {
        let (action, user) = match event {
            Event::UserInvited(it) => ("Invited", it.user),
            Event::UserRegistered(it) => ("Registered", it.user),
            Event::UserProfileChanged(it) => ("Changed the profile of", it.user),
            Event::UserSuspended(it) => ("Suspended", it.user),
            Event::UserReactivated(it) => ("Reactivated", it.user),
            Event::UserDeletionScheduled(it) => ("Scheduled the deletion of", it.user),
            Event::UserDeletionCancelled(it) => ("Cancelled the deletion of", it.user),
            Event::UserErased(it) => ("Erased", it.user),
            Event::CredentialPasswordChanged(it) if it.has_password => ("Changed the password of", it.user),
            Event::CredentialPasswordChanged(it) => ("Removed the password of", it.user),
            Event::CredentialTokenIssued(it) => ("Issued a token of", it.user),
            Event::CredentialTokenRevoked(it) => ("Revoked a token of", self.backup.token(it.token)?.user),
            Event::CredentialSessionEnded(it) => ("Ended a session of", it.user),
            Event::CredentialSessionsEnded(it) => ("Ended the sessions of", it.user),
            Event::FactorAdded(it) => ("Added a second factor of", it.user),
            Event::FactorRemoved(it) => ("Removed a second factor of", it.user),
            Event::IntegrationChanged(it) => ("Changed the application", it.integration),
            Event::IntegrationRemovalStarted(it) => ("Removed the application", it.integration),
            _ => return None,
        };
        Some(format!("{action} {}", self.user(user)))
    }

    fn name(&self, id: Uuid, in_backup: Option<String>) -> String {
        in_backup.or_else(|| self.created.get(&id).cloned()).unwrap_or_else(|| id.to_string())
    }

    /// Returns a slug as users write it. Unlike [`Policy::slug_for`], it knows homes from after the backup.
    fn slug(&self, stored: &str) -> String {
        let Some(SlugInHome { home, local }) = SlugInHome::parse(stored) else { return stored.to_owned() };
        match self.home_names.get(&home).filter(|_| self.backup.object(home).is_none()) {
            Some(name) => format!("{name}/{local}"),
            None => format!("{}/{local}", self.backup.container_name(&charter_policy::Caller::System, home)),
        }
    }

    fn user(&self, id: UserId) -> String {
        let integration = self.backup.integration_of_user(id).map(|it| &it.name);
        self.name(
            id.as_uuid(),
            self.backup.user(id).and_then(|user| (self.usernames)(id, user.profile?, integration)),
        )
    }

    fn new_user(&self, id: UserId, profile: &SealedProfile) -> Option<String> {
        let of_backup = || self.backup.integration_of_user(id).map(|it| &it.name);
        (self.usernames)(id, profile, self.integrations.get(&id).or_else(of_backup))
    }

    fn group(&self, id: GroupId) -> String {
        format!(
            "the group {}",
            self.name(id.as_uuid(), self.backup.group(id).map(|group| self.slug(group.slug.as_str())))
        )
    }

    fn role(&self, id: RoleId) -> String {
        format!(
            "the role {}",
            self.name(id.as_uuid(), self.backup.role(id).map(|_| self.backup.role_name(id)))
        )
    }

    fn object(&self, id: ObjectId) -> String {
        self.name(id.as_uuid(), self.backup.object(id).map(|_| self.backup.scope_name(Scope::Object(id))))
    }

    fn subject(&self, subject: Subject) -> String {
        match subject {
            Subject::User(user) => self.user(user),
            Subject::Group(group) => self.group(group),
        }
    }

    fn place(&self, scope: Scope) -> String {
        scope.object().map_or_else(|| "everywhere".to_owned(), |object| format!("on {}", self.object(object)))
    }

    fn grant(&self, id: GrantId) -> String {
        let in_backup = self.backup.grant(id).map(|grant| {
            let content = match &grant.content {
                ContentView::Role(role) => Content::Role(*role),
                ContentView::Keys(keys) => Content::Keys(keys.iter().map(|key| (*key).clone()).collect()),
            };
            self.grant_text(grant.effect, &content, grant.subject, grant.scope)
        });
        self.name(id.as_uuid(), in_backup)
    }

    fn grant_text(&self, effect: Effect, content: &Content, subject: Subject, scope: Scope) -> String {
        let what = match content {
            Content::Role(role) => self.role(*role),
            Content::Keys(keys) => keys.iter().map(|key| key.as_str()).collect::<Vec<_>>().join(", "),
        };
        format!("the {} of {what} for {} {}", effect.as_str(), self.subject(subject), self.place(scope))
    }
}

fn listed(patterns: &[Pattern]) -> String {
    match patterns {
        [] => "nothing".to_owned(),
        _ => patterns.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "),
    }
}

fn type_in_words(type_name: &str) -> String {
    type_name.replace('.', ": ").replace('_', " ")
}
