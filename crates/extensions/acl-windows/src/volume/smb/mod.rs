//! A share of a file server, over SMB 2 or 3. Audit entries are never requested or sent.

mod address;
mod listing;
mod lsa;
mod negotiation;
mod rpc;
mod samr;
mod session;
mod sign_in;

pub use address::ShareAddress;
pub use sign_in::Credential;

use super::Found;
use crate::{accounts::Accounts, path::ObjectPath, steps::Step};
use charter_acl::Error;
use charter_security_descriptor::{
    Acl, Descriptor, Sid,
    rights::{READ_ATTRIBUTES, READ_CONTROL, WRITE_DAC, WRITE_OWNER},
};
use listing::{Spellings, has_two_spellings};
use lsa::Lsa;
use session::{Session, failure, is_gone, open_request, unpack};
use smb2::{
    CompoundOp, ReparseTag,
    msg::{
        close::CloseRequest,
        create::{CreateRequest, CreateResponse},
        query_info::{InfoType, QueryInfoRequest, QueryInfoResponse},
        set_info::{SetInfoRequest, SetInfoResponse},
    },
    types::{Command, FileId, status::NtStatus},
};
use std::collections::BTreeSet;

/// The parts of a descriptor (MS-DTYP 2.4.7).
const OWNER: u32 = 1;
const GROUP: u32 = 2;
const DACL: u32 = 4;
/// Opens a link itself, and uses the backup and restore privileges of an account that has them.
const OPEN_OPTIONS: u32 = 0x20_0000 | 0x4000;
const ATTRIBUTES_AND_TAG: u8 = 35;
const DFS_LINK: ReparseTag = ReparseTag(0x8000_000A);
/// The largest response that every dialect allows.
const DESCRIPTOR_BYTES_MAX: u32 = 65_536;

pub(crate) struct Share {
    pub(super) address: ShareAddress,
    /// Whether its lists leave out what the caller can't read.
    pub(super) hides_unreadable: bool,
    spellings: Spellings,
    session: Session,
    /// The session for the lookups of accounts, or why the server has none.
    pipes: smb2::Result<Session>,
}

impl Share {
    pub(crate) async fn connect(address: ShareAddress, credential: Credential<'_>) -> Result<Self, Error> {
        let session = Session::connect(&address, credential).await?;
        let hides_unreadable = session.hides_unreadable().await;
        let hides_unreadable =
            hides_unreadable.map_err(|error| failure("read the share's settings", &error))?;
        let spellings = Spellings::default();
        Ok(Self { pipes: session.pipes().await, address, hides_unreadable, spellings, session })
    }

    pub(super) async fn read(&self, path: &ObjectPath) -> Result<Found, Error> {
        // Only a listing tells how the server spells such a name, and an undo has made none.
        if path.names().any(has_two_spellings) {
            self.read_listed(path).await
        } else {
            Ok(self.read_once(path).await?.unwrap_or(Found::Nothing))
        }
    }

    /// Reads an object. One that is listed and can't be opened must not pass for deleted: it keeps its access.
    pub(super) async fn read_listed(&self, path: &ObjectPath) -> Result<Found, Error> {
        if let Some(found) = self.read_once(path).await? {
            return Ok(found);
        }
        if !self.is_listed(path).await? {
            return Ok(Found::Nothing);
        }
        Ok(self.read_once(path).await?.unwrap_or_else(|| {
            Found::Unreadable(Error::Failed(format!(
                "can't read the permissions of {path}: the server lists it, and does not open it by that name. \
                 Rename it on the server"
            )))
        }))
    }

    /// Returns `None` if the server does not know the name.
    async fn read_once(&self, path: &ObjectPath) -> Result<Option<Found>, Error> {
        let error = match self.read_with(path, READ_CONTROL).await {
            Ok(descriptor) => return Ok(Some(Found::Object(descriptor.into()))),
            Err(error) => error,
        };
        let cause = failure(format!("read the permissions of {path}"), &error);
        Ok(Some(match error.status() {
            // It stays in its folder's list until the last program closes it.
            Some(NtStatus::DELETE_PENDING) => Found::Nothing,
            _ if is_gone(&error) => return Ok(None),
            Some(NtStatus::STOPPED_ON_SYMLINK) => Found::Link,
            Some(NtStatus::ACCESS_DENIED) if self.is_link(path).await.unwrap_or(false) => Found::Link,
            Some(NtStatus::ACCESS_DENIED | NtStatus::SHARING_VIOLATION) => Found::Unreadable(cause),
            _ => return Err(cause),
        }))
    }

