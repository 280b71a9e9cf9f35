//! Lets this crate's tests hold an event at a point, and take a guard out. In the product both do nothing.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Point {
    /// Before the version watcher reads a version.
    Load,
    /// Before the bucket is asked whether the actor exists.
    Existence,
    /// The event is admitted, and its actor is about to run.
    Open,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mutant {
    IngressDecides,
    TakeClassAgain,
    KeepInstance,
}

#[cfg(not(test))]
#[derive(Default)]
pub(crate) struct Faults {}

#[cfg(not(test))]
impl Faults {
    pub(crate) async fn pass(&self, _: Point) {}

    pub(crate) fn has(&self, _: Mutant) -> bool {
        false
    }
}

#[cfg(test)]
pub(crate) use for_tests::Faults;

#[cfg(test)]
mod for_tests {
    use super::{Mutant, Point};
    use std::sync::{Mutex, OnceLock};
    use tokio::sync::oneshot;

    /// The held event continues when this is dropped.
    type Held = oneshot::Sender<()>;

    #[derive(Default)]
    pub(crate) struct Faults {
        pub(crate) mutant: OnceLock<Mutant>,
        hold: Mutex<Option<(Point, oneshot::Sender<Held>)>>,
    }

    impl Faults {
        /// Holds the next event that reaches a point. The result resolves when one has.
        pub(crate) fn hold(&self, point: Point) -> oneshot::Receiver<Held> {
            let (reached, held) = oneshot::channel();
            *self.hold.lock().unwrap() = Some((point, reached));
            held
        }

        pub(crate) async fn pass(&self, point: Point) {
            let hold = self.hold.lock().unwrap().take_if(|(held_at, _)| *held_at == point);
            if let Some((_, reached)) = hold {
                let (held, released) = oneshot::channel();
                reached.send(held).unwrap();
                released.await.unwrap_err();
            }
        }

        pub(crate) fn has(&self, mutant: Mutant) -> bool {
            self.mutant.get() == Some(&mutant)
        }
    }
}
