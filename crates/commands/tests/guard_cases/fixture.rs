//! A small installation for the guard cases: the core catalog and built-in roles, a module with servers, the
//! administrator `root`, and several users without permissions.
#![expect(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a mistake in a case's own data should stop it at once"
)]

use charter_commands::{Code, Command, CommandEvents, Context, Ids, Limits, Refusal, core_catalog, decide};
use charter_events::{
    Actor, CredentialPasswordChanged, Event, EventMeta, FormatChanged, InstallationCreated, Namespace,
    ObjectId, ObjectTypesRegistered, Offset, Pattern, PermissionKey, PermissionsRegistered, RoleCreated,
    Scope, Timestamp, TokenId, UserId,
};
use charter_policy::{Caller, Policy};
use charter_testkit::{History, SequentialIds, at, history::parsed, ids, to_user};
use uuid::Uuid;

/// The initial time, unless a case sets another.
pub(crate) const NOW: &str = "2026-03-01T12:00:00Z";
/// One hour after [`NOW`].
pub(crate) const SOON: &str = "2026-03-01T13:00:00Z";
/// One day after [`NOW`].
pub(crate) const TOMORROW: &str = "2026-03-02T12:00:00Z";

/// The permission keys that the module registers for its servers.
pub(crate) const SERVER_KEYS: &[&str] =
    &["srv.server.create", "srv.server.delete", "srv.server.manage", "srv.server.read", "srv.server.start"];

#[cfg(feature = "mutants")]
thread_local! {
    /// The guards that are disabled for all decisions of this thread.
    pub(crate) static DISABLED_GUARDS: std::cell::Cell<charter_commands::Guards> =
        const { std::cell::Cell::new(charter_commands::Guards::NONE) };
}

struct IdCounter(SequentialIds);

impl Ids for IdCounter {
    fn next(&mut self) -> Uuid {
        self.0.next()
    }
}

pub(crate) struct World {
    pub(crate) policy: Policy,
    pub(crate) now: Timestamp,
    pub(crate) limits: Limits,
    pub(crate) if_match: Option<Offset>,
    pub(crate) has_fresh_proof: bool,
    pub(crate) has_recent_sign_in: bool,
    ids: IdCounter,
    /// The events since the beginning, with their actors in `actors`. If the policy is reset to an earlier version, the
    /// log continues from there.
    log: Vec<Event>,
    actors: Vec<Actor>,
}

/// The container type of the searches.
pub(crate) const RACK: &str = "rack";

/// A rack has the keys of a server, because each further key makes the oracles slower.
pub(crate) fn with_rack_type(history: History) -> History {
    let mut rack = charter_testkit::history::type_definition("srv", "server");
    rack.name = parsed(RACK);
    history.event(charter_events::ContainerTypesRegistered { namespace: parsed("srv"), types: vec![rack] })
}

/// Returns the first events of an installation. The ids of the roles derive from their slugs.
fn installation() -> History {
    let mut history =
        History::empty().event(InstallationCreated { name: ids::shown("Test") }).event(FormatChanged {});
    let core = Namespace::core();
    let revision = Some(core_catalog::REVISION);
    let types = vec![core_catalog::folder_type().unwrap()];
    history = history.event(ObjectTypesRegistered { namespace: core.clone(), types });
    let permissions = core_catalog::permissions().unwrap();
    history = history.event(PermissionsRegistered { namespace: core, revision, permissions });
    for role in core_catalog::seeded_roles().unwrap() {
        history = history.event(RoleCreated {
            role: ids::role(role.slug),
            slug: parsed(role.slug),
            name: ids::shown(role.name),
            scope: role.scope,
            permissions: role.permissions,
            seeded: Some(role.seeded),
        });
    }
    history
}

impl World {
    /// Creates an installation without users.
    pub(crate) fn empty() -> Self {
        Self::from_history(installation())
    }

    /// Creates the installation with its servers, the administrator `root`, and the users `a` to `d` and `x`.
    pub(crate) fn new() -> Self {
        let mut history = installation().object_type("srv", "server").keys(SERVER_KEYS, &["server"]);
        for name in ["root", "a", "b", "c", "d", "x"] {
            history = history.user(name);
        }
        Self::from_history(history.administrator("root").event(password("root")))
    }

