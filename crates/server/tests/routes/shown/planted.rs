//! Faults that the search must find. Each spoils an answer as a real fault did, or could.

use super::Shown;
use serde_json::{Value, json};

pub(super) fn spoil(shown: Shown, answer: &mut Value) {
    match shown {
        // A preview forgets invited users.
        Shown::Preview => {
            items(answer, "/summary/lines").retain(|line| line["kind"] != "access_once_accepted")
        }
        // The history takes a suspension for an offboarding.
        Shown::Sentence => *answer = answer.as_str().unwrap().replace(" suspended ", " offboarded ").into(),
        // An object's page omits a grant from above.
        Shown::ObjectView => drop(items(answer, "/inherited").pop()),
        // A deny reads like the lack of a grant.
        Shown::UserView => {
            for entry in items(answer, "/permissions").iter_mut().filter(|it| it["state"] == "denied") {
                entry["state"] = json!("not_set");
            }
        }
        // A group's page does not say that its members approve.
        Shown::GroupView => items(answer, "/gives/approves").clear(),
        // An explanation credits the first administrator for every grant.
        Shown::Explanation => {
            for grant in items(answer, "/grants") {
                grant["origin"]["by"]["user"]["username"] = json!("ada");
            }
        }
        // A period names the first event of a command.
        Shown::Period => {
            for period in items(answer, "/items") {
                if let Some(command) = period.pointer_mut("/began/command") {
                    command["offset"] = command["first_offset"].clone();
                }
            }
        }
        // The feed calls a change of a profile the cause of a suspension's losses.
        Shown::Feed => {
            for change in
                items(answer, "/changes").iter_mut().filter(|it| it["cause"]["event"] == "user.suspended")
            {
                change["cause"]["event"] = json!("user.profile_changed");
            }
        }
    }
}

/// An answer without the list gets an empty list that is no part of it.
fn items<'a>(answer: &'a mut Value, pointer: &str) -> &'a mut Vec<Value> {
    answer.pointer_mut(pointer).and_then(Value::as_array_mut).unwrap_or_else(|| Box::leak(Box::default()))
}
