//! The self-relative binary form (MS-DTYP 2.4.6). It is written in the layout that Windows gives a parsed SDDL text.

use crate::{
    Error,
    ace::{Ace, AceFlags, AceType},
    descriptor::{Acl, Descriptor},
    sid::Sid,
};

const HEADER_BYTES: usize = 20;
const SELF_RELATIVE: u16 = 0x8000;
/// The first type whose entries may have data after the SID. In earlier types such bytes are padding.
const FIRST_TYPE_WITH_DATA: u8 = 9;
const CUT_OFF: Error = Error::Binary("it is cut off, or a size or an offset in it is wrong");

/// The control bits of one of the two lists.
struct ControlBits {
    present: u16,
    auto_inherit_required: u16,
    auto_inherited: u16,
    protected: u16,
}

const DACL: ControlBits =
    ControlBits { present: 0x4, auto_inherit_required: 0x100, auto_inherited: 0x400, protected: 0x1000 };
const SACL: ControlBits =
    ControlBits { present: 0x10, auto_inherit_required: 0x200, auto_inherited: 0x800, protected: 0x2000 };

impl ControlBits {
    fn of(&self, acl: Option<&Acl>) -> u16 {
        acl.map_or(0, |acl| {
            self.present
                | (u16::from(acl.auto_inherit_required) * self.auto_inherit_required)
                | (u16::from(acl.auto_inherited) * self.auto_inherited)
                | (u16::from(acl.protected) * self.protected)
        })
    }

    fn read(&self, control: u16, bytes: Option<&[u8]>) -> Result<Option<Acl>, Error> {
        if control & self.present == 0 {
            return Ok(None);
        }
        Ok(Some(Acl {
            protected: control & self.protected != 0,
            auto_inherited: control & self.auto_inherited != 0,
            auto_inherit_required: control & self.auto_inherit_required != 0,
            entries: bytes.map(read_entries).transpose()?,
        }))
    }
}

impl Descriptor {
    /// Reads a self-relative descriptor, with its parts in any order.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, Error> {
        let mut header = bytes;
        let [revision, _, low, high] = take(&mut header)?;
        let control = u16::from_le_bytes([low, high]);
        if revision != 1 || control & SELF_RELATIVE == 0 {
            return Err(Error::Binary("it is not in the self-relative form of revision 1"));
        }
        let mut part = || match u32::from_le_bytes(take(&mut header)?) as usize {
            0 => Ok(None),
            1..HEADER_BYTES => Err(CUT_OFF),
            offset => bytes.get(offset..).map(Some).ok_or(CUT_OFF),
        };
        let sid = |bytes: Option<&[u8]>| bytes.map(|bytes| Ok(Sid::from_bytes(bytes)?.0)).transpose();
        let owner = sid(part()?)?;
        let group = sid(part()?)?;
        let sacl = SACL.read(control, part()?)?;
        let dacl = DACL.read(control, part()?)?;
        let other_control = control & !(SELF_RELATIVE | DACL.of(dacl.as_ref()) | SACL.of(sacl.as_ref()));
        Ok(Self { owner, group, dacl, sacl, other_control })
    }

    /// Fails if a list is too large for Windows. Conditions and attributes in SDDL are not counted.
    pub fn check_size(&self) -> Result<(), Error> {
        self.lists().try_for_each(|entries| write_entries(entries).map(drop))
    }

    /// Returns the self-relative form. It fails if a list is too large, or has a condition or an attribute in SDDL.
    pub fn to_bytes(&self) -> Result<Vec<u8>, Error> {
        if self.lists().flatten().any(|ace| ace.data_in_sddl.is_some()) {
            return Err(Error::NotInBinary);
        }
        let dacl = self.dacl.as_ref();
        let sacl = self.sacl.as_ref();
        let list =
            |acl: Option<&Acl>| acl.and_then(|acl| acl.entries.as_deref()).map(write_entries).transpose();
        let mut body = Vec::new();
        let mut append = |part: Option<Vec<u8>>| {
            let offset = part.as_ref().map_or(0, |_| HEADER_BYTES + body.len());
            body.extend(part.unwrap_or_default());
            u32::try_from(offset).map_err(|_| Error::TooLarge(offset))
        };
        let sacl_at = append(list(sacl)?)?;
        let dacl_at = append(list(dacl)?)?;
        let owner_at = append(self.owner.map(|sid| sid.to_bytes()))?;
        let group_at = append(self.group.map(|sid| sid.to_bytes()))?;
        let mut bytes = vec![1, 0];
        bytes.extend((SELF_RELATIVE | self.other_control | DACL.of(dacl) | SACL.of(sacl)).to_le_bytes());
        bytes.extend([owner_at, group_at, sacl_at, dacl_at].into_iter().flat_map(u32::to_le_bytes));
        bytes.extend(body);
        Ok(bytes)
    }
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Result<[u8; N], Error> {
    let (first, rest) = bytes.split_first_chunk().ok_or(CUT_OFF)?;
    *bytes = rest;
    Ok(*first)
}

