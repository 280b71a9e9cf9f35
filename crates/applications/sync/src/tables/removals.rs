//! The smaller reads that take access away: they need only the queries `users` or `members`.

use super::{
    Content, Reader,
    prepared::{CONTAINER, GROUP},
    rows::Row,
};
use crate::{
    error::Error,
    item::{Item, Kind, Source},
};
use std::collections::{BTreeMap, BTreeSet};

impl Reader {
    /// Returns an item for each of these users, which is a removal for a user whom the tables lack.
    pub(crate) async fn read_users(&mut self, ids: &[&str]) -> Result<Content, Error> {
        self.prepare(&|query| query.source == Source::Users).await?;
        self.begin().await?;
        let users = self.users(ids).await?;
        self.session.connection.end_snapshot().await?;
        Ok(users)
    }

    /// Returns the rows that make users the members of a customer.
    pub(crate) async fn read_members(&mut self, customer: &str) -> Result<Vec<Item>, Error> {
        let mut members = self.memberships(CONTAINER, &[customer]).await?;
        members.retain(|item| item.kind == Kind::CustomerMember);
        Ok(members)
    }

    /// Returns the users whom each subject of a grant stands for.
    pub(crate) async fn users_of(
        &mut self,
        subjects: &BTreeSet<String>,
    ) -> Result<BTreeMap<String, Vec<String>>, Error> {
        let mut users: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for subject in subjects {
            let group = subject.strip_prefix("group:");
            let customer = group.and_then(|it| self.session.file.container_id(it.strip_suffix("/members")?));
            let rows = match (customer, group) {
                (Some(customer), _) => self.read_members(customer).await?,
                (None, Some(group)) => self.memberships(GROUP, &[group]).await?,
                (None, None) => Vec::new(),
            };
            let named = subject.strip_prefix("user:").map(str::to_owned);
            users.insert(subject.clone(), rows.iter().filter_map(Item::named_user).chain(named).collect());
        }
        Ok(users)
    }

    async fn memberships(&mut self, column: &str, keys: &[&str]) -> Result<Vec<Item>, Error> {
        if !self.session.file.has(&Source::Members) {
            return Ok(Vec::new());
        }
        self.prepare(&|query| query.source == Source::Members).await?;
        self.session.connection.begin_snapshot().await?;
        let mut items = Vec::new();
        let mut add = |row: Row| items.extend(row.is_usable.then_some(row.item));
        for prepared in self.queries.iter().flatten().filter(|it| it.query.source == Source::Members) {
            self.session.rows_with_keys(prepared, column, keys, &mut add).await?;
        }
        self.session.connection.end_snapshot().await?;
        Ok(items)
    }
}
