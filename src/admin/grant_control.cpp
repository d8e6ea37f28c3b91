#include "admin/grant_control.h"

#include <algorithm>
#include <map>

#include "base/text.h"

namespace kith::admin {
namespace {

using gateway::GrantSummary;
using gateway::TokenIssuer;

constexpr uint64_t kGrantsShown = 100, kMaxGrantsShown = 10'000;

struct GrantFilter {
  std::string client, user, connector;  // "": any

  explicit GrantFilter(const ControlRequest& request)
      : client(request.get("client")), user(request.get("user")), connector(request.get("connector")) {}
  bool takes(const GrantSummary& grant) const {
    return (client.empty() || grant.client_id == client) &&
           (connector.empty() || grant.connector == connector) && (user.empty() || is_of_user(grant, user));
  }
};

json::object grant_row(const GrantSummary& grant) {
  return {{"id", grant.id},
          {"client_id", grant.client_id},
          {"connector", grant.connector},
          {"user", grant.user},
          {"scopes", json::array(grant.scopes.begin(), grant.scopes.end())},
          {"refresh_token", grant.has_refresh_token},
          {"created", format_rfc3339(grant.created)},
          {"refreshed", format_rfc3339(grant.refreshed)},
          {"expires", format_rfc3339(grant.expires)}};
}

ControlReply grants_ended(uint64_t count, bool confirmed) {
  return {200, {{"ended", count}, {"confirmed", confirmed}, {"waiting_for", json::array()}}};
}

class Grants {
 public:
  explicit Grants(GrantControl control) : control_(std::move(control)) {}

  using Action = runtime::Task<ControlReply> (Grants::*)(TokenIssuer&, const ControlRequest&);
  runtime::Task<ControlReply> run(Action action, ControlRequest request) {
    const std::shared_ptr<TokenIssuer> issuer = control_.sessions.issuer();
    if (!issuer) co_return control_failure(404, "this node has no oidcProvider");
    runtime::Task<ControlReply> acting = (this->*action)(*issuer, request);
    co_return co_await std::move(acting);
  }

  runtime::Task<ControlReply> list_clients(TokenIssuer& issuer, const ControlRequest& /*request*/) {
    std::map<std::string, uint64_t, std::less<>> counts;
    const TokenIssuer::GrantVisitor count = [&counts](const GrantSummary& grant) {
      ++counts[grant.client_id];
    };
    const auto visited = co_await issuer.visit_grants(control_.loop, count);
    if (!visited) co_return control_failure(503, visited.error().message());
    json::array clients = issuer.clients();
    for (json::value& client : clients) {
      const uint64_t grants = counts[std::string(find_string(client.as_object(), "client_id"))];
      client.as_object()["grants"] = grants;
    }
    ControlReply reply;
    reply.body["clients"] = std::move(clients);
    co_return reply;
  }

  runtime::Task<ControlReply> list(TokenIssuer& issuer, const ControlRequest& request) {
    const uint64_t limit =
        request.get("limit").empty() ? kGrantsShown : parse_u64(request.get("limit")).value_or(0);
    if (limit == 0 || limit > kMaxGrantsShown)
      co_return control_failure(400, "limit: a number from 1 to " + std::to_string(kMaxGrantsShown));
    const GrantFilter filter(request);
    json::array rows;
    uint64_t live = 0, matched = 0;
    const TokenIssuer::GrantVisitor collect = [&](const GrantSummary& grant) {
      ++live;
      if (filter.takes(grant) && ++matched <= limit) rows.push_back(grant_row(grant));
    };
    const auto visited = co_await issuer.visit_grants(control_.loop, collect);
    if (!visited) co_return control_failure(503, visited.error().message());
    ControlReply reply;
    reply.body["grants"] = std::move(rows);
    reply.body["matched"] = matched;
    reply.body["live"] = live;
    co_return reply;
  }

  runtime::Task<ControlReply> revoke_one(TokenIssuer& issuer, const ControlRequest& request) {
    const auto written = co_await issuer.revoke_grant(control_.loop, request.argument);
    if (!written)
      co_return control_failure(written.error().code() == Code::not_found ? 404 : 503,
                                written.error().message());
    announce(GrantFilter(request), request.argument, 1);
    co_return grants_ended(1, written->at_level);
  }

  runtime::Task<ControlReply> revoke_many(TokenIssuer& issuer, const ControlRequest& request) {
    const GrantFilter filter(request);
    if (filter.client.empty())
      co_return control_failure(400, "give client, and user or connector if you like");
    std::vector<std::string> ids;
    const TokenIssuer::GrantVisitor collect = [&](const GrantSummary& grant) {
      if (filter.takes(grant)) ids.push_back(grant.id);
    };
    const auto visited = co_await issuer.visit_grants(control_.loop, collect);
    if (!visited) co_return control_failure(503, visited.error().message());
    if (ids.empty() && !has_client(issuer, filter.client))
      co_return control_failure(404, "there is no client " + filter.client);
    bool confirmed = true;
    if (filter.user.empty() && filter.connector.empty()) {
      const auto written = co_await issuer.revoke_client(control_.loop, filter.client);
      if (!written) co_return control_failure(503, written.error().message());
      confirmed = written->at_level;
    } else {
      for (const std::string& id : ids) {
        const auto written = co_await issuer.revoke_grant(control_.loop, id);
        if (!written && written.error().code() != Code::not_found)
          co_return control_failure(503, written.error().message());
        confirmed = confirmed && (!written || written->at_level);
      }
    }
    announce(filter, "", ids.size());
    co_return grants_ended(ids.size(), confirmed);
  }

 private:
  static bool has_client(const TokenIssuer& issuer, std::string_view id) {
    const json::array clients = issuer.clients();
    return std::any_of(clients.begin(), clients.end(), [id](const json::value& client) {
      return find_string(client.as_object(), "client_id") == id;
    });
  }

  void announce(const GrantFilter& filter, std::string_view grant, uint64_t count) const {
    control_.log.info(
        "grants revoked by an administrator",
        {{"client_id", filter.client}, {"user_id", filter.user}, {"grant", grant}, {"grants", count}});
    if (control_.cluster == nullptr) return;
    json::object fields{{"actor", "administrator"}, {"grants", count}};
    if (!grant.empty()) fields["grant"] = grant;
    if (!filter.client.empty()) fields["client_id"] = filter.client;
    if (!filter.user.empty()) fields["subject"] = filter.user;
    control_.cluster->events().tell(Level::warn, "grants.revoked", std::move(fields));
  }

  GrantControl control_;
};

}  // namespace

bool is_of_user(const GrantSummary& grant, std::string_view user) {
  return grant.user == user || std::find(grant.names.begin(), grant.names.end(), user) != grant.names.end();
}

void serve_grants(ControlServer& server, GrantControl control) {
  auto grants = std::make_shared<Grants>(std::move(control));
  auto serve = [&](const char* what, Grants::Action action) {
    server.on(what,
              [grants, action](ControlRequest request) { return grants->run(action, std::move(request)); });
  };
  serve("GET /v1/clients", &Grants::list_clients);
  serve("GET /v1/grants", &Grants::list);
  serve("DELETE /v1/grants", &Grants::revoke_many);
  serve("DELETE /v1/grants/", &Grants::revoke_one);
}

}  // namespace kith::admin
