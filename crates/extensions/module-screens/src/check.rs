//! Checks a description against its limits, and against the catalog of its module.

use crate::{
    actions::{Action, Field, FieldKind},
    fault::{Place, Result, quoted},
    objects::{Creation, ObjectScreen, Overview, Screens, State, Status, Tab},
    panels::{Command, Files, Form, Jobs, List, Log, Panel, Transfer},
    read::require_known_version,
    syntax::{self, OBJECT, ROW},
    values::{Choice, NamedValue},
};
use charter_module_protocol::Description;

const OBJECT_TYPES_MAX: usize = 16;
const TABS_MAX: usize = 6;
const PANELS_MAX: usize = 8;
const STATES_MAX: usize = 16;
const ACTIONS_MAX: usize = 8;
const VALUES_MAX: usize = 8;
const FIELDS_MAX: usize = 24;
const CHOICES_MAX: usize = 50;
const CHOICE_CHARS_MAX: usize = 64;
const NEEDS_MAX: usize = 8;

/// Every permission of objects applies to a folder, which passes it on.
const FOLDER: &str = "folder";
const ANY_TYPE: &str = "any";

/// What the dashboard itself sends when it creates an object.
const MEMBERS_OF_CREATION: [&str; 2] = ["name", "folder"];

impl Screens {
    /// Returns the first fault for which a server would refuse to install the module. Call it in a test.
    pub fn check(&self, module: &Description) -> Result {
        require_known_version(self.version)?;
        let place = Place::default().at("objects");
        place.each(&self.objects, OBJECT_TYPES_MAX, |screen, place| {
            let states = screen.status.as_ref().map_or(&[][..], |status| &status.states);
            let object_type = &screen.object_type;
            Context { module, object_type, states, placeholders: &[OBJECT] }.screen(screen, place)
        })?;
        place.require_distinct(self.objects.iter().map(|screen| &screen.object_type))
    }
}

/// What a part of a description may refer to.
#[derive(Clone, Copy)]
struct Context<'a> {
    module: &'a Description,
    object_type: &'a str,
    states: &'a [State],
    placeholders: &'a [&'a str],
}

