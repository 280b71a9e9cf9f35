# Nearest scope, user before group, deny before allow: the three rules people get wrong.
name: nearest scope wins
at: 2026-03-01T12:00:00Z
catalog:
  - {key: minecraft.server.restart, object_types: [server]}
  - {key: minecraft.server.console, object_types: [server]}
users: [alice, {name: bob, status: suspended}, carol]
groups: {ops: [alice, bob, carol]}
roles:
  operator: {scope: object, permissions: [minecraft.server.*]}
objects:
  - {type: folder, name: eu}
  - {type: server, name: s1, parent: eu, owner: alice}
grants:
  - {name: g1, to: user:alice, role: operator, on: server:s1}
  - {name: g2, to: group:ops, keys: [minecraft.server.restart], effect: deny, on: folder:eu}
checks:
  - user: alice
    permission: minecraft.server.restart
    on: server:s1
    expect: {verdict: allow, because: grant, scope: server:s1, subject: user, grants: [g1, owner:server:s1]}
  - user: carol
    permission: minecraft.server.restart
    on: server:s1
    expect: {verdict: deny, because: grant, scope: folder:eu, subject: group, grants: [g2]}
  - {user: carol, permission: minecraft.server.console, on: server:s1, expect: {verdict: deny, because: not_set}}
  - {user: bob, permission: minecraft.server.restart, on: server:s1, expect: {because: inactive_subject}}
  - {user: alice, permission: minecraft.server.fly, on: server:s1, expect: {because: unknown_permission}}
who_can:
  - {permission: minecraft.server.restart, on: server:s1, expect: [alice]}
allowed_objects:
  - {user: alice, permission: minecraft.server.restart, type: server, expect: [s1]}
effective:
  - user: carol
    on: server:s1
    expect: {allowed: [], denied: [minecraft.server.restart], not_set: [minecraft.server.console]}
---
name: a user's own entry outranks their groups' at the same scope
catalog: [{key: m.s.x, object_types: [server]}]
users: [a, b]
groups: {g: [a, b]}
objects: [{type: server, name: s}]
grants:
  - {name: own, to: user:a, keys: [m.s.x], on: server:s}
  - {name: group-denies, to: group:g, keys: [m.s.x], effect: deny, on: server:s}
checks:
  - {user: a, permission: m.s.x, on: server:s, expect: {verdict: allow, subject: user, grants: [own]}}
  - {user: b, permission: m.s.x, on: server:s, expect: {verdict: deny, subject: group, grants: [group-denies]}}
---
name: within a scope a deny outranks an allow, and all denies are named
catalog: [{key: m.s.x, object_types: [server]}]
users: [a]
groups: {g: [a], h: [a], i: [a]}
objects: [{type: server, name: s}]
grants:
  - {name: allows, to: group:g, keys: [m.s.x], on: server:s}
  - {name: denies, to: group:h, keys: [m.s.x], effect: deny, on: server:s}
  - {name: denies-too, to: group:i, keys: [m.s.x], effect: deny, on: server:s}
checks:
  - {user: a, permission: m.s.x, on: server:s, expect: {verdict: deny, grants: [denies, denies-too]}}
---
name: a scope that says nothing is skipped, up to the global one
catalog: [{key: m.s.x, object_types: [server]}]
users: [a]
objects: [{type: folder, name: f}, {type: folder, name: g, parent: f}, {type: server, name: s, parent: g}]
grants:
  - {name: platform, to: user:a, keys: [m.s.x]}
checks:
  - {user: a, permission: m.s.x, on: server:s, expect: {verdict: allow, scope: global, grants: [platform]}}
  - {user: a, permission: m.s.x, expect: {verdict: allow, scope: global}}
