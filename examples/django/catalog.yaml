namespace: tracker
revision: 1
permissions:
  - {key: tracker.team.read, description: See a team, object_types: [team]}
  - {key: tracker.team.create, description: Create a team, object_types: [folder]}
  - {key: tracker.team.manage, description: Manage a team's members, object_types: [team]}
  - {key: tracker.project.read, description: See a project, object_types: [project]}
  - {key: tracker.project.create, description: Create a project, object_types: [team]}
  - {key: tracker.project.manage, description: Rename or delete a project, object_types: [project]}
  - {key: tracker.issue.read, description: Read an issue, object_types: [issue]}
  - {key: tracker.issue.create, description: Create an issue, object_types: [project]}
  - {key: tracker.issue.manage, description: Edit or share an issue, object_types: [issue]}
object_types:
  - {name: team, container: true, read: tracker.team.read, create: tracker.team.create, manage: tracker.team.manage}
  - name: project
    container: true
    read: tracker.project.read
    create: tracker.project.create
    manage: tracker.project.manage
  - {name: issue, read: tracker.issue.read, create: tracker.issue.create, manage: tracker.issue.manage}
roles:
  - {slug: guest, permissions: [tracker.team.read]}
  - {slug: reader, permissions: [tracker.team.read, tracker.project.read, tracker.issue.read]}
  - {slug: writer, permissions: [tracker.team.read, tracker.project.read, tracker.issue.*]}
  - {slug: admin, permissions: [tracker.team.read, tracker.team.manage, tracker.project.*, tracker.issue.*]}
