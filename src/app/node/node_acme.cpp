// Wires the certificates that ACME issues, and the listener that redirects to HTTPS.
#include "acme/routes.h"
#include "app/node/node_parts.h"
#include "app/outbound_proxy.h"
#include "app/serving/node_stores.h"
#include "state/stores.h"

namespace kith::app {
namespace {

// Nodes that keep their sessions to themselves may still have a cluster.
const state::Store& store_for_certificates(const state::Stores& stores) {
  if (const Result<const state::Store*> shared = stores.find(kCertificatesStore)) return **shared;
  const state::Store& of_rows = state::rows_store(stores);
  return of_rows.keys ? of_rows : state::events_store(stores);
}

constexpr std::string_view kCertificatesPart = "certificates";

struct AcmePart final : part::Part {
  void reload(const gateway::Routes& routes) override { certificates->configure(routes.config); }
  void start() override { certificates->start(); }
  part::Readiness readiness() const override {
    if (certificates->is_ready()) return {};
    return {part::Health::syncing, kCertificatesPart, "it has not yet looked for the members' certificates"};
  }
  void collect(metrics::Samples& out) const override { certificates->collect(out); }
  void add_warnings(metrics::Warnings& out) const override { certificates->add_warnings(out); }
  void add_keyed_values(part::KeyedValues& out) const override {
    if (certificates->is_in_use())
      out.push_back(
          {.name = "certificates by ACME",
           .after_routine = "stay valid",
           .after_leak = "are replaced, with their account. Revoke the former ones at the authority"});
  }
  runtime::Task<void> drain() override { return certificates->close(); }

  std::unique_ptr<acme::Certificates> certificates;
};

}  // namespace

Result<void> Node::build_acme() {
  runtime::Ports& ports = runtime_.control_ports();
  const state::Store& store = store_for_certificates(*stores_);
  const auto has_caught_up = [this] {
    const part::Readiness found = readiness();
    return found.health == part::Health::up || found.health == part::Health::standby ||
           found.part == kCertificatesPart;
  };
  const auto leaks = [this] {
    std::vector<acme::Leak> all;
    for (const auto& root : roots_->answers_to_leaks()) all.push_back({root.created, root.secret});
    return all;
  };
  acme::Surroundings around{.ports = ports,
                            .store = store,
                            .keys = store.keys ? store.keys : sessions_.cookie_keys,
                            .has_caught_up = has_caught_up,
                            .log = log_.named("acme"),
                            .leaks = leaks};
  acme::Certificates::Folder folder{folder_.is_held() ? folder_.path("certificate-") : "",
                                    [this] { return journals_.folder_key("certificates-key"); }};
  auto made = std::make_unique<AcmePart>();
  made->certificates = std::make_unique<acme::Certificates>(
      std::move(around), tls_, http::make_client(ports, {.proxy = outbound_proxy().value_or(nullptr)}),
      std::move(folder));
  acme::serve_certificates(*control_, *made->certificates);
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
  workers_.redirect = std::move(*opened);
  return {};
}

}  // namespace kith::app
