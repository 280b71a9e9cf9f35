acl {'c:/windows/temp':
  ensure => present,
  permissions => [{identity => 'tim',rights => [read,execute,list]}],
}
