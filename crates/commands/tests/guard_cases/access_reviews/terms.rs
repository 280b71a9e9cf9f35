//! Chosen reviewers, memberships that are left out, a later date, and repetition.

use super::*;

const DAY: u32 = 86_400;

fn with(terms: ReviewTerms) -> StartAccessReview {
    StartAccessReview { terms, ..of(on_folder("f")) }
}

#[test]
fn items_wait_for_the_first_chosen_reviewer_who_can_answer() {
    let mut w = world();
    let grant = given(&mut w, to_ops(starts("a")));
    given(&mut w, issue("x", MANAGES, Scope::Global));
    let terms =
        ReviewTerms { reviewers: vec![user("d"), user("x")], without_memberships: true, repeats: false };

    let review = start(&mut w, with(terms));

    assert_eq!(review.listed(&w), [grant]);
    assert_eq!(review.reviewer(&w, grant), Some(user("x")));
}

#[test]
fn member_who_leaves_for_a_moment_does_not_review_their_group_even_if_no_item_lists_them() {
    let mut w = world();
    let grant = given(&mut w, to_ops(starts("a")));
    given(&mut w, issue("c", MANAGES, Scope::Global));
    let review = start(&mut w, with(ReviewTerms { without_memberships: true, ..ReviewTerms::default() }));
    w.ok("c", leave("ops", "c"));
    w.refused("c", review.keep(&w, grant), Code::SeparationOfDuties);
}

#[test]
fn only_an_administrator_moves_the_date_and_only_forward() {
    let mut w = world();
    let grant = given(&mut w, starts("a"));
    let review = start(&mut w, of(on_folder("f")));
    let to = |time| ChangeAccessReview { review: review.0, due_at: Some(parsed(time)), repeats: None };
    w.refused("b", to(TOMORROW), Code::NotHeld);

    w.ok("root", to(TOMORROW));

    w.refused("root", to(SOON), Code::InvalidTime);
    w.at(SOON);
    assert_eq!(w.ok("system", SettleAccessReview { review: review.0 }).events, []);
    w.ok("b", review.keep(&w, grant));
    assert_eq!(review.state(&w).first_due_at, parsed(SOON));
}

#[test]
fn review_repeats_once_a_quarter_until_it_is_told_not_to() {
    let mut w = world();
    let first = start(&mut w, with(ReviewTerms { repeats: true, ..ReviewTerms::default() }));
    w.ok("root", CloseAccessReview { review: first.0 });
    let later_grant = given(&mut w, starts("a"));
    let repeat_after = |w: &mut World, review: Review, days| {
        w.now = w.now.plus_seconds(days * DAY);
        w.ok("system", RepeatAccessReview { review: review.0 }).created.map(|id| Review(id.into()))
    };

    assert!(repeat_after(&mut w, first, 90).is_none());
    let second = repeat_after(&mut w, first, 1).unwrap();

    assert_eq!(second.listed(&w), [later_grant]);
    assert!(repeat_after(&mut w, first, 0).is_none());
    w.ok("root", ChangeAccessReview { review: second.0, due_at: None, repeats: Some(false) });
    w.ok("root", CloseAccessReview { review: second.0 });
    assert!(repeat_after(&mut w, second, 91).is_none());
}
