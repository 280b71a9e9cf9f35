//! Lists folders, and remembers how the server spells their children.
//!
//! `smb2` sends a last dot or space, and what Windows forbids in names, as private characters, and its lists show both
//! spellings alike. A server can hold either, and opens an object only by the one that it has.

use super::{
    Share, is_link_tag,
    session::{failure, is_gone},
};
use crate::{path::ObjectPath, volume::Child};
use charter_acl::Error;
use charter_security_descriptor::{
    ObjectKind,
    rights::{READ_ATTRIBUTES, READ_DATA, SYNCHRONIZE},
};
use smb2::{
    FileAttributes, ReparseTag,
    msg::{
        create::CreateResponse,
        query_directory::{
            FileInformationClass, QueryDirectoryFlags, QueryDirectoryRequest, QueryDirectoryResponse,
        },
    },
    pack::ReadCursor,
    types::{Command, FileId, status::NtStatus},
};
use std::{
    collections::{HashMap, HashSet},
    sync::{Mutex, PoisonError},
};

const MUST_BE_FOLDER: u32 = 1;
/// The largest response that every dialect allows.
const PAGE_BYTES: u32 = 65_536;
const CHILDREN_MAX: usize = 1_000_000;
/// How a server refuses to list with file ids: an invalid class, an invalid parameter, or not supported.
const NO_FILE_IDS: [NtStatus; 3] = [NtStatus(0xC000_0003), NtStatus(0xC000_000D), NtStatus(0xC000_00BB)];

/// The listed names of the objects whose name has two spellings.
#[derive(Default)]
pub(super) struct Spellings(Mutex<HashMap<ObjectPath, String>>);

impl Spellings {
    /// Returns a path as the server is sent it.
    pub(super) fn of(&self, path: &ObjectPath) -> String {
        if !path.names().any(has_two_spellings) {
            return smb2::encode_path(path.as_str());
        }
        let listed = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let spelling = |path: &ObjectPath| {
            listed.get(path).cloned().unwrap_or_else(|| smb2::encode_name(path.name()).into_owned())
        };
        from_the_top(path).iter().map(spelling).collect::<Vec<_>>().join("\\")
    }

    fn remember(&self, path: ObjectPath, listed: String) {
        // Sent as they are, these would name a stream or a child of another object.
        if !listed.contains([':', '\\']) {
            self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(path, listed);
        }
    }
}

pub(super) fn has_two_spellings(name: &str) -> bool {
    smb2::encode_name(name) != name
}

/// Returns the folders above a path and then the path, without the top of the share.
fn from_the_top(path: &ObjectPath) -> Vec<ObjectPath> {
    let mut paths: Vec<_> = std::iter::successors(Some(path.clone()), ObjectPath::parent).collect();
    paths.pop();
    paths.reverse();
    paths
}

impl Share {
    /// A folder that was deleted meanwhile holds nothing.
    pub(in crate::volume) async fn list(&self, folder: &ObjectPath) -> Result<Vec<Child>, Error> {
        let mut children = match self.children_of(folder).await {
            Err(error) if is_gone(&error) => Vec::new(),
            children => children.map_err(|error| failure(format!("list {folder}"), &error))?,
        };
        children.retain(|child| !matches!(&*child.name, "." | ".."));
        let mut ambiguous = HashSet::new();
        for child in &mut children {
            let name = smb2::decode_name(&child.name).into_owned();
            if !has_two_spellings(&name) {
                continue;
            }
            let path = folder.join(&name).map_err(Error::Failed)?;
            if !ambiguous.insert(path.clone()) {
                let cause = format!("two objects are listed as {path}: rename one on the server");
                return Err(Error::Failed(cause));
            }
            self.spellings.remember(path, std::mem::replace(&mut child.name, name));
        }
        Ok(children)
    }

