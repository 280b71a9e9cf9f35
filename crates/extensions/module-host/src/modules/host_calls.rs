//! Answers one call of a module. Two limits apply together: the module reaches only its own keys and objects, and for a
//! user it gets no more than that user would.

mod filter;
mod names;
mod nodes;
mod recording;

use crate::{modules::error::ModuleError, nodes::Nodes};
use charter_commands::{
    Code, Command, CreateObject, DeleteObject, MoveObject, RecordModuleAction, TransferObject,
};
use charter_control::{ControlPlane, Receipt, Request, RequestMeta};
use charter_events::{ModuleActed, Namespace, ObjectId, ObjectReference, PermissionKey, Scope, UserId};
use charter_module_protocol::{self as wire, GLOBAL, HostReply, host_call::Call};
use charter_policy::{AccessControl, At, Caller, Page, Policy, Position};
use std::{fmt::Display, str::FromStr};

/// The most scopes of a batch, and the most objects of a page.
const ITEMS_MAX: usize = 1_000;
/// The most pairs of a scope and a key in one call, which limits the size of its reply too.
const DECISIONS_MAX: usize = 50_000;

type Result<T> = std::result::Result<T, ModuleError>;

/// Who calls, and the one policy version that answers.
pub(crate) struct CallContext<'a> {
    pub(crate) control: &'a ControlPlane,
    pub(crate) nodes: &'a Nodes,
    pub(crate) access: At<'a>,
    pub(crate) module: &'a Namespace,
    pub(crate) caller: Caller,
    pub(crate) meta: RequestMeta,
}