    /// Creates the default installation and applies further events.
    pub(crate) fn with(more: impl FnOnce(History) -> History) -> Self {
        let mut world = Self::new();
        world.given(more);
        world
    }

    fn from_history(history: History) -> Self {
        let mut world = Self {
            policy: Policy::new(),
            now: at(NOW),
            limits: Limits::default(),
            if_match: None,
            has_fresh_proof: true,
            has_recent_sign_in: true,
            ids: IdCounter(SequentialIds::new()),
            log: Vec::new(),
            actors: Vec::new(),
        };
        world.given(|_| history);
        world
    }

    /// Applies events without checking any guard.
    pub(crate) fn given(&mut self, more: impl FnOnce(History) -> History) {
        for (_, event) in more(History::empty()).into_events() {
            self.apply(&event);
        }
    }

    /// Returns all events since the beginning.
    pub(crate) fn log(&self) -> &[Event] {
        &self.log
    }

    /// Returns the actor of each event.
    pub(crate) fn actors(&self) -> &[Actor] {
        &self.actors
    }

    /// Creates the world that results from these events. Returns `None` if they contradict each other.
    pub(crate) fn of(events: &[Event], actors: &[Actor]) -> Option<Self> {
        let mut world = Self::from_history(History::empty());
        let mut log = events.iter().zip(actors);
        log.all(|(event, actor)| world.try_apply(event, actor).is_ok()).then_some(world)
    }

    pub(crate) fn apply(&mut self, event: &Event) {
        self.apply_by(event, &Actor::System);
    }

    /// Applies an event of the given actor.
    pub(crate) fn apply_by(&mut self, event: &Event, actor: &Actor) {
        self.try_apply(event, actor).unwrap_or_else(|fault| panic!("{event:?} does not fit: {fault}"));
    }

    fn try_apply(&mut self, event: &Event, actor: &Actor) -> Result<(), charter_policy::FoldError> {
        let offset = self.policy.version().plus(1).unwrap();
        let recorded_at = self.now.max(self.policy.recorded_at());
        self.policy.apply(&EventMeta { offset, recorded_at, actor: actor.clone() }, event)?;
        let before = usize::try_from(offset.get() - 1).unwrap();
        self.log.truncate(before);
        self.log.push(event.clone());
        self.actors.truncate(before);
        self.actors.push(actor.clone());
        Ok(())
    }

    /// Prepares the command like the writer does: an undo observes all later events.
    pub(crate) fn prepare(&self, command: impl Into<Command>) -> Command {
        let mut command = command.into();
        if let Command::Undo(undo) = &mut command {
            let offsets = (1..=self.policy.version().get()).map(|at| Offset::new(at).unwrap());
            let since = offsets.zip(&self.log).skip(usize::try_from(undo.last_observed().get()).unwrap());
            since.for_each(|(offset, event)| undo.observe(offset, event));
        }
        command
    }

    /// Sets the current time.
    pub(crate) fn at(&mut self, time: &str) {
        self.now = at(time);
    }

    /// Decides the command without applying its events.
    pub(crate) fn decide(
        &mut self,
        caller: &Caller,
        command: impl Into<Command>,
    ) -> Result<CommandEvents, Refusal> {
        let command = self.prepare(command);
        let context = Context::new(caller, self.now, &mut self.ids, &self.limits)
            .if_match(self.if_match)
            .fresh_proof(self.has_fresh_proof)
            .recent_sign_in(self.has_recent_sign_in);
        #[cfg(feature = "mutants")]
        let context = {
            let mut context = context;
            context.disabled_guards = DISABLED_GUARDS.get();
            context
        };
        let mut context = context;
        decide(&self.policy, &command, &mut context)
    }

    /// Requires that the command is accepted, and applies its events.
    pub(crate) fn ok(&mut self, who: &str, command: impl Into<Command>) -> CommandEvents {
        self.ok_as(&caller(who), command)
    }

    /// Does the same for any kind of caller.
    pub(crate) fn ok_as(&mut self, caller: &Caller, command: impl Into<Command>) -> CommandEvents {
        let command = command.into();
        let decided = self.decide(caller, command.clone());
        let decided = decided.unwrap_or_else(|why| panic!("{caller:?} {command:?}: {why:?}"));
        let actor = caller.attribution(&self.policy);
        for event in &decided.events {
            self.apply_by(event, &actor);
        }
        decided
    }

