#include "modes/llm/serving/outside_service.h"

#include "gateway/tls_profile.h"

namespace kith::modes::llm {

runtime::Task<Result<http::Client::Whole>> post_to_service(Services& services, const OutsideService& service,
                                                           std::string body, size_t max_response_bytes,
                                                           std::stop_token stop) {
  http::ClientRequest request;
  KITH_CO_TRY(request.url, http::parse_url(service.url));
  KITH_CO_TRY(request.tls, gateway::tls_profile(services.tls.get(), service.tls));
  request.head.method = "POST";
  request.head.headers.add("Content-Type", "application/json");
  for (const auto& [name, value] : service.headers) {
    const std::string_view text = value.reveal_text();  // from a file it ends with a line break
    request.head.headers.add(name, text.substr(0, text.find_last_not_of("\r\n") + 1));
  }
  request.use_proxy = true;
  request.head_timeout = request.total_timeout = service.timeout;
  request.stop = std::move(stop);
  auto fetching = services.client.fetch(std::move(request), std::move(body), max_response_bytes);
  co_return co_await std::move(fetching);
}

}  // namespace kith::modes::llm
