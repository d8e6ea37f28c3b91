// The last phase of a proxied request: to one of the app's servers and back, streamed both ways. Server-sent
// events pass as they come; a WebSocket becomes two byte streams joined (RFC 6455 section 1.3); over HTTP/2 a
// request's body may go on while the response comes, as gRPC does it. What is still open when its session
// ends is cut.
#pragma once

#include "gateway/answers.h"
#include "gateway/gateway.h"
#include "gateway/session/session_manager.h"
#include "gateway/relay/app_headers.h"

namespace kith::gateway {

// gRPC says something when there is something to say: on both sides that may take as long as any silence.
bool is_grpc(const http::RequestHead& request);

class Upstream {
 public:
  // Neither side of an upgraded connection said anything for so long: it is given up.
  static constexpr Duration kUpgradedIdle = 1h;
  static constexpr Duration kSilence = 5min;  // of either side within a body, and of gRPC before it
  // No further server is asked when the first was so long ago, nor after so many have had the request: it may
  // be the request that breaks them.
  static constexpr Duration kLongestSearch = 10s;
  static constexpr size_t kMostAsked = 2;

  Upstream(runtime::Ports& ports, http::Client& client, SessionManager& sessions,
           std::shared_ptr<const TlsContexts> tls, std::string node_name, UnderWay* under_way, Log log)
      : ports_(ports),
        client_(client),
        sessions_(sessions),
        tls_(std::move(tls)),
        node_name_(std::move(node_name)),
        streams_end_(under_way != nullptr ? under_way->streams_end() : std::stop_token()),
        open_streams_(under_way != nullptr ? &under_way->streams() : nullptr),
        app_headers_(log),
        log_(std::move(log)) {}

  AppHeaders& app_headers() { return app_headers_; }

  // Answers the request from one of the pool's servers.
  runtime::Task<void> run(RequestContext& context, UpstreamPool& pool);

 private:
  // Both sides of a stream of HTTP/2 may go on at the same time. uploads: for what the client still sends.
  runtime::Task<void> run_both_ways(RequestContext& context);
  runtime::Task<void> serve(RequestContext& context, runtime::Scope* uploads);
  using Response = std::unique_ptr<http::ClientResponse>;

  Result<void> make_request(RequestContext& context, const Server& server, http::ClientRequest& request);
  // Asks one server after the other while that does no harm. use: the request at the last of them.
  runtime::Task<Result<Response>> ask(RequestContext& context, runtime::Scope* uploads,
                                      std::optional<Servers::Use>& use);
  runtime::Task<void> answer_failure(RequestContext& context, const Error& failure);
  void note_failure(const RequestContext& context, Servers::Use& use, const http::Progress& progress,
                    const Error& failure);
  void let_rest(const RequestContext& context, Servers::Use& use, Servers::Failure failure);
  runtime::Task<void> relay(RequestContext& context, http::ClientResponse& response);
  runtime::Task<void> relay_upgraded(RequestContext& context, http::ClientResponse& response);

  runtime::Ports& ports_;
  http::Client& client_;
  SessionManager& sessions_;
  std::shared_ptr<const TlsContexts> tls_;
  std::string node_name_;
  std::stop_token streams_end_;
  OpenStreams* open_streams_;  // null: nothing is reloaded
  AppHeaders app_headers_;
  Log log_;
};

}  // namespace kith::gateway
