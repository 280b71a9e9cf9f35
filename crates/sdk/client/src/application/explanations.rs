//! Why a user has a permission or lacks it.

use super::{
    arguments::{ObjectName, require_user},
    charter::Charter,
    error::Error,
    questions::{Check, is_refusal_of_private, question, without_private},
};
use charter_api_types::{CheckItem, CheckRequest, EffectiveRequest, EffectiveResponse, Explanation};

impl Charter {
    /// Returns a decision with the grants behind it, as far as the user who is acted for may see them.
    pub async fn explain(
        &self,
        user: &str,
        permission: impl AsRef<str>,
        object: &str,
    ) -> Result<Explanation, Error> {
        self.send_explain(user, Check::new(permission.as_ref(), object).to_item()?).await
    }

    /// Like [`Self::explain`], for a row that need not be registered. [`Self::can_in`] describes the arguments.
    pub async fn explain_in(
        &self,
        user: &str,
        permission: impl AsRef<str>,
        object: &str,
        parent: &str,
        is_private: bool,
    ) -> Result<Explanation, Error> {
        let item = Check::new(permission.as_ref(), object).in_parent(parent).private(is_private).to_item()?;
        match self.send_explain(user, item.clone()).await {
            Err(error) if is_refusal_of_private(&error) => {
                self.send_explain(user, without_private(item)).await
            }
            result => result,
        }
    }

    /// Says of each permission whether a user has it on an object, as far as the user who is acted for may know.
    pub async fn effective(&self, user: &str, object: &str) -> Result<EffectiveResponse, Error> {
        require_user(user)?;
        ObjectName::parse(object)?;
        let request = question(
            "/effective",
            &EffectiveRequest { user: Some(user.to_owned()), object: Some(object.to_owned()) },
        )?;
        self.transport.send(request, self.acts_for.as_deref(), |_| true).await
    }

    async fn send_explain(&self, user: &str, item: CheckItem) -> Result<Explanation, Error> {
        require_user(user)?;
        let mut body = CheckRequest::new(item.permission);
        body.user = Some(user.to_owned());
        body.object = item.object;
        body.parent = item.parent;
        body.private = item.private;
        self.transport.send(question("/explain", &body)?, self.acts_for.as_deref(), |_| true).await
    }
}
