//! A deploy or a rollback in three steps: plan it on the `current` that was read, upload, and switch only if `current`
//! is still that one.

use crate::{
    app::App,
    bucket::Revision,
    deploy::Deploy,
    difference::{Difference, Side},
    error::{Error, Result, invalid},
    format::{
        current::Current,
        manifest::{Class, Manifest},
        names::{ClassName, VersionId},
        values::Values,
    },
    warning::Warning,
};
use bytes::Bytes;
use std::collections::BTreeMap;

/// A switch that has not happened yet. Planning writes nothing.
pub struct Plan {
    /// What `current` said. It is `None` for the first deploy.
    pub base: Option<Current>,
    /// What `current` will say. It equals `base` if nothing changes.
    pub target: Current,
    pub manifest: Manifest,
    pub differences: Vec<Difference>,
    pub warnings: Vec<Warning>,
    revision: Option<Revision>,
    /// What a deploy was given. A rollback has nothing to upload.
    deploy: Option<Deploy>,
    /// Whether the target is the version right after the base, or right before it.
    is_one_step: bool,
}

/// What is known of a version outside the bucket. Classes may be missing, and none has its configuration.
pub struct RecordedVersion {
    pub id: VersionId,
    pub classes: BTreeMap<ClassName, Class>,
}

/// The current version, as it was read at one moment.
#[derive(Default)]
struct Base {
    current: Option<Current>,
    revision: Option<Revision>,
    manifest: Manifest,
}

impl Plan {
    /// Returns whether the version is current already.
    pub fn changes_nothing(&self) -> bool {
        self.base.as_ref() == Some(&self.target)
    }

    /// Returns the component that a deploy was given for a class. Any other one is in the bucket already.
    pub fn given_component(&self, class: &ClassName) -> Option<Bytes> {
        self.deploy.as_ref()?.components.get(class).cloned()
    }

    /// Lets the switch follow a sequence that was reached before the bucket was restored to an earlier state. Nodes and
    /// actors that have seen it refuse lower ones. Even a deploy of the current version then switches.
    ///
    /// # Errors
    /// Fails if there is no higher sequence.
    pub fn follow_sequence(&mut self, reached: u64) -> Result<()> {
        if reached > self.base.as_ref().map_or(0, |base| base.sequence) {
            self.target.sequence = after(reached)?;
        }
        Ok(())
    }
}

fn after(sequence: u64) -> Result<u64> {
    sequence.checked_add(1).map_or_else(|| invalid("the app has reached the highest sequence"), Ok)
}

impl App {
    /// Plans a deploy. Fails with [`Error::Invalid`] if it can't be applied to the current version.
    pub async fn plan_deploy(&self, deploy: Deploy) -> Result<Plan> {
        let base = self.base().await?;
        let classes = deploy.apply_to(&base.manifest.classes)?;
        let base_id = base.current.as_ref().map(|current| current.version.clone());
        let (id, manifest) = match base_id {
            Some(id) if classes == base.manifest.classes => (id, base.manifest.clone()),
            previous => {
                let manifest = Manifest { previous, classes };
                (manifest.id(), manifest)
            }
        };
        let mut plan = self.plan(base, id, manifest, &deploy.config).await?;
        plan.warnings.splice(..0, Warning::about_values(&deploy.config));
        Ok(Plan { deploy: Some(deploy), ..plan })
    }

    /// Plans the return to the version that the current one replaced. Fails with [`Error::Reopens`] if a class would
    /// become more open, or come back reachable, without `allow_reopen`.
    pub async fn plan_rollback(&self, allow_reopen: bool) -> Result<Plan> {
        let base = self.base().await?;
        let id = base.manifest.previous.clone().ok_or(Error::NoPreviousVersion)?;
        self.plan_return(base, id, allow_reopen).await
    }

