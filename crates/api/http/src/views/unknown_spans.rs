//! The times within a part of the history whose events may be lost.

use charter_api_types as dto;
use charter_events::Offset;
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_store::as_of::{AsOf, LostTime, lost_before};

/// A part of the history. Both ends are included.
#[derive(Debug, Clone, Copy, Default)]
pub struct HistoryRange {
    pub from: Option<AsOf>,
    pub to: Option<AsOf>,
}

impl HistoryRange {
    /// Returns the spans that restores and the `accepted` losses have left unknown in this range, oldest first.
    pub async fn unknown_spans(
        self,
        request: &AuthenticatedRequest,
        accepted: &[LostTime],
    ) -> Result<Vec<dto::UnknownSpan>, Problem> {
        let store = request.app.control.store();
        let mut spans: Vec<_> = accepted.iter().filter_map(|lost| self.span_of(lost, None)).collect();
        for &restore in request.policy.restores() {
            if self.has_offset(restore)
                && let Some(lost) = lost_before(store.as_ref(), restore).await?
            {
                spans.extend(self.span_of(&lost, Some(restore)));
            }
        }
        spans.sort_by_key(|span| span.from);
        Ok(spans)
    }

    fn has_offset(self, offset: Offset) -> bool {
        !matches!(self.from, Some(AsOf::Offset(from)) if offset < from)
            && !matches!(self.to, Some(AsOf::Offset(to)) if to < offset)
    }

    fn span_of(self, lost: &LostTime, restore: Option<Offset>) -> Option<dto::UnknownSpan> {
        let overlaps = self.has_offset(lost.version.plus(1)?)
            && !matches!(self.from, Some(AsOf::Time(from)) if lost.to <= from)
            && !matches!(self.to, Some(AsOf::Time(to)) if to <= lost.from);
        overlaps.then_some(dto::UnknownSpan { from: lost.from, to: lost.to, restore, file_ends: false })
    }
}
