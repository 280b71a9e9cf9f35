//! Tests of the whole server, started in this process.

#[cfg(test)]
mod lifecycle;
