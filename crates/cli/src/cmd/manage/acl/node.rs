//! The targets that a node reaches: each method is a request to the module `acl`, which passes it to the node's agent.

use crate::client::Client;
use charter_acl::{
    Applied, Cause, Error, Plan, Pulled, Record, Set, Target,
    remote::{MODULE, OBJECT_TYPE, Reply, Request, Written, defuse, digest_of_shown, read_pulled},
};
use charter_acl_charter::{Narrator, target_error};
use charter_client::{StatusCode, route};
use serde::de::DeserializeOwned;
use std::time::{Duration, Instant};

/// How long a request may run on the node before this program stops waiting.
const WAIT_MAX: Duration = Duration::from_secs(6 * 60 * 60);

/// Returns the id of the object that an address such as `acl-target:eu-1.files` names.
pub(super) fn id_in(address: &str) -> Option<&str> {
    address.strip_prefix(OBJECT_TYPE)?.strip_prefix(':')
}

pub(super) struct NodeTarget<'a> {
    pub(super) client: Client,
    pub(super) id: &'a str,
}

impl NodeTarget<'_> {
    async fn error_of(&self, error: &charter_client::Error) -> Error {
        target_error(error, self.client.describe_error(error).await)
    }

    async fn call<T: DeserializeOwned>(&self, mut request: Request) -> Result<T, Error> {
        let path = match route(&["modules", MODULE, "api", "targets", self.id]) {
            Ok(path) => path,
            Err(error) => return Err(self.error_of(&error).await),
        };
        let is_change = matches!(request, Request::Apply { .. } | Request::Undo { .. });
        let unknown = |cause: String| {
            let advice =
                if is_change { "; the node may have acted, which `charter acl history` shows" } else { "" };
            Error::Failed(format!("{cause}{advice}"))
        };
        let unreadable =
            |error: serde_json::Error| unknown(format!("can't understand the node's reply: {error}"));
        let began = Instant::now();
        while began.elapsed() < WAIT_MAX {
            let mut reply = match self.client.api().post(&path, &request).await {
                Ok(reply) => reply,
                Err(error)
                    if matches!(request, Request::Wait { .. })
                        || matches!(
                            error.status(),
                            None | Some(StatusCode::BAD_GATEWAY | StatusCode::GATEWAY_TIMEOUT)
                        ) =>
                {
                    return Err(unknown(error.to_string()));
                }
                Err(error) => return Err(self.error_of(&error).await),
            };
            defuse(&mut reply);
            match serde_json::from_value(reply).map_err(unreadable)? {
                Reply::Running(operation) => request = Request::Wait { operation },
                Reply::Done(value) => return serde_json::from_value(value).map_err(unreadable),
                Reply::Failed(error) => return Err(error),
            }
        }
        Err(unknown(format!("the node has not finished after {} hours", WAIT_MAX.as_secs() / 3600)))
    }
}

fn name_of(plan: &Plan) -> Result<String, Error> {
    plan.steps.as_str().map(str::to_owned).ok_or_else(|| Error::Failed("no node made this plan".to_owned()))
}

impl Target for NodeTarget<'_> {
    fn address(&self) -> String {
        format!("{OBJECT_TYPE}:{}", self.id)
    }

    async fn plan(&mut self, set: &Set) -> Result<Plan, Error> {
        let declarations = set.declarations.iter().map(Written::of).collect();
        let plan = self.call(Request::Plan { set: set.name.clone(), declarations }).await?;
        Ok(Plan { target: self.address(), ..plan })
    }

    async fn apply(&mut self, plan: &Plan, reason: Option<&str>) -> Result<Applied, Error> {
        // A plan with a lock-out only gets here if its user has insisted.
        let allow_lockout = !plan.lockouts.is_empty();
        let reason = reason.map(str::to_owned);
        let shown = digest_of_shown(plan)?;
        self.call(Request::Apply { plan: name_of(plan)?, shown, allow_lockout, reason }).await
    }

    async fn undo(&mut self, id: &str, reason: Option<&str>) -> Result<Applied, Error> {
        self.call(Request::Undo { id: id.to_owned(), reason: reason.map(str::to_owned) }).await
    }

    async fn history(&mut self, set: &str) -> Result<Vec<Record>, Error> {
        self.call(Request::History { set: set.to_owned() }).await
    }

    async fn causes(&mut self, plan: &Plan) -> Result<Vec<Cause>, Error> {
        self.call(Request::Causes { plan: name_of(plan)? }).await
    }

    async fn pull(&mut self, path: &str) -> Result<Pulled, Error> {
        read_pulled(&self.call::<String>(Request::Pull { path: path.to_owned() }).await?)
    }
}
