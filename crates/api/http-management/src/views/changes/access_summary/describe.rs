//! Adds the names of users, and the grants of the causes, to a page of a summary.

use super::{
    approvals::Approvers,
    select::{Selected, deciding},
};
use crate::views::{UserNames, as_user, grant};
use charter_api_types as dto;
use charter_events::UserId;
use charter_http::views::{BeforeAndAfter, access::overruled};
use charter_policy::{Cause, CauseKind};

pub(super) async fn with_names(
    sides: &BeforeAndAfter,
    selected: Selected,
    hides_others: bool,
) -> dto::AccessSummary {
    let Selected { mut summary, causes, overruled_denies, approvals } = selected;
    summary.overruled = overruled::describe(&sides.before, &overruled_denies, hides_others).await;
    let subject_of = |cause: &Cause| as_user(deciding(sides, cause).policy.grant(cause.grant)?.subject);
    let mut users: Vec<UserId> = causes.iter().flatten().filter_map(subject_of).collect();
    users.extend(summary.lines.iter_mut().flat_map(users_of).map(|user| user.id));
    users.extend(approvals.iter().flat_map(Approvers::named));
    let names = UserNames::of(&sides.before, users).await;
    for approvers in &approvals {
        summary.approvals.push(approvers.with_names(sides, &names).await);
    }
    for (line, causes) in summary.lines.iter_mut().zip(causes) {
        users_of(line).for_each(|user| *user = names.user(user.id));
        line.causes = causes.iter().filter_map(|cause| described(sides, cause, &names)).collect();
    }
    summary
}

fn users_of(line: &mut dto::SummaryLine) -> impl Iterator<Item = &mut dto::UserRef> {
    let of_group = line.group.iter_mut().map(|group| &mut group.except);
    let exceptions = line.places.iter_mut().flat_map(|place| &mut place.exceptions);
    let of_exceptions = exceptions.filter_map(|exception| exception.users.as_mut());
    let of_line = std::iter::once(&mut line.users).chain(&mut line.invited);
    of_line.chain(of_group).chain(of_exceptions).flat_map(|users| &mut users.named)
}

fn described(sides: &BeforeAndAfter, cause: &Cause, names: &UserNames) -> Option<dto::SummaryCause> {
    let side = deciding(sides, cause);
    Some(dto::SummaryCause {
        kind: match cause.kind {
            CauseKind::Account => dto::SummaryCauseKind::Account,
            CauseKind::Membership => dto::SummaryCauseKind::Membership,
            CauseKind::Grant => dto::SummaryCauseKind::Grant,
            CauseKind::Role => dto::SummaryCauseKind::Role,
            CauseKind::Placement => dto::SummaryCauseKind::Placement,
            CauseKind::Object => dto::SummaryCauseKind::Object,
            CauseKind::Ceiling => dto::SummaryCauseKind::Ceiling,
            CauseKind::Catalog => dto::SummaryCauseKind::Catalog,
        },
        decides_after: cause.decides_after,
        grant: grant(side, &side.policy.grant(cause.grant)?, names),
    })
}
