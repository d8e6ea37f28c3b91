// One certificate that an ACME authority issues and renews, as one node holds it
// (docs/decisions/0065-acme.md).
//
// Each node keeps it in memory and in its state folder. The cluster's cache is only where the nodes meet:
// each looks there once a second, takes a newer certificate, and puts its own there if that is the newest. So
// nothing is lost when the cache evicts, or when the keys that seal it change. On the control loop.
#pragma once

#include <functional>

#include "acme/records.h"
#include "base/log.h"
#include "http/client/client.h"
#include "state/cookie_keys.h"
#include "state/stores.h"

namespace kith::acme {

// What the certificates of a node have in common. It outlives them, as does what it refers to.
struct Surroundings {
  runtime::Ports& ports;
  const state::Store& store;
  std::shared_ptr<const state::CookieKeys> keys;  // that the nodes with this store have
  std::function<bool()> may_order;                // the node has caught up with the others
  Log log;
};

class Certificate : public std::enable_shared_from_this<Certificate> {
 public:
  struct Wiring {
    http::Client& client;
    runtime::Scope& scope;
    std::shared_ptr<const crypto::TlsSlot> trust;  // for the authority
    std::function<void()> on_change;               // of issued() or of challenges()
  };

  // config.challenge is not automatic. former: what this profile was served with so far, perhaps for other
  // names.
  Certificate(const Surroundings& around, Wiring wiring, std::string profile, http::AcmeConfig config,
              std::optional<Issued> former);

  void start();
  void stop();  // its tasks end soon, and on_change is not called again

  const http::AcmeConfig& config() const { return config_; }
  const std::optional<Issued>& issued() const { return issued_; }
  const std::vector<Challenge>& challenges() const { return order_.challenges; }
  // What needs attention, as a clause; "" when all is well.
  std::string problem() const;

 private:
  bool has_current() const { return issued_ && issued_->id == id_; }
  bool is_due() const;
  runtime::Task<void> keep(std::shared_ptr<Certificate> self);
  runtime::Task<Result<void>> compare();
  runtime::Task<void> take_turn(std::shared_ptr<Certificate> self);
  runtime::Task<void> work_on_order(MonoTime deadline);
  Result<void> take_chain(std::string chain, const Order& order);
  void note_failure(Order& order, const Error& failure, Duration asked_wait) const;
  crypto::Secret account_key() const;

  // Empty when there is no entry that this node can unseal.
  runtime::Task<Result<crypto::Secret>> read(const std::string& key);
  runtime::Task<Result<void>> write(const std::string& key, crypto::Secret text);
  runtime::Task<Result<void>> share(const Order& order);
  void set_order(Order order);
  void set_issued(Issued issued);

  const Surroundings& around_;
  runtime::Loop& loop_;
  const Wiring wiring_;
  const std::string profile_;
  const http::AcmeConfig config_;
  const std::string id_, issued_key_, order_key_;
  std::optional<Issued> issued_;
  Order order_;
  std::string store_error_;
  MonoTime due_since_ = kNever;
  bool has_turn_task_ = false;
  std::stop_source stop_;
};

}  // namespace kith::acme
