acl {'C:/windows/temp':
  ensure => present,
  permissions => [{identity => 'Administrators', rights => [full]}],
}

acl { 'C:/windows/temp/anotherfolder':
  purge => true,
  permissions => [{identity => 'tim', rights => [read,execute,list]}],
}
