# A made-up host of game servers. `company.rs` adds generated people and objects until there are this many.
people_count: 300
object_count: 2000

people:
  - {username: olga.petrova, name: Ольга Петрова, groups: [operations, on-call]}
  - {username: omar.haddad, name: عمر حداد, groups: [operations, on-call]}
  - {username: ana.souza, name: Ana Souza, groups: [moderators-americas]}
  - {username: tom.reyes, name: Tom Reyes, groups: [moderators-americas]}
  - {username: carl.jensen, name: Carl Jensen, groups: [contractors]}
  - {username: lena.fischer, name: Lena Fischer, groups: [team-leads]}
  - {username: dev.patel, name: Dev Patel, groups: [developers]}
  - {username: mia.novak, name: Mia Novák, groups: [developers]}
  - {username: sam.okafor, name: Sam Okafor, groups: [support]}
  - {username: erin.walsh, name: Erin Walsh}
  - {username: maximiliane, name: Maximiliane Alexandra von Hohenzollern-Sigmaringen-Wolfeschlegelsteinhausenbergerdorff}
  - {username: yuki.tanaka, name: 田中 由紀, groups: [playtesters]}
  - {username: minjun.park, name: 박민준, groups: [playtesters]}
  - {username: eleni.papadaki, name: Ελένη Παπαδάκη, groups: [localization]}
  - {username: alex.kim, name: Alex Kim, groups: [developers]}
  - {username: alex.kim2, name: Alex Kim, groups: [support]}
  - {username: priya.raman, name: Priya Raman, status: invited}
  - {username: li.wen, name: Li Wen, status: invited}
  - {username: oskar.lindqvist, name: Oskar Lindqvist, status: invited}
  - {username: victor.hale, name: Victor Hale, status: suspended}
  - {username: rita.moss, name: Rita Moss, status: suspended, outside: true}
  - {username: noah.berg, name: Noah Berg, outside: true}
  - {username: aisha.khan, name: Aisha Khan, outside: true, groups: [auditors]}

# The numbers of these names have no common divisor, so no pair repeats.
given_names: [Amara, Bruno, Chiara, Diego, Elif, Farah, Greta, Hugo, Ines, Jonas,
              Kofi, Lucia, Mateo, Nadia, Pavel, Quinn, Rosa, Sven, Thandi, Uma]
family_names: [Adeyemi, Bauer, Conti, Dubois, Eriksen, Ferreira, Garcia, Horvat, Ito, Jansen,
               Kowalski, Lopez, Mbeki, Nguyen, Olsen, Popescu, Rossi, Silva, Torres]

# All people but those `outside` are also in the group Everyone.
groups:
  - {slug: operations, name: Operations, size: 13}
  - {slug: moderators-americas, name: Moderators Americas, size: 12}
  - {slug: contractors, name: Contractors, size: 9}
  - {slug: team-leads, name: Team leads, size: 6}
  - {slug: developers, name: Developers, size: 64}
  - {slug: playtesters, name: Playtesters, size: 41}
  - {slug: support, name: Support, size: 37}
  - {slug: moderators-europe, name: Moderators Europe, size: 10}
  - {slug: moderators-asia, name: モデレーター（アジア太平洋）, size: 8}
  - {slug: builders, name: Builders, size: 14}
  - {slug: tournament-crew, name: Organizers and referees of the international winter and summer tournaments, size: 9}
  - {slug: data-protection, name: Data protection, size: 3}
  - {slug: community, name: Community, size: 8}
  - {slug: design, name: Design, size: 7}
  - {slug: localization, name: Localization, size: 6}
  - {slug: marketing, name: Marketing, size: 9}
  - {slug: finance, name: Finance, size: 5}
  - {slug: legal, name: Legal, size: 3}
  - {slug: recruiting, name: Recruiting, size: 4}
  - {slug: security, name: Security, size: 5}
  - {slug: interns, name: Interns, size: 8}
  - {slug: analytics, name: Analytics, size: 24}
  - {slug: on-call, name: On call, size: 4}
  - {slug: auditors, name: Auditors, size: 1}

roles:
  - slug: game-viewer
    name: Game viewer
    scope: object
    permissions: [core.folder.read, minecraft.server.read, minecraft.world.read, minecraft.console.read]
  - slug: game-operator
    name: Game operator
    scope: object
    permissions: [core.folder.read, minecraft.server.*, minecraft.console.*, minecraft.world.*, minecraft.player.*]
  - slug: moderator
    name: Moderator
    scope: object
    permissions: [minecraft.server.read, minecraft.console.read, minecraft.player.kick, minecraft.player.ban]
  - slug: builder
    name: Builder
    scope: object
    permissions: [core.folder.read, minecraft.server.read, minecraft.world.read, minecraft.world.download]
  - slug: server-admin
    name: Server admin
    scope: object
    permissions: [core.folder.read, minecraft.*]
  - slug: company-auditor
    name: Auditor
    scope: global
    permissions: [core.audit.read, core.decision.read, core.escalation.read, core.folder.read, core.grant.read,
                  core.group.read, core.permission.read, core.role.read, core.user.read,
                  minecraft.server.read, minecraft.world.read]
  - slug: help-desk
    name: Help desk
    scope: global
    permissions: [core.user.read, core.user.create, core.user.edit, core.user.recover, core.user.suspend,
                  core.decision.read, core.grant.read, core.group.read, core.permission.read]

