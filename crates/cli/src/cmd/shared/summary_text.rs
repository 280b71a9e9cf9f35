//! Says the summary of a difference in words: who gains and loses what, where, when, and through which grants.

use super::{decision_log_text::refused_requests, eligibility_layouts::rules_text, values::counted};
use charter_api_types::{
    AccessSummary, Change, CountedUsers, Eligibility, EligibilityChange, Grant, ScopeRef, SummaryApproval,
    SummaryCause, SummaryCauseKind, SummaryException, SummaryExtent, SummaryLine, SummaryLineKind,
    SummaryPlace,
};
use charter_events::{Effect, PermissionKey};
use std::collections::BTreeMap;

/// Up to this number, the items of a list are named.
const NAMED_MAX: usize = 8;
/// Exceptions and causes are long, so fewer of them are.
const DETAILS_MAX: usize = 3;
/// The most permissions below a sentence that only counts them.
const COUNTED_KEYS_MAX: usize = 40;

/// Returns the limits that were reached, the numbers, and the lines.
pub(crate) fn whole(summary: &AccessSummary) -> Vec<String> {
    with_eligibilities(summary, &[])
}

/// Like [`whole`], and says the rules of the eligibilities too.
pub(crate) fn with_eligibilities(
    summary: &AccessSummary,
    eligibilities: &[EligibilityChange],
) -> Vec<String> {
    let mut text = Vec::from_iter(summary.overruled.as_ref().map(|it| format!("Warning: {}.", it.warning)));
    if !summary.is_empty() || eligibilities.is_empty() {
        text.extend(Some(headline(summary)).filter(|headline| !headline.is_empty()));
    }
    let mut without_line: BTreeMap<_, _> = eligibilities.iter().map(|it| (it.eligibility.id, it)).collect();
    for it in &summary.lines {
        text.extend(line(it));
        let of_line = it.eligibility.and_then(|id| without_line.remove(&id.as_uuid()));
        let gained = of_line.filter(|_| it.change == Change::Gained);
        text.extend(gained.map(|it| format!("    rules: {}", rules_text(&it.eligibility.rules))));
    }
    let left_out = summary.line_count.saturating_sub(summary.lines.len() as u64);
    if left_out > 0 {
        text.push(format!("… and {} more", counted(left_out, "line")));
    } else {
        text.extend(without_line.into_values().map(eligibility_without_line));
    }
    text.extend(summary.approvals.iter().map(approval));
    let more = summary.more_approvals;
    text.extend((more > 0).then(|| format!("… and {} about approvers", counted(more, "more line"))));
    text.extend(summary.refused_requests.iter().flat_map(refused_requests));
    text
}

/// Describes an eligibility whose rules alone change, or whose subject has no user who could ask.
fn eligibility_without_line(it: &EligibilityChange) -> String {
    let name = format!("The eligibility of {} for {}", it.eligibility.subject, offered(&it.eligibility));
    match it.change {
        Change::Gained => format!("{name} has these rules: {}", rules_text(&it.eligibility.rules)),
        Change::Lost => format!("{name} ends."),
    }
}

fn offered(eligibility: &Eligibility) -> String {
    let scope = if eligibility.scope == "global" { PLATFORM_WIDE } else { &eligibility.scope };
    format!("the role {} {}", eligibility.role, on(scope))
}

fn approval(it: &SummaryApproval) -> String {
    let (sign, verb) = if it.change == Change::Gained { ('+', "may") } else { ('-', "may no longer") };
    let requests = match it.eligibilities.as_slice() {
        [] => "some requests that you may not see".to_owned(),
        all => format!(
            "requests for {}",
            listed(all.iter().map(offered), it.eligibility_count, DETAILS_MAX, ", ")
        ),
    };
    let when = if it.once_accepted { ONCE_ACCEPTED } else { "" };
    format!("{sign} {} {verb} approve {requests}{when}", users(&it.users))
}

/// Says first what is not known or not shown, and then the numbers.
pub(crate) fn headline(summary: &AccessSummary) -> String {
    let mut sentences = Vec::new();
    if !summary.exact {
        sentences.push("Not everything was compared: more users may gain or lose.".to_owned());
    } else if !summary.complete {
        sentences.push(
            "The numbers are exact, but there was too much to list: some lines are missing.".to_owned(),
        );
    }
    if summary.hidden_lines > 0 {
        let lines = counted(summary.hidden_lines, "line");
        sentences.push(format!("You may not see the objects of {lines}."));
    }
    let numbers: Vec<String> = [(summary.losing, "lose"), (summary.gaining, "gain")]
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, verb)| format!("{} {}", counted(count, "user"), conjugated(verb, count)))
        .collect();
    match (numbers.is_empty(), summary.exact) {
        (true, _) if summary.is_empty() => sentences.push("No user gains or loses access.".to_owned()),
        (true, _) => {}
        (false, true) => sentences.push(format!("{} access.", numbers.join(" and "))),
        (false, false) => sentences.push(format!("At least {} access.", numbers.join(" and "))),
    }
    sentences.join(" ")
}

