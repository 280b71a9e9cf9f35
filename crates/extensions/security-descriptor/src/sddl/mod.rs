//! The Security Descriptor Definition Language (MS-DTYP 2.5.1). Conditions and resource attributes are kept as text.
//!
//! It accepts the spaces and the lower case that Windows accepts. A number that Windows would silently change, because
//! it is negative or too large, is refused.

mod parse;
mod print;
mod tables;

/// The longest text that is read. Two full lists of the longest entries are shorter.
pub const SDDL_BYTES_MAX: usize = 1 << 20;
