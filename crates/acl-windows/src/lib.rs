//! Access control lists on Windows file servers, and in files of descriptors.
