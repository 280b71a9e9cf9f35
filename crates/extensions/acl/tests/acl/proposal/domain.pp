acl { 'c:/windows/temp':
  ensure => present,
  permissions => [
    {identity => 'TheNet\bob', rights => [full]},
    {identity => 'S-1-5-18', rights=> [modify,write,read,execute,list]}
  ],
}