    /// Lists the folders from the top down, so that the spelling of each name is known afterwards.
    pub(super) async fn is_listed(&self, path: &ObjectPath) -> Result<bool, Error> {
        for next in from_the_top(path) {
            let children = self.list(&next.parent().unwrap_or_default()).await?;
            if !children.iter().any(|child| child.name == next.name()) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Returns the children with their names as the server sent them.
    async fn children_of(&self, folder: &ObjectPath) -> smb2::Result<Vec<Child>> {
        let mut open = self.open_request(folder, READ_DATA | READ_ATTRIBUTES | SYNCHRONIZE);
        open.create_options |= MUST_BE_FOLDER;
        let opened: CreateResponse = self.session.request(Command::Create, &open).await?;
        let children = match self.read_pages(opened.file_id, true).await {
            Err(error) if error.status().is_some_and(|status| NO_FILE_IDS.contains(&status)) => {
                self.read_pages(opened.file_id, false).await
            }
            children => children,
        };
        let closed = self.session.close(opened.file_id).await;
        children.and_then(|children| closed.map(|()| children))
    }

    async fn read_pages(&self, file_id: FileId, has_ids: bool) -> smb2::Result<Vec<Child>> {
        let mut request = QueryDirectoryRequest {
            file_information_class: match has_ids {
                true => FileInformationClass::FileIdBothDirectoryInformation,
                false => FileInformationClass::FileBothDirectoryInformation,
            },
            flags: QueryDirectoryFlags(QueryDirectoryFlags::RESTART_SCANS),
            file_index: 0,
            file_id,
            output_buffer_length: PAGE_BYTES,
            file_name: "*".to_owned(),
        };
        let mut children = Vec::new();
        while children.len() <= CHILDREN_MAX {
            match self.session.request::<QueryDirectoryResponse>(Command::QueryDirectory, &request).await {
                Ok(page) => children.extend(children_in(&page.output_buffer, has_ids)?),
                // The top of a volume has no `.`, so its list can be empty.
                Err(error)
                    if matches!(error.status(), Some(NtStatus::NO_MORE_FILES | NtStatus::NO_SUCH_FILE)) =>
                {
                    return Ok(children);
                }
                Err(error) => return Err(error),
            }
            request.flags = QueryDirectoryFlags(0);
        }
        Err(smb2::Error::invalid_data(format!("it holds more than {CHILDREN_MAX} files and folders")))
    }
}

/// Reads a page of `FileIdBothDirectoryInformation` or `FileBothDirectoryInformation` (MS-FSCC 2.4).
fn children_in(mut page: &[u8], has_ids: bool) -> smb2::Result<Vec<Child>> {
    const INDEX_TIMES_AND_SIZES_BYTES: usize = 52;
    const SHORT_NAME_BYTES: usize = 26;
    let mut children = Vec::new();
    loop {
        let mut entry = ReadCursor::new(page);
        let next = entry.read_u32_le()? as usize;
        entry.skip(INDEX_TIMES_AND_SIZES_BYTES)?;
        let attributes = FileAttributes::new(entry.read_u32_le()?);
        let name_bytes = entry.read_u32_le()? as usize;
        let tag = ReparseTag(entry.read_u32_le()?);
        entry.skip(SHORT_NAME_BYTES)?;
        let id = if has_ids { entry.skip(2).and_then(|()| entry.read_u64_le())? } else { 0 };
        let is_link = attributes.is_reparse_point() && is_link_tag(tag);
        let kind = if attributes.is_directory() { ObjectKind::Folder } else { ObjectKind::File };
        children.push(Child {
            name: entry.read_utf16_le(name_bytes)?,
            kind: (!is_link).then_some(kind),
            // Both values stand for a file without a unique id (MS-FSCC 2.1.9).
            id: Some(id).filter(|id| ![0, u64::MAX].contains(id)),
        });
        if next == 0 {
            return Ok(children);
        }
        page = page.get(next..).ok_or_else(|| smb2::Error::invalid_data("a list is cut off"))?;
    }
}

#[cfg(test)]
mod tests {
    use super::children_in;

    #[test]
    fn an_id_of_all_ones_or_of_zeros_is_no_id() {
        for (listed, expected) in [(u64::MAX, None), (0, None), (7, Some(7))] {
            let entry = [&[0; 96][..], &listed.to_le_bytes()].concat();
            assert_eq!(children_in(&entry, true).unwrap()[0].id, expected);
        }
    }
}
