#include "gateway/recheck/provisioned.h"

#include "gateway/config.h"
#include "identity/user_names.h"
#include "identity/users.h"

namespace kith::gateway {
namespace {

// Before the name of a claim: its former value, or that it was not there.
constexpr std::string_view kFormerPrefix = "kith.former.", kAddedPrefix = "kith.added.";
constexpr std::chrono::milliseconds kLookAgain = 10s;  // for who does not watch the revision

void note_changes(const identity::ClaimMap& before, identity::ClaimMap& claims) {
  identity::ClaimMap notes;
  for (const auto& [name, claim] : claims)
    if (!before.contains(name)) notes[std::string(kAddedPrefix) + name].values.emplace_back("true");
  for (const auto& [name, claim] : before) {
    const auto now = claims.find(name);
    if (now == claims.end() || now->second.values != claim.values || now->second.list != claim.list)
      notes[std::string(kFormerPrefix) + name] = claim;
  }
  claims.merge(notes);
}

void undo_changes(identity::ClaimMap& claims) {
  std::vector<std::string> notes;
  for (const auto& [name, claim] : claims)
    if (name.starts_with(kFormerPrefix) || name.starts_with(kAddedPrefix)) notes.push_back(name);
  for (const std::string& name : notes) {
    auto note = claims.extract(name);
    if (!note) continue;
    if (name.starts_with(kAddedPrefix)) {
      claims.erase(name.substr(kAddedPrefix.size()));
    } else {
      claims[name.substr(kFormerPrefix.size())] = std::move(note.mapped());
    }
  }
}

}  // namespace

ProvisionedUsers::ProvisionedUsers(const Services& services, const Routes& routes)
    : provisioning_(services.stores.service<Provisioning>()), clock_(services.ports.loop) {
  for (const identity::ConnectorConfig& connector : routes.config.connectors)
    if (provisioning_ != nullptr && connector && connector->scim) connectors_.push_back(connector.get());
}

const identity::ConnectorSettings* ProvisionedUsers::settings_of(const identity::Identity& identity) const {
  for (const identity::ConnectorSettings* connector : connectors_)
    if (connector->name == identity::provider_of(identity)) return connector;
  return nullptr;
}

void ProvisionedUsers::take_off(Identities& identities) {
  for (identity::Identity& each : identities) undo_changes(each.claims);
}

Checked ProvisionedUsers::lay_over(Identities& identities) const {
  Checked checked;
  for (identity::Identity& each : identities) {
    const identity::ConnectorSettings* settings = settings_of(each);
    if (settings == nullptr) continue;
    const identity::Proof proof =
        each.claims.contains(identity::kOfTokenClaim) ? identity::Proof::token : identity::Proof::login;
    const Provisioned verdict = provisioning_->judge(*settings, each, proof);
    if (verdict != Provisioned::allowed) {
      checked.add(
          {verdict == Provisioned::disabled ? UserStanding::gone : UserStanding::overdue, clock_.wall_now()});
      continue;
    }
    checked.until = std::min(checked.until, clock_.wall_now() + kLookAgain);
    const identity::ClaimMap before = each.claims;
    if (provisioning_->add_groups(*settings, each, proof)) note_changes(before, each.claims);
  }
  return checked;
}

}  // namespace kith::gateway
