//! Refuses a switch to a component that nodes can't run. All nodes would stop being ready at once.

use crate::error::{Result, unavailable};
use charter_deploy_bucket::{App, Difference, Error, Plan, check_actor};
use std::collections::BTreeSet;

/// Checks the components that the switch changes, one at a time.
pub(crate) async fn require_runnable_components(app: &App, plan: &Plan) -> Result<()> {
    let mut checked = BTreeSet::new();
    for difference in &plan.differences {
        let (Difference::ClassAdded(name, _) | Difference::CodeChanged(name, ..)) = difference else {
            continue;
        };
        let Some(class) = plan.manifest.classes.get(name) else { continue };
        if !checked.insert(&class.component) {
            continue;
        }
        let bytes = match plan.given_component(name) {
            Some(bytes) => bytes,
            None => app.component(&plan.target.version, name, &class.component).await?,
        };
        let verdict = tokio::task::spawn_blocking(move || check_actor(&bytes)).await;
        let verdict = verdict.map_err(|_| unavailable("a component could not be checked"))?;
        verdict.map_err(|error| Error::Invalid(format!("class `{name}`: {error}")))?;
    }
    Ok(())
}
