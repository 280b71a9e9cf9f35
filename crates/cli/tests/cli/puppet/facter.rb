# Takes the place of Facter, which would ask the DNS and the metadata services of clouds about this machine.
module Facter
  def self.value(_name) = nil
  def self.to_hash = {}
  def self.version = '4.0.0'
  def self.method_missing(*) = nil
end
