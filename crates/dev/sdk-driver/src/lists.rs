//! The calls that read a list, of which the cases compare one name for each row.

use charter_client::application::{Charter, Error, List};
use serde::de::DeserializeOwned;
use serde_json::Value;

pub(crate) async fn names_in<Row: DeserializeOwned>(
    mut list: List<Row>,
    name_of: fn(Row) -> Value,
) -> Result<Value, Error> {
    let mut names = Vec::new();
    while let Some(row) = list.try_next().await? {
        names.push(name_of(row));
    }
    Ok(names.into())
}

pub(crate) async fn groups(client: &Charter, customer: Option<&str>) -> Result<Value, Error> {
    let list = customer.map_or_else(|| Ok(client.groups()), |customer| client.groups_of(customer))?;
    names_in(list, |group| group.slug.into()).await
}

pub(crate) async fn roles(client: &Charter, customer: Option<&str>) -> Result<Value, Error> {
    let list = customer.map_or_else(|| Ok(client.roles()), |customer| client.roles_of(customer))?;
    names_in(list, |role| role.slug.into()).await
}

pub(crate) async fn customers(client: &Charter) -> Result<Value, Error> {
    names_in(client.customers(), |row| format!("{}:{}", row.container_type, row.external_id).into()).await
}

pub(crate) async fn grant_ids(client: &Charter, object: &str) -> Result<Vec<String>, Error> {
    let mut grants = client.grants(object);
    let mut ids = Vec::new();
    while let Some(grant) = grants.try_next().await? {
        ids.push(grant.id.to_string());
    }
    Ok(ids)
}
