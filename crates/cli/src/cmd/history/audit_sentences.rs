//! The history as a table with one sentence for each command.

use crate::{
    cmd::shared::{row_words::EntryWords, values::counted},
    output::{OWN_ROWS, TableLayout, column, text_of},
};
use charter_api_types::{AuditAction, AuditCommand, AuditEntry, AuditResource, UserRef};
use serde::Deserialize;
use serde_json::{Value, json};

/// The most events that are listed beneath a sentence.
const EVENTS_SHOWN_MAX: usize = 10;
/// The most grants and groups that the sentence about a new user names.
const GIVEN_SHOWN_MAX: usize = 5;

pub(super) const COMMAND: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("OFFSET", "/offset"),
        column("RECORDED", "/recorded_at").exact(),
        column("EVENTS", "/events"),
        column("WHAT", "/what"),
        column("REASON", "/reason"),
    ],
    name: "/offset",
    view: None,
};

/// Returns the row of a command. Its matching events follow if the sentence does not say what they changed.
pub(super) fn rows_of(command: &AuditCommand) -> Vec<Value> {
    let main = &command.main;
    let undone = command.undone_by.map(|undo| format!(" (undone at offset {})", undo.offset));
    let has_purpose = main.undoes.is_some() || main.set.is_some();
    // Show the last offset, because `--as-of` with an offset inside a command answers from before that command.
    let mut rows = vec![json!({
        "offset": command.last,
        "recorded_at": main.recorded_at,
        "events": command.event_count,
        "what": sentence_of_command(command) + &undone.unwrap_or_default(),
        "reason": if has_purpose { &main.given_reason } else { &main.reason },
    })];
    let is_main_matched =
        command.more_matched || command.matched.iter().any(|entry| entry.offset == main.offset);
    let tells_all = matches!(command.action, AuditAction::Single | AuditAction::Offboarding)
        || command.given.len() as u64 + 1 == command.changes
            && command.given.len() <= GIVEN_SHOWN_MAX
            && !has_purpose;
    if is_main_matched && tells_all {
        return rows;
    }
    let beneath = |text: String| json!({"offset": "", "recorded_at": "", "events": "", "what": format!("  {text}"), "reason": ""});
    let changes: Vec<_> =
        command.matched.iter().filter(|entry| !entry.type_name.starts_with("history.")).collect();
    if changes.len() > EVENTS_SHOWN_MAX {
        rows.push(beneath(format!("{EVENTS_SHOWN_MAX} of its events follow. `--events` lists them all.")));
    }
    rows.extend(changes.iter().take(EVENTS_SHOWN_MAX).map(|entry| beneath(Words::of(entry).sentence())));
    rows
}

/// Describes one event.
pub(crate) fn sentence_of(entry: &AuditEntry) -> String {
    Words::of(entry).sentence()
}

fn sentence_of_command(command: &AuditCommand) -> String {
    let main = &command.main;
    let words = Words::of(main);
    let who = &words.who;
    match (command.action, main.undoes, &main.set) {
        (_, Some(first), _) => format!("{who} undid the change at offset {first}"),
        (_, _, Some(set)) => format!("{who} applied the set {set}"),
        (AuditAction::Single, ..) => words.sentence(),
        (AuditAction::ForUsers, ..) => {
            Words { subject: format!("{} users", command.changes), ..words }.sentence()
        }
        (AuditAction::Offboarding, ..) => format!("{who} offboarded {}", words.subject),
        _ if !command.given.is_empty() => {
            let mut given: Vec<String> =
                command.given.iter().take(GIVEN_SHOWN_MAX).map(|it| Words::of(it).gift()).collect();
            let more = command.changes.saturating_sub(1 + given.len() as u64);
            given.extend((more > 0).then(|| format!("and {more} more")));
            format!("{}, with {}", words.sentence(), given.join("; "))
        }
        _ if matches!(main.type_name.as_str(), "user.suspended" | "user.deletion_scheduled") => {
            format!(
                "{}, with {}",
                words.sentence(),
                counted(command.changes.saturating_sub(1), "more change")
            )
        }
        _ => format!("{who} made {} changes", command.changes),
    }
}

