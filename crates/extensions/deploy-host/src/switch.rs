//! A deploy or a rollback: plan, upload, the command that permits it, the write of `current`, and its event.

use crate::{
    apps::{Apps, logged_name},
    components::require_runnable_components,
    error::{AppError, Result, unavailable},
    record::known_differences,
    rollback::require_current_manifest,
    summary::summary,
};
use charter_commands::{Code, PlannedSwitch, RecordSwitch, Refusal, StartDeploy};
use charter_control::{CommandError, Permits, Request, RequestMeta};
use charter_deploy_bucket::{AccessRule, App, AppName, Deploy, Difference, Error, Plan, VersionId, Warning};
use charter_events::Offset;
use charter_policy::Caller;

/// What is to become current.
pub enum Change {
    /// The current version with these changes.
    Deploy(Deploy),
    /// A version that was current before.
    Rollback {
        /// By default, the one that the current version replaced.
        to: Option<VersionId>,
        /// Whether a class may become more open.
        allow_reopen: bool,
    },
}

/// Who switches an app, and on which terms.
pub struct SwitchRequest {
    pub name: AppName,
    pub caller: Caller,
    /// Their reason, credential and idempotency key.
    pub meta: RequestMeta,
    /// The sequence that `current` must have; 0 for an app without one.
    pub expected_sequence: Option<u64>,
    /// Whether to plan only.
    pub dry_run: bool,
}

/// What a deploy or a rollback did, or would do.
#[derive(Debug)]
pub struct Switched {
    /// The version that is current afterwards.
    pub version: VersionId,
    pub sequence: u64,
    /// The version that it replaces.
    pub previous: Option<String>,
    /// The sequence that `current` had when this was planned, or 0.
    pub base_sequence: u64,
    /// Whether `current` changes.
    pub changed: bool,
    /// Whether it is a rollback.
    pub rollback: bool,
    pub differences: Vec<Difference>,
    /// What the user should know.
    pub warnings: Vec<Warning>,
    /// Whether the log failed after the switch, so that its event follows later.
    pub is_event_due: bool,
}

impl SwitchRequest {
    fn start(&self, switch: Option<PlannedSwitch>) -> Result<Request> {
        let command = StartDeploy { app: logged_name(&self.name)?, switch };
        Ok(Request::new(self.caller.clone(), command.into(), self.meta.clone()))
    }
}

impl Apps {
    /// Deploys or rolls back. It runs to its end even if the caller stops waiting, and holds `place` until then.
    ///
    /// # Errors
    /// `current` is as it was after any error but [`AppError::OutcomeUnknown`].
    pub async fn switch(&self, request: SwitchRequest, change: Change, permit: Permits) -> Result<Switched> {
        let apps = self.clone();
        let running = self.control.spawn(async move {
            let _until_done = permit;
            apps.run(&request, change).await
        });
        running.await.map_err(|error| AppError::OutcomeUnknown(error.to_string()))?
    }

    async fn run(&self, request: &SwitchRequest, change: Change) -> Result<Switched> {
        let app = self.app(&request.name);
        let rollback = matches!(change, Change::Rollback { .. });
        let upload_turns = self.lock_of(&request.name).read_owned().await;
        self.sync().await?;
        self.require_may_deploy(&request.caller, &request.name)?;
        if !request.dry_run
            && let Some(earlier) = self.earlier_result(request, &app).await?
        {
            return Ok(earlier);
        }
        let plan = self.plan(request, &app, change).await?;
        // A preview ends with its command.
        if request.dry_run || request.meta.preview.is_some() {
            self.require_space(&app, &plan).await?;
        } else {
            if let Some(base) = &plan.base
                && !plan.warnings.contains(&Warning::DamagedVersionReplaced)
            {
                // Once it is replaced, nothing shows this switch any more. Without its manifest it can't be recorded.
                self.record_found(&app, base).await?;
            }
            let upload = async {
                self.require_conditional_writes().await?;
                let _turn = upload_turns.lock().await;
                self.require_space(&app, &plan).await?;
                app.upload(&plan).await.map_err(AppError::from)
            };
            let uploaded = self.control.stop_signal().run_until_cancelled(upload).await;
            uploaded.ok_or(unavailable("the server is shutting down"))??;
        }
        if request.dry_run {
            return Ok(result_of(plan, rollback));
        }
        let Some(started) = self.begin(request, &plan, rollback).await? else {
            return Ok(result_of(plan, rollback));
        };
        match app.switch(&plan).await {
            Err(Error::Unavailable(cause)) => return Err(AppError::OutcomeUnknown(cause)),
            switched => switched?,
        }
        let recorded = self.record_own(request, &plan, started).await;
        if let Err(error) = &recorded {
            tracing::warn!(app = %request.name, %error, "a deploy has happened, and is recorded later");
        }
        Ok(Switched { is_event_due: recorded.is_err(), ..result_of(plan, rollback) })
    }

