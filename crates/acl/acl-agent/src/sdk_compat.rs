//! A module and a runtime as they were written for 7371cec: they use every public item of the module SDK, with each
//! type written out. This has to go on compiling. It is in this crate, because only a user of the SDK sees what is
//! public.
//!
//! When it does not compile, a change breaks modules outside this workspace: keep the old item beside the new one.
//! Nothing here is changed but to add what is new. `tests/compat` lists the fields of the generated messages.
#![expect(dead_code, reason = "compiled, and never called")]

use charter_module_sdk::{
    Caller, Capabilities, Description, Error, GLOBAL, Host, Job, Module, Node, Object, ObjectType,
    Permission, Problem, Progress, QueueJob, Request, Response, Result, Runtime, Task, log_error, log_info,
    serve, serve_runtime,
};
use serde_json::Value;
use std::{collections::HashMap, io, path::PathBuf, process::ExitCode};

/// Has only the methods that are required.
struct Smallest;

impl Module for Smallest {
    fn describe() -> Description {
        Description::default()
    }

    async fn start(_: Host, _: PathBuf) -> Result<Self> {
        Ok(Self)
    }

    async fn handle(&self, _: Request) -> Result<Response> {
        Err(Error::no_route())
    }
}

async fn calls_the_optional_methods(module: &impl Module) -> Result<(), Error> {
    let _: Option<String> = module.pre_uninstall().await?;
    module.delete_data().await?;
    module.stop().await
}

struct OnNode;

impl Runtime for OnNode {
    async fn start(_: PathBuf) -> Result<Self> {
        Ok(Self)
    }

    fn capabilities(&self) -> Result<Capabilities> {
        Ok(Capabilities::default())
    }

    async fn run(&self, task: Task, progress: Progress<'_>) -> Result<Vec<u8>> {
        progress("a step");
        Ok(task.input)
    }

    async fn stop(&self) -> Result {
        Ok(())
    }
}

const PROGRAMS: [fn() -> ExitCode; 2] = [serve::<Smallest>, serve_runtime::<OnNode>];

fn reads_request(of: &Request) -> Result<Value> {
    let _: &String = &of.method;
    let _: &Vec<String> = &of.path;
    let _: &String = &of.query;
    let _: &HashMap<String, String> = &of.headers;
    let _: &Vec<u8> = &of.body;
    let _: &Caller = &of.caller;
    let _: &Host = &of.host;
    let _: Vec<&str> = of.segments();
    of.json::<Value>()
}

async fn asks(host: &Host, text: &str) -> Result {
    let _: Object = host.require(text, text).await?;
    let _: Vec<bool> = host.check_batch(text, vec![GLOBAL.to_owned()]).await?;
    let _: Vec<String> = host.effective(text).await?;
    let _: Vec<Object> = host.allowed_objects(text, text).await?;
    host.require_global(text).await
}

async fn changes(host: &Host, text: &str) -> Result {
    let _: Object = host.create_object(text, text, Some(text), text).await?;
    host.move_object(text, text).await?;
    host.transfer_object(text, text).await?;
    host.delete_object(text).await?;
    host.record(text, text, text).await
}

async fn uses_nodes(host: &Host, text: &str, job: QueueJob) -> Result<bool> {
    let _: Vec<Node> = host.nodes().await?;
    let _: Vec<u8> = host.call_node(text, Task::new(text, text)).await?;
    let _: Vec<Job> = host.jobs(text).await?;
    let queued: Job = host.queue_job(job).await?;
    Ok(queued.is_open())
}

fn builds_messages(text: &str, status: u16, object: &Object) {
    let _: String = object.reference();
    let _: Permission = Permission::new(text, text, &[text]);
    let _: ObjectType = ObjectType::new(text, text);
    let _: Response = Response::ok(text, Vec::<u8>::new());
    let _: Response = Response::json(&Value::Null);
    let _: Response = Response::no_content();
    let _: Response = Problem::new(status, text, text).into();
}

fn fails(text: &str, status: u16, cause: io::Error) -> [Error; 3] {
    log_info(text);
    log_error(status);
    [Error::refused(status, text, text), Error::invalid(text), cause.into()]
}

fn matches_error(of: &Error) {
    match of {
        Error::Refused(problem) => {
            let _: &Problem = problem;
        }
        Error::Failed(cause) => {
            let _: &io::Error = cause;
        }
    }
}

fn is_shared<T: Clone + Send + Sync + 'static>() {}

fn is_message<T: Clone + Default + PartialEq + std::fmt::Debug>() {}

fn is_error<T: std::error::Error + Send + Sync + 'static>() {}

fn can_be_kept_and_shown() {
    is_shared::<Host>();
    is_message::<(Caller, Capabilities, Description, Response, Job, Node)>();
    is_message::<(Object, ObjectType, Permission, Problem, QueueJob, Task)>();
    is_error::<Error>();
}
