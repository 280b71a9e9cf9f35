//! Access reviews in the search. What an answer revokes is judged like any other change, and what the server revokes at
//! the date must give no user anything.

use crate::{
    fixture::user,
    no_escalation::{gain_oracle::AcceptedCommand, turns::Turn},
    random_commands::{ACTORS, CommandGenerator},
};
use charter_commands::{
    AnswerAccessReview, ChangeAccessReview, CloseAccessReview, Command, RemindReviewers, RepeatAccessReview,
    SettleAccessReview, StartAccessReview,
    access_reviews::{ReviewTerms, Reviewer},
};
use charter_events::{AccessReviewEvent, AccessReviewId, Scope, UserId};
use charter_policy::{AccessReview, Caller};
use charter_testkit::model::{Coverage, Missing};

const DAY_SECONDS: u32 = 86_400;

pub(super) const SENT_BY_SYSTEM: &[&str] =
    &["access_review.remind", "access_review.repeat", "access_review.settle"];

pub(super) fn may_cause(act: &AcceptedCommand<'_>, caller: UserId, event: AccessReviewEvent<'_>) -> bool {
    let is_administrator = || {
        let all = [charter_events::Pattern::all()];
        let end = Some(act.now.saturating_add_micros(1));
        act.before.missing_until(caller, &all, Coverage::whole(Scope::Global), end, act.now)
            == Missing::Nothing
    };
    let owns_home_around = |scope: Option<Scope>| {
        let mut owned = act
            .before
            .objects
            .iter()
            .filter(|it| it.owner == Some(caller) && act.origins.homes.contains(&it.id));
        owned.any(|home| {
            scope.is_none_or(|scope| act.before.is_at_or_above(Scope::Object(home.id), scope.object()))
        })
    };
    let may_run_reviews = || is_administrator() || owns_home_around(None);
    match event {
        AccessReviewEvent::Started(e) => {
            e.by == caller && (is_administrator() || owns_home_around(Some(e.scope)))
        }
        AccessReviewEvent::ItemsListed(_)
        | AccessReviewEvent::CeilingsListed(_)
        | AccessReviewEvent::Checked(_) => may_run_reviews(),
        AccessReviewEvent::Answered(e) => e.by == caller,
        AccessReviewEvent::TermsSet(e) => e.by == caller && may_run_reviews(),
        AccessReviewEvent::Reminded(_) => false,
        AccessReviewEvent::Settled(e) => e.revoked.is_empty() && may_run_reviews(),
        AccessReviewEvent::Closed(e) => e.by == Some(caller) && may_run_reviews(),
    }
}

impl CommandGenerator {
    /// Takes a review one step further. An item is answered by any user who sees it.
    pub(in crate::no_escalation) fn access_review_turn(&mut self, actor: UserId) -> Turn {
        let root = Caller::of(user("root"));
        let Some(review) = self.unclosed_review() else {
            return self.repetition().unwrap_or_else(|| Turn::of(root, self.start_review()));
        };
        let id = review.id();
        match self.rng.below(10) {
            0 => Turn::of(root, CloseAccessReview { review: id }.into()),
            4 => {
                let due_at = Some(review.started.due_at.plus_seconds(1));
                Turn::of(root, ChangeAccessReview { review: id, due_at, repeats: None }.into())
            }
            1..4 => {
                self.world.wait(60);
                let command = match review.is_due(self.world.now) {
                    true => SettleAccessReview { review: id }.into(),
                    false => RemindReviewers { review: id }.into(),
                };
                Turn::of(Caller::System, command)
            }
            _ => {
                let mut choices = Vec::new();
                for who in ACTORS.map(user) {
                    let reviewer =
                        Reviewer::new(&self.world.policy, &review, Caller::of(who), self.world.now);
                    choices.extend(
                        review.unanswered().filter(|item| reviewer.sees(item)).map(|item| (who, item.number)),
                    );
                }
                let (who, number) = self.rng.any(&choices).unwrap_or((actor, 1));
                Turn::of(Caller::of(who), self.answer_review(id, number))
            }
        }
    }

    pub(super) fn access_review_command(&mut self, name: &str) -> Option<Command> {
        let review = self.unclosed_review().map_or(AccessReviewId::UNKNOWN, |review| review.id());
        let number = *self.rng.pick(&[1, 2, 3, 5, 8]);
        Some(match name {
            "access_review.start" => self.start_review(),
            "access_review.answer" => self.answer_review(review, number),
            "access_review.change" => {
                ChangeAccessReview { review, due_at: None, repeats: Some(false) }.into()
            }
            "access_review.repeat" => RepeatAccessReview { review }.into(),
            "access_review.remind" => RemindReviewers { review }.into(),
            "access_review.close" => CloseAccessReview { review }.into(),
            "access_review.settle" => SettleAccessReview { review }.into(),
            _ => return None,
        })
    }

    /// Sometimes lets a quarter pass, so that the server starts a closed review again.
    fn repetition(&mut self) -> Option<Turn> {
        let review = self.world.policy.access_reviews().last()?.id();
        self.rng.percent(10).then(|| {
            self.world.wait(91 * DAY_SECONDS);
            Turn::of(Caller::System, RepeatAccessReview { review }.into())
        })
    }

    fn unclosed_review(&self) -> Option<AccessReview> {
        self.world.policy.access_reviews().find(|review| review.closed.is_none()).cloned()
    }

    /// Few reviews revoke by themselves, because they leave little for the rest of the search.
    fn start_review(&mut self) -> Command {
        let start = StartAccessReview {
            name: "for the search".to_owned(),
            scope: if self.rng.percent(60) { Scope::Global } else { Scope::Object(self.object()) },
            due_at: Some(self.world.now.plus_seconds(*self.rng.pick(&[60, DAY_SECONDS + 60]))),
            only_scope: self.rng.percent(20),
            only_changed: self.rng.percent(20),
            revoke_unanswered: self.rng.percent(30),
            terms: ReviewTerms {
                reviewers: vec![user(ACTORS[1])],
                without_memberships: false,
                repeats: true,
            },
        };
        start.into()
    }

    fn answer_review(&mut self, review: AccessReviewId, number: u32) -> Command {
        let mut answer =
            AnswerAccessReview { review, keep: Vec::new(), revoke: Vec::new(), note: String::new() };
        let list = if self.rng.percent(25) { &mut answer.keep } else { &mut answer.revoke };
        list.push(number);
        answer.into()
    }
}
