//! A receipt lists the things that one page of a statement stood for. The application keeps the receipts, so that no
//! server has to remember an unfinished statement, and any server can take the next page.
//!
//! The text has a pair `GAP:LENGTH` for each run of consecutive keys. Only texts that [`write`] returned are read,
//! because the signed cursor has their hash.

use charter_commands::goals::comparison::ThingKey;

pub(super) fn write(mut keys: Vec<ThingKey>) -> String {
    keys.sort_unstable();
    keys.dedup();
    let mut runs = Vec::new();
    let mut end_of_previous = 0;
    for run in keys.chunk_by(|one, next| one.0 + 1 == next.0) {
        let first = run.first().map_or(0, |key| key.0);
        runs.push(format!("{:x}:{:x}", first - end_of_previous, run.len()));
        end_of_previous = first + run.len() as u128;
    }
    // An empty page gets a receipt that is not empty, because clients may take an empty text for an absent member.
    format!("r{}", runs.join(","))
}

/// Returns the keys of all receipts, sorted.
pub(super) fn read(receipts: &[String]) -> Option<Vec<ThingKey>> {
    let mut keys = Vec::new();
    for receipt in receipts {
        let mut end_of_previous: u128 = 0;
        for run in receipt.strip_prefix('r')?.split_terminator(',') {
            let (gap, length) = run.split_once(':')?;
            let first = end_of_previous.checked_add(u128::from_str_radix(gap, 16).ok()?)?;
            end_of_previous = first.checked_add(u128::from_str_radix(length, 16).ok()?)?;
            keys.extend((first..end_of_previous).map(ThingKey));
        }
    }
    keys.sort_unstable();
    Some(keys)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn receipts_return_their_keys_and_a_run_of_keys_is_short() {
        let keys = |numbers: &[u128]| numbers.iter().copied().map(ThingKey).collect::<Vec<_>>();
        let receipts = [write(keys(&[9, 0, 1, 6 << 64, 1])), write(Vec::new()), write(keys(&[4]))];
        assert_eq!(read(&receipts).unwrap(), keys(&[0, 1, 4, 9, 6 << 64]));
        assert_eq!(write((16..1016).map(ThingKey).collect()), "r10:3e8");
    }
}
