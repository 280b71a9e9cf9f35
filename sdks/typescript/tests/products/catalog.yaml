# A `space` is a repository of GitHub, or a folder of Google Drive or Grafana. An `item` is an issue, a file or a dashboard.
namespace: app
permissions:
  - { key: app.org.read, object_types: [org] }
  - { key: app.org.create, object_types: [folder] }
  - { key: app.org.manage, object_types: [org] }
  - { key: app.org.billing, object_types: [org] }
  - { key: app.space.read, object_types: [space] }
  - { key: app.space.create, object_types: [org, space] }
  - { key: app.space.manage, object_types: [space] }
  - { key: app.space.push, object_types: [space] }
  - { key: app.item.read, object_types: [item] }
  - { key: app.item.create, object_types: [space] }
  - { key: app.item.comment, object_types: [item] }
  - { key: app.item.edit, object_types: [item] }
  - { key: app.item.manage, object_types: [item] }
  - { key: app.team.read, object_types: [team] }
  - { key: app.team.create, object_types: [org] }
  - { key: app.team.lead, object_types: [team] }
object_types:
  - { name: org, container: true, read: app.org.read, create: app.org.create, manage: app.org.manage }
  - { name: space, container: true, read: app.space.read, create: app.space.create, manage: app.space.manage }
  - { name: item, read: app.item.read, create: app.item.create, manage: app.item.manage }
  - { name: team, read: app.team.read, create: app.team.create, manage: app.team.lead }
roles:
  - { slug: view, permissions: [app.space.read, app.item.read] }
  - { slug: report, permissions: [app.space.read, app.item.read, app.item.create, app.item.comment] }
  - { slug: triage, permissions: [app.space.read, app.item.read, app.item.edit] }
  - slug: write
    permissions:
      [
        app.space.read,
        app.space.create,
        app.space.push,
        app.item.read,
        app.item.create,
        app.item.comment,
        app.item.edit,
      ]
  - { slug: full, permissions: [app.space.*, app.item.*, core.grant.manage, core.grant.read, core.object.move] }
  - slug: admin
    permissions:
      - app.org.*
      - app.space.*
      - app.item.*
      - app.team.*
      - core.grant.manage
      - core.grant.read
      - core.group.create
      - core.group.manage
      - core.group.read
      - core.object.move
      - core.object.transfer
      - core.role.create
      - core.role.read
