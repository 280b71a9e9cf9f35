//! The call that compares a container with stated items.

use crate::failure::Failure;
use charter_client::{
    application::{Charter, CompareOptions, Difference, Statement},
    types::{ChangeItem, ComparedKind},
};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Comparing {
    changes: Vec<ChangeItem>,
    container: Option<String>,
    types: Vec<String>,
    kinds: Vec<ComparedKind>,
    repair: bool,
    allow_empty: bool,
    meanwhile: Vec<ChangeItem>,
    fails: bool,
}

impl Comparing {
    pub(crate) async fn make(&self, client: &Charter) -> Result<Value, Failure> {
        let types: Vec<&str> = self.types.iter().map(String::as_str).collect();
        let mut options = CompareOptions::default().types(&types).kinds(&self.kinds);
        if let Some(container) = &self.container {
            options = options.container(container);
        }
        if self.repair {
            options = options.repair();
        }
        if self.allow_empty {
            options = options.allow_empty();
        }
        let comparison =
            client.compare(options, async |statement| self.read(client, statement).await).await?;
        let differences: Vec<Value> = comparison.differences.iter().map(describe).collect();
        Ok(json!({"differences": differences, "warnings": comparison.warnings}))
    }

    async fn read(&self, client: &Charter, statement: &mut Statement) -> Result<(), Failure> {
        if !self.meanwhile.is_empty() {
            client.apply(&self.meanwhile).await?;
        }
        for change in &self.changes {
            statement.add(change.clone()).await?;
        }
        if self.fails { Err(Failure::Read) } else { Ok(()) }
    }
}

fn describe(difference: &Difference) -> Value {
    let Difference { outcome, change, changed, not_repaired, .. } = difference;
    let code = not_repaired.as_ref().map(|refusal| &refusal.code);
    json!({"outcome": outcome, "change": change, "changed": changed, "not_repaired": code})
}
