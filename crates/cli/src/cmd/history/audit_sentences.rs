//! The history as a table with one sentence for each command.

use crate::{
    cmd::shared::table_layouts::AUDIT,
    output::{TableLayout, as_sent, column, text_of},
};
use charter_api_types::{AuditAction, AuditCommand, AuditEntry, AuditResource};
use serde_json::{Value, json};

/// The most events that are listed beneath a sentence.
const EVENTS_SHOWN_MAX: usize = 10;

pub(super) const COMMAND: TableLayout = TableLayout {
    columns: &[
        column("OFFSET", "/offset"),
        column("RECORDED", "/recorded_at").exact(),
        column("EVENTS", "/events"),
        column("WHAT", "/what"),
        column("REASON", "/reason"),
    ],
    name: "/offset",
    view: as_sent,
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
    if is_main_matched && matches!(command.action, AuditAction::Single | AuditAction::Offboarding) {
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
        let sent = json!(entry);
        let row = (AUDIT.view)(&sent);
        let cell = |name: &str| row.get(name).and_then(Value::as_str).map(str::to_owned);
        let user =
            entry.user.as_ref().map(|user| user.username.clone().unwrap_or_else(|| user.id.to_string()));
        Self {
            entry,
            who: cell("who").unwrap_or_default(),
            subject: user.or_else(|| name("group:", entry.group.as_ref())).unwrap_or_default(),
            about: cell("on"),
            change: cell("change"),
        }
    }

    fn removes_password(&self) -> bool {
        self.entry.new.as_ref().and_then(|new| new.get("has_password")) == Some(&Value::Bool(false))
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

    fn sentence(&self) -> String {
        let Self { entry, who, subject, .. } = self;
        let group = name("group:", entry.group.as_ref()).unwrap_or_default();
        let role = name("the role ", entry.role.as_ref()).unwrap_or_default();
        let place = self.place();
        let access = self.access();
        let is_deny = self.value("effect").as_deref() == Some("deny");
        let grant = if is_deny { "deny" } else { "grant" };
        let change = self.change.as_ref().map(|text| format!(": {text}")).unwrap_or_default();
        match entry.type_name.as_str() {
            _ if self.value("direct").is_some() || self.value("handover").is_some() => self.summary(),
            "grant.issued" if is_deny => format!("{who} denied {subject} {access}"),
            "grant.issued" => format!("{who} gave {subject} {access}"),
            "grant.revoked" if is_deny => format!("{who} lifted the deny to {subject} of {access}"),
            "grant.revoked" => format!("{who} revoked the grant to {subject} of {access}"),
            "grant.expired" => format!("the {grant} to {subject} of {access} expired"),
            "grant.ended" => format!("the {grant} to {subject} of {access} ended"),
            "group.created" => format!("{who} created {group}"),
            "group.deleted" => format!("{who} deleted {group}"),
            "group.renamed" | "group.slug_changed" => format!("{who} renamed {group}{change}"),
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
            "user.invited" => format!("{who} invited {subject}"),
            "user.registered" => format!("{who} registered {subject}"),
            "user.profile_changed" => format!("{who} changed the profile of {subject}{change}"),
            "user.suspended" => format!("{who} suspended {subject}"),
            "user.reactivated" => format!("{who} reactivated {subject}"),
            "user.deletion_scheduled" => format!("{who} scheduled the deletion of {subject}"),
            "user.deletion_cancelled" => format!("{who} restored {subject}"),
            "user.erased" => format!("{who} erased {subject}"),
            "credential.password_changed" if self.removes_password() => {
                format!("{who} removed the password of {subject}")
            }
            "credential.password_changed" => format!("{who} changed the password of {subject}"),
            "credential.token_issued" => format!("{who} issued a token for {subject}"),
            "credential.token_renewed" => format!("{who} renewed a token of {subject}"),
            "credential.token_revoked" => format!("{who} revoked a token of {subject}"),
            "credential.session_ended" => format!("{who} ended a session of {subject}"),
            "credential.sessions_ended" => format!("{who} ended all sessions of {subject}"),
            "escalation.requested" => format!("{subject} asked for {access}"),
            "escalation.approved" => format!("{who} approved {access} for {subject}"),
            "escalation.denied" => format!("{who} refused {access} to {subject}"),
            "escalation.activated" => format!("{subject} took {access} for a time"),
            "escalation.alarm_raised" => format!("{subject} used break-glass for {access}"),
            "escalation.revoked" => format!("{who} ended the escalation of {subject} to {access}"),
            "escalation.expired" => format!("the escalation of {subject} to {access} expired"),
            _ => self.summary(),
        }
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
