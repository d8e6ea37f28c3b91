// Second factors as rows of the users' table (docs/formats/factors.md).
//
// Problem: a login on one node must not bring back a factor that another node has removed. Idea: a factor's
// row is written once and deleted once, and the fields that change later are in other rows. The
// table has no index by user, so a factor's row id is the user's key plus one of 256 slot numbers, chosen at
// random. A reader tries all 256.
#pragma once

#include "admin/control_plane.h"
#include "identity/config.h"
#include "identity/factors/store.h"
#include "metrics/warning.h"
#include "users/factor_kinds.h"
#include "users/user_store.h"

namespace kith::users {

class FactorRows final : public identity::FactorStore {
 public:
  // The store and the ports outlive this. The ports are those of the control loop.
  FactorRows(UserStore& store, runtime::Ports& ports) : store_(store), ports_(ports) {}

  Result<identity::Factors> list(const identity::FactorOwner& owner) const override;
  std::optional<identity::FactorOwner> find_owner(std::string_view user_handle) const override;
  bool has_credential(std::string_view credential_id) const override;
  runtime::Task<Result<void>> change(runtime::Loop& here, identity::FactorChange change) override;
  void note_use(const identity::FactorOwner& owner, const identity::Factor& factor) override;
  bool is_from_before_reset(const identity::Identity& user, WallTime made) const override;
  runtime::Task<bool> may_take_codes(runtime::Loop& here, const identity::FactorOwner& owner) const override;
  void keep_login(const identity::Identity& identity, WallTime confirmed) override;
  std::optional<identity::Identity> find_login(const identity::FactorOwner& owner,
                                               std::string_view through) const override;

  // Called when a directory or provider has confirmed the user. Updates the login that keep_login() has
  // stored, if there is one.
  void note_check(const identity::Identity& present, WallTime when);

  // The methods below run on the control loop.
  //
  // What write() does to the user's existing factors that the change does not name. `reset` voids them all,
  // including those that this node has not received yet.
  enum class Others : uint8_t { stay, reset };
  runtime::Task<Result<admin::Confirmation>> write(identity::FactorChange change, std::string actor,
                                                   Others others);
  // For an import, which writes the rows itself. The owner has room for the factors.
  std::vector<rows::RowPtr> rows_adding(const identity::FactorOwner& owner, identity::Factors added);
  // Whether a passkey or an app of the user with this key was ever removed, or their factors reset.
  bool has_lost_a_factor(const std::string& key) const;
  // Makes write() also add to the control plane's audit log. `plane` outlives this, or is null.
  void audit_in(admin::ControlPlane* plane) { plane_ = plane; }
  runtime::Entropy& entropy() { return ports_.entropy; }
  void reload(std::vector<identity::ConnectorConfig> connectors);
  void add_warnings(metrics::Warnings& out) const;

 private:
  runtime::Task<bool> is_on_deciding_side(const identity::FactorOwner& owner) const;
  rows::RowPtr live(rows::Kind kind, std::string_view id) const;
  // Builds the next version of a row. An empty body gives a tombstone.
  rows::Row version(rows::Kind kind, const std::string& id, std::string body) const;
  WallTime reset_at(const std::string& key) const;
  std::optional<identity::Factor> factor_in(const std::string& key, size_t slot) const;
  void remove(const std::string& key, size_t slot, const identity::Factor& factor,
              std::vector<rows::Row>& out) const;
  void add(const identity::FactorOwner& owner, size_t slot, const identity::Factor& factor,
           std::vector<rows::Row>& out) const;

  UserStore& store_;
  runtime::Ports& ports_;
  admin::ControlPlane* plane_ = nullptr;
  std::vector<identity::ConnectorConfig> connectors_;
  // The passkeys that no longer work because they were registered for another login host, cached for a
  // warning. They are searched for once the node is ready, and again after each reload.
  mutable std::optional<std::vector<rows::RowPtr>> stranded_;
};

// Returns the passkeys that were registered for another login host than their connector has. From any thread.
std::vector<rows::RowPtr> stranded_passkeys(const rows::Table& table,
                                            const std::vector<identity::ConnectorConfig>& connectors);

// Lists a user's second factors for administrators and for the user. The list contains no secret.
json::array describe_factors(const identity::Factors& factors);

}  // namespace kith::users
