//! Decides what a restore does, before anything is changed: the events, the secrets, and what is left out.

use super::{
    args::Args,
    backup_files::{BackupFiles, unreadable},
    evidence::Evidence,
    sources::{Search, Searcher},
    target::EarlierRun,
};
use crate::{
    app::App,
    cmd::shared::times::now,
    exit::{Exit, Failure, Outcome, error_chain},
    prompts::is_at_terminal,
};
use charter_control::{KeyRing, decrypt_profile};
use charter_events::{Namespace, SealedProfile, UserId};
use charter_http_core::views::printed_name;
use charter_policy::Policy;
use charter_replay_tools::roll_forward::{
    Advance, ChosenSecrets, EarlierRestore, Goal, Judgements, Kept, Recovery, RecoveryError, RestoreRecord,
    TrustedHead, Witness,
};
use charter_server::{
    store::{StoreLocation, store_failure},
    wrapping::missing_wrapping_key,
};

pub(super) struct Plan {
    pub(super) recovery: Recovery,
    pub(super) secrets: ChosenSecrets,
    pub(super) start: Start,
    pub(super) judgements: Judgements,
    pub(super) search: Search,
    pub(super) evidence: Evidence,
    /// What a signed head would have proved, if the operator had agreed to it.
    pub(super) unused_signed_head: Option<Advance>,
}

pub(super) enum Start {
    /// The store is empty, and these events will record the restore.
    New(Box<RestoreRecord>),
    Earlier(Box<EarlierRun>),
}

impl Plan {
    pub(super) async fn make(
        app: &App,
        args: &Args,
        location: &StoreLocation,
        backup: &mut BackupFiles,
        earlier_run: Option<EarlierRun>,
    ) -> Outcome<Self> {
        let evidence = Evidence::new(location.data_folder(), backup.verified.contents.head);
        let Searcher { sources, search, .. } =
            Searcher::run(args, location, backup, earlier_run.as_ref(), &evidence).await?;
        let earlier = earlier_run.as_ref().map(|run| EarlierRestore {
            record: run.record.clone(),
            head: run.head,
            was_deliberate: evidence.has_abandoned_events(),
        });
        let mut goal = Goal { earlier, ..args.goal() };
        let mut recovery = sources.recover(&mut backup.file, &goal, now()).map_err(failure)?;
        let mut unused_signed_head = None;
        if recovery.needs_consent && !app.is_preview() {
            unused_signed_head = recovery.by_signed_head.take();
            require_decision(unused_signed_head.as_ref())?;
            goal.ignores_signed_heads = true;
            recovery = recovery.with_goal(&mut backup.file, &goal, now()).map_err(failure)?;
        }

        let secrets = recovery.choose_secrets(args.kept())?;
        if !args.lost_wrapping_key {
            require_wrapping_key(&secrets, args)?;
        }
        if let Some(run) = earlier_run.as_ref().filter(|_| args.kept() == Kept::Credentials) {
            require_kept(run, &secrets)?;
        }
        let start = match earlier_run {
            Some(run) => Start::Earlier(Box::new(run)),
            None => {
                let record = recovery.record(&secrets, app.reason().as_deref(), now());
                Start::New(Box::new(record.map_err(|error| unreadable(&error))?))
            }
        };
        let judgements = recovery.judge(start.policy(), now())?;
        Ok(Self { recovery, secrets, start, judgements, search, evidence, unused_signed_head })
    }

    pub(super) fn username(
        &self,
        user: UserId,
        profile: &SealedProfile,
        integration: Option<&Namespace>,
    ) -> Option<String> {
        let key = self.recovery.user_key(user)?;
        Some(printed_name(
            &decrypt_profile(self.recovery.head.log_id, user, key, &profile.sealed)?,
            integration,
            true,
        ))
    }

    /// Whether the restored installation may allow more than the lost installation did, even after `--take-over`.
    pub(super) fn needs_operator(&self) -> bool {
        let Judgements { unproven, abandoned } = &self.judgements;
        unproven.needs_operator()
            || abandoned.as_ref().is_some_and(|judgement| judgement.needs_operator())
            || self.recovery.beyond_declined.as_ref().is_some_and(|comparison| !comparison.is_empty())
            || self.recovery.has_newer_rival()
    }

