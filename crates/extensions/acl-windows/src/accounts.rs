//! Users and groups: their names, their SIDs, and who is in which group.

use crate::path::fold;
use charter_acl::Error;
use charter_security_descriptor::{Sid, Token};
use std::collections::{BTreeMap, BTreeSet};

/// The most users of a server, and the most rows of a file of accounts.
pub(crate) const ACCOUNTS_MAX: usize = 20_000;
pub(crate) const NAME_CHARS_MAX: usize = 256;

/// The groups of every user who signs in to a file server.
const IMPLICIT_GROUPS: [Sid; 3] = [Sid::EVERYONE, Sid::AUTHENTICATED_USERS, Sid::NETWORK];
const PLACEHOLDERS: [Sid; 3] = [Sid::CREATOR_OWNER, Sid::CREATOR_GROUP, Sid::OWNER_RIGHTS];

/// These names work on every server, whatever its language.
const WELL_KNOWN: &[(&str, &str, Kind)] = &[
    ("Everyone", "S-1-1-0", Kind::Group),
    ("CREATOR OWNER", "S-1-3-0", Kind::Group),
    ("CREATOR GROUP", "S-1-3-1", Kind::Group),
    ("OWNER RIGHTS", "S-1-3-4", Kind::Group),
    (r"NT AUTHORITY\NETWORK", "S-1-5-2", Kind::Group),
    (r"NT AUTHORITY\INTERACTIVE", "S-1-5-4", Kind::Group),
    (r"NT AUTHORITY\Authenticated Users", "S-1-5-11", Kind::Group),
    (r"NT AUTHORITY\SYSTEM", "S-1-5-18", Kind::User),
    (r"NT AUTHORITY\LOCAL SERVICE", "S-1-5-19", Kind::User),
    (r"NT AUTHORITY\NETWORK SERVICE", "S-1-5-20", Kind::User),
    (r"BUILTIN\Administrators", "S-1-5-32-544", Kind::Group),
    (r"BUILTIN\Users", "S-1-5-32-545", Kind::Group),
    (r"BUILTIN\Guests", "S-1-5-32-546", Kind::Group),
    (r"BUILTIN\Backup Operators", "S-1-5-32-551", Kind::Group),
    (r"APPLICATION PACKAGE AUTHORITY\ALL APPLICATION PACKAGES", "S-1-15-2-1", Kind::Group),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    User,
    Group,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Account {
    pub(crate) sid: Sid,
    pub(crate) name: String,
    pub(crate) kind: Kind,
}

/// A user, or a stand-in for users who can't be listed.
#[derive(Debug)]
pub(crate) struct Person {
    pub(crate) name: String,
    pub(crate) token: Token,
    /// Whether it stands for the members of a group, or for a SID without a name.
    pub(crate) is_unlisted: bool,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Accounts {
    by_sid: BTreeMap<Sid, Account>,
    /// Folded names, with and without their domain.
    by_name: BTreeMap<String, BTreeSet<Sid>>,
    member_of: BTreeMap<Sid, BTreeSet<Sid>>,
    /// The accounts that a file of descriptors abbreviates, each with its stand-in.
    pub(crate) abbreviated: BTreeMap<Sid, Sid>,
    /// The users who appear in a plan even if no entry names them.
    pub(crate) users: BTreeSet<Sid>,
    /// The groups whose members are known.
    pub(crate) listed_groups: BTreeSet<Sid>,
    /// The account that is signed in to the server.
    pub(crate) caller: Option<Sid>,
    /// Whether the server refused to list its users and groups.
    pub(crate) is_listing_refused: bool,
}

impl Accounts {
    pub(crate) fn well_known() -> Result<Self, Error> {
        let mut accounts = Self::default();
        for (name, sid, kind) in WELL_KNOWN {
            let sid = sid.parse().map_err(|error| Error::Failed(format!("{error}")))?;
            accounts.add(Account { sid, name: (*name).to_owned(), kind: *kind });
        }
        Ok(accounts)
    }

    /// Returns the SID under which the target's descriptors have an account.
    pub(crate) fn as_stored(&self, sid: Sid) -> Sid {
        self.abbreviated.get(&sid).copied().unwrap_or(sid)
    }

    /// Adds an account. If its SID has a name already, that one continues to be shown.
    pub(crate) fn add(&mut self, account: Account) {
        for name in [&account.name, account.name.rsplit('\\').next().unwrap_or_default()] {
            self.by_name.entry(fold(name)).or_default().insert(account.sid);
        }
        self.by_sid.entry(account.sid).or_insert(account);
    }

    pub(crate) fn add_member(&mut self, group: Sid, member: Sid) {
        self.member_of.entry(member).or_default().insert(group);
    }

    /// Returns the SID that an identity of a declaration means, if it is a SID or a known name.
    pub(crate) fn find(&self, identity: &str) -> Result<Option<Sid>, String> {
        if identity.starts_with("S-1-") || identity.starts_with("s-1-") {
            return identity.parse().map(|sid| Some(self.as_stored(sid))).map_err(|error| format!("{error}"));
        }
        if identity.chars().count() > NAME_CHARS_MAX {
            return Err(format!("the name of an account has at most {NAME_CHARS_MAX} characters"));
        }
        match self.by_name.get(&fold(identity)) {
            Some(sids) if sids.len() > 1 => {
                let names: Vec<String> = sids.iter().map(|sid| self.name(sid)).collect();
                Err(format!("`{identity}` can mean {}: add the domain, or use the SID", names.join(" or ")))
            }
            sids => Ok(sids.and_then(BTreeSet::first).copied()),
        }
    }

    pub(crate) fn knows(&self, sid: &Sid) -> bool {
        self.by_sid.contains_key(sid)
    }

    /// Returns the account's name, or else its SID.
    pub(crate) fn name(&self, sid: &Sid) -> String {
        self.by_sid.get(sid).map_or_else(|| sid.to_string(), |account| account.name.clone())
    }

    /// Returns the SIDs that are in some group.
    pub(crate) fn members(&self) -> impl Iterator<Item = Sid> {
        self.member_of.keys().copied()
    }

    pub(crate) fn token(&self, sid: Option<Sid>) -> Token {
        let mut token = Token::new();
        let mut pending: Vec<Sid> = IMPLICIT_GROUPS.into_iter().chain(sid).collect();
        while let Some(sid) = pending.pop() {
            if token.insert(sid) {
                pending.extend(self.member_of.get(&sid).into_iter().flatten());
            }
        }
        token
    }

    /// Returns everyone whose access can depend on the `named` SIDs, sorted by name.
    pub(crate) fn people(&self, named: &BTreeSet<Sid>) -> Vec<Person> {
        let mut sids: BTreeSet<Sid> = self.members().chain(self.users.iter().chain(named).copied()).collect();
        sids.retain(|sid| {
            !self.listed_groups.contains(sid) && !IMPLICIT_GROUPS.contains(sid) && !PLACEHOLDERS.contains(sid)
        });
        let person = |sid: Sid| {
            let kind = self.by_sid.get(&sid).map(|account| account.kind);
            let prefix = if kind == Some(Kind::Group) { "members of " } else { "" };
            let name = format!("{prefix}{}", self.name(&sid));
            Person { name, token: self.token(Some(sid)), is_unlisted: kind != Some(Kind::User) }
        };
        let mut people: Vec<Person> = sids.into_iter().map(person).collect();
        people.sort_by(|a, b| a.name.cmp(&b.name));
        people.push(Person {
            name: "any other user".to_owned(),
            token: self.token(None),
            is_unlisted: false,
        });
        people
    }
}
