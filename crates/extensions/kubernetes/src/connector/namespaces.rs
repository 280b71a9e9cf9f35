//! Finds the namespaces of each group by their labels, and gives each an object in the group's folder in Charter.

use super::round::{Outcome, Round, SOON};
use crate::charter::CharterError;
use charter_api_types::ObjectRow;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt, api::ListParams};
use std::collections::BTreeMap;

/// Revocations wait for the round.
const NEW_OBJECTS_MAX: usize = 50;

/// Returns the group of each namespace that is offered. Eligibilities follow the folder, so a namespace whose labels
/// and folder disagree is not.
pub(super) async fn select(
    round: &Round<'_>,
    outcome: &mut Outcome,
) -> anyhow::Result<BTreeMap<String, String>> {
    let settings = &round.settings;
    let mut selected = BTreeMap::new();
    if settings.namespace_groups.is_empty() {
        return Ok(selected);
    }
    let registered = groups_in_charter(round, outcome).await?;
    let mut created = 0;
    for namespace in Api::<Namespace>::all(round.cluster.0.clone()).list(&ListParams::default()).await? {
        let name = namespace.name_any();
        let groups = settings.groups_of(&name, namespace.labels());
        let Some(first) = groups.first() else { continue };
        let object = settings.object(Some(&name));
        if let Some(group) = registered.get(&object).filter(|group| groups.contains(&group.as_str())) {
            selected.insert(name, group.clone());
            continue;
        }
        if created == NEW_OBJECTS_MAX {
            outcome.come_back_in(SOON);
            continue;
        }
        let folder = settings.group_folder(first);
        match round.charter.create_object(&object, Some(&folder)).await {
            Ok(true) => {
                created += 1;
                selected.insert(name, (*first).to_owned());
            }
            Ok(false) => outcome
                .note_problem(&object, format!("{object} is not offered until it is moved to {folder}")),
            Err(error @ CharterError::Refused { .. }) => {
                outcome.note_problem(&object, format!("{object} can't be created: {error}"));
            }
            Err(error) => return Err(error.into()),
        }
    }
    Ok(selected)
}

/// Returns the group in whose folder each object is.
async fn groups_in_charter(
    round: &Round<'_>,
    outcome: &mut Outcome,
) -> Result<BTreeMap<String, String>, CharterError> {
    let mut groups = BTreeMap::new();
    for group in round.settings.namespace_groups.keys() {
        let folder = round.settings.group_folder(group);
        match round.charter.list::<ObjectRow>(&format!("/objects?type=namespace&parent={folder}")).await {
            Ok(rows) => groups
                .extend(rows.iter().map(|row| (format!("namespace:{}", row.external_id), group.clone()))),
            Err(CharterError::Refused { .. }) => {
                outcome.note_problem(
                    &folder,
                    format!("it can't read {folder}: run `charter-kubernetes register`"),
                );
            }
            Err(error) => return Err(error),
        }
    }
    Ok(groups)
}