fn read_entries(bytes: &[u8]) -> Result<Vec<Ace>, Error> {
    let [revision, _, size_low, size_high, count_low, count_high, _, _] = take(&mut &*bytes)?;
    if !(2..=4).contains(&revision) {
        return Err(Error::Binary("a list has an unknown revision"));
    }
    let mut rest = bytes.get(8..usize::from(u16::from_le_bytes([size_low, size_high]))).ok_or(CUT_OFF)?;
    (0..u16::from_le_bytes([count_low, count_high])).map(|_| read_entry(&mut rest)).collect()
}

fn read_entry(bytes: &mut &[u8]) -> Result<Ace, Error> {
    let [code, flags, low, high] = take(bytes)?;
    let kind = AceType::new(code).ok_or(Error::Binary("an entry has an unknown type"))?;
    let size = usize::from(u16::from_le_bytes([low, high])).checked_sub(4).ok_or(CUT_OFF)?;
    let (mut body, rest) = bytes.split_at_checked(size).ok_or(CUT_OFF)?;
    *bytes = rest;
    let mask = u32::from_le_bytes(take(&mut body)?);
    let present = if kind.has_object_types() { u32::from_le_bytes(take(&mut body)?) } else { 0 };
    let object_type = (present & 1 != 0).then(|| take(&mut body)).transpose()?;
    let inherited_object_type = (present & 2 != 0).then(|| take(&mut body)).transpose()?;
    let (sid, data) = Sid::from_bytes(body)?;
    let data = if code >= FIRST_TYPE_WITH_DATA { data.to_vec() } else { Vec::new() };
    Ok(Ace {
        kind,
        flags: AceFlags(flags),
        mask,
        sid,
        object_type,
        inherited_object_type,
        data,
        data_in_sddl: None,
    })
}

fn size_field(size: usize) -> Result<[u8; 2], Error> {
    u16::try_from(size).map(u16::to_le_bytes).map_err(|_| Error::TooLarge(size))
}

fn write_entries(entries: &[Ace]) -> Result<Vec<u8>, Error> {
    let mut all = Vec::new();
    for ace in entries {
        let mut body = ace.mask.to_le_bytes().to_vec();
        if ace.kind.has_object_types() {
            let present =
                u32::from(ace.object_type.is_some()) + 2 * u32::from(ace.inherited_object_type.is_some());
            body.extend(present.to_le_bytes());
            body.extend([ace.object_type, ace.inherited_object_type].into_iter().flatten().flatten());
        }
        body.extend(ace.sid.to_bytes());
        body.extend(&ace.data);
        all.extend([ace.kind.0, ace.flags.0]);
        all.extend(size_field(4 + body.len())?);
        all.extend(body);
    }
    let revision = if entries.iter().any(|ace| ace.kind.has_object_types()) { 4 } else { 2 };
    let header = [[revision, 0], size_field(8 + all.len())?, size_field(entries.len())?, [0, 0]];
    Ok([header.as_flattened(), &all].concat())
}
