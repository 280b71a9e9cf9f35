//! `charter application sync`, with real databases and real processes.

mod database;
mod guide;
mod model;
mod random;
mod rules;
mod tracker;
