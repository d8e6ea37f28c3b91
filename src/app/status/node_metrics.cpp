#include "app/status/node_metrics.h"

#include <algorithm>

#include "app/version.h"
#include "crypto/expiry.h"
#include "crypto/hash.h"

namespace kith::app {

void collect_node(const Config& config, const Reloader::Outcome& reload, gateway::Health health,
                  metrics::Samples& out) {
  out.gauge("build_info", "The version that runs.", {{"version", std::string(version())}}, 1);
  out.gauge("ready", "1 when /readyz responds with 200.", {}, health == gateway::Health::up);
  out.gauge("config_last_reload_successful", "0 when the last reload was refused.", {}, reload.succeeded);
  out.gauge("config_last_reload_success_timestamp_seconds", "When the running configuration was loaded.", {},
            reload.last_success.time_since_epoch() / 1s);
  // Eight digits are enough to tell the files of a cluster apart.
  out.gauge("config_hash_info", "The beginning of the SHA-256 of the configuration file.",
            {{"hash", hex(crypto::sha256(config.text.reveal())).substr(0, 8)}}, 1);
  for (const http::TlsProfileConfig& entry : config.gateway.tls) {
    if (const auto expiry = crypto::certificate_expiry(entry.profile.certificate_pem))
      out.gauge("certificate_expiry_timestamp_seconds", "When a TLS profile's certificate expires.",
                {{"profile", entry.name}}, expiry->time_since_epoch() / 1s);
    WallTime crl_expiry = WallTime::max();
    for (const crypto::RevocationListSummary& list : entry.crls)
      crl_expiry = std::min(crl_expiry, list.expiry);
    if (crl_expiry != WallTime::max())
      out.gauge("crl_expiry_timestamp_seconds", "When the first of a TLS profile's revocation lists expires.",
                {{"profile", entry.name}}, crl_expiry.time_since_epoch() / 1s);
  }
}

}  // namespace kith::app
