//! Translates between names and SIDs, also for the domains that the server trusts (MS-LSAT).

use super::{
    rpc::{Arguments, Handle, POINTER, Pipe, Results},
    session::Session,
};
use crate::accounts::{Account, Kind};
use charter_security_descriptor::Sid;
use smb2::{Error, Result, types::status::NtStatus};

const INTERFACE: &[u8; 20] = b"\x78\x57\x34\x12\x34\x12\xcd\xab\xef\x00\x01\x23\x45\x67\x89\xab\0\0\0\0";
const QUERY_INFORMATION: u16 = 7;
const LOOKUP_NAMES: u16 = 14;
const LOOKUP_SIDS: u16 = 15;
const OPEN_POLICY: u16 = 44;
const GET_USER_NAME: u16 = 45;
const VIEW_AND_LOOK_UP: u32 = 0x801;
const ACCOUNT_DOMAIN: u16 = 5;
const NONE_MAPPED: NtStatus = NtStatus(0xC000_0073);
/// The last arguments of both lookups: no earlier results, the level that searches everywhere, and none mapped so far.
const LOOKUP_OPTIONS: &[u32] = &[0, 0, 1, 0];
/// As many of the longest SIDs as fit one fragment.
const SIDS_PER_CALL: usize = 50;

pub(super) struct Lsa<'a> {
    pipe: Pipe<'a>,
    policy: Handle,
}

impl<'a> Lsa<'a> {
    pub(super) async fn open(session: &'a Session) -> Result<Self> {
        let mut pipe = Pipe::open(session, "lsarpc", INTERFACE).await?;
        // No server name, and empty object attributes of 24 bytes.
        let arguments = Arguments::default().numbers(&[0, 24, 0, 0, 0, 0, 0, VIEW_AND_LOOK_UP]);
        Ok(Self { policy: pipe.handle(OPEN_POLICY, arguments).await?, pipe })
    }

    pub(super) async fn close(self) -> Result<()> {
        self.pipe.close().await
    }

    /// Returns the domain of the server's own accounts.
    pub(super) async fn account_domain(&mut self) -> Result<Sid> {
        let bytes =
            self.pipe.results(QUERY_INFORMATION, Arguments::on(&self.policy).level(ACCOUNT_DOMAIN)).await?;
        let mut results = Results::new(&bytes);
        let _pointer = results.pointer()?;
        let _level = results.short()?;
        let has_name = results.string_header()?;
        let _has_sid = results.pointer()?;
        results.characters(has_name)?;
        results.sid()
    }

    /// Returns the account that is signed in, which a server may have mapped from the name that was sent.
    pub(super) async fn caller(&mut self) -> Result<Option<Sid>> {
        let bytes =
            self.pipe.results(GET_USER_NAME, Arguments::default().numbers(&[0, 0, POINTER, 0])).await?;
        let mut results = Results::new(&bytes);
        let has_name = results.pointer()? && results.string_header()?;
        let name = results.characters(has_name)?;
        let has_domain = results.pointer()? && results.pointer()? && results.string_header()?;
        let name = qualified(&results.characters(has_domain)?, &name);
        Ok(self.account_named(&name).await?.map(|account| account.sid))
    }

    pub(super) async fn account_named(&mut self, name: &str) -> Result<Option<Account>> {
        let arguments = Arguments::on(&self.policy).numbers(&[1, 1]).string(name)?.numbers(LOOKUP_OPTIONS);
        let (bytes, _) = self.pipe.call(LOOKUP_NAMES, arguments, Some(NONE_MAPPED)).await?;
        let Some(sid) = sid_in(&bytes)? else { return Ok(None) };
        // The server's spelling is shown, which the first lookup does not return.
        let unnamed = Account { sid, name: name.to_owned(), kind: Kind::Group };
        Ok(Some(self.accounts_of(&[sid]).await?.pop().unwrap_or(unnamed)))
    }

