//! The codes of an authenticator app (RFC 6238). They are computed here, so that these tests need no tool.

const STEP_SECONDS: u64 = 30;
const BLOCK_BYTES: usize = 64;

/// Returns the six digits that an app with this secret shows at a time, in seconds since 1970.
pub(super) fn code_at(secret: &[u8], seconds: u64) -> String {
    let digest = hmac_sha1(secret, &(seconds / STEP_SECONDS).to_be_bytes());
    let offset = usize::from(digest[19] & 0x0f);
    let number = u32::from_be_bytes(digest[offset..offset + 4].try_into().unwrap()) & 0x7fff_ffff;
    format!("{:06}", number % 1_000_000)
}

/// RFC 2104, for a key that fits into a block.
fn hmac_sha1(key: &[u8], message: &[u8]) -> Vec<u8> {
    let padded_with =
        |pad: u8| (0..BLOCK_BYTES).map(|at| key.get(at).unwrap_or(&0) ^ pad).collect::<Vec<u8>>();
    let inner = sha1(&[padded_with(0x36).as_slice(), message].concat());
    sha1(&[padded_with(0x5c), inner].concat())
}

/// RFC 3174.
fn sha1(message: &[u8]) -> Vec<u8> {
    let mut padded = [message, &[0x80]].concat();
    padded.resize((padded.len() + 8).next_multiple_of(BLOCK_BYTES) - 8, 0);
    padded.extend((message.len() as u64 * 8).to_be_bytes());
    let first_state = [0x6745_2301, 0xefcd_ab89, 0x98ba_dcfe, 0x1032_5476, 0xc3d2_e1f0];
    padded.chunks(BLOCK_BYTES).fold(first_state, compress).into_iter().flat_map(u32::to_be_bytes).collect()
}

fn compress(state: [u32; 5], block: &[u8]) -> [u32; 5] {
    let mut words: Vec<u32> =
        block.chunks(4).map(|word| u32::from_be_bytes(word.try_into().unwrap())).collect();
    for at in 16..80 {
        words.push((words[at - 3] ^ words[at - 8] ^ words[at - 14] ^ words[at - 16]).rotate_left(1));
    }
    let mut mixed = state;
    for (round, word) in words.into_iter().enumerate() {
        let [a, b, c, d, e] = mixed;
        let term = match round {
            0..20 => ((b & c) | (!b & d)).wrapping_add(0x5a82_7999),
            20..40 => (b ^ c ^ d).wrapping_add(0x6ed9_eba1),
            40..60 => ((b & c) | (b & d) | (c & d)).wrapping_add(0x8f1b_bcdc),
            _ => (b ^ c ^ d).wrapping_add(0xca62_c1d6),
        };
        let sum = a.rotate_left(5).wrapping_add(term).wrapping_add(e).wrapping_add(word);
        mixed = [sum, a, b.rotate_left(30), c, d];
    }
    std::array::from_fn(|at| state[at].wrapping_add(mixed[at]))
}

#[test]
fn codes_agree_with_the_vectors_of_rfc_6238() {
    assert_eq!(code_at(b"12345678901234567890", 59), "287082");
    assert_eq!(code_at(b"12345678901234567890", 1_111_111_109), "081804");
}
