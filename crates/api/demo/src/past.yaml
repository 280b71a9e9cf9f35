# What the company's people and its game panel did, the earliest first. `{id}` stands for the last id that a response had.
# In the last 30 days, access to Europe's player data begins and ends in many different ways.
- {days_ago: 41, at: 9h15m, by: ada, reason: Each region runs its own staging, path: /grants/batch,
   body: {transfers: [{object: "folder:eu-staging", owner: mia.novak}, {object: "folder:na-staging", owner: dev.patel},
          {object: "folder:sa", owner: lena.fischer}, {object: "folder:ap", owner: olga.petrova}]}}
- {days_ago: 40, at: 11h, by: ada, reason: Investigates stolen accounts, path: /grants,
   body: {subject: "group:security", role: game-viewer, scope: "folder:eu-production-player-data"}}
- {days_ago: 38, at: 10h5m, by: ada, reason: Joins the support team, path: /groups/support/members,
   body: {add: [erin.walsh]}}
- {days_ago: 37, at: 9h30m, by: ada, reason: Handles requests from players, path: /groups/data-protection/members,
   body: {add: [erin.walsh, yuki.tanaka]}}
- {days_ago: 36, at: 14h20m, by: lena.fischer, reason: Pictures for the launch, path: /grants,
   body: {subject: "group:marketing", role: game-viewer, scope: "folder:sa-production"}}
- {days_ago: 33, at: 8h40m, by: olga.petrova, reason: Translations of the signs, path: /grants,
   body: {subject: "group:localization", role: builder, scope: "folder:ap-staging"}}
- {days_ago: 29, at: 13h47m, by: dev.patel, reason: The arcade loses its scores, path: /escalations,
   body: {role: server-admin, scope: "folder:na-production", seconds: 3600, reason: The arcade loses its scores}}
- {days_ago: 29, at: 13h52m, by: lena.fischer, reason: Agreed by phone, path: "/escalations/{id}/approve", body: {}}
- {days_ago: 29, at: 14h26m, by: dev.patel, reason: The scores are back, path: "/escalations/{id}/revoke", body: {}}
- {days_ago: 28, at: 10h12m, by: ada, reason: Moving the archives to new storage, path: /grants,
   body: {subject: "user:minjun.park", role: game-viewer, scope: "folder:eu-production-player-data"}}
- {days_ago: 26, at: 3h14m, by: olga.petrova, reason: Archive 02 has run out of disk space, path: /escalations,
   body: {role: game-operator, scope: "folder:eu-production-player-data", break_glass: true, seconds: 1800,
          reason: Archive 02 has run out of disk space}}
- {days_ago: 26, at: 3h15m, by: game-panel, path: /check,
   body: {user: olga.petrova, permission: minecraft.console.read, object: "server:eu-production-player-data-2"}}
- {days_ago: 26, at: 3h17m, by: game-panel, path: /check,
   body: {user: olga.petrova, permission: minecraft.server.stop, object: "server:eu-production-player-data-2"}}
- {days_ago: 26, at: 3h22m, by: game-panel, path: /check,
   body: {user: olga.petrova, permission: minecraft.server.start, object: "server:eu-production-player-data-2"}}
- {days_ago: 26, at: 3h24m, by: game-panel, path: /check,
   body: {user: olga.petrova, permission: minecraft.console.read, object: "server:eu-production-player-data-2"}}
- {days_ago: 26, at: 3h33m, by: game-panel, path: /check,
   body: {user: olga.petrova, permission: minecraft.world.download, object: "world:eu-production-player-data-7"}}
- {days_ago: 25, at: 9h20m, by: ada, reason: Moves to the playtesters, path: /groups/data-protection/members,
   body: {remove: [yuki.tanaka]}}
- {days_ago: 25, at: 16h, by: ada, reason: The yearly audit, path: /access-reviews,
   body: {name: Player data in Europe, scope: "folder:eu-production-player-data"}}
- {days_ago: 24, at: 11h30m, by: ada, reason: The yearly audit, path: "/access-reviews/{id}/answers",
   body: {keep: [1], note: Still needed}}
- {days_ago: 23, at: 8h10m, by: ada, reason: The yearly audit, path: "/access-reviews/{id}/close"}
- {days_ago: 23, at: 8h41m, by: noah.berg, reason: Yearly privacy assessment, path: /access-requests,
   body: {object: "folder:eu-production-player-data", role: game-viewer, seconds: 604800,
          reason: Yearly privacy assessment}}
- {days_ago: 23, at: 9h, by: ada, reason: Yearly privacy assessment, path: "/access-requests/{id}/grant", body: {}}
- {days_ago: 20, at: 15h12m, by: sam.okafor, reason: Trying the new spawn, path: /access-requests,
   body: {object: "folder:eu-staging-lobbies", role: builder, reason: Trying the new spawn}}
