# The issue tracker's object types, permissions and role.
namespace: tracker
revision: 1
permissions:
  - {key: tracker.team.read, object_types: [team]}
  - {key: tracker.team.manage, object_types: [team]}
  - {key: tracker.issue.read, object_types: [issue]}
  - {key: tracker.issue.manage, object_types: [issue]}
object_types:
  - {name: team, container: true, read: tracker.team.read, create: tracker.team.manage, manage: tracker.team.manage}
  - {name: issue, read: tracker.issue.read, create: tracker.issue.manage, manage: tracker.issue.manage}
roles:
  - {slug: reader, permissions: [tracker.team.read, tracker.issue.read]}