    /// Plans the return to any stored version, as [`App::plan_rollback`] does. If the current manifest can't be read,
    /// `recorded` stands in for it, provided that it is of that version. A class that it lacks counts as closed.
    pub async fn plan_rollback_to(
        &self,
        id: VersionId,
        allow_reopen: bool,
        recorded: RecordedVersion,
    ) -> Result<Plan> {
        let (current, revision) = self.current_with_revision().await?.unzip();
        let mut manifest = Manifest::default();
        let mut is_damaged = false;
        if let Some(current) = &current {
            match self.manifest(&current.version).await {
                Err(Error::Damaged { .. } | Error::NoSuchVersion(_)) => is_damaged = true,
                read => manifest = read?,
            }
            if is_damaged && recorded.id == current.version {
                manifest.classes = recorded.classes;
            }
        }
        let mut plan = self.plan_return(Base { current, revision, manifest }, id, allow_reopen).await?;
        if is_damaged {
            plan.differences.retain(|difference| !difference.is_about_value());
            plan.warnings.insert(0, Warning::DamagedVersionReplaced);
        }
        Ok(Plan { is_one_step: false, ..plan })
    }

    async fn plan_return(&self, base: Base, id: VersionId, allow_reopen: bool) -> Result<Plan> {
        let manifest = self.manifest(&id).await?;
        // No node would take a version with a part missing, so the rollback would only seem to work.
        for (name, class) in &manifest.classes {
            self.component(&id, name, &class.component).await?;
        }
        let values = self.values(&id, &manifest).await?;
        let plan = self.plan(base, id, manifest, &values).await?;
        let reopening = plan.differences.iter().filter(|change| change.reopens_in_rollback());
        let reopened: Vec<_> = reopening.map(ToString::to_string).collect();
        if reopened.is_empty() || allow_reopen { Ok(plan) } else { Err(Error::Reopens(reopened)) }
    }

    async fn base(&self) -> Result<Base> {
        let Some((current, revision)) = self.current_with_revision().await? else {
            return Ok(Base::default());
        };
        let manifest = self.manifest(&current.version).await?;
        Ok(Base { current: Some(current), revision: Some(revision), manifest })
    }

    /// `new_values` has at least the classes whose configuration differs from the base.
    async fn plan(
        &self,
        base: Base,
        id: VersionId,
        manifest: Manifest,
        new_values: &BTreeMap<ClassName, Values>,
    ) -> Result<Plan> {
        let old_values = self.replaced_values(&base, &manifest).await?;
        let mut new_values = new_values.clone();
        new_values.retain(|name, _| config_differs(&base.manifest, &manifest, name));
        let differences = Difference::between(
            Side { manifest: &base.manifest, values: &old_values },
            Side { manifest: &manifest, values: &new_values },
        );
        let mut warnings = Warning::about_classes(&differences);
        let had_marker = base.current.as_ref().is_some_and(|current| current.has_marker);
        let target = match &base.current {
            Some(current) if current.version == id => current.clone(),
            current => Current {
                version: id,
                sequence: after(current.as_ref().map_or(0, |current| current.sequence))?,
                has_marker: had_marker || base.manifest.needs_format_2() || manifest.needs_format_2(),
            },
        };
        if target.has_marker && !had_marker {
            warnings.push(Warning::about_marker(&manifest));
        }
        Ok(Plan {
            base: base.current,
            target,
            manifest,
            differences,
            warnings,
            revision: base.revision,
            deploy: None,
            is_one_step: true,
        })
    }

    async fn replaced_values(&self, base: &Base, target: &Manifest) -> Result<BTreeMap<ClassName, Values>> {
        let mut all = BTreeMap::new();
        for (name, class) in &base.manifest.classes {
            let (Some(current), Some(digest)) = (&base.current, &class.config) else { continue };
            if config_differs(&base.manifest, target, name) {
                match self.values_of_class(&current.version, name, digest).await {
                    // A damaged version must not block the deploy that replaces it. The new values show as added.
                    Err(Error::Damaged { .. }) => {}
                    values => drop(all.insert(name.clone(), values?)),
                }
            }
        }
        Ok(all)
    }

