//! Expands the description to the whole company.

use crate::{
    Application,
    description::{Description, Folder, Grant, Person},
};
use charter_api_types::{
    CatalogDocument, CeilingTerms, DemoApplication, DemoEscalation, EligibilityCreate, RoleCreate,
};

const DESCRIPTION: &str = include_str!("company.yaml");
const CATALOG: &str = include_str!("../../../cli/examples/minecraft.yaml");

/// Every object with a number that this divides is a world. The others are servers.
const WORLD_EVERY: usize = 7;
/// In each folder for staging, the servers with these numbers belong to a person.
const OWNED_NUMBERS: [usize; 3] = [3, 4, 5];
/// In each folder for staging, the server with this number is shared with a person.
const SHARED_NUMBER: usize = 6;

/// Everything in the company. Each list is in an order in which it can be created.
#[derive(Debug)]
pub struct Company {
    /// The application `docs`, with its customers.
    pub application: DemoApplication,
    /// The permissions and object types, in the namespace `minecraft`.
    pub catalog: CatalogDocument,
    /// The people, without the administrator who creates them.
    pub people: Vec<Person>,
    /// The groups, Everyone first.
    pub groups: Vec<Group>,
    /// The roles that are not built in.
    pub roles: Vec<RoleCreate>,
    /// The folders, servers and worlds.
    pub objects: Vec<Object>,
    /// The grants, without those of owners.
    pub grants: Vec<Grant>,
    /// Who may ask for which role.
    pub eligibilities: Vec<EligibilityCreate>,
    /// The limits that no grant overrides.
    pub ceilings: Vec<CeilingTerms>,
    /// The requests that wait for an approver.
    pub escalations: Vec<DemoEscalation>,
}

/// A group with its members.
#[derive(Debug)]
pub struct Group {
    /// The unique name.
    pub slug: String,
    /// The display name.
    pub name: String,
    /// The usernames of its members.
    pub members: Vec<String>,
}

/// A folder, a server or a world.
#[derive(Debug)]
pub struct Object {
    /// `folder`, `server` or `world`.
    pub object_type: &'static str,
    /// Unique among all objects of the company.
    pub external_id: String,
    /// The display name, which others have too.
    pub name: String,
    /// The external id of its folder.
    pub parent: Option<String>,
    /// Whether it takes the grants of the folders above it.
    pub inherits: bool,
    /// The username of its owner, unless it stays with the administrator.
    pub owner: Option<String>,
}

impl Company {
    /// Returns the company.
    ///
    /// # Errors
    /// If one of the files that are built in is malformed.
    pub fn new() -> Result<Self, charter_yaml::Error> {
        let description: Description = charter_yaml::read(DESCRIPTION, charter_yaml::no_member)?;
        let generated = generated_people(&description);
        let groups = groups(&description, &generated);
        let mut objects = objects(&description);
        let shares = give_out_staging_servers(&mut objects, &generated);
        Ok(Self {
            application: Application::plan()?,
            catalog: charter_yaml::read(CATALOG, charter_yaml::no_member)?,
            people: [description.people, generated].concat(),
            groups,
            roles: description.roles,
            objects,
            grants: [description.grants, shares].concat(),
            eligibilities: description.eligibilities,
            ceilings: description.ceilings,
            escalations: description.escalations,
        })
    }
}

impl Object {
    /// Returns `<type>:<external id>`.
    pub fn reference(&self) -> String {
        format!("{}:{}", self.object_type, self.external_id)
    }
}

fn generated_people(description: &Description) -> Vec<Person> {
    let names = description.given_names.iter().cycle().zip(description.family_names.iter().cycle());
    names
        .take(description.people_count.saturating_sub(description.people.len()))
        .map(|(given, family)| Person {
            username: format!("{given}.{family}").to_lowercase(),
            name: format!("{given} {family}"),
            ..Person::default()
        })
        .collect()
}

/// Fills the groups with the generated people in turn. So the first groups share no member, and the last ones do.
fn groups(description: &Description, generated: &[Person]) -> Vec<Group> {
    let username = |person: &Person| person.username.clone();
    let inside = description.people.iter().chain(generated).filter(|person| !person.outside);
    let everyone = Group {
        slug: "everyone".to_owned(),
        name: "Everyone".to_owned(),
        members: inside.map(username).collect(),
    };
    let mut in_turn = generated.iter().cycle();
    let mut groups = vec![everyone];
    for group in &description.groups {
        let named = description.people.iter().filter(|person| person.groups.contains(&group.slug));
        let members = named.chain(&mut in_turn).take(group.size).map(username).collect();
        groups.push(Group { slug: group.slug.clone(), name: group.name.clone(), members });
    }
    groups
}

fn objects(description: &Description) -> Vec<Object> {
    let object = |object_type, parent: Option<&str>, id: &str, name: String| {
        let external_id = parent.map_or_else(|| id.to_owned(), |parent| format!("{parent}-{id}"));
        Object {
            object_type,
            name: description.object_names.get(&external_id).cloned().unwrap_or(name),
            parent: parent.map(str::to_owned),
            inherits: !description.sealed.contains(&external_id),
            owner: description.owners.get(&external_id).cloned(),
            external_id,
        }
    };
    let mut objects = Vec::new();
    let mut add_folder = |parent: Option<&str>, folder: &Folder| {
        let added = object("folder", parent, &folder.id, folder.name.clone());
        let external_id = added.external_id.clone();
        objects.push(added);
        external_id
    };
    let mut lowest = Vec::new();
    for region in &description.regions {
        let region = add_folder(None, region);
        for environment in &description.environments {
            let environment = add_folder(Some(&region), environment);
            for folder in &description.folders {
                lowest.push((add_folder(Some(&environment), folder), folder.servers.as_str()));
            }
        }
    }
    let missing = description.object_count.saturating_sub(objects.len());
    let places = (1..=missing).flat_map(|number| lowest.iter().map(move |folder| (number, folder)));
    for (number, (folder, servers)) in places.take(missing) {
        let is_world = number.is_multiple_of(WORLD_EVERY);
        let object_type = if is_world { "world" } else { "server" };
        let name = format!("{} {number:02}", if is_world { "World" } else { *servers });
        objects.push(object(object_type, Some(folder), &number.to_string(), name));
    }
    objects
}

/// Gives some servers for staging to people, and returns the grants that share others.
fn give_out_staging_servers(objects: &mut [Object], generated: &[Person]) -> Vec<Grant> {
    let mut people = generated.iter().rev().step_by(3).map(|person| person.username.clone()).cycle();
    let mut shares = Vec::new();
    for object in objects.iter_mut().filter(|object| object.external_id.contains("-staging-")) {
        let number = object.external_id.rsplit('-').next().and_then(|last| last.parse::<usize>().ok());
        if number.is_some_and(|number| OWNED_NUMBERS.contains(&number)) {
            object.owner = people.next();
        } else if number == Some(SHARED_NUMBER) {
            shares.extend(people.next().map(|username| Grant {
                to: format!("user:{username}"),
                role: Some("moderator".to_owned()),
                on: vec![object.reference()],
                ..Grant::default()
            }));
        }
    }
    shares
}
