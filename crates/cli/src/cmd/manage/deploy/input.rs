//! Reads what the flags of a deploy name. Files of values are parsed here, so their comments never leave this machine.

use crate::exit::{Failure, Outcome};
use base64::{Engine, prelude::BASE64_STANDARD};
use charter_api_types::{DEPLOY_COMPONENTS_BYTES_MAX, DeployRequest, Secret};
use charter_deploy_bucket::{AccessRule, ClassName, Values, read_component};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

/// Returns the body of a deploy with these components, rules and files of values.
pub(super) fn read(actors: &[String], access: &[String], config: &[PathBuf]) -> Outcome<DeployRequest> {
    let config: Option<Vec<String>> = config.iter().map(|pair| pair.to_str().map(str::to_owned)).collect();
    let config = config.ok_or_else(|| Failure::usage("`--config` takes CLASS=FILE in UTF-8"))?;
    let actors = by_class("--actor", "PATH", actors)?;
    let access = by_class("--access", "MODE", access)?;
    let config = by_class("--config", "FILE", &config)?;
    let mut request = DeployRequest::default();
    let mut bytes = 0;
    for (class, mode) in access {
        let rule = mode
            .parse::<AccessRule>()
            .map_err(|error| Failure::usage(format!("--access {class}: {error}")))?;
        request.access.insert(class.to_string(), rule.to_string());
    }
    for (class, path) in config {
        let values = if path.is_empty() { Ok(Values::default()) } else { Values::read(Path::new(path)) };
        let values = values.map_err(|error| Failure::error(format!("--config {class}: {error}")))?;
        let values = values.iter().map(|(name, value)| (name.to_owned(), Secret::new(value)));
        request.config.insert(class.to_string(), values.collect());
    }
    for (class, path) in actors {
        let component = read_component(Path::new(path))
            .map_err(|error| Failure::error(format!("--actor {class}: {error}")))?;
        bytes += component.len();
        if bytes > DEPLOY_COMPONENTS_BYTES_MAX {
            return Err(Failure::error("the actors of a deploy have at most 128 MiB together"));
        }
        request.actors.insert(class.to_string(), BASE64_STANDARD.encode(component));
    }
    Ok(request)
}

/// Returns an address as the server has it. A folder of this machine is named by its canonical path.
pub(super) fn bucket_address(address: &str) -> String {
    let folder = Path::new(address.strip_prefix("file://").unwrap_or(address)).canonicalize();
    folder.map_or_else(|_| address.to_owned(), |folder| folder.display().to_string())
}

/// A class that is named twice is refused, because either of the two may be the one that was meant.
fn by_class<'a>(flag: &str, what: &str, pairs: &'a [String]) -> Outcome<BTreeMap<ClassName, &'a str>> {
    let mut all = BTreeMap::new();
    for pair in pairs {
        let (class, rest) =
            pair.split_once('=').ok_or_else(|| Failure::usage(format!("`{flag}` takes CLASS={what}")))?;
        let class = class.parse::<ClassName>().map_err(|error| Failure::usage(format!("{flag}: {error}")))?;
        if all.insert(class.clone(), rest).is_some() {
            return Err(Failure::usage(format!("`{flag}` names class `{class}` twice")));
        }
    }
    Ok(all)
}
