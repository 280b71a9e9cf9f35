//! This crate is empty, and only its manifest matters. Must not be used by any crate.
//!
//! Cargo gives a dependency the features that any selected package asks for, and compiles it again for each different
//! set of features. `make run` and every suite select this package, so they all get the same features and share one
//! build. They compile neither this crate nor the packages that only this crate needs.
