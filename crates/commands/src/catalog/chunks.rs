//! Splits lists that exceed one event payload into several events.

/// Half of the largest payload. The other half leaves space for names, punctuation and escapes.
const CHUNK_BYTES_MAX: usize = charter_events::registry::PAYLOAD_BYTES_MAX / 2;

/// Splits the list, in order, into parts that each fit one payload. `bytes` returns the size of an item.
pub(crate) fn chunks<T>(items: Vec<T>, bytes: impl Fn(&T) -> usize) -> Vec<Vec<T>> {
    let mut parts: Vec<Vec<T>> = Vec::new();
    let mut bytes_left = 0_usize;
    for item in items {
        let size = bytes(&item);
        match parts.last_mut() {
            Some(part) if size <= bytes_left => part.push(item),
            _ => {
                bytes_left = CHUNK_BYTES_MAX;
                parts.push(vec![item]);
            }
        }
        bytes_left = bytes_left.saturating_sub(size);
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chunks_keep_order_and_fit_the_size_limit() {
        let third = CHUNK_BYTES_MAX / 3;
        let parts = chunks((0..10).collect(), |_| third);
        assert_eq!(parts.concat(), (0..10).collect::<Vec<_>>());
        assert!(parts.iter().all(|part| part.len() <= 3), "{parts:?}");
        assert_eq!(parts.len(), 4);
        assert!(chunks(Vec::<u8>::new(), |_| 1).is_empty());
    }
}
