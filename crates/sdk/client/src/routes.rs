//! The routes that most applications need.

use crate::{client::Client, error::Error, request::route};
use charter_api_types::{
    ActorCheck, ActorCheckRequest, CheckBatchRequest, CheckBatchResponse, CheckRequest, CurrentUser,
    Decision, FilterRequest, FilterResponse, User,
};

impl Client {
    /// Checks whether a user has a permission. A denial is a [`Decision`], not an error.
    pub async fn check(&self, request: &CheckRequest) -> Result<Decision, Error> {
        self.ask("/check", request).await
    }

    /// Makes several checks for one user, all at the same policy version.
    pub async fn check_batch(&self, request: &CheckBatchRequest) -> Result<CheckBatchResponse, Error> {
        self.ask("/check/batch", request).await
    }

    /// Returns the condition that selects the objects on which a user has a permission, for your own database.
    pub async fn filter(&self, request: &FilterRequest) -> Result<FilterResponse, Error> {
        self.ask("/filter", request).await
    }

    /// Checks whether the caller has the permission that the rule of an actor names.
    pub async fn check_actor(&self, request: &ActorCheckRequest) -> Result<ActorCheck, Error> {
        self.ask("/apps/check", request).await
    }

    /// Returns the user whom the secret belongs to.
    pub async fn current_user(&self) -> Result<CurrentUser, Error> {
        self.get("/user/me", &[]).await
    }

    /// Finds a user by id, username or external id.
    pub async fn user(&self, name: &str) -> Result<User, Error> {
        self.get(&route(&["users", name])?, &[]).await
    }
}