    /// Returns the accounts of the SIDs that the server knows.
    pub(super) async fn accounts_of(&mut self, sids: &[Sid]) -> Result<Vec<Account>> {
        let mut accounts = Vec::new();
        for sids in sids.chunks(SIDS_PER_CALL) {
            let count = u32::try_from(sids.len()).map_err(|error| Error::invalid_data(error.to_string()))?;
            let arguments = Arguments::on(&self.policy).numbers(&[count, POINTER, count]);
            let arguments = (1..=count).fold(arguments, |arguments, n| arguments.numbers(&[POINTER + 4 * n]));
            let arguments = sids.iter().fold(arguments, Arguments::sid).numbers(LOOKUP_OPTIONS);
            let (bytes, _) = self.pipe.call(LOOKUP_SIDS, arguments, Some(NONE_MAPPED)).await?;
            accounts.extend(accounts_in(&bytes, sids)?);
        }
        Ok(accounts)
    }
}

fn qualified(domain: &str, name: &str) -> String {
    if domain.is_empty() { name.to_owned() } else { format!("{domain}\\{name}") }
}

/// Reads `SID_NAME_USE`. Domains, deleted accounts and unknown names are no accounts.
fn kind(results: &mut Results<'_>) -> Result<Option<Kind>> {
    Ok(match results.short()? {
        1 | 9 => Some(Kind::User),
        2 | 4 | 5 => Some(Kind::Group),
        _ => None,
    })
}

fn domains(results: &mut Results<'_>) -> Result<Vec<(String, Option<Sid>)>> {
    if !results.pointer()? {
        return Ok(Vec::new());
    }
    let _count = results.number()?;
    let is_present = results.pointer()?;
    let _capacity = results.number()?;
    let headers =
        results.elements(is_present, |results| Ok((results.string_header()?, results.pointer()?)))?;
    let domain = |(has_name, has_sid): (bool, bool)| {
        Ok((results.characters(has_name)?, has_sid.then(|| results.sid()).transpose()?))
    };
    headers.into_iter().map(domain).collect()
}

fn sid_in(bytes: &[u8]) -> Result<Option<Sid>> {
    let mut results = Results::new(bytes);
    let domains = domains(&mut results)?;
    let found = results.array(|results| Ok((kind(results)?, results.number()?, results.number()?)))?;
    let Some((Some(_), rid, domain)) = found.first() else { return Ok(None) };
    Ok(domains.get(*domain as usize).and_then(|(_, sid)| sid.as_ref()?.with_rid(*rid)))
}

fn accounts_in(bytes: &[u8], sids: &[Sid]) -> Result<Vec<Account>> {
    let mut results = Results::new(bytes);
    let domains = domains(&mut results)?;
    let found = results.array(|results| Ok((kind(results)?, results.string_header()?, results.number()?)))?;
    let mut accounts = Vec::new();
    for ((kind, has_name, domain), sid) in found.into_iter().zip(sids) {
        let domain = domains.get(domain as usize).map_or("", |(name, _)| name);
        let name = qualified(domain, &results.characters(has_name)?);
        accounts.extend(kind.map(|kind| Account { sid: *sid, name, kind }));
    }
    Ok(accounts)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*, test_runner::RngSeed};

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 2000,
            rng_seed: RngSeed::Fixed(16),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn responses_name_only_requested_sids(numbers in vec(prop_oneof![9 => 0..4_u32, 1 => any::<u32>()], 0..40)) {
            let bytes: Vec<u8> = numbers.into_iter().flat_map(u32::to_le_bytes).collect();
            let accounts = accounts_in(&bytes, &[Sid::EVERYONE]).unwrap_or_default();
            prop_assert!(accounts.len() <= 1 && accounts.iter().all(|account| account.sid == Sid::EVERYONE));
            // No such response holds a valid SID of a domain.
            prop_assert!(!matches!(sid_in(&bytes), Ok(Some(sid)) if sid == Sid::EVERYONE));
        }
    }
}
