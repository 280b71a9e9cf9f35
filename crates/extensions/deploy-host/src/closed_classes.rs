//! A class that was removed with a rule returns only with an explicit one, because its actors' state returns with it.
//!
//! The log is asked and not the bucket, whose old versions are collected.

use crate::{apps::Apps, error::Result};
use charter_deploy_bucket::{AccessRule, AppName, ClassName, Difference, Error, Plan};
use std::collections::BTreeSet;

impl Apps {
    /// Refuses a deploy that adds a class without naming its rule, unless the class is known to be new or to have been
    /// open. `named` has the classes that the deploy gives a rule.
    pub(crate) async fn require_rules_of_returning_classes(
        &self,
        name: &AppName,
        plan: &Plan,
        named: &BTreeSet<ClassName>,
    ) -> Result<()> {
        let added = plan.differences.iter().filter_map(|difference| match difference {
            Difference::ClassAdded(class, _) if !named.contains(class) => Some(class.as_str()),
            _ => None,
        });
        let mut unseen: BTreeSet<&str> = added.collect();
        if unseen.is_empty() {
            return Ok(());
        }
        // Another server may have recorded the switches before the plan's base.
        self.sync().await?;
        let offsets = self.control.policy().app(name.as_str()).map(|app| app.switches.clone());
        let has_had_rules = plan.base.as_ref().is_some_and(|base| base.has_marker);
        // The plan shows that the base lacks these classes, even if the log lacks the base.
        let mut known_from = plan.base.as_ref().map_or(0, |base| base.sequence);
        for offset in offsets.into_iter().flatten().rev() {
            let switch = self.recorded_switch(offset).await?.switch;
            if has_had_rules && switch.sequence.saturating_add(1) < known_from {
                break;
            }
            known_from = known_from.min(switch.sequence);
            for class in &switch.classes {
                if unseen.remove(class.name.as_str()) && class.access.parse() != Ok(AccessRule::Open) {
                    let cause = format!("it had the rule {} at sequence {}", class.access, switch.sequence);
                    return refuse(&class.name, &cause);
                }
            }
            if unseen.is_empty() {
                return Ok(());
            }
        }
        match unseen.first() {
            Some(class) if has_had_rules && known_from > 1 => {
                refuse(class, &format!("it is not known whether it had a rule before sequence {known_from}"))
            }
            _ => Ok(()),
        }
    }
}

fn refuse(class: &str, cause: &str) -> Result<()> {
    let message = format!(
        "class `{class}` would be open, with any state that it has, and {cause}: \
         give --access {class}=MODE, or --access {class}=open if that is intended"
    );
    Err(Error::Invalid(message).into())
}
