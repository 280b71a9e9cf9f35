//! A second client of smbd, which shares no code with the target: it creates objects and asks what a user may do.

use charter_security_descriptor::{Descriptor, ObjectKind, Sid, Token, rights};
use charter_test_services::Samba;
use smb2::{
    CompoundOp, SmbClient, Tree,
    msg::{
        close::CloseRequest,
        create::{CreateDisposition, CreateRequest, ImpersonationLevel, ShareAccess},
        query_info::{InfoType, QueryInfoRequest, QueryInfoResponse},
        set_info::SetInfoRequest,
    },
    pack::{Pack, ReadCursor, Unpack},
    types::{Command, FileId, OplockLevel, flags::FileAccessMask, status::NtStatus},
};

pub(crate) const ADMIN: u32 = 1000;
pub(crate) const TIM: u32 = 1001;
pub(crate) const BOB: u32 = 1002;
pub(crate) const ZOYA: u32 = 1003;
pub(crate) const STAFF: u32 = 2000;
pub(crate) const DEVELOPERS: u32 = 2001;

/// smbd lets every user read attributes, as Windows does for those who may list the folder.
pub(crate) const COMPARED: u32 = rights::FILE_ALL & !rights::READ_ATTRIBUTES;

pub(crate) fn sid(rid: u32) -> Sid {
    format!("S-1-5-21-1-2-3-{rid}").parse().unwrap()
}

/// The users without privileges, each with their groups.
pub(crate) fn users() -> [(&'static str, Token); 3] {
    let token = |rids: &[u32]| {
        rids.iter().map(|rid| sid(*rid)).chain([Sid::EVERYONE, Sid::AUTHENTICATED_USERS]).collect()
    };
    [
        ("tim", token(&[TIM, STAFF])),
        ("bob", token(&[BOB, STAFF, DEVELOPERS])),
        ("зоя", token(&[ZOYA, DEVELOPERS])),
    ]
}

/// Reads SDDL in which users and groups of the server are written by name.
pub(crate) fn sddl(text: &str) -> Descriptor {
    let names = [("admin", ADMIN), ("tim", TIM), ("bob", BOB), ("staff", STAFF)];
    let text =
        names.iter().fold(text.to_owned(), |text, (name, rid)| text.replace(name, &sid(*rid).to_string()));
    Descriptor::from_sddl(&text, None).unwrap()
}

pub(crate) struct Client {
    client: SmbClient,
    tree: Tree,
}

/// Classes of information. A query of the descriptor has none.
const SECURITY_INFORMATION: u8 = 0;
const ACCESS_INFORMATION: u8 = 8;

/// The object that a request opens.
struct Open<'a> {
    path: &'a str,
    access: u32,
    /// Present if the object is to be created.
    created: Option<ObjectKind>,
}

impl<'a> Open<'a> {
    const fn existing(path: &'a str, access: u32) -> Self {
        Self { path, access, created: None }
    }
}

impl Client {
    pub(crate) async fn connect(samba: &Samba, user: &str, share: &str) -> Self {
        let mut client =
            smb2::connect(&format!("127.0.0.1:{}", samba.port), user, &samba.password).await.unwrap();
        Self { tree: client.connect_share(share).await.unwrap(), client }
    }

    /// Opens or creates an object, makes one request, and closes it.
    async fn request(
        &self,
        Open { path, access, created }: Open<'_>,
        command: Command,
        body: &dyn Pack,
    ) -> Result<Vec<u8>, NtStatus> {
        let open = CreateRequest {
            requested_oplock_level: OplockLevel::None,
            impersonation_level: ImpersonationLevel::Impersonation,
            desired_access: FileAccessMask::new(access),
            file_attributes: 0,
            share_access: ShareAccess(7),
            create_disposition: created
                .map_or(CreateDisposition::FileOpen, |_| CreateDisposition::FileCreate),
            create_options: u32::from(created == Some(ObjectKind::Folder)),
            name: smb2::encode_path(path),
            create_contexts: Vec::new(),
        };
        let close = CloseRequest { flags: 0, file_id: FileId::SENTINEL };
        let requests = [(Command::Create, &open as &dyn Pack), (command, body), (Command::Close, &close)]
            .map(|(command, body)| CompoundOp::new(command, body, Some(self.tree.tree_id)));
        let frames = self.client.connection().execute_compound(&requests).await.unwrap();
        let frames: Vec<_> = frames.into_iter().map(Result::unwrap).collect();
        let failed =
            frames.iter().map(|frame| frame.header.status).find(|status| *status != NtStatus::SUCCESS);
        failed.map_or_else(|| Ok(frames[1].body.clone()), Err)
    }

    async fn query(&self, open: Open<'_>, class: u8) -> Result<Vec<u8>, NtStatus> {
        let query = QueryInfoRequest {
            info_type: if class == SECURITY_INFORMATION { InfoType::Security } else { InfoType::File },
            file_info_class: class,
            output_buffer_length: 65_536,
            additional_information: if class == SECURITY_INFORMATION { 7 } else { 0 },
            flags: 0,
            file_id: FileId::SENTINEL,
            input_buffer: Vec::new(),
        };
        let body = self.request(open, Command::QueryInfo, &query).await?;
        Ok(QueryInfoResponse::unpack(&mut ReadCursor::new(&body)).unwrap().output_buffer)
    }

    /// Creates an object, and returns the descriptor that the server gave it.
    pub(crate) async fn create(&self, path: &str, kind: ObjectKind) -> Descriptor {
        let open = Open { path, access: rights::READ_CONTROL, created: Some(kind) };
        Descriptor::from_bytes(&self.query(open, SECURITY_INFORMATION).await.unwrap()).unwrap()
    }

    pub(crate) async fn get(&self, path: &str) -> Descriptor {
        let open = Open::existing(path, rights::READ_CONTROL);
        Descriptor::from_bytes(&self.query(open, SECURITY_INFORMATION).await.unwrap()).unwrap()
    }

    /// Sets the list, and the owner if the descriptor has one. Nothing is passed on to children.
    pub(crate) async fn set(&self, path: &str, mut descriptor: Descriptor) {
        descriptor.dacl.iter_mut().for_each(|dacl| dacl.auto_inherit_required = dacl.auto_inherited);
        let set = SetInfoRequest {
            info_type: InfoType::Security,
            file_info_class: 0,
            additional_information: 4 | u32::from(descriptor.owner.is_some()),
            file_id: FileId::SENTINEL,
            buffer: descriptor.to_bytes().unwrap(),
        };
        self.request(Open::existing(path, rights::WRITE_DAC | rights::WRITE_OWNER), Command::SetInfo, &set)
            .await
            .unwrap();
    }

    /// Returns the rights that the server grants to this client's user when they request the maximum.
    pub(crate) async fn granted(&self, path: &str) -> u32 {
        const MAXIMUM_ALLOWED: u32 = 0x200_0000;
        match self.query(Open::existing(path, MAXIMUM_ALLOWED), ACCESS_INFORMATION).await {
            Err(NtStatus::ACCESS_DENIED) => 0,
            granted => u32::from_le_bytes(granted.unwrap().try_into().unwrap()) & COMPARED,
        }
    }

    /// Returns whether the server opens an object with exactly these rights.
    pub(crate) async fn may(&self, path: &str, access: u32) -> bool {
        let opened = self.query(Open::existing(path, access), ACCESS_INFORMATION).await;
        assert!(matches!(opened, Ok(_) | Err(NtStatus::ACCESS_DENIED)), "{opened:?}");
        opened.is_ok()
    }
}
