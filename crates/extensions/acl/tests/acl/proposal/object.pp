acl { 'c:/windows/temp/tempfile.txt':
  ensure => present,
  permissions => [
    {identity => 'tim', rights => [read,execute], type => 'deny' },
    {identity=> 'bob', rights => [modify,write,read, execute]},
    {identity=> 'Administrators', rights => [full]}
  ],
}
