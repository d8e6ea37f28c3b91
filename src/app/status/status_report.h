// The response of `kith status`: a summary of a running node, and what needs attention in plain sentences.
#pragma once

#include "app/configuration/config.h"
#include "app/secrets/remote_secrets.h"
#include "gateway/health.h"
#include "part/part.h"

namespace kith::app {

struct StatusFacts {
  std::string_view node;
  part::Readiness readiness;
  WallTime started, now;
  size_t workers;
  const Config& config;
  const metrics::Samples& samples;
  const json::array& clusters;           // from cluster::status_of()
  const RemoteSecrets::Status* secrets;  // null: the provider is not a service
  metrics::Warnings warnings;
};

json::object status_report(const StatusFacts& facts);

}  // namespace kith::app
