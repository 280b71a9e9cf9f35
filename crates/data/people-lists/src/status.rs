//! Decides whether a directory has disabled an account, has locked it, or has let it expire.

use crate::{
    columns::Cell,
    fields::Field,
    moment::{Moment, whole_number},
    table::{LineFault, is_one_of, letters, shown},
};
use charter_events::Timestamp;

/// A spreadsheet saves a truth value in the language of its user.
const YES: &str = "true yes y 1 wahr ja vrai verdadero vero waar";
const NO: &str = "false no n 0 falsch nein faux falso onwaar";
/// Okta has several states for a user who only has to set a password.
const ENABLED: &str = "active activated enabled aktiv invited provisioned pendinguseraction recovery passwordreset \
    passwordexpired unlocked notlocked";
const DISABLED: &str = "suspended disabled inactive deactivated deprovisioned staged archived blocked deleted closed \
    gesperrt deaktiviert inaktiv";
const LOCKED: &str = "locked lockedout lockout";
const EXPIRED: &str = "expired accountexpired abgelaufen";
/// The states of deleted users in Charter's own lists.
const DELETED: &str = "awaitingdeletion erased";

/// The flags `ACCOUNTDISABLE` and `LOCKOUT` of Active Directory.
const DISABLED_FLAG: i64 = 0x2;
const LOCKED_FLAG: i64 = 0x10;
/// The flags of the accounts of trusted domains, workstations and servers.
const MACHINE_FLAGS: i64 = 0x800 | 0x1000 | 0x2000;

/// What a list says about an account. If its columns disagree, the latest of these counts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    /// Nothing says that the account has ended. A suspension in Charter stays.
    #[default]
    Unstated,
    /// Charter's own columns say `active`, which lifts a suspension.
    Active,
    /// An administrator or wrong passwords have locked the account.
    Locked,
    /// The account has expired.
    Expired,
    /// The account is disabled.
    Disabled,
    /// Charter's own list shows a deleted user.
    Deleted,
}

impl Status {
    /// Whether the account can't be used.
    pub fn has_ended(self) -> bool {
        self > Self::Active
    }
}

pub(crate) fn is_status_word(value: &str) -> bool {
    [ENABLED, DISABLED, LOCKED, EXPIRED].iter().any(|words| is_one_of(words, value))
}

pub(crate) fn is_machine(flags: &str) -> bool {
    number_of_flags(flags).is_some_and(|flags| flags & MACHINE_FLAGS != 0)
}

/// One column that ends the account is enough. A value that is not understood never counts as enabled.
pub(crate) fn of_cells(cells: &[Cell<'_>], now: Timestamp) -> Result<Status, LineFault> {
    // Active Directory leaves `lockoutTime` in place when a lock runs out. These columns say whether it still holds.
    let knows_lock =
        cells.iter().any(|cell| ["lockedout", "msdsuseraccountcontrolcomputed"].contains(&cell.column.word));
    let is_outdated =
        |cell: &Cell<'_>| knows_lock && ["lockouttime", "accountlockouttime"].contains(&cell.column.word);
    let mut status = Status::Unstated;
    let mut fault = None;
    for cell in cells.iter().filter(|cell| !is_outdated(cell)) {
        match of_cell(*cell, now) {
            Ok(said) => status = status.max(said),
            Err(unclear) => fault = fault.or(Some(unclear)),
        }
    }
    fault.filter(|_| !status.has_ended()).map_or(Ok(status), Err)
}

fn of_cell(Cell { column, value }: Cell<'_>, now: Timestamp) -> Result<Status, LineFault> {
    let unknown = || LineFault::UnknownStatus(shown(value));
    let unclear =
        || LineFault::UnclearTime { heading: column.heading.as_str().into(), value: shown(value).into() };
    let moment = || Moment::read(value, column.word).ok_or_else(unclear);
    let only_if = |holds: bool, status: Status| if holds { status } else { Status::Unstated };
    match column.field {
        Some(Field::Status) if column.spelling == "status" && is_one_of("active", value) => {
            Ok(Status::Active)
        }
        Some(Field::Status) => {
            let by_truth = || truth(value).map(|is_enabled| only_if(!is_enabled, Status::Disabled));
            of_word(value).or_else(by_truth).ok_or_else(unknown)
        }
        Some(Field::Disabled) => {
            let by_truth = truth(value).map(|is_disabled| only_if(is_disabled, Status::Disabled));
            by_truth.or_else(|| of_word(value)).ok_or_else(unknown)
        }
        // 389 Directory Server writes the year 1970 for a lock without an end.
        Some(Field::Locked) if column.word == "accountunlocktime" => {
            let is_over = !value.starts_with("1970") && moment()?.has_passed(now) == Some(true);
            Ok(only_if(!is_over, Status::Locked))
        }
        Some(Field::Locked) => match (truth(value), of_word(value)) {
            (Some(is_locked), _) => Ok(only_if(is_locked, Status::Locked)),
            (None, Some(status)) => Ok(status),
            // The time is not compared with the clock: without its zone, a fresh lock could seem to lie ahead.
            (None, None) => Ok(only_if(moment()? != Moment::Never, Status::Locked)),
        },
        Some(Field::Expires) => Ok(only_if(moment()?.has_passed(now).ok_or_else(unclear)?, Status::Expired)),
        Some(Field::AccountFlags) => of_flags(value).ok_or_else(unknown),
        _ => Ok(Status::Unstated),
    }
}

fn truth(value: &str) -> Option<bool> {
    is_one_of(YES, value).then_some(true).or_else(|| is_one_of(NO, value).then_some(false))
}

fn of_word(value: &str) -> Option<Status> {
    let meanings = [
        (ENABLED, Status::Unstated),
        (DISABLED, Status::Disabled),
        (LOCKED, Status::Locked),
        (EXPIRED, Status::Expired),
        (DELETED, Status::Deleted),
    ];
    meanings.into_iter().find(|(words, _)| is_one_of(words, value)).map(|(_, status)| status)
}

/// Reads `514`, `0x202`, `ACCOUNTDISABLE | NORMAL_ACCOUNT`, or the letters of Samba's LDAP schema, as in `[DU  ]`.
fn of_flags(value: &str) -> Option<Status> {
    let names = letters(value);
    let (is_disabled, is_locked) = if let Some(flags) = number_of_flags(value) {
        (flags & DISABLED_FLAG != 0, flags & LOCKED_FLAG != 0)
    } else if names.contains("account") {
        (names.contains("disable"), names.contains("lock"))
    } else if value.starts_with('[') && value.ends_with(']') {
        (names.contains('d'), names.contains('l'))
    } else {
        return None;
    };
    Some(match (is_disabled, is_locked) {
        (true, _) => Status::Disabled,
        (false, true) => Status::Locked,
        (false, false) => Status::Unstated,
    })
}

fn number_of_flags(value: &str) -> Option<i64> {
    match value.strip_prefix("0x").or_else(|| value.strip_prefix("0X")) {
        Some(digits) => i64::from_str_radix(digits, 16).ok(),
        None => whole_number(value),
    }
}