impl CallContext<'_> {
    pub(crate) async fn answer(&self, call: Call) -> Result<HostReply> {
        let mut reply = HostReply::default();
        match call {
            Call::Require(call) => {
                let scope = self.require(&self.key(&call.permission)?, &call.scope)?;
                reply.objects.extend(object_of(scope).and_then(|id| self.describe(id)));
            }
            Call::ListNodes(_) => reply.nodes = self.list_nodes(),
            Call::CallNode(call) => return self.call_node(call).await,
            Call::QueueJob(call) => reply.jobs.push(self.queue_job(call).await?),
            Call::ListJobs(call) => reply.jobs = self.list_jobs(&call.object)?,
            Call::CheckBatch(call) => reply.allowed = self.check_batch(&call)?,
            Call::Effective(call) => reply.permissions = self.effective(&call.scope)?,
            Call::EffectiveBatch(call) => reply.permission_sets = self.effective_batch(&call.scopes)?,
            Call::ResolveName(call) => reply.objects.extend(self.resolve_name(&call)?),
            Call::AllowedObjects(call) => {
                self.require_own_type(&call.object_type)?;
                let page = Page { after: optional(&call.after)?.map(Position::new), limit: ITEMS_MAX };
                let key = self.key(&call.permission)?;
                let found = self.access.allowed_objects(&self.caller, &key, &call.object_type, page)?;
                self.record_list(key);
                reply.objects = found.objects.into_iter().filter_map(|id| self.describe(id)).collect();
                reply.next = found.next.map(|next| next.get().to_string()).unwrap_or_default();
            }
            Call::Filter(call) => reply.filter = Some(self.filter(&call)?),
            Call::CreateObject(call) => reply.objects.push(self.create(call).await?),
            Call::MoveObject(call) => {
                self.require_user()?;
                self.submit(MoveObject {
                    object: self.own_object(&call.object)?,
                    parent: self.parent(&call.parent)?,
                })
                .await?;
            }
            Call::TransferObject(call) => {
                self.require_user()?;
                let owner = self
                    .control
                    .accounts()
                    .resolve_user(self.access.policy(), &call.owner)
                    .unwrap_or(UserId::UNKNOWN);
                self.submit(TransferObject { object: self.own_object(&call.object)?, owner }).await?;
            }
            Call::DeleteObject(call) => {
                self.submit(DeleteObject { object: self.own_object(&call.object)? }).await?;
            }
            Call::RecordAction(call) => {
                let permission = self.key(&call.permission)?;
                let scope = self.require(&permission, &call.scope)?;
                let action = parse(&call.action)?;
                self.submit(RecordModuleAction {
                    acted: ModuleActed { module: self.module.clone(), permission, scope, action },
                })
                .await?;
            }
        }
        Ok(reply)
    }

    /// A missing object is refused like a forbidden one, except to callers from whom no object is hidden.
    fn require(&self, key: &PermissionKey, text: &str) -> Result<Scope> {
        let scope = self.scope(text)?;
        let decision = self.check(key, scope)?;
        let place = match scope {
            Some(scope) if decision.allowed() => return Ok(scope),
            None if self.access.allows_everywhere(&self.caller, key) => {
                return Err(ModuleError::new(Code::NotFound, "no such object"));
            }
            Some(Scope::Global) => "platform-wide",
            _ => "on this object, or it does not exist",
        };
        Err(ModuleError::new(Code::Forbidden, format!("you need the permission `{key}` {place}")))
    }

    fn check_batch(&self, call: &wire::CheckBatch) -> Result<Vec<bool>> {
        if call.scopes.len() > ITEMS_MAX {
            return Err(ModuleError::new(Code::LimitExceeded, format!("at most {ITEMS_MAX} scopes")));
        }
        let found = call.scopes.iter().map(|text| self.scope(text)).collect::<Result<Vec<_>>>()?;
        let scopes: Vec<_> = found.iter().map(|scope| scope.unwrap_or(Scope::Global)).collect();
        let key = self.key(&call.permission)?;
        let decisions = self.access.is_allowed_batch(&self.caller, &key, &scopes)?;
        for (scope, decision) in found.iter().zip(&decisions) {
            if let Some(scope) = scope {
                self.record_check(&key, *scope, decision);
            }
        }
        Ok(found
            .iter()
            .zip(decisions)
            .map(|(scope, decision)| scope.is_some() && decision.allowed())
            .collect())
    }

    fn effective(&self, text: &str) -> Result<Vec<String>> {
        let Some(scope) = self.scope(text)? else { return Ok(Vec::new()) };
        self.record_effective(scope)?;
        self.permissions_on(scope)
    }

    fn effective_batch(&self, scopes: &[String]) -> Result<Vec<wire::PermissionSet>> {
        let keys = self.access.policy().permissions_in(self.module).count();
        let scopes_max = ITEMS_MAX.min(DECISIONS_MAX / keys.max(1));
        if scopes.len() > scopes_max {
            return Err(ModuleError::new(Code::LimitExceeded, format!("at most {scopes_max} scopes")));
        }
        scopes.iter().map(|text| Ok(wire::PermissionSet { permissions: self.effective(text)? })).collect()
    }

    /// An owner's wildcard also matches keys that are only required platform-wide, so those are left out.
    fn permissions_on(&self, scope: Scope) -> Result<Vec<String>> {
        let policy = self.access.policy();
        let mut allowed = Vec::new();
        for known in policy.permissions_in(self.module) {
            if policy.permission_applies(known.key, scope) && self.has(known.key, scope)? {
                allowed.push(known.key.to_string());
            }
        }
        Ok(allowed)
    }

    fn has(&self, key: &PermissionKey, scope: Scope) -> Result<bool> {
        Ok(self.caller.token_allows(key) && self.access.is_allowed(&self.caller, key, scope)?.allowed())
    }

    async fn create(&self, call: wire::CreateObject) -> Result<wire::Object> {
        let wire::CreateObject { object_type, name, external_id, parent } = call;
        self.require_own_type(&object_type)?;
        let command = CreateObject {
            object_type: parse(&object_type)?,
            external_id: optional(&external_id)?,
            name: parse(&name)?,
            parent: self.parent(&parent)?,
        };
        let parent = command.parent.map(|folder| folder.to_string()).unwrap_or_default();
        let id = self.submit(command).await?.created.ok_or_else(ModuleError::no_answer)?.to_string();
        let external_id = if external_id.is_empty() { id.clone() } else { external_id };
        Ok(wire::Object { id, object_type, external_id, name, parent })
    }

    async fn submit(&self, command: impl Into<Command>) -> Result<Receipt> {
        Ok(self.control.submit(Request::new(self.caller.clone(), command.into(), self.meta.clone())).await?)
    }

    /// A move or a transfer gives users access, so a user has to have it to give.
    fn require_user(&self) -> Result<UserId> {
        self.caller
            .user()
            .ok_or_else(|| ModuleError::new(Code::Forbidden, "a module does this only for a user"))
    }

    fn foreign(&self) -> ModuleError {
        ModuleError::new(
            Code::ForeignNamespace,
            format!("the module `{}` can use only its own permissions and objects", self.module),
        )
    }

    fn key(&self, text: &str) -> Result<PermissionKey> {
        let key: PermissionKey = parse(text)?;
        if key.is_in(self.module) { Ok(key) } else { Err(self.foreign()) }
    }

    fn require_own_type(&self, name: &str) -> Result<()> {
        let known = self.access.policy().object_type(name);
        if known.is_some_and(|known| known.namespace == self.module) { Ok(()) } else { Err(self.foreign()) }
    }

    /// Returns `None` for an object that does not exist.
    fn scope(&self, text: &str) -> Result<Option<Scope>> {
        match ObjectReference::parse(text).map(|reference| reference.object_type) {
            None if text == GLOBAL => return Ok(Some(Scope::Global)),
            None => return Err(ModuleError::invalid_value("a scope is `TYPE:ID` or `global`")),
            Some(object_type) if self.access.policy().is_container_type(object_type) => {}
            Some(object_type) => self.require_own_type(object_type)?,
        }
        Ok(self.access.policy().resolve_object(text).map(Scope::Object))
    }

    /// A missing object gets an id that none has, so that the command refuses it like a hidden one.
    fn own_object(&self, text: &str) -> Result<ObjectId> {
        self.require_own_type(text.split(':').next().unwrap_or_default())?;
        Ok(self.scope(text)?.and_then(object_of).unwrap_or(ObjectId::UNKNOWN))
    }

    fn parent(&self, text: &str) -> Result<Option<ObjectId>> {
        Ok(self.scope(text)?.map_or(Some(ObjectId::UNKNOWN), object_of))
    }

    fn describe(&self, id: ObjectId) -> Option<wire::Object> {
        describe_object(self.access.policy(), id)
    }
}

pub(crate) fn describe_object(policy: &Policy, id: ObjectId) -> Option<wire::Object> {
    let object = policy.object(id)?;
    Some(wire::Object {
        id: id.to_string(),
        object_type: object.object_type.to_string(),
        external_id: object.external_id.map_or_else(|| id.to_string(), ToString::to_string),
        name: object.name.to_string(),
        parent: object.parent.map(|folder| folder.to_string()).unwrap_or_default(),
    })
}

const fn object_of(scope: Scope) -> Option<ObjectId> {
    match scope {
        Scope::Global => None,
        Scope::Object(id) => Some(id),
    }
}

fn parse<T: FromStr<Err: Display>>(text: &str) -> Result<T> {
    text.parse().map_err(ModuleError::invalid_value)
}

fn optional<T: FromStr<Err: Display>>(text: &str) -> Result<Option<T>> {
    (!text.is_empty()).then(|| parse(text)).transpose()
}
