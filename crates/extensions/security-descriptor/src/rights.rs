//! The bits of an access mask on files and folders.

/// Read a file, or list a folder.
pub const READ_DATA: u32 = 0x1;
/// Write a file, or add a file to a folder.
pub const WRITE_DATA: u32 = 0x2;
/// Append to a file, or add a folder to a folder.
pub const APPEND_DATA: u32 = 0x4;
/// Read extended attributes.
pub const READ_EA: u32 = 0x8;
/// Write extended attributes.
pub const WRITE_EA: u32 = 0x10;
/// Run a file, or pass through a folder.
pub const EXECUTE: u32 = 0x20;
/// Delete anything directly in a folder, whatever its own list says.
pub const DELETE_CHILD: u32 = 0x40;
/// Read attributes and times.
pub const READ_ATTRIBUTES: u32 = 0x80;
/// Write attributes and times.
pub const WRITE_ATTRIBUTES: u32 = 0x100;
/// Delete the object.
pub const DELETE: u32 = 0x1_0000;
/// Read the owner, the group and the access control list.
pub const READ_CONTROL: u32 = 0x2_0000;
/// Change the access control list.
pub const WRITE_DAC: u32 = 0x4_0000;
/// Take ownership.
pub const WRITE_OWNER: u32 = 0x8_0000;
/// Wait for a handle. Almost every program requests it with any other right.
pub const SYNCHRONIZE: u32 = 0x10_0000;

/// `FR` in SDDL.
pub const FILE_READ: u32 = 0x12_0089;
/// `FW` in SDDL.
pub const FILE_WRITE: u32 = 0x12_0116;
/// `FX` in SDDL.
pub const FILE_EXECUTE: u32 = 0x12_00A0;
/// Explorer's "Modify".
pub const FILE_MODIFY: u32 = FILE_READ | FILE_WRITE | FILE_EXECUTE | DELETE;
/// `FA` in SDDL, Explorer's "Full control".
pub const FILE_ALL: u32 = 0x1F_01FF;

const GENERIC: [(u32, u32); 4] =
    [(1 << 31, FILE_READ), (1 << 30, FILE_WRITE), (1 << 29, FILE_EXECUTE), (1 << 28, FILE_ALL)];

/// Replaces the generic bits of a mask with what they mean on files.
pub fn map_generic(mask: u32) -> u32 {
    let present = GENERIC.iter().filter(|(generic, _)| mask & generic != 0);
    present.fold(mask, |mask, (generic, specific)| mask & !generic | specific)
}
