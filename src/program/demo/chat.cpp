#include "demo/chat.h"

#include "demo/front.h"

namespace kith::demo {

runtime::Task<void> ChatApplication::handle(http::Exchange& exchange) {
  if (!exchange.request().target.path.starts_with("/chat/")) co_return co_await pages_.handle(exchange);
  const Result<Response> response = co_await call_as_user(exchange.request());
  http::ResponseHead head;
  head.status = response ? response->status : 502;
  std::string body = response ? response->body : response.error().message(), type = "text/plain";
  (void)co_await exchange.respond(std::move(head), std::move(body), std::move(type));
}

runtime::Task<Result<Response>> ChatApplication::call_as_user(const http::RequestHead& asked) {
  const std::string_view token = asked.headers.get("X-Kith-Token"), path = asked.target.path;
  Browser kith(client_, site_);
  Request request = json_request("POST", "/v1/chat/completions", token, kStandInQuestion);
  if (path == "/chat/limits") request = json_request("GET", "/v1/kith/limits", token, "");
  if (path == "/chat/tool" || path == "/chat/listen") {
    KITH_CO_TRY(request, co_await open_mcp_session(kith, site_.front_port, token));
    if (path == "/chat/listen") co_return co_await listen(request);
    request.body =
        R"({"jsonrpc": "2.0", "id": 2, "method": "tools/call", "params": {"name": "notes_whoami"}})";
  }
  co_return co_await kith.send(site_.front_port, request);
}

runtime::Task<Result<Response>> ChatApplication::listen(const Request& in_session) {
  KITH_CO_TRY(http::Target target, http::parse_target(in_session.target, http::AmbiguousPaths::taken));
  http::ClientRequest request = request_to(site_.nodes[1].http_port, std::move(target));
  request.host_header = site_.host();
  request.head.method = "GET";
  request.total_timeout = kTimeout;
  for (const auto& [name, value] : in_session.headers) request.head.headers.add(name, value);
  KITH_CO_TRY(stream_, co_await client_.send(request));
  Response opened;
  opened.status = stream_->head().status;
  co_return opened;
}

}  // namespace kith::demo
