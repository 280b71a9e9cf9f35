//! The feed of the changes of access. The tests of whole servers also follow it through restarts, and on NATS.

mod applications;
mod changes;
mod cursors;
mod site;
mod two_worlds;
mod waiting;
