//! Lists the server's own users, and who is in its groups (MS-SAMR). Groups of other domains are not known there.

use super::{
    rpc::{Arguments, Handle, Pipe, Results},
    session::Session,
};
use crate::accounts::{ACCOUNTS_MAX, Accounts};
use charter_security_descriptor::Sid;
use smb2::{Error, Result, types::status::NtStatus};

const INTERFACE: &[u8; 20] = b"\x78\x57\x34\x12\x34\x12\xcd\xab\xef\x00\x01\x23\x45\x67\x89\xac\x01\0\0\0";
const CLOSE: u16 = 1;
const OPEN_DOMAIN: u16 = 7;
const ENUMERATE_USERS: u16 = 13;
const ENUMERATE_ALIASES: u16 = 15;
const OPEN_ALIAS: u16 = 27;
const MEMBERS_OF_ALIAS: u16 = 33;
const OPEN_USER: u16 = 34;
const GROUPS_OF_USER: u16 = 39;
const CONNECT: u16 = 57;
const MAXIMUM_ALLOWED: u32 = 0x200_0000;
const MORE_ENTRIES: NtStatus = NtStatus(0x105);
const PAGE_BYTES: u32 = 60_000;

/// Adds the users of `domain`, their groups, and the members of its local groups and of the built-in ones.
pub(super) async fn add_memberships(session: &Session, domain: Sid, accounts: &mut Accounts) -> Result<()> {
    let mut samr = Samr(Pipe::open(session, "samr", INTERFACE).await?);
    // A part of the memberships would give wrong answers without a warning, so it is all or nothing.
    let mut extended = accounts.clone();
    let added = samr.add(domain, &mut extended).await.map(|()| *accounts = extended);
    added.and(samr.0.close().await)
}

struct Samr<'a>(Pipe<'a>);

impl Samr<'_> {
    async fn add(&mut self, own: Sid, accounts: &mut Accounts) -> Result<()> {
        let server = self.0.handle(CONNECT, Arguments::default().numbers(&[0, MAXIMUM_ALLOWED])).await?;
        for domain in [own, Sid::BUILTIN] {
            let sid =
                |rid| domain.with_rid(rid).ok_or_else(|| Error::invalid_data("a domain's SID is too long"));
            let arguments = Arguments::on(&server).numbers(&[MAXIMUM_ALLOWED]).sid(&domain);
            let handle = self.0.handle(OPEN_DOMAIN, arguments).await?;
            for alias in self.enumerate(&handle, ENUMERATE_ALIASES, &[PAGE_BYTES]).await? {
                let bytes = self.query(&handle, OPEN_ALIAS, alias, MEMBERS_OF_ALIAS).await?;
                let mut results = Results::new(&bytes);
                for _ in results.array(Results::pointer)?.into_iter().filter(|is_present| *is_present) {
                    accounts.add_member(sid(alias)?, results.sid()?);
                }
                accounts.listed_groups.insert(sid(alias)?);
            }
            if domain == Sid::BUILTIN {
                continue;
            }
            for user in self.enumerate(&handle, ENUMERATE_USERS, &[0, PAGE_BYTES]).await? {
                let bytes = self.query(&handle, OPEN_USER, user, GROUPS_OF_USER).await?;
                let mut results = Results::new(&bytes);
                results.pointer()?;
                for (group, _attributes) in
                    results.array(|results| Ok((results.number()?, results.number()?)))?
                {
                    accounts.add_member(sid(group)?, sid(user)?);
                    accounts.listed_groups.insert(sid(group)?);
                }
                accounts.users.insert(sid(user)?);
            }
        }
        Ok(())
    }

    /// Returns relative ids. `options` are the arguments after the position.
    async fn enumerate(&mut self, domain: &Handle, operation: u16, options: &[u32]) -> Result<Vec<u32>> {
        let mut rids = Vec::new();
        let mut position = 0;
        loop {
            let arguments = Arguments::on(domain).numbers(&[position]).numbers(options);
            let (bytes, status) = self.0.call(operation, arguments, None).await?;
            let mut results = Results::new(&bytes);
            let known = rids.len();
            position = results.number()?;
            if results.pointer()? {
                rids.extend(results.array(|results| {
                    results.number().and_then(|rid| results.string_header().map(|_| rid))
                })?);
            }
            if rids.len() > ACCOUNTS_MAX {
                return Err(Error::invalid_data(format!("it has more than {ACCOUNTS_MAX} users or groups")));
            }
            if status != MORE_ENTRIES || rids.len() == known {
                return Ok(rids);
            }
        }
    }

    /// Opens an account, makes one call on it, and closes it.
    async fn query(&mut self, domain: &Handle, open: u16, rid: u32, operation: u16) -> Result<Vec<u8>> {
        let account = self.0.handle(open, Arguments::on(domain).numbers(&[MAXIMUM_ALLOWED, rid])).await?;
        let results = self.0.results(operation, Arguments::on(&account)).await?;
        self.0.results(CLOSE, Arguments::on(&account)).await.map(|_| results)
    }
}