/// The parts of a sentence about one entry.
struct Words<'a> {
    entry: &'a AuditEntry,
    who: String,
    /// The affected user, or else the affected group.
    subject: String,
    /// Everything that the entry is about.
    about: Option<String>,
    /// The entry's summary, or else its values.
    change: Option<String>,
}

impl<'a> Words<'a> {
    fn of(entry: &'a AuditEntry) -> Self {
        let EntryWords { who, on, change } = EntryWords::of(entry);
        let user = entry.user.as_ref().map(ToString::to_string);
        Self {
            entry,
            who,
            subject: user.or_else(|| name("group:", entry.group.as_ref())).unwrap_or_default(),
            about: on,
            change,
        }
    }

    fn is_own(&self) -> bool {
        self.entry.actor.user.as_ref().is_some_and(|actor| Some(actor) == self.entry.user.as_ref())
    }

    fn was_invited(&self) -> bool {
        self.entry.old.as_ref().and_then(|old| old.get("status")).is_some_and(|status| status == "invited")
    }

    fn new_member(&self, name: &str) -> Option<&Value> {
        self.entry.new.as_ref()?.get(name)
    }

    fn link_maker(&self) -> Option<UserRef> {
        UserRef::deserialize(self.new_member("link_from")?).ok()
    }

    fn is_deny(&self) -> bool {
        self.value("effect").as_deref() == Some("deny")
    }

    fn value(&self, name: &str) -> Option<String> {
        [&self.entry.new, &self.entry.old].into_iter().find_map(|side| side.as_ref()?.get(name)).map(text_of)
    }

    fn place(&self) -> String {
        name("", self.entry.object.as_ref()).unwrap_or_else(|| "the platform".to_owned())
    }

    /// Says what a grant or an escalation gives, where, and on which terms.
    fn access(&self) -> String {
        let content = name("the role ", self.entry.role.as_ref()).or_else(|| self.value("permissions"));
        let mut words = vec![content.unwrap_or_default(), format!("on {}", self.place())];
        words.extend(self.value("affects").map(|levels| format!("({levels})")));
        words.extend(self.value("child_types").map(|types| format!("({types})")));
        words.extend(self.value("not_before").map(|time| format!("from {}", to_the_second(&time))));
        words.extend(self.value("expires_at").map(|time| format!("until {}", to_the_second(&time))));
        words.join(" ")
    }

    /// Names what a new user got.
    fn gift(&self) -> String {
        match self.entry.type_name.as_str() {
            "group.member_added" => {
                name("membership of group:", self.entry.group.as_ref()).unwrap_or_default()
            }
            "escalation.eligibility_given" => format!("the right to ask for {}", self.access()),
            _ if self.is_deny() => format!("a deny of {}", self.access()),
            _ => self.access(),
        }
    }

    fn sentence(&self) -> String {
        if self.value("direct").is_some() {
            return self.summary();
        }
        let sentence =
            self.about_access().or_else(|| self.about_account()).or_else(|| self.about_escalation());
        let sentence = sentence.or_else(|| self.about_installation());
        sentence.unwrap_or_else(|| self.summary())
    }

    fn about_access(&self) -> Option<String> {
        let Self { entry, who, subject, .. } = self;
        let group = name("group:", entry.group.as_ref()).unwrap_or_default();
        let role = name("the role ", entry.role.as_ref()).unwrap_or_default();
        let place = self.place();
        let access = self.access();
        let is_deny = self.is_deny();
        let grant = if is_deny { "deny" } else { "grant" };
        let change = self.change.as_ref().map(|text| format!(": {text}")).unwrap_or_default();
        Some(match entry.type_name.as_str() {
            "grant.issued" if is_deny => format!("{who} denied {subject} {access}"),
            "grant.issued" => format!("{who} gave {subject} {access}"),
            "grant.revoked" if is_deny => format!("{who} lifted the deny to {subject} of {access}"),
            "grant.revoked" => format!("{who} revoked the grant to {subject} of {access}"),
            "grant.expired" => format!("the {grant} to {subject} of {access} expired"),
            "grant.ended" => format!("the {grant} to {subject} of {access} ended"),
            "group.created" => format!("{who} created {group}"),
            "group.deleted" => format!("{who} deleted {group}"),
            "group.renamed" | "group.slug_changed" => format!("{who} renamed {group}{change}"),
            "group.external_id_changed" => format!("{who} changed {group}{change}"),
            "home.declared" => format!("{who} made {place} a home"),
            "customer.created" => format!("{who} created the customer {place}"),
            "customer.ended" => format!("{who} ended {place} as a customer"),
            "group.member_added" => format!("{who} added {subject} to {group}"),
            "group.member_removed" => format!("{who} removed {subject} from {group}"),
            "role.created" => format!("{who} created {role}"),
            "role.deleted" => format!("{who} deleted {role}"),
            "role.renamed" | "role.permissions_changed" => format!("{who} changed {role}{change}"),
            "object.created" => format!("{who} created {place}"),
            "object.deleted" => format!("{who} deleted {place}"),
            "object.renamed" | "object.inheritance_changed" => format!("{who} changed {place}{change}"),
            "object.moved" => match entry.new.as_ref().and_then(|new| new.get("parent_name")) {
                Some(folder) => format!("{who} moved {place} into {}", text_of(folder)),
                None => format!("{who} moved {place}"),
            },
            "object.transferred" => format!("{who} transferred {place} to {subject}"),
            _ => return None,
        })
    }

