namespace: tracker
revision: 1
permissions:
  - {key: tracker.organisation.read, description: See an organisation, object_types: [organisation]}
  - {key: tracker.organisation.create, description: Create an organisation, object_types: [folder]}
  - {key: tracker.organisation.manage, description: Rename or delete an organisation, object_types: [organisation]}
  - {key: tracker.project.read, description: See a project, object_types: [project]}
  - {key: tracker.project.create, description: Create a project, object_types: [organisation]}
  - {key: tracker.project.manage, description: Rename or delete a project, object_types: [project]}
  - {key: tracker.task.read, description: Read a task, object_types: [task]}
  - {key: tracker.task.create, description: Create a task, object_types: [project]}
  - {key: tracker.task.manage, description: Rename or delete a task, object_types: [task]}
object_types:
  - name: organisation
    container: true
    read: tracker.organisation.read
    create: tracker.organisation.create
    manage: tracker.organisation.manage
  - name: project
    container: true
    read: tracker.project.read
    create: tracker.project.create
    manage: tracker.project.manage
  - name: task
    read: tracker.task.read
    create: tracker.task.create
    manage: tracker.task.manage
roles:
  - slug: writer
    name: Writer
    permissions: [tracker.organisation.read, tracker.project.*, tracker.task.*]
  - slug: admin
    name: Administrator
    permissions:
      - tracker.organisation.read
      - tracker.organisation.manage
      - tracker.project.*
      - tracker.task.*
      - core.object.move
      # Sharing
      - core.grant.manage
      - core.grant.read
      - core.decision.read
      # Members and teams
      - core.group.create
      - core.group.edit
      - core.group.manage
      - core.group.read
      - core.group.delete
      # The customer's own roles
      - core.role.create
      - core.role.edit
      - core.role.read
      - core.role.delete
