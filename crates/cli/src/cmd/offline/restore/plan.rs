//! Decides what a restore does, before anything is changed: the events, the secrets, and what is left out.

use super::{
    args::Args,
    backup_files::{BackupFiles, unreadable},
    evidence::Evidence,
    lists::gains_of,
    questions, repetition,
    sources::{Search, Searcher},
    target::EarlierRun,
};
use crate::{
    app::App,
    cmd::shared::{
        place_verdict::{keep_fitting_keys, missing_in_place},
        times::now,
    },
    exit::{Exit, Failure, Outcome, error_chain},
};
use charter_control::KeyRing;
use charter_policy::Policy;
use charter_replay_tools::{
    left_out::Repetition,
    roll_forward::{
        Choices, ChosenSecrets, EarlierRestore, Goal, Judgements, Kept, Missing, Recovery, RecoveryError,
        RestoreRecord, TrustedHead, Witness,
    },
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
    /// What repeats the abandoned commands that the operator has chosen.
    pub(super) repetition: Option<Repetition>,
    /// Whether abandoned commands took access away, and the operator has not said which of them to repeat.
    pub(super) has_open_choice: bool,
    pub(super) search: Search,
    pub(super) evidence: Evidence,
    /// The verdict: what the restore is known to lack.
    pub(super) missing: Vec<Missing>,
}

pub(super) enum Start {
    /// The store is empty, and these events will record the restore.
    New(Box<RestoreRecord>),
    Earlier(Box<EarlierRun>),
}