    fn about_account(&self) -> Option<String> {
        let Self { entry, who, subject, .. } = self;
        let change = self.change.as_ref().map(|text| format!(": {text}")).unwrap_or_default();
        Some(match entry.type_name.as_str() {
            "user.invited" => format!("{who} invited {subject}"),
            "user.registered" if self.was_invited() && (entry.actor.user.is_none() || self.is_own()) => {
                let link = self.link_maker().map(|maker| format!(", whose last link was from {maker}"));
                format!("{subject} accepted their invitation{}", link.unwrap_or_default())
            }
            "user.registered" => format!("{who} registered {subject}"),
            _ if self.value("handover").is_some() => format!("{who} handed over the account of {subject}"),
            _ if self.value("offboarded").is_some() => format!("{who} offboarded {subject}"),
            _ if self.value("untrusted_keeper").is_some() => {
                format!("{who} opened the account of {subject} with a limited token or without a fresh proof")
            }
            "keeper.replaced" => format!("{who} accepted the account of {subject}"),
            "user.profile_changed" => format!("{who} changed the profile of {subject}{change}"),
            "user.suspended" => format!("{who} suspended {subject}"),
            "user.suspended_again" => format!("{who} also suspended the inactive user {subject}"),
            "user.reactivated" => format!("{who} reactivated {subject}"),
            "user.deletion_scheduled" => format!("{who} scheduled the deletion of {subject}"),
            "user.deletion_cancelled" => format!("{who} restored {subject}"),
            "user.erased" if self.was_invited() => format!("{who} withdrew the invitation of {subject}"),
            "user.erased" => format!("{who} erased {subject}"),
            "credential.password_changed" => self.about_password(),
            "credential.link_made" | "credential.link_used" => self.about_link(),
            "credential.token_issued" => format!("{who} issued a token for {subject}"),
            "credential.token_renewed" => format!("{who} renewed a token of {subject}"),
            "credential.token_kept" => {
                format!("{who} kept a token of {subject} that an inactive user had issued")
            }
            "credential.token_revoked" => format!("{who} revoked a token of {subject}"),
            "credential.session_ended" => format!("{who} ended a session of {subject}"),
            "credential.sessions_ended" if self.value("suspended_again").is_some() => {
                format!(
                    "{who} ended all sessions of the inactive user {subject}, which counts as suspending them"
                )
            }
            "credential.sessions_ended" if self.value("may_make_link").is_some() => {
                format!("{who} ended all sessions and links of {subject}, and may have made a new link")
            }
            "credential.sessions_ended" => format!("{who} ended all sessions of {subject}"),
            _ => return None,
        })
    }

    fn about_link(&self) -> String {
        let Self { who, subject, .. } = self;
        let is_shown = self.new_member("shown") == Some(&Value::Bool(true));
        let made = self
            .value("link")
            .map(|link| if link == "reset" { "a reset link" } else { "a new invitation link" });
        match (made, self.link_maker()) {
            (Some(link), _) if is_shown => format!("{who} made {link} for {subject}, and was shown the link"),
            (Some(link), _) => format!("{who} sent {subject} {link} by e-mail"),
            (None, Some(maker)) => {
                format!("the password of {subject} was set with a link that {maker} had made")
            }
            (None, None) => format!("{subject} set their own password with a reset link"),
        }
    }

