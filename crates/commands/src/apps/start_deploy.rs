//! Permits a deploy or a rollback, and records that it begins. The first one creates the app's object, which the caller
//! owns.
//!
//! Refusals: `forbidden` without `core.app.deploy` on the app, or without `core.app.create` for a new one;
//! `token_too_narrow`; `not_held` or `outlives_holder` as for any object with an external id; `already_registered`;
//! `conflict` if the sequence was reached already.

use crate::{
    Code, CommandEvents, Context, CreateObject, Refusal,
    authorize::{require_permission, require_token_permission},
    command::Decide,
    core_catalog::{app_type, parse_constant},
    objects::require_may_claim,
};
use charter_events::{
    Actor, AppDeployStarted, CorePermission, Event, EventMeta, ExternalId, Namespace, ObjectId,
    ObjectTypesRegistered, Scope, names::APP,
};
use charter_policy::{AppDeploys, Policy};

/// The switch that a deploy is about to make.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedSwitch {
    /// The version to switch to.
    pub version: String,
    /// The version to switch from.
    pub previous: Option<String>,
    /// The number of the switch.
    pub sequence: u64,
    /// Whether it is a rollback.
    pub rollback: bool,
}

/// Permits a deploy or a rollback, and records that it begins.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartDeploy {
    /// `TENANT/APP`.
    pub app: ExternalId,
    /// The switch; `None` if the version is current already.
    pub switch: Option<PlannedSwitch>,
}

impl Decide for StartDeploy {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let deploy = CorePermission::AppDeploy.key().clone();
        require_token_permission(ctx, &deploy)?;
        let requested_by = ctx.caller.user().ok_or_else(forbidden)?;
        let existing = policy.app_object(self.app.as_str());
        let (key, scope) = match existing {
            Some(object) => (deploy, Scope::Object(object)),
            None => (app_type()?.create, Scope::Global),
        };
        require_permission(policy, ctx, &key, scope).map_err(|_| forbidden())?;
        let (object, mut decided) = match existing {
            Some(object) => (object, CommandEvents::unchanged()),
            None => self.create_object(policy, ctx)?,
        };
        let Some(PlannedSwitch { version, previous, sequence, rollback }) = self.switch.clone() else {
            return Ok(decided);
        };
        if sequence <= policy.app(self.app.as_str()).map_or(0, AppDeploys::sequence) {
            let detail =
                "another deploy changed the app meanwhile, and this one changed nothing: run it again";
            return Err(Refusal::new(Code::Conflict, detail));
        }
        let app = self.app.clone();
        decided.events.push(
            AppDeployStarted { app, object, version, previous, sequence, rollback, requested_by }.into(),
        );
        Ok(decided)
    }
}

impl StartDeploy {
    /// The type is registered with the first app, so an installation without deploys never offers it.
    fn create_object(
        &self,
        policy: &Policy,
        ctx: &mut Context<'_>,
    ) -> Result<(ObjectId, CommandEvents), Refusal> {
        let mut staged = policy.clone();
        let mut registration = None;
        match policy.object_type(APP).map(|known| known.namespace) {
            Some(namespace) if namespace.is_core() => {}
            Some(namespace) => {
                let detail =
                    format!("apps need the object type `{APP}`, which the namespace `{namespace}` has");
                return Err(Refusal::new(Code::AlreadyRegistered, detail));
            }
            None => {
                let event: Event =
                    ObjectTypesRegistered { namespace: Namespace::core(), types: vec![app_type()?] }.into();
                let offset = policy.version().plus(1).ok_or_else(|| invalid_state("the log is full"))?;
                let meta = EventMeta { offset, recorded_at: ctx.now, actor: Actor::System };
                staged.apply(&meta, &event).map_err(invalid_state)?;
                registration = Some(event);
            }
        }
        // Fall back to `APP` as the display name, because `TENANT/APP` can exceed the length limit by one character.
        let short = self.app.as_str().rsplit('/').next().unwrap_or_default();
        let create = CreateObject {
            object_type: parse_constant(APP)?,
            external_id: Some(self.app.clone()),
            name: self.app.as_str().parse().or_else(|_| short.parse()).map_err(invalid_state)?,
            parent: None,
        };
        let mut decided = create.decide_unclaimed(&staged, ctx)?;
        if policy.app(self.app.as_str()).is_some() {
            require_may_claim(&staged, ctx, &create.object_type, Some(&self.app))?;
        }
        decided.events.splice(..0, registration);
        let object = decided.created.ok_or_else(|| invalid_state("it got no id"))?;
        Ok((ObjectId::new(object), decided))
    }
}

/// The text is the same whether the app exists or not.
fn forbidden() -> Refusal {
    let detail = format!(
        "you need the permission `{}` on the app, or `core.app.create` for a new app",
        CorePermission::AppDeploy
    );
    Refusal::new(Code::Forbidden, detail).missing(CorePermission::AppDeploy.as_str())
}

fn invalid_state(cause: impl std::fmt::Display) -> Refusal {
    Refusal::new(Code::InvalidState, format!("the app can't be created: {cause}"))
}
