//! A file of descriptors: pairs of lines with a path and its descriptor, as `icacls /save` writes them, or a single
//! descriptor as text or in the binary form. Lines that don't change keep their bytes.

use super::{Child, Found};
use crate::{
    path::{ObjectPath, fold},
    steps::Step,
    text::{
        Encoding, file_error, format_binary, format_descriptor, format_hex, parse_descriptor, read_file,
        write_file,
    },
};
use charter_acl::Error;
use charter_security_descriptor::{Descriptor, ObjectKind, Sid};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

#[derive(Default)]
pub(crate) struct DescriptorFile {
    path: PathBuf,
    bytes: Vec<u8>,
    /// `None` is the binary form.
    encoding: Option<Encoding>,
    /// The lines, each with its ending.
    lines: Vec<String>,
    objects: BTreeMap<ObjectPath, Object>,
    /// The paths in each folder, with the folders that the file only implies.
    children: BTreeMap<ObjectPath, BTreeSet<ObjectPath>>,
}

struct Object {
    descriptor: Descriptor,
    line: usize,
    has_trailing_slash: bool,
}

fn content(line: &str) -> &str {
    line.trim_start_matches('\u{feff}').trim_end_matches(['\r', '\n'])
}

/// Whether the lines are what `icacls PATH` or `Get-Acl PATH` prints.
fn is_listing_for_people(lines: &[&str]) -> bool {
    let first = lines.iter().map(|line| line.trim()).find(|line| !line.is_empty()).unwrap_or_default();
    let has_path_and_account = first.split_once(":(").is_some_and(|(before, _)| before.contains(' '));
    (has_path_and_account || first.starts_with("Directory: ") || first.starts_with("Path   : "))
        && lines.iter().take(2).all(|line| line.trim().is_empty() || parse_descriptor(line.trim()).is_err())
}

impl DescriptorFile {
    pub(crate) fn open(path: PathBuf) -> Result<Self, Error> {
        let bytes = read_file(&path).map_err(|error| file_error(&path, error))?;
        let mut file = Self { path, bytes, ..Self::default() };
        file.parse().map_err(|cause| file_error(&file.path, cause))?;
        Ok(file)
    }

    pub(super) fn reload(&mut self) -> Result<(), Error> {
        Self::open(self.path.clone()).map(|file| *self = file)
    }

    fn parse(&mut self) -> Result<(), String> {
        if self.bytes.first() == Some(&1) {
            let descriptor = Descriptor::from_bytes(&self.bytes).map_err(|error| error.to_string())?;
            return self.insert("", descriptor, 0);
        }
        let (encoding, text) = Encoding::decode(&self.bytes)?;
        self.encoding = Some(encoding);
        self.lines = text.split_inclusive('\n').map(str::to_owned).collect();
        let mut lines: Vec<&str> = text.split_inclusive('\n').map(content).collect();
        while lines.pop_if(|line| line.trim().is_empty()).is_some() {}
        if is_listing_for_people(&lines) {
            return Err(
                "this is a listing for people: save the descriptors with `icacls PATH /save FILE /t`"
                    .to_owned(),
            );
        }
        let mut add = |path: &str, text: &str, line: usize| {
            // A name can end with a space. If the descriptor does too, the lines were padded, as a console does.
            let path = if text.ends_with([' ', '\t']) { path.trim_end() } else { path };
            let added =
                parse_descriptor(text.trim()).and_then(|descriptor| self.insert(path, descriptor, line));
            added.map_err(|cause| format!("line {}: {cause}", line + 1))
        };
        match lines.as_chunks() {
            ([], []) => Err("the file is empty".to_owned()),
            ([], [text]) if text.contains('\r') => {
                Err("its lines end with CR alone: save it with CRLF or LF".to_owned())
            }
            ([], [text]) => add("", text, 0),
            (pairs, rest) => {
                pairs.iter().enumerate().try_for_each(|(n, [path, text])| add(path, text, 2 * n + 1))?;
                if !rest.is_empty() {
                    return Err(format!("line {}: no descriptor follows this path", lines.len()));
                }
                self.check_paths()
            }
        }
    }

