//! Warnings about what a change leaves as it was, although the caller would expect the change to cover it.

use charter_commands::goals::{ItemResult, LeftBehind};
use charter_events::{Event, ObjectId};
use charter_policy::Policy;

/// Returns the warnings about the items of a request.
pub fn of_items(results: &[ItemResult]) -> Vec<String> {
    let mut warnings = Vec::new();
    for (index, result) in results.iter().enumerate() {
        let place = if results.len() > 1 { format!("changes[{index}]: ") } else { String::new() };
        let mut sentences = of_leaver(result.left_behind);
        if result.stays_inactive {
            sentences.push(
                "the user is not active, because another caller has suspended or deleted them: ask an administrator"
                    .to_owned(),
            );
        }
        warnings.extend(sentences.into_iter().map(|sentence| format!("{place}{sentence}")));
    }
    warnings
}

fn of_leaver(left: LeftBehind) -> Vec<String> {
    let mut sentences = Vec::new();
    if left.objects > 0 {
        sentences.push(format!(
            "the user keeps {}, which you or the heir can't reach because inheritance is off or a ceiling applies: the \
             user or an administrator can transfer them",
            counted(left.objects, "object", "objects")
        ));
    }
    let kinds = [
        (left.grants, "grant", "grants"),
        (left.groups, "group", "groups"),
        (left.eligibilities, "eligibility", "eligibilities"),
    ];
    for (count, singular, plural) in kinds.into_iter().filter(|(count, ..)| *count > 0) {
        let what = counted(count, singular, plural);
        sentences
            .push(format!("the user keeps {what} in the home, which you may not end: ask an administrator"));
    }
    sentences
}

/// Returns a warning for each transferred home in which the earlier owner keeps objects out of their successor's reach.
pub fn of_transfers(before: &Policy, after: &Policy, events: &[Event]) -> Vec<String> {
    let transferred = events.iter().filter_map(|event| match event {
        Event::ObjectTransferred(e) => Some(e.object),
        _ => None,
    });
    transferred.filter_map(|home| of_transfer(before, after, home)).collect()
}

pub(crate) fn of_transfer(before: &Policy, after: &Policy, home: ObjectId) -> Option<String> {
    let predecessor = before.object(home).filter(|_| before.is_home(home))?.owner?;
    if after.object(home)?.owner == Some(predecessor) {
        return None;
    }
    let is_out_of_reach =
        |object: &ObjectId| after.is_below(*object, home) && !after.inherits_from(*object, home);
    let count = after.owned_objects(predecessor).filter(is_out_of_reach).count();
    (count > 0).then(|| {
        format!(
            "the earlier owner keeps {} in this home, which the new owner can't reach because inheritance is off. To \
             hand those over too, the earlier owner removes themselves from the home, with the new owner as the heir",
            counted(count, "object", "objects")
        )
    })
}

fn counted(count: usize, singular: &str, plural: &str) -> String {
    format!("{count} {}", if count == 1 { singular } else { plural })
}