    /// Samba lists a symbolic link as what it leads to, and opens the link itself only for its attributes.
    async fn is_link(&self, path: &ObjectPath) -> smb2::Result<bool> {
        let open = self.open_request(path, READ_ATTRIBUTES);
        let opened: CreateResponse = self.session.request(Command::Create, &open).await?;
        let query = QueryInfoRequest {
            info_type: InfoType::File,
            file_info_class: ATTRIBUTES_AND_TAG,
            additional_information: 0,
            ..query_request(opened.file_id)
        };
        let response = self.session.request::<QueryInfoResponse>(Command::QueryInfo, &query).await;
        self.session.close(opened.file_id).await?;
        let tag = response?.output_buffer.last_chunk().map(|tag| ReparseTag(u32::from_le_bytes(*tag)));
        Ok(tag.is_some_and(is_link_tag))
    }

    pub(super) async fn check_writable(&self, step: &Step) -> Result<(), Error> {
        match self.read_with(&step.path, access_for(step)).await {
            Err(error) if !is_gone(&error) => Err(write_failure(step, &error)),
            _ => Ok(()),
        }
    }

    /// Opens, reads and closes in one round trip.
    async fn read_with(&self, path: &ObjectPath, access: u32) -> smb2::Result<Descriptor> {
        let open = self.open_request(path, access);
        let query = query_request(FileId::SENTINEL);
        let close = CloseRequest { flags: 0, file_id: FileId::SENTINEL };
        let tree = Some(self.session.tree.tree_id);
        let requests = [
            CompoundOp::new(Command::Create, &open, tree),
            CompoundOp::new(Command::QueryInfo, &query, tree),
            CompoundOp::new(Command::Close, &close, tree),
        ];
        let responses = self.session.connection.execute_compound(&requests).await?;
        let [opened, queried, closed] =
            responses.try_into().map_err(|_| smb2::Error::invalid_data("a response is missing"))?;
        let opened: CreateResponse = unpack(&opened?)?;
        // A failed query can make the server skip the close.
        if closed?.header.status != NtStatus::SUCCESS {
            self.session.close(opened.file_id).await?;
        }
        descriptor_in(&unpack(&queried?)?)
    }

    /// Writes one descriptor, if the object still has the planned one, and checks what the server stored. Returns
    /// whether the object still exists.
    pub(super) async fn replace(&self, step: &Step) -> Result<bool, Error> {
        let failed = |error| write_failure(step, &error);
        let open = self.open_request(&step.path, access_for(step));
        let opened: CreateResponse = match self.session.request(Command::Create, &open).await {
            Err(error) if is_gone(&error) => return Ok(false),
            opened => opened.map_err(failed)?,
        };
        let replaced = self.replace_open(opened.file_id, step).await;
        let closed = self.session.close(opened.file_id).await;
        replaced.and(closed.map_err(failed)).map(|()| true)
    }

    async fn replace_open(&self, file: FileId, step: &Step) -> Result<(), Error> {
        let failed = |error| write_failure(step, &error);
        if self.query(file).await.map_err(failed)? != *step.before {
            return Err(Error::Moved(format!("the permissions of {} were changed", step.path)));
        }
        self.set(file, &step.after, parts_of(step)).await.map_err(failed)?;
        if self.query(file).await.map_err(failed)? == *step.after {
            return Ok(());
        }
        self.set(file, &step.before, parts_of(step)).await.map_err(failed)?;
        let is_restored = self.query(file).await.map_err(failed)? == *step.before;
        Err(Error::Failed(format!(
            "the server stored other permissions on {} than it was sent, and the earlier ones {}. A Samba share \
             needs `vfs objects = acl_xattr`",
            step.path,
            if is_restored { "are restored" } else { "could not be restored exactly" }
        )))
    }

    async fn query(&self, file: FileId) -> smb2::Result<Descriptor> {
        descriptor_in(&self.session.request(Command::QueryInfo, &query_request(file)).await?)
    }

    async fn set(&self, file_id: FileId, descriptor: &Descriptor, parts: u32) -> smb2::Result<()> {
        // A server stores `AI` only if `AR` comes with it.
        let dacl = descriptor.dacl.clone().unwrap_or_default();
        let sent = Descriptor {
            owner: descriptor.owner.filter(|_| parts & OWNER != 0),
            group: descriptor.group.filter(|_| parts & GROUP != 0),
            dacl: (parts & DACL != 0).then_some(Acl { auto_inherit_required: dacl.auto_inherited, ..dacl }),
            ..Descriptor::default()
        };
        let request = SetInfoRequest {
            info_type: InfoType::Security,
            file_info_class: 0,
            additional_information: parts,
            file_id,
            buffer: sent.to_bytes().map_err(|error| smb2::Error::invalid_data(error.to_string()))?,
        };
        self.session.request::<SetInfoResponse>(Command::SetInfo, &request).await.map(drop)
    }

