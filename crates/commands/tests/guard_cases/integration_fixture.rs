//! An installation with the integration `docs` in the folder `docs`. It acts for the group `staff`, with `a` and `b`,
//! and has the users `alice` and `bob`, the group `team` and the role `editor`.
#![expect(clippy::unwrap_used, reason = "a mistake in a case's own data should stop it at once")]

use crate::{
    commands::{issue, new_role},
    fixture::{World, caller, key, user},
};
use charter_commands::*;
use charter_events::{
    Content, GroupId, ObjectId, ObjectTypeDefinition, PermissionDefinition, RoleId, RoleScope, Scope,
    UserKind,
};
use charter_policy::Caller;
use charter_testkit::{history::parsed, ids};

pub(crate) const READ: &str = "docs.doc.read";
pub(crate) const EDIT: &str = "docs.doc.edit";

/// Returns the catalog of a namespace with one type.
pub(crate) fn catalog(namespace: &str, object_type: &str, actions: &[&str]) -> ApplyCatalog {
    let action = |action: &str| key(&format!("{namespace}.{object_type}.{action}"));
    let permission = |name: &&str| PermissionDefinition {
        key: action(name),
        description: ids::shown(name),
        object_types: vec![parsed(object_type)],
    };
    let definition = ObjectTypeDefinition {
        name: parsed(object_type),
        read: action("read"),
        create: action("create"),
        manage: action("manage"),
        aliases: Vec::new(),
    };
    let permissions = ["create", "manage", "read"].iter().chain(actions).map(permission).collect();
    ApplyCatalog {
        namespace: parsed(namespace),
        permissions,
        object_types: vec![definition],
        container_types: Vec::new(),
    }
}

/// Its service is the user of the same name, and its type has that name without the `s`.
pub(crate) fn new_integration(name: &str, folder: &str) -> CreateIntegration {
    CreateIntegration {
        catalog: catalog(name, name.trim_end_matches('s'), &["edit"]),
        folder: parsed(folder),
        service: user(name),
        profile: ids::profile(name),
        token: ids::token(name),
        acts_for: Vec::new(),
        quota: DEFAULT_QUOTA,
    }
}

pub(crate) fn register(name: &str) -> RegisterUser {
    RegisterUser {
        user: user(name),
        kind: UserKind::Person,
        profile: ids::profile(name),
        has_password: false,
        has_address: false,
    }
}

/// Returns a user for whom `docs` acts.
pub(crate) fn through_docs(who: &str) -> Caller {
    caller("docs").acting_for(user(who)).unwrap()
}

pub(crate) fn new_object(object_type: &str, key: &str, parent: ObjectId) -> CreateObject {
    CreateObject {
        object_type: parsed(object_type),
        external_id: Some(parsed(key)),
        name: ids::shown(key),
        parent: Some(parent),
    }
}

pub(crate) struct Docs {
    pub(crate) folder: ObjectId,
    pub(crate) team: GroupId,
    pub(crate) editor: RoleId,
    /// A document of `alice`.
    pub(crate) doc: ObjectId,
}

impl Docs {
    pub(crate) fn new() -> (World, Self) {
        let mut w = World::with(|h| h.group("staff", ["a", "b"]).folder("other", None));
        w.ok(
            "root",
            CreateIntegration { acts_for: vec![ids::group("staff")], ..new_integration("docs", "docs") },
        );
        let folder = w.policy.integration("docs").unwrap().folder;
        w.ok("docs", register("alice"));
        w.ok("docs", register("bob"));
        let team = w.ok("docs", CreateGroup { slug: parsed("team"), name: ids::shown("Team") });
        let editor = w.ok("docs", new_role("editor", RoleScope::Object, &[READ, EDIT, "core.grant.manage"]));
        w.ok("docs", issue("alice", &["docs.doc.create"], Scope::Object(folder)));
        let doc = w.ok_as(&through_docs("alice"), new_object("doc", "plan", folder));
        let docs = Self {
            folder,
            team: GroupId::new(team.created.unwrap()),
            editor: RoleId::new(editor.created.unwrap()),
            doc: ObjectId::new(doc.created.unwrap()),
        };
        (w, docs)
    }

    /// Grants the role `editor` on the document.
    pub(crate) fn make_editor(&self, who: &str) -> IssueGrant {
        IssueGrant { content: Content::Role(self.editor), ..issue(who, &[], Scope::Object(self.doc)) }
    }
}