    /// Checks the control of a case: the command would be accepted from this caller and would change something.
    pub(crate) fn accepts(&mut self, who: &str, command: impl Into<Command>) {
        let command = command.into();
        match self.decide(&caller(who), command.clone()) {
            Ok(decided) => assert!(!decided.events.is_empty(), "control: {who} {command:?} changes nothing"),
            Err(why) => panic!("control: {who} {command:?}: {why:?}"),
        }
    }

    /// Requires that the command is refused with this code.
    pub(crate) fn refused(&mut self, who: &str, command: impl Into<Command>, code: Code) -> Refusal {
        self.refused_as(&caller(who), command, code)
    }

    /// Does the same for any kind of caller.
    pub(crate) fn refused_as(&mut self, caller: &Caller, command: impl Into<Command>, code: Code) -> Refusal {
        let command = command.into();
        match self.decide(caller, command.clone()) {
            Ok(decided) => panic!("{caller:?} {command:?} became {:?}", decided.events),
            Err(why) => {
                assert_eq!(why.code, code, "{caller:?} {command:?}: {why:?}");
                why
            }
        }
    }

    /// Whether the user has the permission now.
    pub(crate) fn can(&self, who: &str, permission: &str, scope: Scope) -> bool {
        self.policy.check(ids::user(who), &key(permission), scope, self.now).allowed()
    }
}

/// Returns the caller of this name: `system`, `module:<namespace>`, or a user.
pub(crate) fn caller(who: &str) -> Caller {
    match who.split_once(':') {
        Some(("module", namespace)) => Caller::Module(parsed(namespace)),
        _ if who == "system" => Caller::System,
        _ => Caller::of(ids::user(who)),
    }
}

/// Returns a user who sends commands with this token.
pub(crate) fn by_token(who: &str, token: TokenId) -> Caller {
    Caller::User { id: ids::user(who), ceiling: None, token: Some(token) }
}

/// Returns a user whose token is limited to these permissions.
pub(crate) fn limited_token(who: &str, permissions: &[&str]) -> Caller {
    let permissions: Vec<Pattern> = permissions.iter().map(|item| parsed(item)).collect();
    Caller::User { id: ids::user(who), ceiling: Some(permissions.into()), token: Some(ids::token("masked")) }
}

pub(crate) fn key(text: &str) -> PermissionKey {
    parsed(text)
}

pub(crate) fn patterns(texts: &[&str]) -> Vec<Pattern> {
    texts.iter().map(|text| parsed(text)).collect()
}

pub(crate) fn user(name: &str) -> UserId {
    ids::user(name)
}

pub(crate) fn server(name: &str) -> ObjectId {
    ids::object("server", name)
}

pub(crate) fn on_server(name: &str) -> Scope {
    Scope::Object(server(name))
}

pub(crate) fn on_folder(name: &str) -> Scope {
    Scope::Object(ids::folder(name))
}

/// Gives a user a password, and with it a way to sign in.
pub(crate) fn password(name: &str) -> CredentialPasswordChanged {
    CredentialPasswordChanged { user: ids::user(name), has_password: true }
}

/// Grants keys on a server to a user. The name of the grant combines both names.
pub(crate) fn allow_on(history: History, who: &str, object: &str, keys: &[&str]) -> History {
    history.grant(&format!("{who}:{object}"), to_user(who).keys(keys).on("server", object))
}

/// Grants keys on a folder to a user.
pub(crate) fn allow_in(history: History, who: &str, folder: &str, keys: &[&str]) -> History {
    history.grant(&format!("{who}:{folder}"), to_user(who).keys(keys).on("folder", folder))
}

/// Grants keys to a user globally.
pub(crate) fn allow(history: History, who: &str, keys: &[&str]) -> History {
    history.grant(&format!("{who}:global"), to_user(who).keys(keys))
}

/// Adds `b`'s server `o` in folder `f`.
pub(crate) fn server_of_b(h: History) -> History {
    h.folder("f", None).object("server", "o", Some("f"), Some("b"))
}
