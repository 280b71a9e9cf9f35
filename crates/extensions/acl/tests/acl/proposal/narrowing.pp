acl {'C:/windows/temp':
  ensure => present,
  permissions => [{identity => 'tim', rights => [modify,write,read,execute,list]}],
}

acl { 'C:/windows/temp/anotherfolder':
  ensure => present,
  purge => true,
  permissions => [{identity => 'tim', rights => [read,execute,list]}],
}
