//! The module. Each target is an object `acl-target:NODE.NAME`, so folders and grants say who may plan and apply it.

use charter_acl::remote::{self, OBJECT_TYPE};
use charter_module_sdk::{
    Description, Error, Host, Module, Node, Object, ObjectType, Permission, Request, Response, Result, Task,
};
use std::path::PathBuf;
use uuid::Uuid;

const PLAN: &str = "acl.target.plan";
const APPLY: &str = "acl.target.apply";

/// The module, which a server runs. It stores nothing.
pub struct AclModule;

impl Module for AclModule {
    fn describe() -> Description {
        Description {
            name: remote::MODULE.into(),
            title: "ACL".into(),
            version: env!("CARGO_PKG_VERSION").into(),
            permissions: vec![
                Permission::new("acl.target.create", "Add the targets of nodes", &["folder"]),
                Permission::new("acl.target.read", "See a target", &[OBJECT_TYPE]),
                Permission::new("acl.target.manage", "Rename and delete a target", &[OBJECT_TYPE]),
                Permission::new(PLAN, "Read a target's lists, accounts and history", &[OBJECT_TYPE]),
                Permission::new(APPLY, "Change a target's lists", &[OBJECT_TYPE]),
            ],
            object_types: vec![ObjectType::new(OBJECT_TYPE, "acl.target")],
            needs_data_folder: false,
        }
    }

    async fn start(_: Host, _: PathBuf) -> Result<Self> {
        Ok(Self)
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let ("POST", ["targets", id]) = (request.method.as_str(), &request.segments()[..]) else {
            return Err(Error::no_route());
        };
        let host = &request.host;
        let wanted = request.json::<remote::Request>()?;
        let object = host.require(PLAN, &format!("{OBJECT_TYPE}:{id}")).await?;
        // Only the external id names the target: choosing one takes a platform-wide permission, unlike a name.
        let Some((node, target)) = object.external_id.rsplit_once('.') else {
            return Err(Error::invalid("the id of a target is `NODE.NAME`, such as `eu-1.files`"));
        };
        let node = node_of(&object, node, host.nodes().await?)?;
        let action = match &wanted {
            remote::Request::Apply { .. } => Some("began to apply a plan to"),
            remote::Request::Undo { .. } => Some("began to undo an apply on"),
            remote::Request::Plan { .. }
            | remote::Request::History { .. }
            | remote::Request::Causes { .. }
            | remote::Request::Pull { .. }
            | remote::Request::Wait { .. } => None,
        };
        if let Some(action) = action {
            host.record(APPLY, &object.reference(), action).await?;
        }
        // The node gets what was checked, and not the caller's bytes.
        let input = serde_json::to_vec(&wanted).map_err(std::io::Error::from)?;
        let task = Task { arguments: vec![target.to_owned()], input, ..Task::new("request", &object.id) };
        Ok(Response::ok("application/json", host.call_node(&node.id, task).await?))
    }
}

/// Returns the node that the first part of a target's id stands for: the one with this id, or the one that had this
/// name when the target was created. A later node of the same name is another machine, on which the target's grants
/// must give nothing.
fn node_of(target: &Object, written: &str, nodes: Vec<Node>) -> Result<Node> {
    let Some(node) = nodes.into_iter().find(|known| known.id == written || known.name == written) else {
        return Err(Error::refused(404, "not_found", format!("no node `{written}` has the runtime `acl`")));
    };
    // A node keeps its name, and Charter's ids begin with the time of their creation. So this needs no stored data.
    let is_older = match (node.id.parse::<Uuid>(), target.id.parse::<Uuid>()) {
        (Ok(node), Ok(target)) => node < target,
        _ => false,
    };
    if node.id == written || is_older {
        return Ok(node);
    }
    let detail = format!(
        "this target is older than the node `{written}`, so it does not belong to that node: create it \
         again, or write {} in place of `{written}` in its id",
        node.id
    );
    Err(Error::refused(409, "invalid_state", detail))
}