    fn insert(&mut self, text: &str, descriptor: Descriptor, line: usize) -> Result<(), String> {
        // A tool that is given `.` begins its paths with it.
        let below_dot =
            text.strip_prefix('.').filter(|rest| rest.is_empty() || rest.starts_with(['/', '\\']));
        let mut path = ObjectPath::parse(below_dot.unwrap_or(text))?;
        if descriptor == Descriptor::default() {
            return Err("the descriptor is empty".to_owned());
        }
        let object = Object { descriptor, line, has_trailing_slash: text.ends_with(['/', '\\']) };
        if self.objects.insert(path.clone(), object).is_some() {
            return Err(format!("{path} is listed twice"));
        }
        while let Some(parent) = path.parent() {
            if !self.children.entry(parent.clone()).or_default().insert(path) {
                break;
            }
            path = parent;
        }
        Ok(())
    }

    /// Inherited entries could not be passed on through a folder that is missing or has two spellings.
    fn check_paths(&self) -> Result<(), String> {
        for (folder, children) in &self.children {
            let mut names = BTreeSet::new();
            for child in children {
                if !names.insert(fold(child.name())) {
                    return Err(format!("{child} is also listed in another spelling"));
                }
                if self.objects.contains_key(folder) && !self.objects.contains_key(child) {
                    return Err(format!("{child} is missing, although paths above and below it are listed"));
                }
            }
        }
        Ok(())
    }

    pub(crate) fn sids(&self) -> BTreeSet<Sid> {
        self.objects.values().flat_map(|object| object.descriptor.sids()).collect()
    }

    pub(super) fn list(&self, folder: &ObjectPath) -> Vec<Child> {
        let is_folder = |object: &Object| {
            let entries = object.descriptor.entries().unwrap_or_default();
            object.has_trailing_slash || entries.iter().any(|ace| ace.flags.is_inheritable())
        };
        let child = |path: &ObjectPath| {
            let is_folder = self.children.contains_key(path) || self.objects.get(path).is_some_and(is_folder);
            let kind = Some(if is_folder { ObjectKind::Folder } else { ObjectKind::File });
            Child { name: path.name().to_owned(), kind, id: None }
        };
        self.children.get(folder).into_iter().flatten().map(child).collect()
    }

    pub(super) fn read(&self, path: &ObjectPath) -> Found {
        self.objects
            .get(path)
            .map_or(Found::Nothing, |object| Found::Object(object.descriptor.clone().into()))
    }

    pub(super) fn write(&mut self, steps: &[&Step]) -> Result<(), Error> {
        if steps.is_empty() {
            return Ok(());
        }
        let bytes = self.with(steps).map_err(|cause| file_error(&self.path, cause))?;
        if read_file(&self.path).map_err(|error| file_error(&self.path, error))? != self.bytes {
            return Err(Error::Moved(format!("{} was changed", self.path.display())));
        }
        write_file(&self.path, &bytes).map_err(|error| file_error(&self.path, error))?;
        self.reload()
    }

    fn with(&self, steps: &[&Step]) -> Result<Vec<u8>, String> {
        let mut lines = self.lines.clone();
        for step in steps {
            let object =
                self.objects.get(&step.path).ok_or_else(|| format!("{} is not listed", step.path))?;
            let Some(line) = lines.get_mut(object.line) else {
                return format_binary(&step.after);
            };
            let old = content(line).trim();
            let new =
                if old.starts_with("0x") { format_hex(&step.after) } else { format_descriptor(&step.after) };
            *line = line.replacen(old, &new?, 1);
        }
        Ok(self.encoding.unwrap_or(Encoding::Utf8).encode(&lines.concat()))
    }
}