fn conjugated(verb: &str, count: u64) -> String {
    if count == 1 { format!("{verb}s") } else { verb.to_owned() }
}

/// Returns a sentence, and indented below it the exceptions and the causes.
pub(crate) fn line(line: &SummaryLine) -> Vec<String> {
    let sign = if line.change == Change::Gained { '+' } else { '-' };
    let verb = match (line.kind, line.change) {
        (SummaryLineKind::Eligibility, Change::Gained) => "may ask for".to_owned(),
        (SummaryLineKind::Eligibility, Change::Lost) => "may no longer ask for".to_owned(),
        (_, Change::Gained) => conjugated("gain", line.users.count),
        (_, Change::Lost) => conjugated("lose", line.users.count),
    };
    let what = match &line.role {
        Some(role) => format!("the role {}", role.slug),
        None => permissions(&line.permissions),
    };
    let places = line.places.iter().map(|summary_place| place(summary_place, line.extent));
    let places = listed(places, line.place_count, NAMED_MAX, ", ");
    let mut sentence = format!("{sign} {} {verb} {what} {}", who(line), on(&places));
    sentence.extend(line.from.map(|time| format!(" from {time}")));
    sentence.extend(line.until.map(|time| format!(" until {time}")));
    if line.once_accepted || line.kind == SummaryLineKind::AccessOnceAccepted {
        sentence.push_str(ONCE_ACCEPTED);
    }

    let mut text = vec![sentence];
    if line.role.is_none() && line.permissions.len() > NAMED_MAX {
        let keys = line.permissions.iter().map(ToString::to_string);
        text.push(format!(
            "    namely {}",
            listed(keys, line.permissions.len() as u64, COUNTED_KEYS_MAX, ", ")
        ));
    }
    text.extend(line.invited.iter().map(|invited| format!("    also {}{ONCE_ACCEPTED}", users(invited))));
    let exception_count =
        line.places.iter().map(|place| place.exception_count - place.holds_anyway_count).sum();
    if exception_count > 0 {
        let all = line.places.iter().flat_map(|place| &place.exceptions);
        let exceptions = all.filter(|it| !it.holds_anyway).map(exception);
        text.push(format!("    except {}", listed(exceptions, exception_count, DETAILS_MAX, "; ")));
    }
    if !line.causes.is_empty() {
        let causes = line.causes.iter().map(cause);
        text.push(format!("    through {}", listed(causes, line.cause_count, DETAILS_MAX, "; ")));
    }
    text
}

const ONCE_ACCEPTED: &str = ", once they accept their invitation";
const EVERYWHERE: &str = "everywhere";
const PLATFORM_WIDE: &str = "platform-wide";

fn on(places: &str) -> String {
    if [EVERYWHERE, PLATFORM_WIDE].contains(&places) { places.to_owned() } else { format!("on {places}") }
}

/// Names the first items, and counts the others of `count`.
fn listed(items: impl Iterator<Item = String>, count: u64, named_max: usize, separator: &str) -> String {
    let named: Vec<String> = items.take(named_max).collect();
    match count.saturating_sub(named.len() as u64) {
        0 => named.join(separator),
        more => format!("{} and {more} more", named.join(separator)),
    }
}

fn who(line: &SummaryLine) -> String {
    let Some(of_group) = &line.group else { return users(&line.users) };
    let count = counted(line.users.count, "user");
    match of_group.except.count {
        0 => format!("{count} (group:{})", of_group.group.slug),
        more => {
            let except =
                listed(of_group.except.named.iter().map(ToString::to_string), more, DETAILS_MAX, ", ");
            format!("{count} (group:{} except {except})", of_group.group.slug)
        }
    }
}

fn users(users: &CountedUsers) -> String {
    if users.named.is_empty() {
        return format!("{} whom you may not see", counted(users.count, "user"));
    }
    listed(users.named.iter().map(ToString::to_string), users.count, NAMED_MAX, ", ")
}

/// Names the permissions, or counts them by namespace if there are many.
pub(crate) fn permissions(keys: &[PermissionKey]) -> String {
    if keys.len() <= NAMED_MAX {
        return keys.iter().map(PermissionKey::as_str).collect::<Vec<_>>().join(", ");
    }
    let mut counts = BTreeMap::<&str, usize>::new();
    for key in keys {
        *counts.entry(key.namespace()).or_default() += 1;
    }
    if let [name] = counts.keys().collect::<Vec<_>>().as_slice() {
        return format!("{} permissions of {name}", keys.len());
    }
    let counts: Vec<String> = counts.into_iter().map(|(name, count)| format!("{count} of {name}")).collect();
    format!("{} permissions ({})", keys.len(), counts.join(", "))
}