# Each region has each environment, and each of those has each of the folders, such as `eu-staging-lobbies`.
regions:
  - {id: eu, name: Europe}
  - {id: na, name: North America}
  - {id: sa, name: South America}
  - {id: ap, name: Asia Pacific}
environments:
  - {id: production, name: Production}
  - {id: staging, name: Staging}
folders:
  - {id: lobbies, name: Lobbies, servers: Lobby}
  - {id: survival, name: Survival, servers: Survival}
  - {id: minigames, name: Minigames, servers: Arcade}
  - {id: tournaments, name: Tournaments, servers: Arena}
  - {id: player-data, name: Player data, servers: Archive}
object_names:
  eu-production-tournaments-1: Grand final of the European winter championship, with the spectators' gallery and the replay room
  eu-production-tournaments-2: Donaudampfschifffahrtsgesellschaftskapitänsmeisterschaftsaustragungsserver
  eu-production-survival-2: Выживание в тайге
  eu-production-minigames-2: Λαβύρινθος
  sa-production-survival-1: Sobrevivência na Amazônia
  ap-production-lobbies-1: 東京ロビー
  ap-production-lobbies-2: 서울 로비
  ap-production-survival-1: ป่าเอาชีวิตรอด
  ap-production-minigames-1: ساحة الألعاب
sealed: [eu-production-player-data, na-production-player-data]
owners:
  eu-staging-survival-1: mia.novak

grants:
  - {to: "group:everyone", role: game-viewer, on: ["folder:eu"]}
  - {to: "group:operations", role: game-operator, on: ["folder:eu", "folder:na", "folder:sa", "folder:ap"]}
  - {to: "group:team-leads", role: game-viewer, on: ["folder:eu", "folder:na", "folder:sa", "folder:ap"]}
  - {to: "group:moderators-americas", role: moderator, on: ["folder:na-production"]}
  - {to: "group:moderators-americas", keys: [minecraft.server.restart], on: ["folder:na"]}
  - {to: "group:moderators-europe", role: moderator, on: ["folder:eu-production"]}
  - {to: "group:moderators-asia", role: moderator, on: ["folder:ap-production"]}
  - {to: "group:contractors", deny: true, keys: [minecraft.server.stop, minecraft.console.read], on: ["folder:eu"]}
  - {to: "group:developers", role: builder, on: ["folder:eu-staging", "folder:na-staging"]}
  - {to: "group:builders", role: builder, on: ["folder:sa-staging", "folder:ap-staging"]}
  - {to: "group:playtesters", role: game-viewer, on: ["folder:na-staging-minigames"]}
  - {to: "group:tournament-crew", role: game-operator, on: ["folder:eu-production-tournaments"], hours: 120}
  - {to: "group:data-protection", role: game-operator,
     on: ["folder:eu-production-player-data", "folder:na-production-player-data"]}
  - {to: "group:interns", deny: true, keys: [minecraft.world.download], on: ["folder:eu-production"]}
  - {to: "group:analytics", role: game-viewer, on: ["folder:na"]}
  - {to: "group:auditors", role: company-auditor, on: [global]}
  - {to: "user:eleni.papadaki", role: help-desk, on: [global]}
  - {to: "user:maximiliane", role: moderator, on: ["server:eu-production-lobbies-1"]}
  - {to: "user:yuki.tanaka", role: game-operator, on: ["server:ap-production-lobbies-1"]}
  - {to: "user:alex.kim", keys: [minecraft.server.read, minecraft.server.restart], on: ["server:sa-staging-lobbies-1"],
     hours: 72}
  - {to: "user:sam.okafor", deny: true, keys: [minecraft.console.read], on: ["folder:eu-production"], hours: 48}
  - {to: "user:rita.moss", role: builder, on: ["folder:sa-production"]}

eligibilities:
  - {subject: "group:developers", role: server-admin, scope: "folder:eu-production",
     rules: {approvers: team-leads, approvals: 1, max_seconds: 14400, pending_seconds: 86400}}
  - {subject: "group:developers", role: server-admin, scope: "folder:na-production",
     rules: {approvers: team-leads, approvals: 1, max_seconds: 14400, pending_seconds: 86400}}
  - {subject: "group:support", role: moderator, scope: "folder:eu-production",
     rules: {approvals: 0, max_seconds: 3600}}
  - {subject: "group:on-call", role: game-operator, scope: "folder:eu-production-player-data",
     rules: {break_glass: true, approvers: team-leads, max_seconds: 1800}}

ceilings:
  - {slug: contractors-never-download, scope: "folder:eu", binds: [contractors],
     permissions: [minecraft.world.download]}
  - {slug: only-data-protection, scope: "folder:na-production-player-data", excepts: [data-protection]}

escalations:
  - user: dev.patel
    request: {role: server-admin, scope: "folder:eu-production", seconds: 7200,
              reason: The lobbies crash since the last update}
  - user: mia.novak
    request: {role: server-admin, scope: "folder:na-production", seconds: 3600,
              reason: Restore the worlds of yesterday's tournament}
