//! The documents of an application, and a naive model of who reads them. There are only allows, two roles and an owner,
//! which is what stores of relationships are made for.

use charter_testkit::Rng;
use std::collections::BTreeSet;

const GROUPS_OF_USER: usize = 3;
/// How many folders each folder holds, on the two levels below the top.
const SUBFOLDERS: [usize; 2] = [4, 5];
const DOCUMENTS_PER_USER: usize = 10;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Subject {
    User(usize),
    Group(usize),
}

pub(super) struct Share {
    /// `viewer` or `editor`. Both may read.
    pub(super) role: &'static str,
    pub(super) subject: Subject,
}

/// A folder or a document.
pub(super) struct Object {
    pub(super) object_type: &'static str,
    pub(super) key: String,
    /// The number of its folder.
    pub(super) parent: Option<usize>,
    pub(super) owner: Option<usize>,
    pub(super) shares: Vec<Share>,
}

pub(super) struct Model {
    pub(super) users: usize,
    /// The members of each group.
    pub(super) groups: Vec<BTreeSet<usize>>,
    /// A folder comes after its parent.
    pub(super) folders: Vec<Object>,
    pub(super) documents: Vec<Object>,
}

pub(super) fn user_key(user: usize) -> String {
    format!("u{user}")
}

pub(super) fn group_key(group: usize) -> String {
    format!("g{group}")
}

pub(super) fn folder_key(folder: usize) -> String {
    format!("f{folder}")
}

pub(super) fn document_key(document: usize) -> String {
    format!("d{document}")
}

impl Model {
    /// Generates a tenth as many groups as users, a quarter as many folders, and ten times as many documents.
    pub(super) fn generate(users: usize, rng: &mut Rng) -> Self {
        let mut model = Self {
            users,
            groups: vec![BTreeSet::new(); users / 10],
            folders: Vec::new(),
            documents: Vec::new(),
        };
        for user in 0..users {
            for _ in 0..GROUPS_OF_USER {
                let group = rng.below(model.groups.len());
                model.groups[group].insert(user);
            }
        }
        let mut level: Vec<usize> = (0..users / 100).map(|_| model.add_folder(None, rng)).collect();
        for count in SUBFOLDERS {
            let parents = level.into_iter().flat_map(|parent| std::iter::repeat_n(parent, count));
            level = parents.map(|parent| model.add_folder(Some(parent), rng)).collect();
        }
        for _ in 0..users * DOCUMENTS_PER_USER {
            let folder = level[rng.below(level.len())];
            model.add_document(folder, rng);
        }
        model
    }

    fn add_folder(&mut self, parent: Option<usize>, rng: &mut Rng) -> usize {
        let number = self.folders.len();
        let shares = vec![
            Share { role: "viewer", subject: Subject::Group(rng.below(self.groups.len())) },
            Share { role: "editor", subject: Subject::User(rng.below(self.users)) },
        ];
        self.folders.push(Object {
            object_type: "folder",
            key: folder_key(number),
            parent,
            owner: None,
            shares,
        });
        number
    }

    /// Half of the documents are shared, and a fifth of those with a group.
    fn add_document(&mut self, folder: usize, rng: &mut Rng) {
        let role = ["viewer", "editor"][rng.below(2)];
        let subject = match rng.below(10) {
            0 => Some(Subject::Group(rng.below(self.groups.len()))),
            1..5 => Some(Subject::User(rng.below(self.users))),
            _ => None,
        };
        self.documents.push(Object {
            object_type: "doc",
            key: document_key(self.documents.len()),
            parent: Some(folder),
            owner: Some(rng.below(self.users)),
            shares: Vec::from_iter(subject.map(|subject| Share { role, subject })),
        });
    }

    pub(super) fn objects(&self) -> impl Iterator<Item = &Object> {
        self.folders.iter().chain(&self.documents)
    }

    /// Returns the owner of a document, and all with whom the document or a folder above it is shared.
    fn subjects(&self, document: usize) -> impl Iterator<Item = Subject> {
        let document = &self.documents[document];
        let chain = std::iter::successors(Some(document), |object| Some(&self.folders[object.parent?]));
        let shares = chain.flat_map(|object| &object.shares);
        shares.map(|share| share.subject).chain(document.owner.map(Subject::User))
    }

    pub(super) fn reads(&self, user: usize, document: usize) -> bool {
        self.subjects(document).any(|subject| match subject {
            Subject::User(other) => other == user,
            Subject::Group(group) => self.groups[group].contains(&user),
        })
    }

    pub(super) fn readers(&self, document: usize) -> BTreeSet<usize> {
        let mut readers = BTreeSet::new();
        for subject in self.subjects(document) {
            match subject {
                Subject::User(user) => readers.extend([user]),
                Subject::Group(group) => readers.extend(&self.groups[group]),
            }
        }
        readers
    }

    pub(super) fn readable(&self, user: usize) -> Vec<usize> {
        let groups = (0..self.groups.len()).filter(|group| self.groups[*group].contains(&user));
        let own: Vec<Subject> = groups.map(Subject::Group).chain([Subject::User(user)]).collect();
        let is_readable = |document: &usize| self.subjects(*document).any(|subject| own.contains(&subject));
        (0..self.documents.len()).filter(is_readable).collect()
    }

    /// Returns the same facts as the peers store them.
    pub(super) fn relationships(&self) -> Vec<Relationship> {
        let user = |user: usize| format!("user:{}", user_key(user));
        let mut all = Vec::new();
        for (group, members) in self.groups.iter().enumerate() {
            let object = format!("group:{}", group_key(group));
            all.extend(members.iter().map(|member| Relationship::new(&object, "member", user(*member))));
        }
        for object in self.objects() {
            let name = format!("{}:{}", object.object_type, object.key);
            let parent = object.parent.map(|folder| format!("folder:{}", folder_key(folder)));
            all.extend(parent.map(|parent| Relationship::new(&name, "parent", parent)));
            all.extend(object.owner.map(|owner| Relationship::new(&name, "owner", user(owner))));
            for share in &object.shares {
                let subject = match share.subject {
                    Subject::User(number) => user(number),
                    Subject::Group(group) => format!("group:{}#member", group_key(group)),
                };
                all.push(Relationship::new(&name, share.role, subject));
            }
        }
        all
    }
}

/// A fact such as: `doc:d1` has the `viewer` `group:g2#member`.
pub(super) struct Relationship {
    pub(super) object: String,
    pub(super) relation: &'static str,
    pub(super) subject: String,
}

impl Relationship {
    fn new(object: &str, relation: &'static str, subject: String) -> Self {
        Self { object: object.to_owned(), relation, subject }
    }

    pub(super) fn between(user: usize, relation: &'static str, document: usize) -> Self {
        Self::new(&format!("doc:{}", document_key(document)), relation, format!("user:{}", user_key(user)))
    }
}