    /// Returns how many bytes the app's versions would have after [`App::upload`], unless there is nothing to upload.
    pub async fn bytes_after_upload(&self, plan: &Plan) -> Result<Option<u64>> {
        let Some(deploy) = plan.deploy.as_ref().filter(|_| !plan.changes_nothing()) else { return Ok(None) };
        let entries = self.bucket().list(&self.key("")).await?;
        let mut sizes: BTreeMap<String, u64> =
            entries.into_iter().map(|entry| (self.key(entry.name), entry.bytes)).collect();
        let id = &plan.target.version;
        let source = plan.base.as_ref().map_or(id, |base| &base.version);
        let mut add = |given: Option<usize>, source: String, key: String| {
            let bytes = given.map(|bytes| bytes as u64).or_else(|| sizes.get(&source).copied());
            sizes.insert(key, bytes.unwrap_or(0));
        };
        for (name, class) in &plan.manifest.classes {
            let given = deploy.components.get(name).map(Bytes::len);
            add(given, self.component_key(source, name), self.component_key(id, name));
            if class.config.is_some() {
                let given = deploy.config.get(name).map(|values| values.to_canonical().len());
                add(given, self.config_key(source, name), self.config_key(id, name));
            }
        }
        sizes.insert(self.manifest_key(id), plan.manifest.to_string().len() as u64);
        sizes.remove(&self.key("current"));
        Ok(Some(sizes.values().sum()))
    }

    /// Writes what is missing in the directory of a planned version, the manifest last, and reads the manifest back.
    pub async fn upload(&self, plan: &Plan) -> Result<()> {
        let id = &plan.target.version;
        if let Some(deploy) = &plan.deploy {
            // What the deploy does not give is kept from the base.
            let source = plan.base.as_ref().map_or(id, |base| &base.version);
            for (name, class) in &plan.manifest.classes {
                let given = deploy.components.get(name).cloned();
                self.put_or_copy(given, &self.component_key(source, name), &self.component_key(id, name))
                    .await?;
                if class.config.is_some() {
                    let given = deploy.config.get(name).map(|values| values.to_canonical().into());
                    self.put_or_copy(given, &self.config_key(source, name), &self.config_key(id, name))
                        .await?;
                }
            }
            self.bucket().put_if_absent(&self.manifest_key(id), plan.manifest.to_string().into()).await?;
        }
        if self.manifest(id).await? != plan.manifest {
            return Err(Error::damaged(&self.manifest_key(id), "it is the manifest of another version"));
        }
        Ok(())
    }

    async fn put_or_copy(&self, given: Option<Bytes>, source: &str, key: &str) -> Result<()> {
        match given {
            Some(bytes) => self.bucket().put_if_absent(key, bytes).await,
            None if source == key => Ok(()),
            // The digest in the manifest decides the content, so writing it twice does no harm.
            None => self.bucket().copy(source, key).await,
        }
    }

    /// Makes an uploaded version current. Fails with [`Error::Conflict`] if another switch came first. After
    /// [`Error::Unavailable`], only a later read of `current` shows whether it happened.
    pub async fn switch(&self, plan: &Plan) -> Result<()> {
        if plan.changes_nothing() {
            return Ok(());
        }
        let key = self.key("current");
        let text = plan.target.to_string();
        match self.bucket().replace(&key, plan.revision.as_ref(), text.into()).await {
            Err(Error::Conflict) if self.was_built_upon(plan).await? => {
                // Two rollbacks of others can also end just after a version that lies further back.
                let unknown = Error::Unavailable("other switches hide whether this one happened".into());
                if plan.is_one_step { Ok(()) } else { Err(unknown) }
            }
            replaced => replaced.map(drop),
        }
    }

    /// Recognises a write whose response was lost, and which the next deploy replaced before it was repeated.
    async fn was_built_upon(&self, Plan { base, target, .. }: &Plan) -> Result<bool> {
        match self.current().await? {
            // Another deploy and its rollback lead here too, and then a planned rollback has not happened.
            Some(now) if base.as_ref().is_some_and(|base| base.version == now.version) => Ok(false),
            Some(now) if Some(now.sequence) == target.sequence.checked_add(1) => {
                let previous = self.manifest(&now.version).await?.previous;
                Ok(previous.as_ref() == Some(&target.version))
            }
            _ => Ok(false),
        }
    }
}

fn config_differs(one: &Manifest, other: &Manifest, class: &ClassName) -> bool {
    let [one, other] =
        [one, other].map(|manifest| manifest.classes.get(class).and_then(|class| class.config.as_ref()));
    one != other
}