    async fn plan(&self, request: &SwitchRequest, app: &App, change: Change) -> Result<Plan> {
        // Read before `current`: a switch between the two reads must not look like a restored bucket.
        let reached = self.recorded_sequence(&request.name);
        if self.control.policy().app_object(request.name.as_str()).is_none() {
            // If another tool wrote the app, even its differences are only for those who may take it over.
            self.record_current(app).await?;
            self.require_may_deploy(&request.caller, &request.name)?;
        }
        let must_not_reopen = matches!(change, Change::Rollback { allow_reopen: false, .. });
        let (mut plan, classes_with_given_rule) = match change {
            Change::Deploy(deploy) => {
                self.require_known_permissions(&deploy)?;
                require_current_manifest(app).await?;
                let classes = deploy.access.keys().cloned().collect();
                (app.plan_deploy(deploy).await?, Some(classes))
            }
            Change::Rollback { to: None, allow_reopen } => {
                require_current_manifest(app).await?;
                (app.plan_rollback(allow_reopen).await?, None)
            }
            Change::Rollback { to: Some(id), allow_reopen } => {
                (self.plan_rollback_to(app, id, allow_reopen).await?, None)
            }
        };
        let stored = base_sequence(&plan);
        if let Some(expected) = request.expected_sequence.filter(|expected| *expected != stored) {
            return Err(Error::OtherSequence { expected, found: stored }.into());
        }
        if reached > stored && request.expected_sequence.is_none() {
            // The plan can't see which rules the nodes would lose.
            return Err(Error::Invalid(format!(
"the bucket is at sequence {stored} and the log at {reached}, so the rules that were deployed in between \
                 would be lost: compare them, give them again, and add --expect-sequence {stored}"
)).into());
        }
        if reached > stored && must_not_reopen {
            let cause = "the bucket was restored, so the nodes may have stricter rules than it shows";
            return Err(Error::Reopens(vec![cause.to_owned()]).into());
        }
        plan.follow_sequence(reached)?;
        if let Some(named) = &classes_with_given_rule {
            self.require_rules_of_returning_classes(&request.name, &plan, named).await?;
        }
        require_runnable_components(app, &plan).await?;
        Ok(plan)
    }

    /// A kept rule whose key has left the catalog admits no request, and must not block the deploy of other classes.
    fn require_known_permissions(&self, deploy: &Deploy) -> Result<()> {
        let policy = self.control.policy();
        for (class, rule) in &deploy.access {
            if let AccessRule::Permission(key) = rule
                && policy.permission(key).is_none()
            {
                let detail = format!(
                    "the catalog has no permission `{key}`, which the access rule of `{class}` names"
                );
                return Err(Refusal::for_field(Code::UnknownPermission, "access", detail).into());
            }
        }
        Ok(())
    }

    /// Sends the command that permits the switch, and returns the offset of its event, unless nothing changes.
    async fn begin(&self, request: &SwitchRequest, plan: &Plan, rollback: bool) -> Result<Option<Offset>> {
        let version = plan.target.version.to_string();
        let sequence = plan.target.sequence;
        let switch = (!plan.changes_nothing()).then(|| PlannedSwitch {
            version: version.clone(),
            previous: previous_of(plan),
            sequence,
            rollback,
        });
        let receipt = self.control.submit(request.start(switch)?).await?;
        if receipt.repeated {
            // A retry skips the writer's guards, so check the permission here.
            self.sync().await?;
            self.require_may_deploy(&request.caller, &request.name)?;
        }
        // A repeated request may only complete the switch that the first one began.
        match self.started_by(&receipt).await? {
            None if plan.changes_nothing() => Ok(None),
            Some((offset, started)) if started.version == version && started.sequence == sequence => {
                Ok(Some(offset))
            }
            _ => Err(Error::Conflict.into()),
        }
    }

    async fn record_own(&self, request: &SwitchRequest, plan: &Plan, started: Offset) -> Result<Offset> {
        let switch =
            summary(&plan.target, &plan.manifest, previous_of(plan), &plan.differences, Some(started));
        let command = RecordSwitch { app: logged_name(&request.name)?, switch };
        let meta = RequestMeta { idempotency: None, ended_credentials: None, ..request.meta.clone() };
        match self
            .control
            .submit(Request::new(request.caller.clone(), command.clone().into(), meta.clone()))
            .await
        {
            // They have lost their permission or their credential since, and the switch has happened all the same.
            Err(CommandError::Refused(_)) => {
                self.record_as_system(command, meta.reason, meta.request_id).await
            }
            recorded => Ok(recorded?.last),
        }
    }

    /// Returns what an earlier request with the same idempotency key did, unless its switch has not happened.
    async fn earlier_result(&self, request: &SwitchRequest, app: &App) -> Result<Option<Switched>> {
        let Some(receipt) = self.control.earlier_receipt(&request.caller, &request.meta).await? else {
            return Ok(None);
        };
        let Some(current) = app.current().await? else { return Ok(None) };
        self.record_found(app, &current).await?;
        let unchanged = Switched {
            version: current.version,
            sequence: current.sequence,
            previous: None,
            base_sequence: current.sequence,
            changed: false,
            rollback: false,
            differences: Vec::new(),
            warnings: Vec::new(),
            is_event_due: false,
        };
        let Some((began_at, started)) = self.started_by(&receipt).await? else { return Ok(Some(unchanged)) };
        let Some(recorded) = self.switch_for(&request.name, began_at, &started).await? else {
            return Ok(None);
        };
        let version = recorded.switch.version.parse()?;
        let sequence = recorded.switch.sequence;
        let previous = recorded.switch.previous;
        let differences = known_differences(app, previous.as_deref(), &version).await?;
        let base_sequence = sequence.saturating_sub(1);
        Ok(Some(Switched {
            version,
            sequence,
            previous,
            base_sequence,
            changed: true,
            rollback: recorded.rollback,
            differences,
            ..unchanged
        }))
    }
}

fn base_sequence(plan: &Plan) -> u64 {
    plan.base.as_ref().map_or(0, |base| base.sequence)
}

fn previous_of(plan: &Plan) -> Option<String> {
    plan.base.as_ref().filter(|_| !plan.changes_nothing()).map(|base| base.version.to_string())
}

fn result_of(plan: Plan, rollback: bool) -> Switched {
    Switched {
        previous: previous_of(&plan),
        base_sequence: base_sequence(&plan),
        changed: !plan.changes_nothing(),
        version: plan.target.version,
        sequence: plan.target.sequence,
        differences: plan.differences,
        warnings: plan.warnings,
        rollback,
        is_event_due: false,
    }
}
