//! One limit for all memories and tables of an instance. A component can have any number of both.

use wasmtime::{Error, ResourceLimiter, Result};

const BYTES_MAX: usize = 256 << 20;
/// Each memory reserves gigabytes of address space, however small it is.
const MEMORIES_MAX: usize = 4;

#[derive(Default)]
pub(super) struct MemoryLimit {
    used_bytes: usize,
}

impl MemoryLimit {
    /// An error traps, so the log names the limit instead of whatever the code does without memory.
    fn take(&mut self, bytes: usize) -> Result<bool> {
        self.used_bytes = self.used_bytes.saturating_add(bytes);
        if self.used_bytes > BYTES_MAX {
            Err(Error::msg("it needs more than 256 MiB of memory"))
        } else {
            Ok(true)
        }
    }
}

impl ResourceLimiter for MemoryLimit {
    fn memory_growing(&mut self, current: usize, desired: usize, _: Option<usize>) -> Result<bool> {
        self.take(desired.saturating_sub(current))
    }

    fn table_growing(&mut self, current: usize, desired: usize, _: Option<usize>) -> Result<bool> {
        self.take(desired.saturating_sub(current).saturating_mul(size_of::<usize>()))
    }

    fn memories(&self) -> usize {
        MEMORIES_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memories_and_tables_count_together() {
        let mut limit = MemoryLimit::default();
        assert!(limit.memory_growing(0, 100 << 20, None).unwrap());
        assert!(limit.memory_growing(100 << 20, 200 << 20, None).unwrap());
        assert!(limit.memory_growing(0, 56 << 20, None).unwrap());
        assert!(limit.table_growing(0, 1, None).is_err());
    }
}
