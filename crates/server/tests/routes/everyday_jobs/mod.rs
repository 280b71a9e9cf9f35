//! Forty everyday jobs, done with the default settings, and with the roles that the manual and the examples suggest.
//! A job succeeds at the first try, or it is refused on purpose. The refusal then says who can help, and the test
//! follows that advice.

mod company;
mod customers;
mod departments;
mod directories;
mod findings;
mod help_desks;

use crate::support::Reply;

/// What became of the jobs so far.
#[derive(Default)]
struct Jobs {
    succeeded: Vec<&'static str>,
    refused: Vec<&'static str>,
}

impl Jobs {
    fn succeeds(&mut self, job: &'static str) {
        self.succeeded.push(job);
    }

    /// `followed` is the reply to the user whom the advice names.
    fn is_refused(&mut self, job: &'static str, refusal: &Reply, advice: &str, followed: &Reply) {
        assert!(refusal.text.contains(advice), "{job}: {}", refusal.text);
        assert!(followed.status < 300, "{job}: {}", followed.text);
        self.refused.push(job);
    }
}

#[tokio::test]
async fn forty_jobs_succeed_or_lead_to_the_user_who_can_do_them() {
    let mut jobs = Jobs::default();

    departments::team_lead(&mut jobs).await;
    departments::department_head(&mut jobs).await;
    help_desks::help_desk(&mut jobs).await;
    directories::directory(&mut jobs).await;
    customers::administrator(&mut jobs).await;
    customers::application(&mut jobs).await;

    assert_eq!((jobs.succeeded.len(), jobs.refused.len()), (28, 12), "refused: {:#?}", jobs.refused);
}
