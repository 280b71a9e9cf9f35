any:
  read: [$read]
  list: []
  execute: ['*.*.start', '*.*.stop', '*.*.restart', '*.*.run', '*.*.execute']
  write: [core.folder.create, '*.*.create', '*.*.configure', '*.*.edit', '*.*.write']
  modify: [$manage]
  full: ['*']
folder:
  list: [$read]
