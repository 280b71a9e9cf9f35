//! Encodes rows in the binary format of `COPY`: <https://www.postgresql.org/docs/current/sql-copy.html>.

use charter_tables::{ValueRef, Values};

/// The signature, no flags, and no extension.
const HEADER: &[u8] = b"PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0";
/// Stands for the length of a null.
const NULL: i32 = -1;
/// Stands for the number of columns after the last row.
const END: i16 = -1;

/// Encodes rows that fit their table.
pub(super) fn encode(columns: usize, rows: &[Values<'_>]) -> Vec<u8> {
    let columns = i16::try_from(columns).unwrap_or(i16::MAX);
    let mut data = HEADER.to_vec();
    for row in rows {
        data.extend_from_slice(&columns.to_be_bytes());
        for value in row.iter() {
            match value {
                ValueRef::Null => data.extend_from_slice(&NULL.to_be_bytes()),
                ValueRef::Uuid(id) => push(&mut data, id.as_bytes()),
                ValueRef::Text(text) => push(&mut data, text.as_bytes()),
                ValueRef::Int(number) => push(&mut data, &number.to_be_bytes()),
                ValueRef::Bool(truth) => push(&mut data, &[u8::from(truth)]),
                ValueRef::Bytes(bytes) => push(&mut data, bytes),
            }
        }
    }
    data.extend_from_slice(&END.to_be_bytes());
    data
}

/// The server refuses a value of more than 1 GiB by its length.
fn push(data: &mut Vec<u8>, value: &[u8]) {
    data.extend_from_slice(&i32::try_from(value.len()).unwrap_or(i32::MAX).to_be_bytes());
    data.extend_from_slice(value);
}
