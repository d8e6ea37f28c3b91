// Takes an order from wherever it stands to its certificate (RFC 8555 section 7.4). The next step follows
// from what the authority says, so any node can go on where another has stopped.
#pragma once

#include <functional>

#include "acme/client.h"
#include "acme/records.h"

namespace kith::acme {

// Nodes look at the order once a second, and all have to know a challenge before the authority asks one.
inline constexpr Duration kChallengeSpread = 3s;

// The references outlive it.
class Ordering {
 public:
  // Tells all nodes what the order is now.
  using Share = std::function<runtime::Task<Result<void>>()>;

  // config.challenge is not automatic.
  Ordering(runtime::Loop& loop, Client& client, const http::AcmeConfig& config, Order& order, Share share,
           std::stop_token stop)
      : loop_(loop),
        client_(client),
        config_(config),
        order_(order),
        share_(std::move(share)),
        stop_(std::move(stop)) {}

  // The chain in PEM. Fails as Client; after denied the order is of no more use.
  runtime::Task<Result<std::string>> run();

 private:
  runtime::Task<Result<void>> answer_challenges(const json::object& order);
  runtime::Task<Result<void>> finalize(const json::object& order);
  runtime::Task<Error> why_invalid(const json::object& order);
  runtime::Task<Result<void>> pause(Duration time);

  runtime::Loop& loop_;
  Client& client_;
  const http::AcmeConfig& config_;
  Order& order_;
  const Share share_;
  const std::stop_token stop_;
  bool has_answered_ = false;
};

}  // namespace kith::acme
