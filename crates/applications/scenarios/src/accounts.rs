//! Users. They are created first and get their final status last, so that grants and ownership can refer to accounts of
//! any status.

use crate::{error::Problem, event_writer::EventWriter, file::Scenario, references::Status};
use charter_events::{
    EndedBy, Event, GrantEnded, GroupMemberRemoved, NameTag, Sealed, SealedProfile, Subject, Timestamp,
    UserDeletionScheduled, UserErased, UserId, UserInvited, UserKind, UserRegistered, UserSuspended,
};

impl EventWriter {
    pub(crate) fn users(&mut self, scenario: &Scenario) -> Result<(), Problem> {
        for (index, entry) in scenario.users.iter().enumerate() {
            let user = self.id(entry.name.to_string()).into();
            if self.names.users.insert(entry.name.clone(), user).is_some() {
                return Err(Problem::item("users", index, format!("user `{}` is listed twice", entry.name)));
            }
            let kind = UserKind::Person;
            let profile = profile(user);
            match entry.status {
                Status::Invited => self.push(UserInvited { user, kind, profile }),
                _ => self.push(UserRegistered { user, kind, profile }),
            }
        }
        Ok(())
    }

    /// Sets the final status of every user.
    pub(crate) fn set_statuses(&mut self, scenario: &Scenario) {
        for entry in &*scenario.users {
            let Some(user) = self.names.user(entry.name.as_str()) else { continue };
            match entry.status {
                Status::Active | Status::Invited => {}
                Status::Suspended => self.push(UserSuspended { user }),
                Status::AwaitingDeletion => {
                    self.push(UserDeletionScheduled { user, erase_at: Timestamp::MAX })
                }
                Status::Erased => self.erase(user),
            }
        }
    }

    /// Erases a user and ends their grants and memberships.
    fn erase(&mut self, user: UserId) {
        self.push(UserDeletionScheduled { user, erase_at: Timestamp::MIN });
        let ends: Vec<Event> = self
            .events
            .iter()
            .filter_map(|event| match event {
                Event::GrantIssued(grant) if grant.subject == Subject::User(user) => {
                    Some(GrantEnded { grant: grant.grant, by: EndedBy::User(user) }.into())
                }
                Event::GroupMemberAdded(member) if member.user == user => {
                    Some(GroupMemberRemoved { group: member.group, user }.into())
                }
                _ => None,
            })
            .collect();
        self.events.extend(ends);
        self.push(UserErased { user });
    }
}

/// Returns an empty profile, because reports only contain the names of the scenario. The tag is the id, which is
/// unique.
fn profile(user: UserId) -> SealedProfile {
    let mut tag = [0; 32];
    for (to, from) in tag.iter_mut().zip(user.as_uuid().as_bytes()) {
        *to = *from;
    }
    SealedProfile {
        sealed: Sealed::new(&[]),
        username: NameTag::new(tag),
        login_name: None,
        external_id: None,
        identity: None,
    }
}