impl Context<'_> {
    fn screen(self, screen: &ObjectScreen, place: &Place) -> Result {
        let is_own = self.module.object_types.iter().any(|own| own.name == self.object_type);
        let reason = format!("{} is not a type of this module", quoted(self.object_type));
        place.at("object_type").require(is_own, reason)?;
        screen.status.iter().try_for_each(|status| self.status(status, &place.at("status")))?;

        let tabs = place.at("tabs");
        tabs.require_some(&screen.tabs)?;
        tabs.each(&screen.tabs, TABS_MAX, |tab, place| self.tab(tab, place))?;
        tabs.require_distinct(screen.tabs.iter().map(|tab| &tab.name))?;

        let without_object = Self { placeholders: &[], ..self };
        screen.overview.iter().try_for_each(|it| without_object.overview(it, &place.at("overview")))?;
        screen.create.iter().try_for_each(|it| without_object.creation(it, &place.at("create")))?;
        screen.delete.iter().try_for_each(|deletion| {
            self.path_with(OBJECT, &deletion.path, &place.at("delete"))?;
            syntax::sentence(&deletion.about, &place.at("delete.about"))
        })
    }

    fn status(self, status: &Status, place: &Place) -> Result {
        self.path(&status.path, place)?;
        let states = place.at("states");
        states.require_some(&status.states)?;
        states.each(&status.states, STATES_MAX, |state, place| {
            syntax::name(&state.name, &place.at("name"))?;
            syntax::label(&state.label, &place.at("label"))
        })?;
        states.require_distinct(status.states.iter().map(|state| &state.name))?;
        values(&status.facts, &place.at("facts"))?;
        self.actions(&status.actions, &place.at("actions"))
    }

    fn overview(self, overview: &Overview, place: &Place) -> Result {
        syntax::label(&overview.title, &place.at("title"))?;
        self.path(&overview.path, place)?;
        values(&overview.columns, &place.at("columns"))
    }

    fn creation(self, creation: &Creation, place: &Place) -> Result {
        syntax::label(&creation.label, &place.at("label"))?;
        self.path(&creation.path, place)?;
        let is_taken = |field: &Field| MEMBERS_OF_CREATION.contains(&field.name.as_str());
        let reason = "must leave `name` and `folder` to the dashboard";
        place.at("fields").require(!creation.fields.iter().any(is_taken), reason)?;
        Self { object_type: FOLDER, ..self }.fields(&creation.fields, place)
    }

    fn tab(self, tab: &Tab, place: &Place) -> Result {
        syntax::name(&tab.name, &place.at("name"))?;
        syntax::label(&tab.title, &place.at("title"))?;
        let panels = place.at("panels");
        panels.require_some(&tab.panels)?;
        panels.each(&tab.panels, PANELS_MAX, |panel, place| match panel {
            Panel::Log(log) => self.log(log, &place.at("log")),
            Panel::Form(form) => self.form(form, &place.at("form")),
            Panel::List(list) => self.list(list, &place.at("list")),
            Panel::Files(files) => self.files(files, &place.at("files")),
            Panel::Jobs(jobs) => self.jobs(jobs, &place.at("jobs")),
        })?;
        // The address has one open folder.
        let browsers = tab.panels.iter().filter(|panel| matches!(panel, Panel::Files(_))).count();
        panels.require(browsers <= 1, "may have `files` once")
    }

    fn log(self, log: &Log, place: &Place) -> Result {
        syntax::label(&log.title, &place.at("title"))?;
        syntax::sentence(&log.about, &place.at("about"))?;
        self.path(&log.path, place)?;
        self.needs(&log.needs, &place.at("needs"))?;
        log.command.iter().try_for_each(|command| self.command(command, &place.at("command")))
    }

    fn command(self, command: &Command, place: &Place) -> Result {
        self.path(&command.path, place)?;
        syntax::sentence(&command.example, &place.at("example"))?;
        self.needs(&command.needs, &place.at("needs"))?;
        self.known_states(&command.states, place)?;
        syntax::sentence(&command.otherwise, &place.at("otherwise"))
    }

    fn form(self, form: &Form, place: &Place) -> Result {
        syntax::label(&form.title, &place.at("title"))?;
        syntax::sentence(&form.about, &place.at("about"))?;
        self.path(&form.path, place)?;
        form.member.iter().try_for_each(|member| syntax::member(member, &place.at("member")))?;
        self.needs(&form.needs, &place.at("needs"))?;
        place.at("edit.fields").require_some(&form.edit.fields)?;
        self.action(&form.edit, &place.at("edit"))
    }

    fn list(self, list: &List, place: &Place) -> Result {
        syntax::label(&list.title, &place.at("title"))?;
        syntax::sentence(&list.about, &place.at("about"))?;
        self.path(&list.path, place)?;
        list.member.iter().try_for_each(|member| syntax::member(member, &place.at("member")))?;
        self.needs(&list.needs, &place.at("needs"))?;
        syntax::member(&list.key, &place.at("key"))?;
        place.at("columns").require_some(&list.columns)?;
        values(&list.columns, &place.at("columns"))?;
        syntax::sentence(&list.empty, &place.at("empty"))?;
        self.actions(&list.actions, &place.at("actions"))?;

        let in_row = Self { placeholders: &[OBJECT, ROW], ..self };
        place.at("row_actions").each(&list.row_actions, ACTIONS_MAX, |action, place| {
            in_row.path_with(ROW, &action.path, place)?;
            in_row.action(action, place)
        })?;
        list.download.iter().try_for_each(|it| in_row.transfer(it, &place.at("download")))?;
        list.upload.iter().try_for_each(|it| in_row.transfer(it, &place.at("upload")))
    }

    fn transfer(self, transfer: &Transfer, place: &Place) -> Result {
        self.path_with(ROW, &transfer.path, place)?;
        self.needs(&transfer.needs, &place.at("needs"))
    }

    fn files(self, files: &Files, place: &Place) -> Result {
        syntax::label(&files.title, &place.at("title"))?;
        syntax::sentence(&files.about, &place.at("about"))?;
        self.path(&files.path, place)?;
        self.needs(&files.needs, &place.at("needs"))?;
        files.needs_to_write.iter().try_for_each(|needs| self.needs(needs, &place.at("needs_to_write")))
    }

    fn jobs(self, jobs: &Jobs, place: &Place) -> Result {
        syntax::label(&jobs.title, &place.at("title"))?;
        self.path(&jobs.path, place)?;
        self.needs(&jobs.needs, &place.at("needs"))?;
        choices(&jobs.actions, &place.at("actions"))
    }

    fn actions(self, actions: &[Action], place: &Place) -> Result {
        place.each(actions, ACTIONS_MAX, |action, place| self.action(action, place))
    }

    fn action(self, action: &Action, place: &Place) -> Result {
        syntax::label(&action.label, &place.at("label"))?;
        self.path(&action.path, place)?;
        syntax::sentence(&action.done, &place.at("done"))?;
        self.needs(&action.needs, &place.at("needs"))?;
        self.known_states(&action.states, place)?;
        syntax::sentence(&action.otherwise, &place.at("otherwise"))?;
        syntax::sentence(&action.confirm, &place.at("confirm"))?;
        let is_explained = !action.irreversible || action.confirm.is_some();
        place.at("irreversible").require(is_explained, "needs `confirm`, which says what is lost")?;
        self.fields(&action.fields, place)
    }

    fn fields(self, fields: &[Field], owner: &Place) -> Result {
        let place = owner.at("fields");
        place.each(fields, FIELDS_MAX, |field, place| self.field(field, place))?;
        place.require_distinct(fields.iter().map(|field| &field.name))
    }

    fn field(self, field: &Field, place: &Place) -> Result {
        syntax::name(&field.name, &place.at("name"))?;
        syntax::label(&field.label, &place.at("label"))?;
        syntax::sentence(&field.hint, &place.at("hint"))?;
        field.unset.iter().try_for_each(|unset| syntax::label(unset, &place.at("unset")))?;
        self.needs(&field.needs, &place.at("needs"))?;
        choices(&field.choices, &place.at("choices"))?;
        let choices_path = place.at("choices_path");
        field
            .choices_path
            .iter()
            .try_for_each(|path| syntax::path(path, self.placeholders, &choices_path))?;
        members_fit_kind(field, place)
    }

    fn path(self, path: &str, owner: &Place) -> Result {
        syntax::path(path, self.placeholders, &owner.at("path"))
    }

    /// Without its placeholder, a request would be about something else than the user has chosen.
    fn path_with(self, placeholder: &str, path: &str, owner: &Place) -> Result {
        self.path(path, owner)?;
        let has_it = path.split('/').any(|segment| segment == placeholder);
        owner.at("path").require(has_it, format_args!("must have the segment `{placeholder}`"))
    }

    fn needs(self, keys: &[String], place: &Place) -> Result {
        place.each(keys, NEEDS_MAX, |key, place| {
            let own = self.module.permissions.iter().find(|own| own.key == *key);
            let own = own.ok_or_else(|| {
                place.fault(format_args!("{} is not a permission of this module", quoted(key)))
            })?;
            let lists = |name: &str| own.object_types.iter().any(|listed| listed == name);
            let applies = own.object_types.is_empty()
                || self.object_type == FOLDER
                || lists(self.object_type)
                || lists(ANY_TYPE);
            place.require(applies, format_args!("{} does not apply to this type", quoted(key)))
        })
    }

    fn known_states(self, names: &[String], owner: &Place) -> Result {
        owner.at("states").each(names, STATES_MAX, |name, place| {
            let is_known = self.states.iter().any(|state| state.name == *name);
            place.require(is_known, format_args!("{} is not in `status.states`", quoted(name)))
        })
    }
}