- {days_ago: 19, at: 8h55m, by: mia.novak, reason: Sam builds the spawn, path: "/access-requests/{id}/grant", body: {}}
- {days_ago: 19, at: 12h45m, by: ada, reason: Laptop stolen, path: /grants,
   body: {subject: "user:erin.walsh", effect: deny, scope: "folder:eu-production-player-data",
          permissions: [core.folder.read, minecraft.server.read, minecraft.world.read, minecraft.world.download]}}
- {days_ago: 16, at: 15h10m, by: ada, reason: New laptop and new password, path: /grants/batch,
   body: {revoke: ["{id}"]}}
- {days_ago: 15, at: 10h30m, by: ada, reason: Moves to the developers, path: /groups/developers/members,
   body: {add: [tom.reyes]}}
- {days_ago: 14, at: 13h58m, by: dev.patel, reason: A player lost their inventory, path: /access-requests,
   body: {object: "folder:eu-production-player-data", role: server-admin, seconds: 3600,
          reason: A player lost their inventory}}
- {days_ago: 14, at: 14h5m, by: ada, reason: A player lost their inventory, path: "/access-requests/{id}/grant",
   body: {}}
- {days_ago: 13, at: 9h20m, by: ada, reason: Stands in for Yuki, path: /groups/data-protection/members,
   body: {add: [sam.okafor]}}
- {days_ago: 12, at: 16h48m, by: erin.walsh, reason: For the release weekend, path: /access-requests,
   body: {object: "folder:eu-production", role: server-admin, reason: For the release weekend}}
- {days_ago: 11, at: 8h20m, by: ada, reason: Please ask for the one server, path: "/access-requests/{id}/decline",
   body: {reason: Please ask for the one server}}
- {days_ago: 11, at: 11h, by: ada, reason: Repairing a damaged world, path: /grants,
   body: {subject: "user:carl.jensen", role: game-viewer, scope: "server:eu-production-player-data-3"}}
- {days_ago: 8, at: 11h5m, by: mia.novak, reason: The winter playtest, path: /grants,
   body: {subject: "group:playtesters", role: moderator, scope: "folder:eu-staging-minigames"}}
- {days_ago: 8, at: 13h40m, by: ada, reason: Joins the security team, path: /groups/security/members,
   body: {add: [alex.kim2]}}
- {days_ago: 6, at: 9h12m, by: ada, reason: Wrong Alex Kim, path: /history/undo, undoes: Joins the security team}
- {days_ago: 5, at: 2h31m, by: olga.petrova, reason: The nightly backup hangs on Archive 01, path: /escalations,
   body: {role: game-operator, scope: "folder:eu-production-player-data", break_glass: true, seconds: 1800,
          reason: The nightly backup hangs on Archive 01}}
- {days_ago: 5, at: 2h33m, by: game-panel, path: /check,
   body: {user: olga.petrova, permission: minecraft.server.restart, object: "server:eu-production-player-data-1"}}
- {days_ago: 5, at: 15h, by: ada, reason: After the repair, path: /access-reviews,
   body: {name: Archive 03, scope: "server:eu-production-player-data-3"}}
- {days_ago: 5, at: 15h30m, by: ada, reason: The repair is done, path: "/access-reviews/{id}/answers",
   body: {revoke: [1], note: The repair is done}}
- {days_ago: 5, at: 15h32m, by: ada, reason: After the repair, path: "/access-reviews/{id}/close"}
- {days_ago: 5, at: 17h30m, by: ada, reason: The contract has ended, path: /users/noah.berg/suspend}
- {days_ago: 4, at: 9h3m, by: ada, reason: The spring playtest, path: /groups/playtesters/members,
   body: {add: [tom.reyes, ana.souza, alex.kim]}}
- {days_ago: 4, at: 10h54m, by: ana.souza, reason: Appeals against last week's bans, path: /access-requests,
   body: {object: "folder:eu-production-player-data", role: game-viewer, seconds: 604800,
          reason: Appeals against last week's bans}}
- {days_ago: 4, at: 11h18m, by: ada, reason: Appeals against last week's bans, path: "/access-requests/{id}/grant",
   body: {}}
- {days_ago: 4, at: 16h42m, by: ada, reason: Left the company, path: /users/minjun.park/offboard, body: {}}
- {days_ago: 3, at: 4h50m, by: omar.haddad, reason: Archive 05 does not start after the update, path: /escalations,
   body: {role: game-operator, scope: "folder:eu-production-player-data", break_glass: true, seconds: 1800,
          reason: Archive 05 does not start after the update}}
- {days_ago: 3, at: 4h52m, by: game-panel, path: /check,
   body: {user: omar.haddad, permission: minecraft.server.start, object: "server:eu-production-player-data-5"}}
- {days_ago: 2, at: 9h, by: ada, reason: The quarterly review, path: /access-reviews,
   body: {name: Staging in Europe, scope: "folder:eu-staging", without_memberships: true, reviewers: [mia.novak]}}
- {days_ago: 1, at: 12h25m, by: carl.jensen, reason: It hangs after the load test, path: /access-requests,
   body: {object: "server:eu-staging-lobbies-1", permissions: [minecraft.server.stop], seconds: 14400,
          reason: It hangs after the load test}}
