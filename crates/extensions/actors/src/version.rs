//! A version as a node runs it. Code, rules, values and sequence are one value, so they can only change together.

use crate::{
    guest::{
        cache,
        engine::{Code, Engine},
    },
    options::{Options, by_class},
};
use anyhow::{Context, Result, ensure};
use charter_deploy_bucket::{
    AccessRule, Bucket, ClassName, Current, Deploy, Digest, Manifest, Values, Version,
};
use std::{collections::BTreeMap, sync::Arc};

pub(crate) struct RunningVersion {
    pub(crate) current: Current,
    pub(crate) classes: BTreeMap<ClassName, ActorClass>,
}

#[derive(Clone)]
pub(crate) struct ActorClass {
    pub(crate) code: Code,
    pub(crate) digest: Digest,
    pub(crate) access: AccessRule,
    /// The deployed values, with the node's over them.
    pub(crate) values: Arc<Values>,
}

/// Builds versions, with what the node's flags add to them.
pub(crate) struct Builder {
    pub(crate) engine: Engine,
    pub(crate) access: BTreeMap<ClassName, AccessRule>,
    env: BTreeMap<ClassName, Values>,
    can_ask_charter: bool,
}

impl Builder {
    pub(crate) fn new(options: &Options, bucket: &Bucket) -> Result<Self> {
        let env = by_class("--env", &options.env)?
            .into_iter()
            .map(|(class, path)| Ok((class, Values::read(&path)?)));
        Ok(Self {
            engine: Engine::new(cache::open(options, bucket)?)?,
            access: by_class("--access", &options.access)?,
            env: env.collect::<Result<_>>()?,
            can_ask_charter: options.server.is_some(),
        })
    }

    /// Builds the classes of `--actor`.
    pub(crate) fn build_from_files(&self, options: &Options) -> Result<RunningVersion> {
        let mut components = BTreeMap::new();
        for (class, path) in by_class("--actor", &options.actor)? {
            components.insert(class, charter_deploy_bucket::read_component(&path)?);
        }
        let named = self.access.keys().map(|class| ("--access", class));
        for (flag, class) in named.chain(self.env.keys().map(|class| ("--env", class))) {
            ensure!(components.contains_key(class), "{flag} names class `{class}`, which no --actor gives");
        }
        let deploy = Deploy { components, ..Deploy::default() };
        let manifest = Manifest { previous: None, classes: deploy.apply_to(&BTreeMap::new())? };
        let current = Current { version: manifest.id(), sequence: 0, has_marker: false };
        self.build(
            current,
            &Version { manifest, components: deploy.components, values: BTreeMap::new() },
            None,
        )
    }

    /// Compiles only the components that the version before does not have.
    pub(crate) fn build(
        &self,
        mut current: Current,
        version: &Version,
        before: Option<&RunningVersion>,
    ) -> Result<RunningVersion> {
        current.has_marker |=
            version.manifest.needs_format_2() || before.is_some_and(|before| before.current.has_marker);
        let mut classes = BTreeMap::new();
        for (name, class) in &version.manifest.classes {
            let compiled =
                before.into_iter().flat_map(|before| before.classes.values()).chain(classes.values());
            let known = compiled.into_iter().find(|known| known.digest == class.component);
            let code = match known {
                Some(known) => known.code.clone(),
                None => {
                    let bytes = version.components.get(name).context("a component is missing")?;
                    self.engine.compile(bytes).with_context(|| format!("class `{name}`"))?
                }
            };
            let access =
                self.access.get(name).filter(|_| !current.has_marker).unwrap_or(&class.access).clone();
            let none = Values::default();
            let [deployed, own] = [&version.values, &self.env].map(|all| all.get(name).unwrap_or(&none));
            let values = Arc::new(deployed.overridden_by(own));
            classes
                .insert(name.clone(), ActorClass { code, digest: class.component.clone(), access, values });
        }
        let running = RunningVersion { current, classes };
        self.log(&running, version);
        Ok(running)
    }

    fn log(&self, running: &RunningVersion, version: &Version) {
        let Current { version: id, sequence, has_marker } = &running.current;
        tracing::info!("the node applies version {id} (sequence {sequence})");
        for (name, class) in &running.classes {
            tracing::info!("class {name} is {}", class.access);
            if matches!(class.access, AccessRule::Permission(_)) && !self.can_ask_charter {
                tracing::warn!(
                    "class {name} refuses all clients: its rule names a permission, and --server is not set"
                );
            }
        }
        if *has_marker && !self.access.is_empty() {
            tracing::warn!(
                "--access is ignored, because the app deploys its access rules now: remove the flag"
            );
        }
        for class in self.access.keys().filter(|class| !has_marker && !running.classes.contains_key(class)) {
            tracing::warn!("--access names class {class}, which this version does not have");
        }
        for (class, own) in &self.env {
            if !running.classes.contains_key(class) {
                tracing::warn!("--env names class {class}, which this version does not have");
            }
            let deployed = version.values.get(class).into_iter().flat_map(Values::names);
            for name in deployed.filter(|name| own.get(name).is_some()) {
                tracing::warn!("{name} of class {class} is deployed, and also set by --env, which wins");
            }
        }
    }
}
