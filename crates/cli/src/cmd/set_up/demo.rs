//! `charter demo`: adds an example to a small installation through the public API, and prints questions to try. The
//! example itself is data: `examples/demo.yaml` and two catalogs. With `--company`, the server describes a large one.

use super::demo_company;
use crate::{
    app::App,
    client::{Client, route},
    cmd::{manage::catalog, shared::times::parse_end},
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::{
    GrantCreate, GroupCreate, InheritanceRequest, ObjectCreate, RoleCreate, TransferRequest, UserCreate,
};
use charter_events::{
    Affects, ChildTypes, DisplayName, Effect, ExternalId, ObjectType, PermissionKey, Slug, UserKind,
};
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use std::path::Path;

const CATALOGS: [(&str, &str); 2] = [
    ("minecraft.yaml", include_str!("../../../examples/minecraft.yaml")),
    ("factorio.yaml", include_str!("../../../examples/factorio.yaml")),
];
/// An installation with more users is probably in real use, and the example would stay in its log for good.
const OTHER_USERS_MAX: usize = 20;
const DEMO: &str = include_str!("../../../examples/demo.yaml");

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Create a made-up company instead: 300 people, 25 groups and 2,000 objects
    #[arg(long)]
    company: bool,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Demo {
    users: Vec<User>,
    groups: Vec<Group>,
    roles: Vec<RoleCreate>,
    objects: Vec<Object>,
    grants: Vec<Grant>,
    questions: Vec<Question>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct User {
    username: Slug,
    display_name: DisplayName,
    #[serde(default)]
    kind: Option<UserKind>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Group {
    slug: Slug,
    name: DisplayName,
    members: Vec<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Object {
    #[serde(rename = "type")]
    object_type: ObjectType,
    id: ExternalId,
    name: DisplayName,
    #[serde(default, rename = "in")]
    parent: Option<String>,
    #[serde(default)]
    inheritance_off: bool,
    #[serde(default)]
    owner: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Grant {
    to: String,
    #[serde(default)]
    role: Option<String>,
    #[serde(default)]
    keys: Option<Vec<PermissionKey>>,
    #[serde(default)]
    effect: Option<Effect>,
    #[serde(default)]
    on: Option<String>,
    #[serde(default)]
    affects: Option<Affects>,
    #[serde(default)]
    child_types: Option<ChildTypes>,
    #[serde(default)]
    lasts: Option<String>,
}

/// A question to try, and the exit code of its command.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Question {
    ask: String,
    args: Vec<String>,
    exit: u8,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let client = app.client()?;
    if args.company {
        refuse_unless_empty(&client).await?;
        demo_company::create(app, &client).await?;
        print_questions(app, &company_questions())?;
        return Ok(Exit::Done);
    }
    let demo: Demo = charter_yaml::read(DEMO, charter_yaml::no_member)
        .map_err(|error| Failure::error(format!("the example can't be read: {error}")))?;
    refuse_unless_room(&client, &demo).await?;
    for (name, text) in CATALOGS {
        catalog::apply(&client, &catalog::parse(Path::new(name), text)?).await?;
    }
    app.out.note("Created 2 catalogs: minecraft and factorio.");
    create_users_and_groups(app, &client, demo.users, demo.groups).await?;
    for role in &demo.roles {
        client.post("/roles", role).await?;
    }
    app.out.note(&format!("Created {} roles.", demo.roles.len()));
    create_objects(app, &client, demo.objects).await?;
    let count = demo.grants.len();
    for grant in demo.grants {
        client.post("/grants", &grant.request()?).await?;
    }
    app.out.note(&format!("Created {count} grants. Some deny permissions, and one ends in three days. Try:"));
    print_questions(app, &demo.questions)?;
    Ok(Exit::Done)
}

fn company_questions() -> [Question; 3] {
    let question = |ask: &str, command: &str, exit| Question {
        ask: ask.to_owned(),
        args: command.split(' ').map(str::to_owned).collect(),
        exit,
    };
    [
        question(
            "Who can stop a lobby in Europe?",
            "who minecraft.server.stop server:eu-production-lobbies-1",
            0,
        ),
        question(
            "Why can't a contractor read its console?",
            "why carl.jensen minecraft.console.read server:eu-production-lobbies-1",
            3,
        ),
        question("What may a moderator do?", "what ana.souza --all", 0),
    ]
}

async fn refuse_unless_empty(client: &Client) -> Outcome<()> {
    let has_content = !client.list("/groups", &[], 1).await?.rows.is_empty()
        || !client.list("/objects", &[], 1).await?.rows.is_empty()
        || has_namespace(client, "minecraft").await?;
    if has_content { Err(not_empty("the example needs a new one")) } else { Ok(()) }
}

/// The small example fits beside what a reader has tried so far, as long as it takes over nothing.
async fn refuse_unless_room(client: &Client, demo: &Demo) -> Outcome<()> {
    if client.list("/users", &[], OTHER_USERS_MAX + 1).await?.rows.len() > OTHER_USERS_MAX {
        return Err(not_empty(&format!("has more than {OTHER_USERS_MAX} users")));
    }
    for namespace in ["minecraft", "factorio"] {
        if has_namespace(client, namespace).await? {
            return Err(not_empty(&format!("already has the example's catalog `{namespace}`")));
        }
    }
    let users = demo.users.iter().map(|user| vec!["users", user.username.as_str()]);
    let groups = demo.groups.iter().map(|group| vec!["groups", group.slug.as_str()]);
    let roles = demo.roles.iter().map(|role| vec!["roles", role.slug.local.as_str()]);
    let objects =
        demo.objects.iter().map(|object| vec!["objects", object.object_type.as_str(), object.id.as_str()]);
    for path in users.chain(groups).chain(roles).chain(objects) {
        match client.get(&route(&path)?, &[]).await {
            Err(failure) if failure.status == Some(404) => {}
            Err(failure) => return Err(failure),
            Ok(_) => return Err(not_empty(&format!("already has the example's `{}`", path.join("/")))),
        }
    }
    Ok(())
}

async fn has_namespace(client: &Client, namespace: &str) -> Outcome<bool> {
    match client.list("/permissions", &[("namespace", namespace.to_owned())], 1).await {
        // A server may report that there is no such namespace.
        Err(failure) if failure.status == Some(404) => Ok(false),
        found => Ok(!found?.rows.is_empty()),
    }
}

fn not_empty(reason: &str) -> Failure {
    Failure::new(Exit::Conflict, format!("this installation is not empty, and {reason}"))
        .hint("start a new one with `charter serve --data NEW_FOLDER --listen 127.0.0.1:7401`")
}

async fn create_users_and_groups(
    app: &App,
    client: &Client,
    users: Vec<User>,
    groups: Vec<Group>,
) -> Outcome<()> {
    let user_count = users.len();
    let group_count = groups.len();
    for User { username, display_name, kind } in users {
        let body = UserCreate {
            username,
            kind,
            display_name: Some(display_name),
            email: None,
            login_name: None,
            external_id: None,
            password: None,
            groups: Vec::new(),
            same_access_as: None,
            leave_out: Vec::new(),
        };
        client.post("/users", &body).await?;
    }
    for Group { slug, name, members } in groups {
        let mut group = GroupCreate::new(slug.clone().into());
        group.name = Some(name);
        client.post("/groups", &group).await?;
        for member in members {
            client.send(Method::PUT, &route(&["groups", slug.as_str(), "members", &member])?).await?;
        }
    }
    app.out.note(&format!("Created {user_count} users without a password, in {group_count} groups."));
    Ok(())
}

async fn create_objects(app: &App, client: &Client, objects: Vec<Object>) -> Outcome<()> {
    let count = objects.len();
    for Object { object_type, id, name, parent, inheritance_off, owner } in objects {
        let at = route(&["objects", object_type.as_str(), id.as_str()])?;
        let mut object = ObjectCreate::new(object_type);
        object.name = Some(name);
        object.external_id = Some(id);
        object.parent = parent;
        client.post("/objects", &object).await?;
        if inheritance_off {
            client.post(&format!("{at}/inheritance"), &InheritanceRequest { inherits: false }).await?;
        }
        if let Some(owner) = owner {
            client.post(&format!("{at}/transfer"), &TransferRequest { owner }).await?;
        }
    }
    app.out.note(&format!("Created {count} folders, servers, worlds and factories."));
    Ok(())
}

impl Grant {
    fn request(self) -> Outcome<GrantCreate> {
        Ok(GrantCreate {
            subject: self.to,
            role: self.role,
            permissions: self.keys,
            scope: self.on.unwrap_or_else(|| "global".to_owned()),
            effect: self.effect,
            not_before: None,
            expires_at: self.lasts.as_deref().map(parse_end).transpose().map_err(Failure::error)?,
            affects: self.affects,
            child_types: self.child_types,
        })
    }
}

fn print_questions(app: &App, questions: &[Question]) -> Outcome<()> {
    let command = |q: &Question| format!("charter {}", q.args.join(" "));
    let rows: Vec<Value> = questions
        .iter()
        .map(|q| json!({"question": q.ask, "command": command(q), "exit_code": q.exit}))
        .collect();
    app.out.value(&rows.into(), || {
        let lines = questions.iter().map(|q| format!("# {}\n{}\n", q.ask, command(q)));
        lines.collect::<Vec<_>>().join("\n")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn demo_names_only_what_it_creates() {
        let demo: Demo = charter_yaml::read(DEMO, charter_yaml::no_member).unwrap();
        let users: Vec<&str> = demo.users.iter().map(|u| u.username.as_str()).collect();
        let groups: Vec<&str> = demo.groups.iter().map(|g| g.slug.as_str()).collect();
        let objects: Vec<String> =
            demo.objects.iter().map(|o| format!("{}:{}", o.object_type, o.id.as_str())).collect();
        assert!(demo.groups.iter().flat_map(|g| &g.members).all(|m| users.contains(&m.as_str())));
        for grant in &demo.grants {
            let (kind, name) = grant.to.split_once(':').unwrap();
            assert!(if kind == "user" { &users } else { &groups }.contains(&name), "{name}");
            assert!(grant.on.as_ref().is_none_or(|on| objects.contains(on)), "{:?}", grant.on);
        }
        for (at, object) in demo.objects.iter().enumerate() {
            assert!(object.parent.as_ref().is_none_or(|p| objects[..at].contains(p)), "{:?}", object.parent);
        }
        assert_eq!(demo.questions.len(), 5);
        assert!(users.len() >= 12 && demo.grants.iter().any(|g| g.lasts.is_some()));
    }
}
