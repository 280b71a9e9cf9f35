//! What the oracles need to know besides the naive model: who issued a deny or created an account, which eligibilities
//! exist, and what each object is called outside.

use crate::{fixture, random_commands::MODULE};
use charter_events::{
    Actor, Effect, Eligibility, Event, ExternalId, GrantId, GroupId, ObjectId, Timestamp, UserId,
};
use charter_testkit::model::World;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

#[derive(Default)]
pub(crate) struct Origins {
    /// The denies whose issuer was no administrator at that time.
    pub(super) ordinary_denies: BTreeSet<GrantId>,
    /// The grants and eligibilities that an administrator gave, or the application as itself.
    pub(super) given_from_above: BTreeSet<Uuid>,
    /// For each group that a service created, that service.
    pub(super) directories: BTreeMap<GroupId, UserId>,
    /// For each account that a service created, that service.
    pub(super) creating_services: BTreeMap<UserId, UserId>,
    pub(super) homes: BTreeSet<ObjectId>,
    pub(super) eligibilities: Vec<Eligibility>,
    pub(super) external_ids: BTreeMap<ObjectId, Option<ExternalId>>,
}

impl Origins {
    pub(super) fn of(world: &fixture::World) -> Self {
        let mut origins = Self::default();
        let mut model = World::default();
        for (event, actor) in world.log().iter().zip(world.actors()) {
            origins.record(&model, actor, std::slice::from_ref(event), world.now);
            model.apply(event);
        }
        origins
    }

    pub(super) fn record(&mut self, before: &World, actor: &Actor, events: &[Event], now: Timestamp) {
        let is_from_above = match actor {
            Actor::User(user) => before.is_above_ceilings(*user, now),
            Actor::Service(service) => {
                before.is_above_ceilings(*service, now) || *service == fixture::user(MODULE)
            }
            Actor::Module(_) | Actor::System => true,
        };
        for event in events {
            match (event, actor) {
                (Event::GrantIssued(e), _) if is_from_above => {
                    self.given_from_above.extend([e.grant.as_uuid()])
                }
                (Event::EligibilityGiven(e), _) => {
                    let id = e.eligibility.id.as_uuid();
                    self.given_from_above.remove(&id);
                    self.given_from_above.extend(is_from_above.then_some(id));
                }
                (Event::HomeDeclared(e), _) => self.homes.extend([e.folder]),
                (Event::GroupCreated(e), Actor::Service(service)) => {
                    self.directories.extend([(e.group, *service)])
                }
                _ => {}
            }
            match (event, actor) {
                (Event::GrantIssued(e), Actor::User(issuer) | Actor::Service(issuer))
                    if e.effect == Effect::Deny && !before.is_above_ceilings(*issuer, now) =>
                {
                    self.ordinary_denies.insert(e.grant);
                }
                (Event::UserRegistered(e), Actor::Service(service)) => {
                    self.creating_services.insert(e.user, *service);
                }
                (Event::UserInvited(e), Actor::Service(service)) => {
                    self.creating_services.insert(e.user, *service);
                }
                (Event::EligibilityGiven(e), _) => self.eligibilities.push(e.eligibility.clone()),
                (Event::EligibilityWithdrawn(e), _) => self.eligibilities.retain(|it| it.id != e.eligibility),
                (Event::ObjectCreated(e), _) => {
                    drop(self.external_ids.insert(e.object, e.external_id.clone()))
                }
                (Event::ObjectRenamed(e), _) => {
                    drop(self.external_ids.insert(e.object, e.external_id.clone()))
                }
                _ => {}
            }
        }
    }
}
