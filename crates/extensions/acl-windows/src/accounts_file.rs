//! The CSV file of the users and groups that a server can't list.

use crate::{
    abbreviations,
    accounts::{ACCOUNTS_MAX, Account, Accounts, Kind},
    text::{Encoding, file_error, read_file},
};
use charter_acl::Error;
use charter_import_files::{Columns, InvalidFile, read_csv};
use charter_security_descriptor::Sid;
use serde_json::{Map, Value};
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

/// The relative ids of Domain Users, Domain Guests, Domain Computers and Domain Controllers. Active Directory leaves an
/// account's primary group out of `memberOf`, so an export lacks most of their members.
const PRIMARY_GROUPS: [u32; 4] = [513, 514, 515, 516];

/// The default stands for no file.
#[derive(Default)]
pub(crate) struct AccountsFile {
    path: PathBuf,
    rows: Vec<Row>,
}

struct Row {
    line: u64,
    account: Account,
    member_of: Vec<String>,
}

impl AccountsFile {
    pub(crate) fn read(path: Option<&Path>) -> Result<Self, Error> {
        let Some(path) = path else { return Ok(Self::default()) };
        let bytes = read_file(path).map_err(|error| file_error(path, error))?;
        let rows = rows_in(&bytes).map_err(|cause| file_error(path, cause))?;
        let file = Self { path: path.to_owned(), rows };
        // A wrong membership is reported before any server is contacted.
        file.added_to(Accounts::well_known()?)?;
        Ok(file)
    }

    pub(crate) fn for_share(&self) -> Result<Accounts, Error> {
        if let Some(row) = self.rows.iter().find(|row| abbreviations::is_stand_in(&row.account.sid)) {
            return Err(self.error_in(row, "a share needs the SID, not its abbreviation"));
        }
        self.added_to(Accounts::well_known()?)
    }

    /// Returns the accounts for a file of descriptors that holds the SIDs `in_file`.
    pub(crate) fn for_descriptors(&self, in_file: &BTreeSet<Sid>) -> Result<Accounts, Error> {
        let mut accounts = Accounts::well_known()?;
        let sids: BTreeSet<Sid> = self.rows.iter().map(|row| row.account.sid).collect();
        // A row with the id of `LA` may be the domain's administrator, and Windows means the machine's.
        for group in abbreviations::all().filter(|one| !one.is_user) {
            if !in_file.contains(&group.stand_in) || sids.contains(&group.stand_in) {
                continue;
            }
            // What Windows has written in full belongs to another domain.
            let candidates: Vec<&Sid> = sids.difference(in_file).filter(|sid| group.may_mean(sid)).collect();
            if let [only] = candidates[..] {
                accounts.abbreviated.insert(*only, group.stand_in);
            }
        }
        let mut accounts = self.added_to(accounts)?;
        for one in abbreviations::all() {
            let kind = if one.is_user { Kind::User } else { Kind::Group };
            accounts.add(Account { sid: one.stand_in, name: one.name, kind });
        }
        Ok(accounts)
    }

    fn added_to(&self, mut accounts: Accounts) -> Result<Accounts, Error> {
        let mut groups = BTreeSet::new();
        for Row { account, .. } in &self.rows {
            let sid = accounts.as_stored(account.sid);
            accounts.add(Account { sid, ..account.clone() });
            if account.kind == Kind::User {
                accounts.users.insert(sid);
            } else if !sid.domain_rid().is_some_and(|rid| PRIMARY_GROUPS.contains(&rid)) {
                groups.insert(sid);
            }
        }
        for row in &self.rows {
            for name in &row.member_of {
                let unknown = || format!("{} is a member of `{name}`, which has no row", row.account.name);
                let group = accounts.find(name).and_then(|group| group.ok_or_else(unknown));
                let group = group.map_err(|cause| self.error_in(row, &cause))?;
                accounts.add_member(group, accounts.as_stored(row.account.sid));
                // A row without members may only be there to give a group its name.
                accounts.listed_groups.extend(groups.get(&group));
            }
        }
        Ok(accounts)
    }

    fn error_in(&self, row: &Row, cause: &str) -> Error {
        file_error(&self.path, format!("line {}: {}", row.line, cause.replace(char::is_control, " ")))
    }
}

fn rows_in(bytes: &[u8]) -> Result<Vec<Row>, String> {
    let (_, text) = Encoding::decode(bytes)?;
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
    let text: String =
        text.split_inclusive('\n').map(|line| if line.starts_with('#') { "\n" } else { line }).collect();
    if text.trim().is_empty() {
        return Ok(Vec::new());
    }
    let lines = read_csv(&Columns::ACCOUNTS, &text).map_err(|InvalidFile { message, hint }| match hint {
        Some(hint) => format!("{message} ({hint})"),
        None => message,
    })?;
    if lines.len() > ACCOUNTS_MAX {
        return Err(format!("the file has more than {ACCOUNTS_MAX} accounts"));
    }
    let mut rows = Vec::new();
    for (line, cells) in lines {
        let row = cells.and_then(|cells| row_of(line, &cells));
        rows.push(row.map_err(|cause| format!("line {line}: {cause}"))?);
    }
    Ok(rows)
}

fn row_of(line: u64, cells: &Map<String, Value>) -> Result<Row, String> {
    let cell = |column: &str| cells.get(column).and_then(Value::as_str);
    let required = |column: &str| match cell(column) {
        None => Err(format!("`{column}` is missing (the columns are name, sid, type and member_of)")),
        Some(text) if text.contains(char::is_control) => {
            Err(format!("`{column}` has a line break or another control character"))
        }
        Some(text) => Ok(text),
    };
    let name = required("name")?.to_owned();
    let kind = match required("type")?.to_lowercase().as_str() {
        "user" => Kind::User,
        "group" => Kind::Group,
        _ => return Err("`type` is neither `user` nor `group`".to_owned()),
    };
    let sid = sid_of(required("sid")?)?;
    let groups = cell("member_of").unwrap_or_default().split([';', '\n']).map(str::trim);
    let member_of = groups.filter(|group| !group.is_empty()).map(str::to_owned).collect();
    Ok(Row { line, account: Account { sid, name, kind }, member_of })
}

fn sid_of(text: &str) -> Result<Sid, String> {
    text.parse::<Sid>().or_else(|error| {
        let abbreviation = abbreviations::all().find(|one| one.letters.eq_ignore_ascii_case(text));
        abbreviation.map(|one| one.stand_in).ok_or_else(|| error.to_string())
    })
}