fn scope(scope: &ScopeRef) -> String {
    match scope {
        ScopeRef::Global => PLATFORM_WIDE.to_owned(),
        ScopeRef::Object { object } => object.to_string(),
        ScopeRef::Hidden => "an object that you may not see".to_owned(),
    }
}

fn place(place: &SummaryPlace, extent: SummaryExtent) -> String {
    let name = scope(&place.scope);
    let is_container = match &place.scope {
        ScopeRef::Object { object } => object.is_container(),
        ScopeRef::Hidden => true,
        ScopeRef::Global => false,
    };
    match contents(extent, place.object_count) {
        Some(_) if place.scope == ScopeRef::Global => EVERYWHERE.to_owned(),
        Some(contents) if is_container && extent.itself => format!("{name} and {contents} in it"),
        Some(contents) if is_container => format!("{contents} in {name}"),
        None if is_container => format!("{name} itself"),
        _ => name,
    }
}

/// Returns what an extent covers below a folder; `None` if nothing.
fn contents(extent: SummaryExtent, object_count: Option<u64>) -> Option<String> {
    let kinds = |folders: bool, objects: bool| match (folders, objects) {
        (true, true) => Some("all"),
        (true, false) => Some("the folders"),
        (false, true) => Some("all but folders"),
        (false, false) => None,
    };
    let children = kinds(extent.child_folders, extent.child_objects);
    let deeper = kinds(extent.deeper_folders, extent.deeper_objects);
    let is_all =
        extent.child_folders && extent.child_objects && extent.deeper_folders && extent.deeper_objects;
    match (children, deeper, object_count) {
        (_, _, Some(count)) if is_all && count > 0 => Some(format!("the {}", counted(count, "object"))),
        (Some(children), Some(deeper), _) if children == deeper => Some(children.to_owned()),
        (Some(children), Some(deeper), _) => Some(format!("{children} directly and {deeper} further down")),
        (Some(children), None, _) => Some(format!("{children} directly")),
        (None, Some(deeper), _) => Some(format!("{deeper} further down")),
        (None, None, _) => None,
    }
}

fn exception(exception: &SummaryException) -> String {
    let mut parts = Vec::from_iter(exception.permissions.as_deref().map(permissions));
    parts.extend(exception.users.as_ref().map(|some| format!("for {}", users(some))));
    parts.push(on(&scope(&exception.scope)));
    parts.join(" ")
}

fn cause(cause: &SummaryCause) -> String {
    let why = match (cause.kind, cause.decides_after) {
        (SummaryCauseKind::Account, true) => "the account becomes active",
        (SummaryCauseKind::Account, false) => "the account is no longer active",
        (SummaryCauseKind::Membership, true) => "joining the group",
        (SummaryCauseKind::Membership, false) => "leaving the group",
        (SummaryCauseKind::Grant, true) => "it begins",
        (SummaryCauseKind::Grant, false) => "it ends",
        (SummaryCauseKind::Role, _) => "the role changes",
        (SummaryCauseKind::Placement, true) => "now inherited",
        (SummaryCauseKind::Placement, false) => "no longer inherited",
        (SummaryCauseKind::Object, true) => "the object is new",
        (SummaryCauseKind::Object, false) => "the object is deleted",
        (SummaryCauseKind::Ceiling, true) => "no longer capped by a ceiling",
        (SummaryCauseKind::Ceiling, false) => "now capped by a ceiling",
        (SummaryCauseKind::Catalog, true) => "the permission is new",
        (SummaryCauseKind::Catalog, false) => "the permission is removed",
    };
    format!("{} ({why})", grant(&cause.grant))
}

fn grant(grant: &Grant) -> String {
    let what = match (&grant.role, grant.effect) {
        (_, Effect::Deny) => "a deny".to_owned(),
        (Some(role), Effect::Allow) => format!("the role {}", role.slug),
        (None, Effect::Allow) => "an allow".to_owned(),
    };
    format!("{what} for {} {}", grant.subject, on(&scope(&grant.scope)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limit_is_said_first_and_never_reads_as_no_user() {
        let cut = AccessSummary { exact: false, complete: false, ..AccessSummary::default() };
        assert_eq!(headline(&cut), "Not everything was compared: more users may gain or lose.");
        let some = AccessSummary { losing: 1, gaining: 271, hidden_lines: 2, ..cut };
        assert!(headline(&some).ends_with("of 2 lines. At least 1 user loses and 271 users gain access."));
        assert_eq!(headline(&AccessSummary::default()), "No user gains or loses access.");
    }
}
