//! A batch can't avoid a guard, and either all of its commands are accepted or none.

use crate::{fixture::*, undo::execute};
use charter_commands::*;
use charter_events::Event;
use charter_testkit::{history::parsed, ids, to_group, to_user};

fn join(group: &str, user: &str) -> Command {
    AddMember { group: ids::group(group), user: ids::user(user) }.into()
}

fn leave(group: &str, user: &str) -> Command {
    RemoveMember { group: ids::group(group), user: ids::user(user) }.into()
}

fn batch(commands: impl IntoIterator<Item = Command>) -> CommandBatch {
    CommandBatch::of(commands)
}

/// Creates a world in which `a` manages group members. The group `strong` has permissions that `a` lacks; `weak` has
/// none.
fn with_group_manager() -> World {
    World::with(|h| {
        let h = h.group("strong", []).group("weak", []);
        let h = h.grant("strong:", to_group("strong").role("administrator"));
        h.grant("manage:a", to_user("a").keys(["core.group.manage", "core.group.edit"]))
    })
}

#[test]
fn refused_command_rejects_the_whole_batch() {
    let mut w = with_group_manager();
    let commands = [join("weak", "c"), join("strong", "c"), join("weak", "d")];
    w.refused("a", batch(commands.clone()), Code::NotHeld);
    w.ok("root", batch(commands));
    assert!(w.policy.is_member(ids::group("strong"), ids::user("c")));
}

#[test]
fn batch_commands_are_checked_against_earlier_ones() {
    let mut w = with_group_manager();
    w.given(|h| h.grant("weak:", to_group("weak").keys(["core.group.read"])));
    // `a` does not hold the permissions of `weak`, and so can't add members, not even themselves.
    w.refused("a", batch([join("weak", "a"), join("weak", "c")]), Code::NotHeld);
    // An administrator who leaves the group is no administrator for the next command.
    w.given(|h| h.user("e").event(password("e")));
    w.ok("root", join("strong", "e"));
    let leaves_first = batch([leave("strong", "e"), join("strong", "c")]);
    w.refused("e", leaves_first, Code::Forbidden);
}

#[test]
fn batch_cannot_remove_the_last_administrator() {
    let mut w = World::new();
    let suspend = |name: &str| Command::from(SuspendUser { user: ids::user(name) });
    w.refused("root", batch([suspend("c"), suspend("root")]), Code::LastAdministrator);
    w.ok("root", batch([suspend("c"), suspend("d")]));
}

#[test]
fn batch_can_add_members_to_the_group_it_creates() {
    let mut w = World::new();
    let make = CreateGroup { slug: parsed("new"), name: ids::shown("New") };
    let create = CommandBatch::create_group(make, Some("g-1".parse().unwrap()), &[ids::user("c")]);
    let result = w.ok("root", create);
    let group = w.policy.group_by_slug("new").unwrap();
    assert_eq!(result.created, Some(group.as_uuid()));
    assert!(w.policy.is_member(group, ids::user("c")));
    assert_eq!(w.policy.group(group).unwrap().external_id.unwrap().as_str(), "g-1");
    // Without a created group, the step refers to nothing.
    w.refused(
        "root",
        CommandBatch { subcommands: vec![Subcommand::JoinCreatedGroup(ids::user("c"))] },
        Code::NotFound,
    );
}

#[test]
fn invalid_batch_is_refused() {
    let mut w = World::new();
    w.refused("root", batch([]), Code::Empty);
    w.refused("root", batch([batch([join("x", "c")]).into()]), Code::InvalidState);
    let many = vec![Command::from(SuspendUser { user: ids::user("c") }); BATCH_COMMANDS_MAX + 1];
    w.refused("root", batch(many), Code::LimitExceeded);
    let h = execute(&mut w, "root", SuspendUser { user: ids::user("c") });
    w.refused("root", batch([h.undo().into()]), Code::InvalidState);
}

#[test]
fn grants_of_a_group_do_not_limit_the_batch_of_an_administrator() {
    let mut w = World::with(|h| {
        let h = h.group("crowd", []);
        (0..200).fold(h, |h, number| {
            let name = format!("o{number}");
            h.folder(&name, None).grant(
                &format!("g{number}"),
                to_group("crowd").keys(["core.folder.read"]).on("folder", &name),
            )
        })
    });
    let join = |_: usize| join("crowd", "c");
    w.ok("root", batch((0..501).map(join)));
}

#[test]
fn batch_is_undone_as_a_whole() {
    let mut w = with_group_manager();
    let rename = RenameGroup { group: ids::group("weak"), name: ids::shown("Other") };
    let id = SetGroupExternalId { group: ids::group("weak"), external_id: Some("g-1".parse().unwrap()) };
    let h = execute(&mut w, "root", batch([rename.into(), id.into(), join("weak", "c")]));
    assert_eq!(h.events.len(), 3);
    w.ok("root", h.undo());
    let group = w.policy.group(ids::group("weak")).unwrap();
    assert_eq!((group.external_id, group.member_count), (None, 0));
    assert_ne!(group.name.as_str(), "Other");
}

#[test]
fn group_external_id_requires_edit_permission() {
    let mut w = with_group_manager();
    let set = |text: Option<&str>| SetGroupExternalId {
        group: ids::group("weak"),
        external_id: text.map(|text| text.parse().unwrap()),
    };
    w.refused("b", set(Some("g")), Code::Forbidden);
    assert!(matches!(w.ok("a", set(Some("g"))).events[0], Event::GroupExternalIdChanged(_)));
    assert!(w.ok("a", set(Some("g"))).events.is_empty());
    w.ok("a", set(None));
    assert_eq!(w.policy.group(ids::group("weak")).unwrap().external_id, None);
}
