//! Recognises Charter's secrets in a text that is to be passed on or logged.

use percent_encoding::percent_decode;

/// Those of tokens, sessions, gateways' cookies and codes, invitations, reset links and bootstrap tokens.
const PREFIXES: [&[u8]; 7] = [b"cht_", b"chs_", b"chg_", b"chc_", b"chi_", b"chr_", b"chb_"];
/// The length of a token or a session, with its prefix.
const SECRET_BYTES: usize = 47;
/// A secret that was cut to less than this is of no use, and a name such as `chr_smith` is none.
const CUT_SECRET_BYTES_MIN: usize = 28;

/// Whether a word of the text begins or ends with a secret. A prefix in the middle of a word does not count: the long
/// random tokens of applications have one by chance.
pub(crate) fn has_secret(text: &[u8]) -> bool {
    let decoded: Vec<u8> = percent_decode(text).collect();
    let has_prefix = |word: &[u8]| PREFIXES.iter().any(|prefix| word.starts_with(prefix));
    decoded
        .split(|byte| !byte.is_ascii_alphanumeric() && !b"-_".contains(byte))
        .filter(|word| word.len() >= CUT_SECRET_BYTES_MIN)
        .any(|word| has_prefix(word) || word.last_chunk::<SECRET_BYTES>().is_some_and(|end| has_prefix(end)))
}
