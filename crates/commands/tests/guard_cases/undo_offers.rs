//! The history offers an undo for the commands that can be undone. The server's tests also cover the offers that need
//! earlier values from the history's rows.

use crate::{
    commands::*,
    fixture::*,
    undo::{LoggedCommand, execute},
};
use charter_commands::{
    history::{EarlierState, ListedCommand, ListedEvent},
    *,
};
use charter_events::Scope;
use charter_testkit::{history::parsed, ids};

fn is_offered(w: &World, who: &str, logged: &LoggedCommand) -> bool {
    let offsets = (0..).map_while(|index| logged.first.plus(index));
    let listed = |(offset, event)| ListedEvent { offset, event, earlier: EarlierState::default() };
    let events: Vec<ListedEvent> = offsets.zip(logged.events.clone()).map(listed).collect();
    let last = events.last().map_or(logged.first, |listed| listed.offset);
    let command = ListedCommand { first: logged.first, last, events };
    !command.undo_offers(&w.policy, &caller(who), w.now).is_empty()
}

#[test]
fn offer_agrees_with_the_undo_after_each_change() {
    let mut w =
        World::with(|h| h.role("fixer", "both", ["srv.server.start"]).object("server", "o", None, None));
    let mut history =
        vec![execute(&mut w, "root", CreateGroup { slug: parsed("crew"), name: ids::shown("Crew") })];
    let group = w.policy.group_by_slug("crew").unwrap();
    let commands: Vec<Command> = vec![
        add_to_role("fixer", &["srv.server.read"]).into(),
        AddMember { group, user: user("a") }.into(),
        RemoveMember { group, user: user("a") }.into(),
        RenameGroup { group, name: ids::shown("First") }.into(),
        RenameGroup { group, name: ids::shown("Second") }.into(),
        issue_role("a", "fixer", on_server("o")).into(),
        SetCeiling {
            scope: Scope::Global,
            slug: parsed("never"),
            permissions: Some(vec![key("srv.server.read")]),
            binds: Some(vec![group]),
            excepts: Vec::new(),
        }
        .into(),
        DeleteObject { object: on_server("o").object().unwrap() }.into(),
        reset("b").into(),
        turn_into("b", charter_events::UserKind::Service).into(),
        token("b", None, None).into(),
        suspend("c").into(),
        ReactivateUser { user: user("c") }.into(),
    ];
    for command in commands {
        history.push(execute(&mut w, "root", command));
        for logged in &history {
            let is_accepted = logged.try_undo().is_ok_and(|undo| w.decide(&caller("root"), undo).is_ok());
            assert_eq!(is_offered(&w, "root", logged), is_accepted, "{:?}", logged.events);
            assert!(!is_offered(&w, "x", logged), "{:?}", logged.events);
        }
    }
}
