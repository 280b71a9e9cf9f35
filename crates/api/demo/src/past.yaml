# What the company's people did, the earliest first. `{id}` stands for the id in the response to the step before.
- {days_ago: 41, by: ada, reason: Each region runs its own staging, path: /grants/batch,
   body: {transfers: [{object: "folder:eu-staging", owner: mia.novak}, {object: "folder:na-staging", owner: dev.patel},
                      {object: "folder:sa", owner: lena.fischer}, {object: "folder:ap", owner: olga.petrova}]}}
- {days_ago: 38, by: ada, reason: Joins the support team, path: /groups/support/members, body: {add: [erin.walsh]}}
- {days_ago: 36, by: lena.fischer, reason: Pictures for the launch, path: /grants,
   body: {subject: "group:marketing", role: game-viewer, scope: "folder:sa-production"}}
- {days_ago: 33, by: olga.petrova, reason: Translations of the signs, path: /grants,
   body: {subject: "group:localization", role: builder, scope: "folder:ap-staging"}}
- {days_ago: 29, by: dev.patel, reason: A crash, path: /escalations,
   body: {role: server-admin, scope: "folder:na-production", seconds: 3600, reason: The arcade loses its scores}}
- {days_ago: 29, by: lena.fischer, reason: Agreed by phone, path: "/escalations/{id}/approve", body: {}}
- {days_ago: 29, by: dev.patel, reason: The scores are back, path: "/escalations/{id}/revoke", body: {}}
- {days_ago: 25, by: ada, reason: The yearly audit, path: /access-reviews,
   body: {name: Player data in Europe, scope: "folder:eu-production-player-data"}}
- {days_ago: 24, by: ada, reason: The yearly audit, path: "/access-reviews/{id}/answers",
   body: {keep: [1], note: Still needed}}
- {days_ago: 23, by: ada, reason: The yearly audit, path: "/access-reviews/{id}/close"}
- {days_ago: 20, by: sam.okafor, reason: A ticket, path: /access-requests,
   body: {object: "folder:eu-staging-lobbies", role: builder, reason: Trying the new spawn}}
- {days_ago: 19, by: mia.novak, reason: Sam builds the spawn, path: "/access-requests/{id}/grant", body: {}}
- {days_ago: 15, by: ada, reason: Moves to the developers, path: /groups/developers/members, body: {add: [tom.reyes]}}
- {days_ago: 12, by: erin.walsh, reason: A ticket, path: /access-requests,
   body: {object: "folder:eu-production", role: server-admin, reason: For the release weekend}}
- {days_ago: 11, by: ada, reason: Too wide, path: "/access-requests/{id}/decline",
   body: {reason: Please ask for the one server}}
- {days_ago: 8, by: mia.novak, reason: The winter playtest, path: /grants,
   body: {subject: "group:playtesters", role: moderator, scope: "folder:eu-staging-minigames"}}
- {days_ago: 5, by: ada, reason: The contract has ended, path: /users/noah.berg/suspend}
- {days_ago: 2, by: ada, reason: The quarterly review, path: /access-reviews,
   body: {name: Staging in Europe, scope: "folder:eu-staging", without_memberships: true, reviewers: [mia.novak]}}
- {days_ago: 1, by: carl.jensen, reason: A ticket, path: /access-requests,
   body: {object: "server:eu-staging-lobbies-1", permissions: [minecraft.server.stop], seconds: 14400,
          reason: It hangs after the load test}}
