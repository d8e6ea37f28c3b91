// What the connector asks a directory: users, their groups, and the identities that follow from them.
#pragma once

#include "identity/connector.h"
#include "identity/connectors/ldap/config.h"
#include "identity/connectors/ldap/connection.h"

namespace kith::identity::ldap {

// Arguments that are references outlive the calls.
class Queries {
 public:
  explicit Queries(const LdapConnectorConfig& config);

  // Does nothing when the connection has those rights already.
  runtime::Task<Result<void>> bind_service_account(Connection& connection) const;
  // nullopt unless exactly one user has the name. own_dn: of a user who has bound directly, else "".
  runtime::Task<Result<std::optional<SearchEntry>>> find_user(Connection& connection,
                                                              const std::string& username,
                                                              const std::string& own_dn) const;
  // With the user's groups.
  runtime::Task<Result<Identity>> identify(Connection& connection, const SearchEntry& user) const;
  runtime::Task<Result<std::vector<Identity>>> list_users(Connection& connection) const;

  // The first value of usernameSearchKey, whichever the user typed, so that one entry is one subject.
  const std::string& subject_of(const SearchEntry& user) const { return user.values(username_key_).front(); }

 private:
  using Entries = std::vector<SearchEntry>;

  SearchRequest user_search(Filter filter) const;
  SearchRequest group_search(Filter filter) const;
  runtime::Task<Result<Entries>> search_all(Connection& connection, SearchRequest search, size_t most) const;
  runtime::Task<Result<std::vector<std::string>>> find_groups(Connection& connection,
                                                              const SearchEntry& user) const;
  bool has_subject(const SearchEntry& user) const;
  Identity identity_of(const SearchEntry& user, std::vector<std::string> groups) const;

  const LdapConnectorConfig& config_;
  const std::string& username_key_;
  std::map<std::string, std::string> claims_;  // the attribute of each
  std::vector<std::string> attributes_;        // to request
};

}  // namespace kith::identity::ldap
