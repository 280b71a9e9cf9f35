//! Why a user has a permission or lacks it.

use super::{
    arguments::{ObjectName, parsed, require_user},
    charter::Charter,
    error::Error,
    questions::question,
};
use charter_api_types::{CheckRequest, EffectiveRequest, EffectiveResponse, Explanation};

impl Charter {
    /// Returns a decision with the grants behind it, as far as the user who is acted for may see them.
    pub async fn explain(
        &self,
        user: &str,
        permission: impl AsRef<str>,
        object: &str,
    ) -> Result<Explanation, Error> {
        self.send_explain(user, permission.as_ref(), object, None).await
    }

    /// Like [`Self::explain`], for a row that need not be registered. [`Self::can_in`] describes the parent.
    pub async fn explain_in(
        &self,
        user: &str,
        permission: impl AsRef<str>,
        object: &str,
        parent: &str,
    ) -> Result<Explanation, Error> {
        self.send_explain(user, permission.as_ref(), object, Some(parent)).await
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

    async fn send_explain(
        &self,
        user: &str,
        permission: &str,
        object: &str,
        parent: Option<&str>,
    ) -> Result<Explanation, Error> {
        require_user(user)?;
        ObjectName::parse(object)?;
        parent.map(ObjectName::parse).transpose()?;
        let mut body = CheckRequest::new(parsed("permission", permission)?);
        body.user = Some(user.to_owned());
        body.object = Some(object.to_owned());
        body.parent = parent.map(str::to_owned);
        self.transport.send(question("/explain", &body)?, self.acts_for.as_deref(), |_| true).await
    }
}
