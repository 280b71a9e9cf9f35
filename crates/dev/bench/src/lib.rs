//! An empty library, because the benchmark is a program.
