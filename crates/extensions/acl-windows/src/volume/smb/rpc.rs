//! Remote procedure calls on a named pipe, and the few NDR types that lookups of accounts need (MS-RPCE).

use super::session::{Session, open_request};
use charter_security_descriptor::{
    Sid,
    rights::{READ_DATA, WRITE_DATA},
};
use smb2::{
    Error, Result,
    msg::{
        create::CreateResponse,
        read::{ReadRequest, ReadResponse},
        write::{WriteRequest, WriteResponse},
    },
    pack::ReadCursor,
    rpc,
    types::{Command, FileId, status::NtStatus},
};

const RESPONSE_BYTES_MAX: usize = 16 << 20;
const FRAGMENT_BYTES_MAX: u32 = 65_536;
/// Where a bind request has the UUID and the version of its interface.
const INTERFACE_IN_BIND: std::ops::Range<usize> = 32..52;
const FAULT: u8 = 3;
const FAULT_ACCESS_DENIED: &[u8] = &[5, 0, 0, 0];
/// Any value but zero marks a pointer whose content follows.
pub(super) const POINTER: u32 = 0x2_0000;

/// A handle that the server gave out. It ends with the pipe.
pub(super) type Handle = Vec<u8>;

pub(super) struct Pipe<'a> {
    session: &'a Session,
    file_id: FileId,
    calls: u32,
}

impl<'a> Pipe<'a> {
    /// `interface` is the UUID and the version, in their byte order on the wire.
    pub(super) async fn open(session: &'a Session, name: &str, interface: &[u8; 20]) -> Result<Self> {
        let open = open_request(name.to_owned(), READ_DATA | WRITE_DATA, 0);
        let opened: CreateResponse = session.request(Command::Create, &open).await?;
        let pipe = Self { session, file_id: opened.file_id, calls: 1 };
        let mut bind = rpc::build_srvsvc_bind(pipe.calls);
        bind.splice(INTERFACE_IN_BIND, *interface);
        pipe.write(bind).await?;
        rpc::parse_bind_ack(&pipe.read().await?)?;
        Ok(pipe)
    }

    /// Returns the results of a call, and its status. A status that is an error fails, unless it is `tolerated`.
    pub(super) async fn call(
        &mut self,
        operation: u16,
        arguments: Arguments,
        tolerated: Option<NtStatus>,
    ) -> Result<(Vec<u8>, NtStatus)> {
        self.calls += 1;
        self.write(rpc::build_request(self.calls, operation, &arguments.0)).await?;
        let mut results = Vec::new();
        loop {
            let fragment = self.read().await?;
            if fragment.get(2) == Some(&FAULT) && fragment.get(24..28) == Some(FAULT_ACCESS_DENIED) {
                return Err(Error::Protocol { status: NtStatus::ACCESS_DENIED, command: Command::Read });
            }
            let (part, is_last) = rpc::parse_response_fragment(&fragment)?;
            results.extend(part);
            if part.is_empty() || results.len() > RESPONSE_BYTES_MAX {
                return Err(Error::invalid_data("a response is empty or too large"));
            }
            if is_last {
                break;
            }
        }
        let status = results.last_chunk().ok_or_else(|| Error::invalid_data("a response has no status"))?;
        let status = NtStatus(u32::from_le_bytes(*status));
        if status.is_error() && Some(status) != tolerated {
            return Err(Error::Protocol { status, command: Command::Read });
        }
        Ok((results, status))
    }

    pub(super) async fn results(&mut self, operation: u16, arguments: Arguments) -> Result<Vec<u8>> {
        Ok(self.call(operation, arguments, None).await?.0)
    }

    /// Makes a call whose only result is a handle.
    pub(super) async fn handle(&mut self, operation: u16, arguments: Arguments) -> Result<Handle> {
        Ok(ReadCursor::new(&self.results(operation, arguments).await?).read_bytes(20)?.to_vec())
    }

    pub(super) async fn close(self) -> Result<()> {
        self.session.close(self.file_id).await
    }

    async fn write(&self, data: Vec<u8>) -> Result<()> {
        let request = WriteRequest {
            data_offset: 0x70,
            offset: 0,
            file_id: self.file_id,
            channel: 0,
            remaining_bytes: 0,
            write_channel_info_offset: 0,
            write_channel_info_length: 0,
            flags: 0,
            data,
        };
        self.session.request::<WriteResponse>(Command::Write, &request).await.map(drop)
    }