    /// Whether the stream ends with a message that the restored log does not have.
    pub(super) fn has_outdated_stream(&self) -> Outcome<bool> {
        let Some(stream) = &self.search.stream else { return Ok(false) };
        let Some(last) = stream.last() else { return Ok(true) };
        let backup_end = self.recovery.backup().contents.head.offset;
        Ok(last.offset >= backup_end && !self.recovery.has(last)?)
    }
}

impl Start {
    /// Returns the policy of the restored store.
    pub(super) fn policy(&self) -> &Policy {
        match self {
            Self::New(record) => &record.policy,
            Self::Earlier(run) => &run.policy,
        }
    }
}

/// At a terminal, an operator who has forgotten the option would lose events. A script goes on without the signed head.
fn require_decision(advance: Option<&Advance>) -> Outcome<()> {
    let Some(advance) = advance.filter(|_| is_at_terminal()) else { return Ok(()) };
    Err(Failure::usage(format!(
        "nothing was changed: the events after {} give access, and only a signed head proves them",
        advance.after
    ))
    .hint(format!("read what `--preview` lists, and agree with `--trust-head {}`", advance.head.hash))
    .hint("if a backup may have leaked, leave these events out with `--trust-head none`"))
}

/// Only the first run writes secrets. A server on that store would replace the secrets file, which has their last copy.
fn require_kept(run: &EarlierRun, secrets: &ChosenSecrets) -> Outcome<()> {
    if (secrets.token_count > 0 && !run.has_credentials) || (secrets.password_count > 0 && !run.has_passwords)
    {
        return Err(Failure::new(
            Exit::Conflict,
            "nothing was changed: the earlier run has not kept the credentials",
        )
        .hint("to keep them, start no server on this store, and restore into an empty store"));
    }
    Ok(())
}

/// Refuses keys that a server could not use.
fn require_wrapping_key(secrets: &ChosenSecrets, args: &Args) -> Outcome<()> {
    let ring = KeyRing::of_records(&secrets.key_records, &args.wrapping.keys()?)
        .map_err(|error| store_failure(&error))?;
    ring.require_unwrapped(now())
        .map_err(|error| missing_wrapping_key(&error).hint("if it is lost, use `--lost-wrapping-key`").into())
}

pub(super) fn choice_of(head: &TrustedHead) -> String {
    let TrustedHead { name, link, seen_at, .. } = head;
    format!("`--trust-head {}` follows {name}, which had event {} at {seen_at}", link.hash, link.offset)
}

fn failure(error: RecoveryError) -> Failure {
    let message = format!("nothing was changed: {}", error_chain(&error));
    match error {
        RecoveryError::Disagreement(heads) if heads.iter().any(|head| head.witness == Witness::Backup) => {
            Failure::new(Exit::Conflict, message).hint("name a backup from before both histories parted: `charter system backup ls` lists the backups")
        }
        RecoveryError::Disagreement(heads) => {
            heads.iter().map(choice_of).fold(Failure::new(Exit::Conflict, message), Failure::hint)
        }
        RecoveryError::EndsAfterHistory { abandoned, .. } => {
            abandoned.iter().map(choice_of).fold(Failure::usage(message), Failure::hint)
        }
        RecoveryError::EndsInAbandonedHistory { last, abandoned } => {
            let failure = abandoned.iter().map(choice_of).fold(Failure::new(Exit::Conflict, message), Failure::hint);
            failure.hint(format!("`--until {last}` leaves those events abandoned"))
        }
        RecoveryError::EndsBeforeBackup(_) => {
            Failure::usage(message).hint("name an older backup, or name no backup")
        }
        RecoveryError::UnknownHead(_) => {
            Failure::usage(message).hint("take the hash from the output of `--preview`")
        }
        RecoveryError::OtherEnd(_) | RecoveryError::Superseded => {
            Failure::new(Exit::Conflict, message).hint("restore into an empty folder or database")
        }
        RecoveryError::Backup(_) | RecoveryError::Comparison(_) => Failure::error(message),
    }
}
