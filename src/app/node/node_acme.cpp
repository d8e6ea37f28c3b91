// Wires the certificates that ACME issues, and the listener that redirects to HTTPS.
#include "app/node/node_parts.h"
#include "app/outbound_proxy.h"
#include "state/events_store.h"
#include "state/rows_store.h"

namespace kith::app {
namespace {

// Nodes that keep their sessions to themselves may still have a cluster.
const state::Store& store_for_certificates(const state::Stores& stores) {
  const state::Store& of_rows = state::rows_store(stores);
  return of_rows.keys ? of_rows : state::events_store(stores);
}

struct AcmePart final : part::Part {
  void reload(const gateway::Routes& routes) override { certificates->configure(routes.config); }
  void start() override { certificates->start(); }
  void collect(metrics::Samples& out) const override { certificates->collect(out); }
  void add_warnings(metrics::Warnings& out) const override { certificates->add_warnings(out); }
  runtime::Task<void> drain() override { return certificates->close(); }

  std::unique_ptr<acme::Certificates> certificates;
};

}  // namespace

Result<void> Node::build_acme() {
  runtime::Ports& ports = runtime_.control_ports();
  const state::Store& store = store_for_certificates(*stores_);
  // Before that, a member may have a certificate that this node has not heard of.
  const auto may_order = [this] {
    return health() == gateway::Health::up || health() == gateway::Health::standby;
  };
  acme::Surroundings around{ports, store, store.keys ? store.keys : cookie_keys_, may_order,
                            log_.named("acme")};
  acme::Certificates::Folder folder{folder_.is_held() ? folder_.path("certificate-") : "",
                                    [this] { return journals_.folder_key("certificates-key"); }};
  auto made = std::make_unique<AcmePart>();
  made->certificates = std::make_unique<acme::Certificates>(
      std::move(around), tls_, http::make_client(ports, {.proxy = outbound_proxy().value_or(nullptr)}),
      std::move(folder));
  const acme::Certificates& certificates = *made->certificates;
  acme_ = std::move(made);

  const http::HttpConfig& http = config_.gateway.http;
  if (!http.redirect) return {};
  http::ServerOptions options = http.server;
  if (http.proxy_protocol)
    options.is_announced = [proxies = routes_->trusted_proxies](const IpAddress& peer) {
      return proxies.contains(peer);
    };
  auto opened = http::Redirect::open(
      runtime_.worker_ports(0), *http.redirect, std::move(options),
      [&certificates](std::string_view token) { return certificates.find_answer(token); },
      log_.named("redirect"));
  if (!opened) return std::move(opened).error().within("http.redirect.address");
  redirect_ = std::move(*opened);
  return {};
}

}  // namespace kith::app
