//! Plans, applies and undoes. An apply first checks that the server's state is still the one that was planned on.

use crate::{
    api::{self, Api, BATCH_ROUTE, Narrator, ObjectState},
    catalog::Catalog,
    effects,
    ledger::Ledger,
    mapping::Mapping,
    plan, pull, shown, wording,
};
use charter_acl::{Applied, Cause, Error, Location, Plan, Pulled, Record, Set, Target};
use charter_api_types::{GrantBatch, UndoRequest, UndoResponse};
use charter_client::{Client, Response};
use charter_events::suggested_command;
use serde::de::IgnoredAny;
use std::collections::BTreeSet;

const UNDO_ROUTE: &str = "/history/undo";

/// The folders and objects of one server.
pub struct CharterTarget {
    api: Api,
    mapping: Mapping,
    is_for_drift: bool,
}

impl CharterTarget {
    /// With `is_for_drift`, plans are only shown. That needs no right to make their changes.
    pub fn new(client: Client, narrator: Box<dyn Narrator>, mapping: Mapping, is_for_drift: bool) -> Self {
        Self { api: Api::new(client, narrator), mapping, is_for_drift }
    }

    /// Reads the objects of a batch, or names the first that is no longer as it was planned on.
    async fn read_unmoved(&self, batch: &GrantBatch) -> Result<Vec<ObjectState>, Error> {
        let mut states = Vec::new();
        for seen in &batch.unchanged {
            let Some(object) = self.api.object(&seen.object).await? else {
                return Err(Error::Moved(format!(
                    "{} was deleted, or you can no longer see it",
                    seen.object
                )));
            };
            let state = self.api.state_of(object).await?;
            if api::version_of(&state.object, &state.grants)? != *seen {
                return Err(Error::Moved(format!(
                    "{} was changed after the plan was made",
                    api::path_of(&state.object)
                )));
            }
            states.push(state);
        }
        Ok(states)
    }

    /// Refuses a plan whose set was applied since, also if that was on other objects.
    async fn require_newest(&self, plan: &Plan, states: &[ObjectState]) -> Result<(), Error> {
        let ledger = Ledger::read(&self.api).await?;
        let is_newest = match plan.last_apply {
            Some(id) => id == ledger.last_apply(&plan.set),
            // A plan of an earlier release names no apply. It lists all objects of its set, if they fit.
            None => {
                let paths: BTreeSet<_> = states.iter().map(|state| api::path_of(&state.object)).collect();
                states.len() >= plan::UNCHANGED_MAX
                    || ledger.objects_of(&plan.set).into_iter().all(|path| paths.contains(path))
            }
        };
        if is_newest {
            return Ok(());
        }
        Err(Error::Moved(format!("the set `{}` was applied or undone since the plan", plan.set)))
    }

    /// Derives the changes from the steps again, and compares them with those that the plan shows.
    async fn require_shown(
        &self,
        plan: &Plan,
        batch: &GrantBatch,
        states: &[ObjectState],
    ) -> Result<(), Error> {
        let catalog = Catalog::read(&self.api, &self.mapping).await?;
        let owners = batch.transfers.iter().map(|change| format!("user:{}", change.owner));
        let subjects: BTreeSet<_> =
            batch.issue.iter().map(|grant| grant.subject.clone()).chain(owners).collect();
        let mut identities = Vec::new();
        for subject in subjects {
            identities.push(self.api.identity(&subject, &Location::default()).await.map_err(|error| {
                match error {
                    Error::Invalid { cause, .. } => Error::Moved(cause),
                    other => other,
                }
            })?);
        }
        let lines = shown::lines_of(&catalog, batch, states.iter(), identities.iter())?;
        wording::require_same(&catalog, &lines, &plan.changes)
    }
}

fn batch_of(plan: &Plan) -> Result<GrantBatch, Error> {
    serde_json::from_value(plan.steps.clone())
        .map_err(|error| Error::Failed(format!("the steps of the plan can't be read: {error}")))
}

impl Target for CharterTarget {
    fn address(&self) -> String {
        self.api.server().to_owned()
    }

    async fn plan(&mut self, set: &Set) -> Result<Plan, Error> {
        let ledger = Ledger::read(&self.api).await?;
        let catalog = Catalog::read(&self.api, &self.mapping).await?;
        let plan = plan::make(&self.api, &catalog, &ledger, set, self.is_for_drift).await?;
        Ok(Plan { target: self.address(), ..plan })
    }

    async fn apply(&mut self, plan: &Plan, reason: Option<&str>) -> Result<Applied, Error> {
        let set = Set::parse_name(&plan.set).map_err(Error::Failed)?;
        let set = set.parse().map_err(|error| Error::Failed(format!("`{set}` can't name a set: {error}")))?;
        let batch = GrantBatch { set: Some(set), ..batch_of(plan)? };
        let states = self.read_unmoved(&batch).await?;
        self.require_newest(plan, &states).await?;
        self.require_shown(plan, &batch, &states).await?;
        // Members of groups, roles and the folders above may have changed too.
        let now = effects::of(&self.api, BATCH_ROUTE, &api::to_json(&batch)?).await?;
        if let Some(difference) = now.difference_to(plan) {
            return Err(Error::Moved(difference));
        }
        let response: Response<IgnoredAny> = self.api.change(BATCH_ROUTE, &batch, reason).await?;
        let version = response.metadata.policy_version;
        let id = version.ok_or_else(|| Error::Failed("the server named no version".to_owned()))?;
        let mut paths: Vec<_> = plan.changes.iter().map(|change| change.path.clone()).collect();
        paths.dedup();
        Ok(Applied { id: id.to_string(), paths, warnings: Vec::new() })
    }

    async fn undo(&mut self, id: &str, reason: Option<&str>) -> Result<Applied, Error> {
        let ledger = Ledger::read(&self.api).await?;
        let (offset, paths) = ledger.find(id).ok_or_else(|| {
            Error::Failed(format!(
                "no apply has the id `{id}`: `charter acl history` lists the applies of a set"
            ))
        })?;
        let request = UndoRequest { offset };
        let lockouts = effects::lockouts(&self.api, UNDO_ROUTE, &api::to_json(&request)?).await?;
        if let Some(lockout) = lockouts.into_iter().next() {
            let command = suggested_command!("charter undo {}", id);
            return Err(Error::Refused(format!("{}; `{command}` insists", Error::Lockout(lockout))));
        }
        let undone: UndoResponse = self.api.change(UNDO_ROUTE, &request, reason).await?.body;
        Ok(Applied { id: undone.last.to_string(), paths, warnings: Vec::new() })
    }

    async fn history(&mut self, set: &str) -> Result<Vec<Record>, Error> {
        Ok(Ledger::read(&self.api).await?.history(set))
    }

    async fn causes(&mut self, plan: &Plan) -> Result<Vec<Cause>, Error> {
        Ledger::read(&self.api).await?.causes(&self.api, &plan.set, &batch_of(plan)?).await
    }

    async fn pull(&mut self, path: &str) -> Result<Pulled, Error> {
        let catalog = Catalog::read(&self.api, &self.mapping).await?;
        let is_container = path.split_once(':').is_some_and(|(name, _)| catalog.is_container_type(name));
        let may_hide = is_container && !self.api.sees_everything().await?;
        Ok(Pulled {
            declarations: pull::tree(&self.api, &catalog, path).await?,
            warnings: Vec::from_iter(may_hide.then(|| "objects that you can't see are left out".to_owned())),
        })
    }
}