    fn about_password(&self) -> String {
        let Self { who, subject, .. } = self;
        let is_true = |name: &str| self.new_member(name) == Some(&Value::Bool(true));
        match self.link_maker() {
            _ if !is_true("has_password") => format!("{who} removed the password of {subject}"),
            Some(maker) if is_true("link_proven") => {
                format!("the password of {subject} was set with a link that {maker} had made")
            }
            Some(maker) => {
                format!("the password of {subject} was set, perhaps with a link that {maker} had made")
            }
            None if self.is_own() => format!("{who} set their own password"),
            None => format!("{who} changed the password of {subject}"),
        }
    }

    fn about_escalation(&self) -> Option<String> {
        let Self { entry, who, subject, .. } = self;
        let access = self.access();
        Some(match entry.type_name.as_str() {
            "escalation.eligibility_given" if entry.old.is_some() => {
                format!("{who} changed the rules by which {subject} may ask for {access}")
            }
            "escalation.eligibility_given" => format!("{who} let {subject} ask for {access}"),
            "escalation.eligibility_withdrawn" => format!("{who} no longer lets {subject} ask for {access}"),
            "escalation.cancelled" => format!("{who} cancelled the request of {subject} for {access}"),
            "escalation.reviewed" => format!("{who} reviewed the use of {access} by {subject}"),
            "escalation.requested" => format!("{subject} asked for {access}"),
            "escalation.approved" => format!("{who} approved {access} for {subject}"),
            "escalation.denied" => format!("{who} refused {access} to {subject}"),
            "escalation.activated" => format!("{subject} took {access} for a time"),
            "escalation.alarm_raised" => format!("{subject} used break-glass for {access}"),
            "escalation.revoked" => format!("{who} ended the escalation of {subject} to {access}"),
            "escalation.expired" => format!("the escalation of {subject} to {access} expired"),
            _ => return None,
        })
    }

    fn about_installation(&self) -> Option<String> {
        let deed = match self.entry.type_name.as_str() {
            "installation.created" => "created the installation",
            "installation.format_changed" => "began the new format of the log",
            "history.grant_restored" => "issued a grant in place of an earlier grant",
            "catalog.permissions_registered" => "registered permissions",
            "catalog.permissions_deprecated" => "deprecated permissions",
            "catalog.permissions_removed" => "removed permissions",
            "catalog.object_types_registered" | "catalog.container_types_registered" => {
                "registered object types"
            }
            "catalog.object_types_removed" => "removed object types",
            "operations.backup_taken" => "took a backup",
            "operations.backup_restored" => "restored a backup",
            "operations.clock_corrected" => "corrected the clock",
            "operations.key_rotated" => "replaced a key of the installation",
            "operations.projection_rebuilt" => "rebuilt a projection",
            "operations.projection_skipped" => "let a projection skip an event",
            _ => return None,
        };
        let change = self.change.as_ref().map(|text| format!(": {text}")).unwrap_or_default();
        Some(format!("{} {deed}{change}", self.who))
    }

    /// Describes an entry that has no sentence here, by the server's summary or else by its type and values.
    fn summary(&self) -> String {
        // The summaries of these areas begin with a verb.
        let continues_sentence = matches!(
            self.entry.type_name.split('.').next(),
            Some("access_request" | "access_review" | "ceiling")
        );
        let mut words = vec![if continues_sentence { self.who.clone() } else { format!("{}:", self.who) }];
        words.extend(self.value("summary").is_none().then(|| self.entry.type_name.clone()));
        words.extend(self.change.clone());
        words.extend(self.about.as_ref().map(|about| format!("({about})")));
        words.join(" ")
    }
}

fn name(prefix: &str, resource: Option<&AuditResource>) -> Option<String> {
    let resource = resource?;
    let name = resource.reference.clone().or_else(|| resource.name.clone());
    Some(format!("{prefix}{}", name.unwrap_or_else(|| resource.id.to_string())))
}

fn to_the_second(time: &str) -> String {
    time.split_once('.').map_or_else(|| time.to_owned(), |(seconds, _)| format!("{seconds}Z"))
}
