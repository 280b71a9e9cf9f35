//! Everything that a user gets by joining a group.

use crate::views::{UserNames, can_see_ceiling, can_see_grant, ceiling_origins::with_origins, grants};
use charter_api_types as dto;
use charter_events::{Eligibility, EligibilityId, GroupId, Subject};
use charter_http::views::access::{
    eligibilities::eligibilities,
    eligible_access,
    origins::{Given, Origins},
};
use charter_http_core::request_context::{AuthenticatedRequest, PAGE_ROWS_MAX};

pub(crate) async fn group_access(request: &AuthenticatedRequest, group: GroupId) -> dto::GroupAccess {
    let policy = &request.policy;
    let mut left_out = LeftOut::default();
    let lasting = policy.grants_of(Subject::Group(group)).filter(|grant| !grant.has_ended(request.now));
    let granted = left_out.shown_of(lasting, |grant| can_see_grant(request, grant));
    let naming = || policy.eligibilities_naming(group.as_uuid()).cloned();
    let can_see = |it: &Eligibility| eligible_access::can_see(request, it);
    let eligible = left_out.shown_of(naming().filter(|it| it.subject == Subject::Group(group)), can_see);
    let approves = left_out.shown_of(naming().filter(|it| it.rules.approvers == Some(group)), can_see);
    let ceilings = policy.ceilings_binding(group).chain(policy.ceilings_excepting(group));
    let ceilings = left_out.shown_of(ceilings, |terms| can_see_ceiling(request, terms));
    let directory = policy.directory_of_group(group);
    let names = UserNames::of(request, directory).await;
    let mut access = dto::GroupAccess {
        hidden: left_out.hidden,
        more: left_out.more,
        grants: grants(request, &granted).await,
        eligibilities: eligibilities(request, &eligible).await,
        approves: eligibilities(request, &approves).await,
        ceilings: with_origins(request, &ceilings).await,
        directory: directory.map(|service| names.user(service)),
    };
    add_origins(request, &mut access).await;
    access
}

async fn add_origins(request: &AuthenticatedRequest, access: &mut dto::GroupAccess) {
    let given = |eligibility: &dto::Eligibility| Given::Eligibility(EligibilityId::new(eligibility.id));
    let of_eligibilities = access.eligibilities.iter().chain(&access.approves).map(given);
    let wanted: Vec<Given> =
        access.grants.iter().map(|grant| Given::Grant(grant.id)).chain(of_eligibilities).collect();
    let origins = Origins::of(request, wanted).await;
    for grant in &mut access.grants {
        grant.origin = origins.get(Given::Grant(grant.id));
    }
    for eligibility in access.eligibilities.iter_mut().chain(&mut access.approves) {
        eligibility.origin = origins.get(given(eligibility));
    }
}

#[derive(Default)]
struct LeftOut {
    hidden: u64,
    more: u64,
}

impl LeftOut {
    /// Returns the first items that the caller may see, and counts the others.
    fn shown_of<T>(&mut self, all: impl Iterator<Item = T>, can_see: impl Fn(&T) -> bool) -> Vec<T> {
        let mut shown = Vec::new();
        for item in all {
            if !can_see(&item) {
                self.hidden += 1;
            } else if shown.len() == PAGE_ROWS_MAX {
                self.more += 1;
            } else {
                shown.push(item);
            }
        }
        shown
    }
}
