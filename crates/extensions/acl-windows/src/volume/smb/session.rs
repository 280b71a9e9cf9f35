//! One connection to a share: signing in, single requests, and what their failures mean.

use super::{
    address::ShareAddress,
    negotiation,
    sign_in::{Credential, sign_in},
};
use charter_acl::Error;
use smb2::{
    Frame, Tree,
    client::connection::Connection,
    crypto::encryption::Cipher,
    msg::{
        close::CloseRequest,
        create::{CreateDisposition, CreateRequest, ImpersonationLevel, ShareAccess},
        tree_connect::{TreeConnectRequest, TreeConnectRequestFlags, TreeConnectResponse},
        tree_disconnect::{TreeDisconnectRequest, TreeDisconnectResponse},
    },
    pack::{Pack, ReadCursor, Unpack},
    types::{
        Command, FileId, OplockLevel,
        flags::{FileAccessMask, ShareFlags},
        status::NtStatus,
    },
};

const INVALID_OWNER: NtStatus = NtStatus(0xC000_005A);
const FILE_DELETED: NtStatus = NtStatus(0xC000_0123);
/// Programs that have the object open are not disturbed.
const SHARE_EVERYTHING: ShareAccess = ShareAccess(7);

pub(super) struct Session {
    pub(super) connection: Connection,
    pub(super) tree: Tree,
}

impl Session {
    /// Signs in. It follows no DFS referral, so the password is used for no other server.
    pub(super) async fn connect(address: &ShareAddress, credential: Credential<'_>) -> Result<Self, Error> {
        let ShareAddress { host, port, share, .. } = address;
        let failed = |error| failure(format!("connect to {host}:{port}"), &error);
        let mut connection = negotiation::connect(host, *port).await.map_err(failed)?;
        let session = sign_in(&mut connection, address, credential).await?;
        let tree = Tree::connect(&mut connection, share).await;
        let tree = tree.map_err(|error| failure(format!("open the share `{share}`"), &error))?;
        let keys = session.encryption_key.clone().zip(session.decryption_key.clone());
        if let Some((outgoing, incoming)) = keys.filter(|_| tree.encrypt_data && !connection.should_encrypt())
        {
            // Only SMB 3.1.1 negotiates a cipher.
            let cipher = connection.params().and_then(|params| params.cipher).unwrap_or(Cipher::Aes128Ccm);
            connection.activate_encryption(outgoing, incoming, cipher);
        }
        Ok(Self { connection, tree })
    }

    /// Returns whether the share has access-based enumeration (MS-SMB2 2.2.10). `Tree` drops that flag, so this
    /// opens the share a second time.
    pub(super) async fn hides_unreadable(&self) -> smb2::Result<bool> {
        let path = format!(r"\\{}\{}", self.tree.server, self.tree.share_name);
        let request = TreeConnectRequest { flags: TreeConnectRequestFlags::default(), path };
        let frame = self.connection.execute(Command::TreeConnect, &request, None).await?;
        let response: TreeConnectResponse = unpack(&frame)?;
        let closed =
            self.connection.execute(Command::TreeDisconnect, &TreeDisconnectRequest, frame.header.tree_id);
        unpack::<TreeDisconnectResponse>(&closed.await?)?;
        Ok(response.share_flags.contains(ShareFlags::ACCESS_BASED_DIRECTORY_ENUM))
    }

    /// Returns the share of named pipes, on the same connection.
    pub(super) async fn pipes(&self) -> smb2::Result<Self> {
        let mut connection = self.connection.clone();
        let tree = Tree::connect(&mut connection, "IPC$").await?;
        Ok(Self { connection, tree })
    }

    pub(super) async fn request<T: Unpack>(&self, command: Command, body: &dyn Pack) -> smb2::Result<T> {
        unpack(&self.connection.execute(command, body, Some(self.tree.tree_id)).await?)
    }

    pub(super) async fn close(&self, file_id: FileId) -> smb2::Result<()> {
        let request = CloseRequest { flags: 0, file_id };
        self.request::<smb2::msg::close::CloseResponse>(Command::Close, &request).await.map(drop)
    }
}

/// Returns the request that opens something that exists.
pub(super) fn open_request(name: String, access: u32, create_options: u32) -> CreateRequest {
    CreateRequest {
        requested_oplock_level: OplockLevel::None,
        impersonation_level: ImpersonationLevel::Impersonation,
        desired_access: FileAccessMask::new(access),
        file_attributes: 0,
        share_access: SHARE_EVERYTHING,
        create_disposition: CreateDisposition::FileOpen,
        create_options,
        name,
        create_contexts: Vec::new(),
    }
}

pub(super) fn unpack<T: Unpack>(frame: &Frame) -> smb2::Result<T> {
    if frame.header.status != NtStatus::SUCCESS {
        return Err(smb2::Error::Protocol { status: frame.header.status, command: frame.header.command });
    }
    T::unpack(&mut ReadCursor::new(&frame.body))
}

/// Returns whether a request failed because its object does not exist, or is being deleted.
pub(super) fn is_gone(error: &smb2::Error) -> bool {
    const STATUSES: [NtStatus; 4] = [
        NtStatus::OBJECT_NAME_NOT_FOUND,
        NtStatus::OBJECT_PATH_NOT_FOUND,
        NtStatus::DELETE_PENDING,
        FILE_DELETED,
    ];
    error.status().is_some_and(|status| STATUSES.contains(&status))
}

/// Explains why `action` failed.
pub(super) fn failure(action: impl std::fmt::Display, error: &smb2::Error) -> Error {
    let cause = match (error.status(), error) {
        (Some(NtStatus::ACCESS_DENIED), _) => {
            return Error::Denied(format!("can't {action}: access is denied"));
        }
        (Some(INVALID_OWNER), _) => "making another account the owner requires SeRestorePrivilege".to_owned(),
        (Some(NtStatus::BAD_NETWORK_NAME), _) => "the server has no such share".to_owned(),
        (Some(status), _) => format!("the server responded with {status}"),
        (_, smb2::Error::Disconnected) => "the connection to the server was lost".to_owned(),
        (_, smb2::Error::Io(cause)) => format!("the connection to the server failed: {cause}"),
        (_, smb2::Error::ConnectFailed { .. }) => "the server is unreachable".to_owned(),
        (_, error) => error.to_string(),
    };
    Error::Failed(format!("can't {action}: {cause}"))
}
