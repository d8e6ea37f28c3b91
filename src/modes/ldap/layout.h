// How users and groups become entries:
//
//   BASE
//     ou=users    uid=NAME   inetOrgPerson, with memberOf; with a uidNumber also posixAccount
//     ou=groups   cn=NAME    groupOfNames; with a configured number also posixGroup
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"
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
  // Of a user with groups (standing.h): who that is, and their memberOf while they are not let in.
  Bytes holder{};
  std::vector<Value> withheld{};

  const EntryAttribute* find(const AttributeType* type) const;
};

// What a service account is limited to.
struct Reach {
  std::vector<std::string> groups;               // normalized DNs; none = all users
  std::vector<const AttributeType*> attributes;  // none = all
};

// Immutable. Entries point into its schema.
class Layout {
 public:
  // config.base_dn is a DN.
  explicit Layout(const ProviderConfig& config);

  const Schema schema;
  const AttributeType *const uid, *const mail, *const member, *const member_of, *const entry_dn,
                                                                                    *const modified;

  const Entry& root_dse() const { return root_dse_; }
  const Entry& subschema() const { return subschema_; }
  // The base, ou=users and ou=groups.
  const std::vector<Entry>& containers() const { return containers_; }

  // nullopt for a name that cannot be an RDN.
  std::optional<Entry> make_user(const std::string& name, const identity::ClaimMap& claims) const;
  // dn: a value of memberOf.
  Entry make_group(const Value& dn, std::vector<Value> members) const;
  // The groups with a gidNumber, which exist also without members: a primary group has none.
  std::vector<Value> numbered_groups() const;
  // dn: parsed from `text`, and not the root.
  Entry make_service_account(const std::string& text, const protocol::Dn& dn) const;
  Reach reach_of(const ServiceAccount& account) const;
  // A user as such an account sees them, without a time of ours. nullopt: it does not.
  std::optional<Entry> limit(const Entry& user, const Reach& reach) const;
  // The NAME of uid=NAME,ou=users,BASE. Null for any other DN.
  const std::string* user_name(const protocol::Dn& dn, std::string_view attribute = "uid") const;
  std::string user_dn(std::string_view name) const;
  std::string user_key(std::string_view name) const;

 private:
  struct Mapping {
    const AttributeType* type;
    std::vector<std::string> claims;  // the first that the user has
  };

  Entry make_entry(std::string dn, std::string key, const std::vector<std::string>& classes) const;
  void set(Entry& entry, std::string_view attribute, const std::vector<std::string>& values) const;
  void add_posix_class(Entry& user, const std::string& name) const;
  Value group_dn(std::string_view name) const;
  void make_containers(const std::string& base, const std::string& users_ou);
  void make_service_entries(bool has_tls);
  const Entry& users() const { return containers_[1]; }
  const Entry& groups() const { return containers_[2]; }

  const std::string groups_claim_;
  const PosixConfig posix_;
  std::map<std::string, uint32_t, std::less<>> group_numbers_;  // by normalized DN
  std::vector<Mapping> mappings_;
  std::vector<Entry> containers_;
  Entry root_dse_, subschema_;
};

}  // namespace kith::modes::ldap
