acl {'c:/windows/temp':
  ensure => present,
  permissions => [
    {identity => 'bob',rights => [full]},
    {identity=> 'tim', rights => [read,execute,list]}
  ],
}