    fn open_request(&self, path: &ObjectPath, access: u32) -> CreateRequest {
        let mut name = self.spellings.of(path);
        if self.session.tree.is_dfs {
            name =
                format!(r"{}\{}\{name}", self.address.host, self.address.share).trim_end_matches('\\').into();
        }
        open_request(name, access, OPEN_OPTIONS)
    }

    pub(super) async fn look_up(
        &self,
        accounts: &mut Accounts,
        names: &[&str],
    ) -> Result<Vec<Option<Sid>>, Error> {
        let pipes = self.pipes.as_ref().map_err(lookup_failure)?;
        let look_up = async {
            let mut lsa = Lsa::open(pipes).await?;
            let mut sids = Vec::new();
            for name in names {
                let account = lsa.account_named(name).await?;
                sids.push(account.as_ref().map(|account| account.sid));
                account.into_iter().for_each(|account| accounts.add(account));
            }
            lsa.close().await.map(|()| sids)
        };
        look_up.await.map_err(|error| lookup_failure(&error))
    }

    pub(super) async fn add_accounts(
        &self,
        accounts: &mut Accounts,
        sids: &BTreeSet<Sid>,
    ) -> Result<(), Error> {
        let pipes = self.pipes.as_ref().map_err(lookup_failure)?;
        let add = async {
            let mut lsa = Lsa::open(pipes).await?;
            accounts.caller = lsa.caller().await?;
            match samr::add_memberships(pipes, lsa.account_domain().await?, accounts).await {
                Err(error) if error.status() == Some(NtStatus::ACCESS_DENIED) => {
                    accounts.is_listing_refused = true
                }
                added => added?,
            }
            let wanted = accounts.members().chain(accounts.caller).chain(sids.iter().copied());
            let unnamed: BTreeSet<Sid> = wanted.filter(|sid| !accounts.knows(sid)).collect();
            lsa.accounts_of(&Vec::from_iter(unnamed))
                .await?
                .into_iter()
                .for_each(|account| accounts.add(account));
            lsa.close().await
        };
        add.await.map_err(|error| lookup_failure(&error))
    }
}

/// Other reparse points, such as deduplicated files, are ordinary objects.
fn is_link_tag(tag: ReparseTag) -> bool {
    tag.is_name_surrogate() || tag == DFS_LINK
}

fn lookup_failure(error: &smb2::Error) -> Error {
    failure("look up the server's accounts", error)
}

fn write_failure(step: &Step, error: &smb2::Error) -> Error {
    failure(format!("change the permissions of {}", step.path), error)
}

/// Only what differs is sent: many servers refuse an owner from an ordinary user, even the present one.
fn parts_of(Step { before, after, .. }: &Step) -> u32 {
    (u32::from(before.owner != after.owner) * OWNER)
        | (u32::from(before.group != after.group) * GROUP)
        | (u32::from(before.dacl != after.dacl) * DACL)
}

fn access_for(step: &Step) -> u32 {
    let needs = |parts: u32| u32::from(parts_of(step) & parts != 0);
    READ_CONTROL | (needs(DACL) * WRITE_DAC) | (needs(OWNER | GROUP) * WRITE_OWNER)
}

fn query_request(file_id: FileId) -> QueryInfoRequest {
    QueryInfoRequest {
        info_type: InfoType::Security,
        file_info_class: 0,
        output_buffer_length: DESCRIPTOR_BYTES_MAX,
        additional_information: OWNER | GROUP | DACL,
        flags: 0,
        file_id,
        input_buffer: Vec::new(),
    }
}

/// Returns the descriptor without the control bits that a server sets and clears as it likes.
fn descriptor_in(response: &QueryInfoResponse) -> smb2::Result<Descriptor> {
    let read = Descriptor::from_bytes(&response.output_buffer);
    let read = read.map_err(|error| smb2::Error::invalid_data(error.to_string()))?;
    let dacl = Some(Acl { auto_inherit_required: false, ..read.dacl.unwrap_or_default() });
    Ok(Descriptor { owner: read.owner, group: read.group, dacl, ..Descriptor::default() })
}
