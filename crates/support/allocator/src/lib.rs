//! The memory allocator of the server. Every allocation passes through code of the crate that declares the allocator.
//! This small crate is optimised also in the builds that leave the large crate of the command line unoptimised.

/// Requests and replays make many small allocations, which are often freed by another thread.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
