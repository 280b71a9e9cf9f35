//! The tracker's tables as plain values, and who may read what according to them. Ids are few, so they are often used
//! again.

use charter_testkit::Rng;
use std::collections::{BTreeMap, BTreeSet};

pub(super) const USERS: u8 = 6;
pub(super) const TASKS: u8 = 10;
const TEAMS: u8 = 3;
const PROJECTS: u8 = 5;
/// This user and this team are never deleted, so the database never counts as empty.
const LASTING: u8 = 0;

#[derive(Debug, Clone, Copy, PartialEq)]
struct Membership {
    is_reader: bool,
    is_lead: bool,
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct Project {
    team: u8,
    for_leads: bool,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Task {
    pub(super) project: u8,
    pub(super) is_private: bool,
    owner: Option<u8>,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Tables {
    /// Whether each user is active.
    users: BTreeMap<u8, bool>,
    teams: BTreeSet<u8>,
    /// By team and user.
    memberships: BTreeMap<(u8, u8), Membership>,
    projects: BTreeMap<u8, Project>,
    pub(super) tasks: BTreeMap<u8, Task>,
    /// Tasks and users.
    shares: BTreeSet<(u8, u8)>,
    /// Projects and users.
    blocks: BTreeSet<(u8, u8)>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Row {
    table: &'static str,
    key: String,
    values: String,
}

impl Tables {
    pub(super) fn first() -> Self {
        Self { users: [(LASTING, true)].into(), teams: [LASTING].into(), ..Self::default() }
    }

    /// Whether a user may read a task of a project that is neither private nor shared.
    pub(super) fn allows_in_project(&self, user: u8, project: u8) -> bool {
        self.active_membership(user, project).is_some_and(|membership| {
            let by_role = membership.is_reader || (membership.is_lead && self.projects[&project].for_leads);
            by_role && !self.blocks.contains(&(project, user))
        })
    }

    pub(super) fn allows(&self, user: u8, id: u8) -> bool {
        self.tasks.get(&id).is_some_and(|task| {
            let has_own_grant = task.owner == Some(user) || self.shares.contains(&(id, user));
            (has_own_grant && self.active_membership(user, task.project).is_some())
                || (!task.is_private && self.allows_in_project(user, task.project))
        })
    }

    fn active_membership(&self, user: u8, project: u8) -> Option<Membership> {
        let team = self.projects.get(&project)?.team;
        self.memberships.get(&(team, user)).copied().filter(|_| self.users[&user])
    }

    pub(super) fn change_at_random(&mut self, rng: &mut Rng) {
        let mut id = |count: u8| rng.below(count.into()) as u8;
        let user = id(USERS);
        let team = id(TEAMS);
        let project = id(PROJECTS);
        let task = id(TASKS);
        let first = rng.percent(50);
        let second = rng.percent(50);
        match rng.below(100) {
            0..=9 => _ = self.users.insert(user, first || second),
            10..=12 if user != LASTING => _ = self.users.remove(&user),
            13..=18 => _ = self.teams.insert(team),
            19..=20 if team != LASTING => _ = self.teams.remove(&team),
            21..=40 => {
                _ = self.memberships.insert((team, user), Membership { is_reader: first, is_lead: second });
            }
            41..=44 => _ = self.memberships.remove(&(team, user)),
            45..=56 if self.teams.contains(&team) => {
                _ = self.projects.insert(project, Project { team, for_leads: first });
            }
            57..=58 => _ = self.projects.remove(&project),
            59..=76 if self.projects.contains_key(&project) => {
                self.tasks.insert(task, Task { project, is_private: first, owner: second.then_some(user) });
            }
            77..=79 => _ = self.tasks.remove(&task),
            80..=89 => _ = self.shares.insert((task, user)),
            90..=92 => self.shares.retain(|(shared, _)| *shared != task),
            93..=97 => _ = self.blocks.insert((project, user)),
            _ => self.blocks.retain(|(blocked, _)| *blocked != project),
        }
        self.delete_dependent_rows();
    }

    pub(super) fn without_shares(&self) -> Self {
        Self { shares: BTreeSet::new(), ..self.clone() }
    }

    /// Does what foreign keys would do. Only members have shares and tasks.
    fn delete_dependent_rows(&mut self) {
        let Self { users, teams, memberships, projects, tasks, shares, blocks } = self;
        memberships.retain(|(team, user), _| teams.contains(team) && users.contains_key(user));
        projects.retain(|_, project| teams.contains(&project.team));
        tasks.retain(|_, task| projects.contains_key(&task.project));
        let is_member = |project: u8, user: u8| memberships.contains_key(&(projects[&project].team, user));
        for task in tasks.values_mut() {
            task.owner = task.owner.filter(|owner| is_member(task.project, *owner));
        }
        shares.retain(|(task, user)| tasks.get(task).is_some_and(|task| is_member(task.project, *user)));
        blocks.retain(|(project, user)| projects.contains_key(project) && users.contains_key(user));
    }

    fn rows(&self) -> BTreeSet<Row> {
        let mut rows = BTreeSet::new();
        let mut add = |table, key, values| rows.insert(Row { table, key, values });
        for (id, active) in &self.users {
            add("people", format!("id = {id}"), format!("{id}, {active}, NULL"));
        }
        for id in &self.teams {
            add("teams", format!("id = {id}"), id.to_string());
        }
        for ((team, user), Membership { is_reader, is_lead }) in &self.memberships {
            let key = format!("team_id = {team} AND user_id = {user}");
            add("memberships", key, format!("{team}, {user}, {is_reader}, {is_lead}"));
        }
        for (id, Project { team, for_leads }) in &self.projects {
            add("projects", format!("id = {id}"), format!("{id}, {team}, {for_leads}"));
        }
        for (id, Task { project, is_private, owner }) in &self.tasks {
            let owner = owner.map_or("NULL".to_owned(), |owner| owner.to_string());
            add("tasks", format!("id = {id}"), format!("{id}, {project}, {is_private}, {owner}"));
        }
        for (task, user) in &self.shares {
            add("shares", format!("task_id = {task} AND user_id = {user}"), format!("{task}, {user}"));
        }
        for (project, user) in &self.blocks {
            add(
                "blocks",
                format!("project_id = {project} AND user_id = {user}"),
                format!("{project}, {user}"),
            );
        }
        rows
    }

    /// Returns the statements that lead to other tables.
    pub(super) fn statements_to(&self, next: &Self) -> String {
        let before = self.rows();
        let after = next.rows();
        let deletions =
            before.difference(&after).map(|row| format!("DELETE FROM {} WHERE {};", row.table, row.key));
        let insertions = after
            .difference(&before)
            .map(|row| format!("INSERT INTO {} VALUES ({});", row.table, row.values));
        deletions.chain(insertions).collect()
    }

    /// Returns how many projects and tasks are in another team in the next tables.
    pub(super) fn moves_to(&self, next: &Self) -> usize {
        let team = |tables: &Self, task: &u8| Some(tables.projects[&tables.tasks.get(task)?.project].team);
        self.tasks
            .keys()
            .filter(|task| team(next, task).is_some_and(|it| Some(it) != team(self, task)))
            .count()
    }
}
