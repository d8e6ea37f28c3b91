#include "demo/application.h"

#include "demo/page.h"

namespace kith::demo {

runtime::Task<void> Application::handle(http::Exchange& exchange) {
  const http::RequestHead& request = exchange.request();
  Visit visit;
  visit.user = request.headers.get("X-User");
  visit.name = request.headers.get("X-Name");
  visit.email = request.headers.get("X-Email");
  visit.node = request.headers.get("X-Kith-Node");
  visit.forwarded_by = request.headers.get("X-Kith-Forwarded-By");

  http::ResponseHead head;
  head.headers.add("Cache-Control", "no-store");
  std::string body, type = "text/html; charset=utf-8";
  if (request.target.path == "/") {
    if (clicks_.size() < kMaxUsers || clicks_.contains(visit.user)) ++clicks_[visit.user][visit.node];
    visit.clicks = clicks_of(visit.user);
    body = render_page(visit);
  } else if (request.target.path == "/whoami") {
    visit.clicks = clicks_of(visit.user);
    body = render_json(visit);
    type = "application/json";
  } else {
    head.status = 404;
    body = "not found\n";
    type = "text/plain";
  }
  (void)co_await exchange.respond(std::move(head), std::move(body), std::move(type));
}

std::map<std::string, uint64_t> Application::clicks_of(const std::string& user) const {
  auto found = clicks_.find(user);
  return found == clicks_.end() ? std::map<std::string, uint64_t>() : found->second;
}

}  // namespace kith::demo