    async fn read(&self) -> Result<Vec<u8>> {
        let request = ReadRequest {
            padding: 0x50,
            flags: 0,
            length: FRAGMENT_BYTES_MAX,
            offset: 0,
            file_id: self.file_id,
            minimum_count: 0,
            channel: 0,
            remaining_bytes: 0,
            read_channel_info: Vec::new(),
        };
        Ok(self.session.request::<ReadResponse>(Command::Read, &request).await?.data)
    }
}

/// The arguments of a call. Every value is padded to four bytes, which also fits the 16-bit levels that are used.
#[derive(Default)]
pub(super) struct Arguments(Vec<u8>);

impl Arguments {
    pub(super) fn on(handle: &Handle) -> Self {
        Self(handle.clone())
    }

    pub(super) fn numbers(mut self, numbers: &[u32]) -> Self {
        self.0.extend(numbers.iter().flat_map(|number| number.to_le_bytes()));
        self
    }

    /// Adds a last argument of 16 bits.
    pub(super) fn level(mut self, level: u16) -> Self {
        self.0.extend(level.to_le_bytes());
        self
    }

    pub(super) fn sid(self, sid: &Sid) -> Self {
        let bytes = sid.to_bytes();
        let mut arguments = self.numbers(&[bytes.get(1).copied().unwrap_or_default().into()]);
        arguments.0.extend(bytes);
        arguments
    }

    /// Adds an `RPC_UNICODE_STRING`, and its characters after it.
    pub(super) fn string(self, text: &str) -> Result<Self> {
        let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let size =
            u32::from(u16::try_from(bytes.len()).map_err(|_| Error::invalid_data("a name is too long"))?);
        let mut arguments = self.numbers(&[size << 16 | size, POINTER, size / 2, 0, size / 2]);
        arguments.0.extend(bytes);
        arguments.0.resize(arguments.0.len().next_multiple_of(4), 0);
        Ok(arguments)
    }
}

/// Reads results. Nothing is allocated for a count before the bytes that it announces have been read.
pub(super) struct Results<'a>(ReadCursor<'a>);

impl<'a> Results<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> Self {
        Self(ReadCursor::new(bytes))
    }

    pub(super) fn number(&mut self) -> Result<u32> {
        self.0.skip(self.0.position().next_multiple_of(4) - self.0.position())?;
        self.0.read_u32_le()
    }

    /// Reads a 16-bit value that is followed by padding.
    pub(super) fn short(&mut self) -> Result<u32> {
        Ok(self.number()? & 0xFFFF)
    }

    /// Reads a pointer, and returns whether its content follows.
    pub(super) fn pointer(&mut self) -> Result<bool> {
        Ok(self.number()? != 0)
    }

    /// Reads the fixed part of an `RPC_UNICODE_STRING`, and returns whether its characters follow.
    pub(super) fn string_header(&mut self) -> Result<bool> {
        self.number()?;
        self.pointer()
    }

    pub(super) fn characters(&mut self, is_present: bool) -> Result<String> {
        if !is_present {
            return Ok(String::new());
        }
        let [_capacity, _offset, length] = [self.number()?, self.number()?, self.number()?];
        Ok(self.0.read_utf16_le((length as usize).saturating_mul(2))?.trim_end_matches('\0').to_owned())
    }

    pub(super) fn sid(&mut self) -> Result<Sid> {
        let parts = self.number()?.min(256) as usize;
        let sid = Sid::from_bytes(self.0.read_bytes(8 + 4 * parts)?);
        sid.map(|(sid, _)| sid).map_err(|error| Error::invalid_data(error.to_string()))
    }

    /// Reads the fixed parts of an array's elements, if it is present.
    pub(super) fn elements<T>(
        &mut self,
        is_present: bool,
        element: fn(&mut Self) -> Result<T>,
    ) -> Result<Vec<T>> {
        let count = if is_present { self.number()? } else { 0 };
        (0..count).map(|_| element(self)).collect()
    }

    /// Reads a count, a pointer, and the fixed parts of the elements that it points to.
    pub(super) fn array<T>(&mut self, element: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        self.number()?;
        let is_present = self.pointer()?;
        self.elements(is_present, element)
    }
}
