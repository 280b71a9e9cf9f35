# Compiling needs only the names of the parameters.
Puppet::Type.newtype(:acl) do
  newparam(:name, namevar: true)
  %i[target target_type purge].each { |name| newparam(name) }
  %i[owner group inherit_parent_permissions].each { |name| newproperty(name) }
  newproperty(:permissions, array_matching: :all)
end
