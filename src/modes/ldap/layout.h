// How users and groups become entries:
//
//   BASE
//     ou=users    uid=NAME   inetOrgPerson, with memberOf
//     ou=groups   cn=NAME    groupOfNames
#pragma once

#include <string>
#include <vector>

#include "identity/claim.h"
#include "identity/ldap/names.h"
#include "modes/ldap/config.h"
#include "modes/ldap/schema.h"

namespace kith::modes::ldap {

struct Value {
  std::string text;
  std::string key;  // matching_key()
};

struct EntryAttribute {
  const AttributeType* type;
  std::vector<Value> values;  // distinct; those of the syntax DN are sorted by key

  bool contains(std::string_view key) const;
};

struct Entry {
  std::string dn;
  std::string key;  // the normalized DN
  std::vector<EntryAttribute> attributes{};

  const EntryAttribute* find(const AttributeType* type) const;
};

// Immutable. Entries point into its schema.
class Layout {
 public:
  // config.base_dn is a DN.
  explicit Layout(const ProviderConfig& config);

  const Schema schema;
  const AttributeType *const uid, *const mail, *const member, *const member_of, *const entry_dn;

  const Entry& root_dse() const { return root_dse_; }
  const Entry& subschema() const { return subschema_; }
  // The base, ou=users and ou=groups.
  const std::vector<Entry>& containers() const { return containers_; }

  // nullopt for a name that cannot be an RDN.
  std::optional<Entry> make_user(const std::string& name, const identity::ClaimMap& claims) const;
  // dn: a value of memberOf.
  Entry make_group(const Value& dn, std::vector<Value> members) const;
  // The NAME of uid=NAME,ou=users,BASE. Null for any other DN.
  const std::string* user_name(const protocol::Dn& dn) const;
  std::string user_dn(std::string_view name) const;
  std::string user_key(std::string_view name) const;

 private:
  struct Mapping {
    const AttributeType* type;
    std::vector<std::string> claims;  // the first that the user has
  };

  Entry make_entry(std::string dn, std::string key, const std::vector<std::string>& classes) const;
  void set(Entry& entry, std::string_view attribute, const std::vector<std::string>& values) const;
  void make_containers(const std::string& base);
  void make_service_entries(bool has_tls);
  const Entry& users() const { return containers_[1]; }
  const Entry& groups() const { return containers_[2]; }

  const std::string groups_claim_;
  std::vector<Mapping> mappings_;
  std::vector<Entry> containers_;
  Entry root_dse_, subschema_;
};

}  // namespace kith::modes::ldap
