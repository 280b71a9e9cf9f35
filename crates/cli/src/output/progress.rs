//! Shows the progress of long work: a bar on a terminal, and nothing elsewhere.

use indicatif::{HumanCount, ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle, WeakProgressBar};
use std::{
    fmt::Write,
    sync::{Mutex, PoisonError},
    time::Duration,
};

/// The shortest time between two updates of a bar, in milliseconds.
const TICK_MS: u64 = 120;

/// The newest visible bar. A prompt in the middle of a command has to hide it.
static VISIBLE: Mutex<Option<WeakProgressBar>> = Mutex::new(None);

/// A progress bar, which may be hidden.
#[derive(Debug)]
pub(crate) struct Progress(ProgressBar);

impl Progress {
    /// Starts a bar for this many steps, or a spinner if their number is unknown.
    pub(super) fn new(what: &str, total: Option<u64>, visible: bool) -> Self {
        let bar = if visible { ProgressBar::new(total.unwrap_or(0)) } else { ProgressBar::hidden() };
        if visible {
            bar.set_draw_target(ProgressDrawTarget::stderr());
        }
        let template = if total.is_some() {
            "{msg} {wide_bar} {human_pos}/{human_len} {rate} {eta}"
        } else {
            "{msg} {spinner} {human_pos} {rate}"
        };
        if let Ok(style) = ProgressStyle::with_template(template) {
            let write_rate = |state: &ProgressState, out: &mut dyn Write| {
                // A bar can't report an error.
                out.write_str(&rate(state.per_sec())).unwrap_or_default();
            };
            bar.set_style(style.with_key("rate", write_rate));
        }
        bar.set_message(what.to_owned());
        if visible {
            bar.enable_steady_tick(Duration::from_millis(TICK_MS));
            *VISIBLE.lock().unwrap_or_else(PoisonError::into_inner) = Some(bar.downgrade());
        }
        Self(bar)
    }

    /// Sets how many steps are done in total.
    pub(crate) fn set_position(&self, done: u64) {
        self.0.set_position(done);
    }

    /// Removes the bar.
    pub(crate) fn finish(self) {
        self.0.finish_and_clear();
    }
}

/// A bar that is not drawn until this is dropped.
#[derive(Debug)]
pub(crate) struct HiddenProgress(ProgressBar);

/// Hides the bar that is shown, if there is one.
pub(crate) fn hide_progress() -> Option<HiddenProgress> {
    let visible = VISIBLE.lock().unwrap_or_else(PoisonError::into_inner);
    let bar = visible.as_ref()?.upgrade().filter(|bar| !bar.is_finished())?;
    bar.set_draw_target(ProgressDrawTarget::hidden());
    // The cursor is at the end of the bar's line. A bar can't report an error.
    drop(std::io::Write::write_all(&mut std::io::stderr(), b"\n"));
    Some(HiddenProgress(bar))
}

impl Drop for HiddenProgress {
    fn drop(&mut self) {
        self.0.set_draw_target(ProgressDrawTarget::stderr());
    }
}

/// Formats a rate as a whole number. Only a rate below ten has a decimal.
fn rate(per_second: f64) -> String {
    if !per_second.is_finite() || per_second < 10.0 {
        return format!("{per_second:.1}/s");
    }
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "at least 10, and for people"
    )]
    let whole = per_second.round() as u64;
    format!("{}/s", HumanCount(whole))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rate_has_decimal_only_below_ten() {
        assert_eq!(rate(6_353_006.857_7), "6,353,007/s");
        assert_eq!(rate(10.4), "10/s");
        assert_eq!(rate(0.25), "0.2/s");
    }
}
