acl { 'c:/windows/temp/anotherfolder':
  ensure => absent,
  permissions => [{identity => 'tim', rights => [read,execute,list]}],
}