fn members_fit_kind(field: &Field, place: &Place) -> Result {
    let is_number = field.kind == FieldKind::Number;
    place.at("min").require(field.min.is_none() || is_number, "is only for a number")?;
    let max = place.at("max");
    max.require(
        field.max.is_none() || is_number || field.kind == FieldKind::Text,
        "is only for a number or a text",
    )?;
    let least = if is_number { field.min.unwrap_or(i32::MIN) } else { 1 };
    max.require(field.max.is_none_or(|most| most >= least), "leaves no value")?;

    let sources = usize::from(!field.choices.is_empty()) + usize::from(field.choices_path.is_some());
    let reason = "a choice has either `choices` or `choices_path`, and other kinds have neither";
    place.require(sources == usize::from(field.kind == FieldKind::Choice), reason)?;
    let required = place.at("required");
    required.require(!field.required || field.unset.is_none(), "contradicts `unset`")?;
    required.require(!field.required || field.kind != FieldKind::Switch, "is not for a switch")
}

fn values(values: &[NamedValue], place: &Place) -> Result {
    place.each(values, VALUES_MAX, |value, place| {
        syntax::member(&value.member, &place.at("member"))?;
        syntax::label(&value.label, &place.at("label"))
    })?;
    place.require_distinct(values.iter().map(|value| &value.label.en))
}

fn choices(choices: &[Choice], place: &Place) -> Result {
    place.each(choices, CHOICES_MAX, |choice, place| {
        syntax::line(&choice.value, CHOICE_CHARS_MAX, &place.at("value"))?;
        syntax::label(&choice.label, &place.at("label"))
    })?;
    place.require_distinct(choices.iter().map(|choice| &choice.value))
}
