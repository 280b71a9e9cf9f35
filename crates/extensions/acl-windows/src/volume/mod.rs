//! Where descriptors are stored: in a share of a file server, or in a file.

mod file;
mod smb;

pub(crate) use file::DescriptorFile;
pub(crate) use smb::Share;
pub use smb::{Credential, ShareAddress};

use crate::{accounts::Accounts, path::ObjectPath, steps::Step};
use charter_acl::Error;
use charter_security_descriptor::{Descriptor, ObjectKind, Sid};
use std::collections::BTreeSet;

/// Something in a folder.
#[derive(Debug, Clone)]
pub(crate) struct Child {
    pub(crate) name: String,
    /// `None` is a symbolic link, a junction or a DFS link.
    pub(crate) kind: Option<ObjectKind>,
    /// Equal for all names of one object, if the server reports it.
    pub(crate) id: Option<u64>,
}

/// What is at a path.
#[derive(Debug)]
pub(crate) enum Found {
    Object(Box<Descriptor>),
    Link,
    /// Something whose permissions the server does not show.
    Unreadable(Error),
    Nothing,
}

/// A write that stopped after `written` objects.
#[derive(Debug)]
pub(crate) struct Interruption {
    pub(crate) written: usize,
    pub(crate) cause: Error,
}

pub(crate) enum Volume {
    Share(Box<Share>),
    File(DescriptorFile),
}

impl Volume {
    /// Reads a path of a declaration.
    pub(crate) fn path(&self, text: &str) -> Result<ObjectPath, String> {
        match self {
            Self::Share(share) => share.address.path(text),
            Self::File(_) => ObjectPath::parse(text),
        }
    }

    /// Says what its lists may leave out without a trace.
    pub(crate) const fn blind_spot(&self) -> Option<&'static str> {
        match self {
            Self::Share(share) if share.hides_unreadable => Some(
                "this share hides what you can't read (access-based enumeration), so files and folders may be \
                 missing here, and keep their access. Use a share without that setting, such as the drive's `c$`",
            ),
            Self::Share(_) | Self::File(_) => None,
        }
    }

    /// Discards what was read earlier.
    pub(crate) fn refresh(&mut self) -> Result<(), Error> {
        match self {
            Self::Share(_) => Ok(()),
            Self::File(file) => file.reload(),
        }
    }

    pub(crate) async fn list(&self, folder: &ObjectPath) -> Result<Vec<Child>, Error> {
        match self {
            Self::Share(share) => share.list(folder).await,
            Self::File(file) => Ok(file.list(folder)),
        }
    }

    pub(crate) async fn read(&self, path: &ObjectPath) -> Result<Found, Error> {
        match self {
            Self::Share(share) => share.read(path).await,
            Self::File(file) => Ok(file.read(path)),
        }
    }

    /// Reads an object that was just listed. `Found::Nothing` means that it was deleted since, or that a file of
    /// descriptors only implies it.
    pub(crate) async fn read_listed(&self, path: &ObjectPath) -> Result<Found, Error> {
        match self {
            Self::Share(share) => share.read_listed(path).await,
            Self::File(file) => Ok(file.read(path)),
        }
    }

    /// Fails if the user may not make this change.
    pub(crate) async fn check_writable(&self, step: &Step) -> Result<(), Error> {
        match self {
            Self::Share(share) => share.check_writable(step).await,
            Self::File(_) => Ok(()),
        }
    }

    /// Writes the descriptors in their order. A file takes all of them or none. Objects that were deleted
    /// meanwhile are added to `gone`.
    pub(crate) async fn write(
        &mut self,
        steps: &[&Step],
        gone: &mut BTreeSet<ObjectPath>,
    ) -> Result<(), Interruption> {
        match self {
            Self::Share(share) => {
                for (written, step) in steps.iter().enumerate() {
                    let exists =
                        share.replace(step).await.map_err(|cause| Interruption { written, cause })?;
                    gone.extend((!exists).then(|| step.path.clone()));
                }
                Ok(())
            }
            Self::File(file) => file.write(steps).map_err(|cause| Interruption { written: 0, cause }),
        }
    }

    /// Adds what the server knows: its users and groups, and the names of `sids`.
    pub(crate) async fn add_accounts(
        &self,
        accounts: &mut Accounts,
        sids: &BTreeSet<Sid>,
    ) -> Result<(), Error> {
        match self {
            Self::Share(share) => share.add_accounts(accounts, sids).await,
            Self::File(_) => Ok(()),
        }
    }

    /// Returns the SIDs that the server has for names, and adds their accounts.
    pub(crate) async fn look_up(
        &self,
        accounts: &mut Accounts,
        names: &[&str],
    ) -> Result<Vec<Option<Sid>>, Error> {
        match self {
            Self::Share(share) => share.look_up(accounts, names).await,
            Self::File(_) => Ok(vec![None; names.len()]),
        }
    }
}