impl Plan {
    pub(super) async fn make(
        app: &App,
        args: &mut Args,
        location: &StoreLocation,
        backup: &mut BackupFiles,
        earlier_run: Option<EarlierRun>,
    ) -> Outcome<Self> {
        let evidence = Evidence::new(location.data_folder(), backup.verified.contents.head);
        let earlier = earlier_run.as_ref().map(|run| EarlierRestore {
            record: run.record.clone(),
            head: run.head,
            was_deliberate: evidence.has_abandoned_events(),
        });
        let goal = |args: &Args| Goal { earlier: earlier.clone(), ..args.goal() };
        let (mut recovery, search) = loop {
            let Searcher { sources, search, .. } =
                Searcher::run(args, location, backup, earlier_run.as_ref(), &evidence).await?;
            match sources.recover(&mut backup.file, &goal(args), now()) {
                Ok(recovery) => break (recovery, search),
                Err(error) => choose_history(app, args, error)?,
            }
        };
        if recovery.needs_consent && !app.is_preview() {
            ask_for_consent(app, args, &recovery)?;
            recovery = recovery.with_goal(&mut backup.file, &goal(args), now()).map_err(failure)?;
        }
        keep_fitting_keys(&mut recovery);

        let secrets = recovery.choose_secrets(args.kept())?;
        if !args.lost_wrapping_key {
            require_wrapping_key(&secrets, args)?;
        }
        if let Some(run) = earlier_run.as_ref().filter(|_| args.kept() == Kept::Credentials) {
            require_kept(run, &secrets)?;
        }
        let mut start = match earlier_run {
            Some(run) => Start::Earlier(Box::new(run)),
            None => {
                let record = recovery.record(&secrets, app.reason().as_deref(), now());
                let mut record = record.map_err(|error| unreadable(&error))?;
                record.is_copy = !args.take_over;
                Start::New(Box::new(record))
            }
        };
        let mut judgements = recovery.judge(start.policy(), now())?;
        let repetition = repeat_chosen(app, args, &recovery, &judgements, &mut start)?;
        if repetition.as_ref().is_some_and(|it| !it.commands.is_empty()) {
            judgements = recovery.judge(start.policy(), now())?;
        }
        let has_open_choice = repetition.is_none() && judgements.abandoned_revocations().next().is_some();
        let choices = Choices {
            is_trial: args.trial.is_some(),
            has_open_choice,
            lacks_repetition: repetition.as_ref().is_some_and(Repetition::needs_operator),
            passes_newer_backup: search.newer_backup.is_some(),
            has_only_backup_file: backup.place.is_none(),
            ignores_signed_heads: args.goal().ignores_signed_heads,
            takes_over: args.take_over,
        };
        let missing = match backup.place.as_ref().filter(|_| args.tries_whole_place()) {
            Some(files) => missing_in_place(&files.place, &recovery).await.map_err(failure)?,
            None => recovery.missing(&secrets, &judgements, choices),
        };
        Ok(Self {
            recovery,
            secrets,
            start,
            judgements,
            repetition,
            has_open_choice,
            search,
            evidence,
            missing,
        })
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

/// Lets the operator choose between two sources that disagree, and returns any other error.
fn choose_history(app: &App, args: &mut Args, error: RecoveryError) -> Outcome<()> {
    match error {
        RecoveryError::Disagreement(heads)
            if questions::can_ask(app, args) && heads.iter().all(|head| head.witness != Witness::Backup) =>
        {
            let describe = |head: &TrustedHead| {
                format!("{}, which had event {} at {}", head.name, head.link.offset, head.seen_at)
            };
            let question = "These sources belong to different histories. Which history shall be restored?";
            let chosen = questions::choose(app, question, heads.to_vec(), describe)?;
            args.trust(Some(chosen.link.hash));
            Ok(())
        }
        error => Err(failure(error)),
    }
}

/// Either answer can do harm, so a script without an answer stops before anything is written.
fn ask_for_consent(app: &App, args: &mut Args, recovery: &Recovery) -> Outcome<()> {
    let Some(advance) = &recovery.by_signed_head else { return Ok(()) };
    if !questions::can_ask(app, args) {
        return Err(Failure::usage(format!(
            "nothing was changed: the events after {} give access, and only a signed head proves them",
            advance.after
        ))
        .hint(format!("read what `--preview` lists, and agree with `--trust-head {}`", advance.head.hash))
        .hint("if a backup may have leaked, leave these events out with `--trust-head none`"));
    }
    app.out.warn(&gains_of(recovery, advance));
    let question = "Anyone who has a backup can sign a head. Do you recognise this access, and want these events restored?";
    args.trust(questions::agrees(app, question)?.then_some(advance.head.hash));
    Ok(())
}

/// Adds the commands that repeat the operator's choice to the record of the restore. A preview and a trial need no
/// choice, and an earlier run has made it.
fn repeat_chosen(
    app: &App,
    args: &Args,
    recovery: &Recovery,
    judgements: &Judgements,
    start: &mut Start,
) -> Outcome<Option<Repetition>> {
    let is_final = matches!(start, Start::New(_)) && !app.is_preview() && args.trial.is_none();
    let choice = match &args.repeat {
        Some(choice) => choice.clone(),
        None if is_final && judgements.abandoned_revocations().next().is_some() => {
            repetition::ask(app, args, recovery, judgements)?
        }
        None => return Ok(None),
    };
    let repetition = recovery.repeat(&choice.among(judgements)?, start.policy(), now())?;
    match start {
        Start::New(record) => {
            record.repeat(&repetition, recovery.head).map_err(|error| unreadable(&error))?
        }
        Start::Earlier(_) if repetition.commands.is_empty() => {}
        Start::Earlier(_) => {
            let refusal = "nothing was changed: the earlier run has not repeated all these commands";
            return Err(Failure::new(Exit::Conflict, refusal).hint("restore into an empty store"));
        }
    }
    Ok(Some(repetition))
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
        RecoveryError::HeadNotFollowed { .. } => Failure::new(Exit::Conflict, message)
            .hint("with `--preview` and without `--trust-head`, the command says which histories it can restore"),
        RecoveryError::OtherEnd(_) | RecoveryError::Superseded => {
            Failure::new(Exit::Conflict, message).hint("restore into an empty folder or database")
        }
        RecoveryError::Backup(_) | RecoveryError::Comparison(_) => Failure::error(message),
    }
}
