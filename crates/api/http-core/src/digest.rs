//! One hash over several parts.

use sha2::{Digest, Sha256};

/// Returns the SHA-256 of several parts. Each part follows its length, so that different lists of parts never give the
/// same bytes.
pub fn digest(parts: &[&[u8]]) -> [u8; 32] {
    let mut hash = Sha256::new();
    for part in parts {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    hash.finalize().into()
}

#[cfg(test)]
mod tests {
    use super::digest;
    use std::collections::HashMap;

    #[test]
    fn different_part_lists_have_different_digests() {
        let length = 1_u64.to_be_bytes();
        let parts: [&[u8]; 7] = [b"", b"\0", b"a", b"ab", b"b", &length, &[0, 0, 0, 0, 0, 0, 0, 1, b'a']];
        let mut lists: Vec<Vec<&[u8]>> = vec![Vec::new()];
        for _ in 0..4 {
            let longer: Vec<_> = lists
                .iter()
                .flat_map(|list| parts.iter().map(move |part| list.iter().copied().chain([*part]).collect()))
                .collect();
            lists.extend(longer);
            lists.sort();
            lists.dedup();
        }
        let mut seen = HashMap::new();
        for list in &lists {
            assert_eq!(seen.insert(digest(list), list), None, "{list:?}");
        }
        assert!(seen.len() > 2_000, "{}", seen.len());
    }
}
