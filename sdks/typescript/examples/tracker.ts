// A task tracker. Charter knows its organisations and projects, and only those tasks that have been shared.
// examples/customers has its catalog and its tables.

import type { Database } from "sql.js";
import { type Charter, type ObjectKey, sqlFilter, type Subject } from "../src/index.js";

export const READ = "tracker.task.read";

export class Tracker {
  readonly charter: Charter;
  readonly #database: Database;

  constructor(charter: Charter, database: Database) {
    this.charter = charter.withCustomerType("organisation");
    this.#database = database;
  }

  async addOrganisation(name: string, administrator: string): Promise<number> {
    const id = this.#insert("INSERT INTO organisations (name) VALUES (?)", [name]);
    const customer = { parent: "folder:tracker", administrator, role: "admin", keepAdministrator: true } as const;
    await this.charter.createCustomer(String(id), customer);
    return id;
  }

  async addProject(user: string, organisation: number): Promise<number> {
    const parent: ObjectKey = `organisation:${organisation}`;
    await this.charter.require(user, "tracker.project.create", parent);
    const id = this.#insert("INSERT INTO projects (organisation_id) VALUES (?)", [organisation]);
    await this.charter.actingFor(user).create(`project:${id}`, { parent, role: "writer" });
    return id;
  }

  /** A new task has the access of its project, so Charter is not told about the task. */
  async addTask(user: string, project: number, title: string): Promise<number> {
    await this.charter.require(user, "tracker.task.create", `project:${project}`);
    return this.#insert("INSERT INTO tasks (project_id, title) VALUES (?, ?)", [project, title]);
  }

  async mayRead(user: string, task: number): Promise<boolean> {
    const parent = this.#parentOf(task);
    return parent !== undefined && (await this.charter.can(user, READ, `task:${task}`, { parent, private: false }));
  }

  async shareTask(user: string, task: number, subject: Subject, role: string): Promise<void> {
    const parent = this.#parentOf(task);
    if (parent === undefined) throw new RangeError(`there is no task ${task}`);
    await this.charter.require(user, "core.grant.manage", `task:${task}`, { parent, private: false });
    // The application registers the task as itself. Acting for the user would make that user the task's owner.
    await this.charter.apply([{ object: { type: "task", external_id: String(task), parent } }]);
    await this.charter.actingFor(user).share(`task:${task}`, subject, { role });
  }

  async tasks(user: string): Promise<string[]> {
    const readable = await this.charter.filter(user, READ, "task", { parentTypes: ["project"] });
    const inProjects = { parents: { project: "project_id" }, keyTypes: { project: "bigint" }, private: null } as const;
    const { text, values } = sqlFilter(readable, { dialect: "sqlite", id: "id", idType: "bigint", ...inProjects });
    return this.#texts(`SELECT title FROM tasks WHERE ${text} ORDER BY id`, values);
  }

  async organisations(user: string): Promise<string[]> {
    const readable = await this.charter.filter(user, "tracker.organisation.read", "organisation", { parentTypes: [] });
    const { text, values } = sqlFilter(readable, { dialect: "sqlite", id: "id", idType: "bigint" });
    return this.#texts(`SELECT name FROM organisations WHERE ${text} ORDER BY id`, values);
  }

  /** The rows go first, because a task whose object is gone would get the access of its project. */
  async removeOrganisation(id: number): Promise<void> {
    this.#database.run("DELETE FROM organisations WHERE id = ?", [id]);
    await this.charter.removeCustomer(String(id));
  }

  #parentOf(task: number): ObjectKey | undefined {
    const [project] = this.#texts("SELECT project_id FROM tasks WHERE id = ?", [task]);
    return project === undefined ? undefined : `project:${project}`;
  }

  #insert(statement: string, values: (string | number)[]): number {
    return Number(this.#texts(`${statement} RETURNING id`, values)[0]);
  }

  #texts(query: string, values: (string | number)[]): string[] {
    return this.#database.exec(query, values).flatMap((result) => result.values.flat().map(String));
  }
}
