#include "gateway/relay/upstream.h"

#include "config/level_rules.h"
#include "gateway/config.h"
#include "gateway/hooks/phases.h"
#include "gateway/policy/access.h"
#include "gateway/relay/shared_caches.h"
#include "gateway/upstream/headers.h"
#include "gateway/upstream/paths.h"
#include "gateway/upstream/webdav.h"
#include "http/relay.h"

namespace kith::gateway {

namespace {

constexpr std::string_view kSessionEnded = "session ended", kBusy = "upstream busy",
                           kRestart = "node restarts", kPolicyChanged = "policy changed";

// Ends a relay from outside, both its sides; either may end it, and with it all that is referred to
// here, within the call.
struct Cut {
  http::ClientResponse& response;
  http::Exchange& exchange;
  bool over = false;  // the relay has ended
  bool made = false;

  void make() {
    if (over) return;
    made = true;
    response.abort();
    if (!over) exchange.abort();
  }
};

// Nothing is left to come but what is here already.
bool is_all_here(http::ClientResponse& response) {
  const auto& length = response.head().content_length;
  return response.body().complete() || (length && response.body().here().size() >= *length);
}

// The server says that it, or what is behind it, cannot do its work.
bool is_away(int status) { return status >= 502 && status <= 504; }

// What a page listens to as long as it is open (the HTML standard, section 9.2): it asks again when that
// ends. The same type in answer to a POST is an answer that takes its time.
bool is_event_source(const http::RequestHead& request, const http::ResponseHead& head) {
  return request.method == "GET" && head.headers.get("Content-Type").starts_with("text/event-stream");
}

// What has no end of its own, and so is judged again when the policies change.
bool is_stream(const http::RequestHead& request, const http::ResponseHead& head) {
  return head.headers.get("Content-Type").starts_with("text/event-stream") || is_grpc(request);
}

// An application's logout comes after the session's end, and is not to be cut for that.
bool ends_with_session(const RequestContext& context) {
  return context.session.holds && context.own_place != OwnPlace::logout;
}

// Of the server that was asked last.
Mount mount_of(const RequestContext& context) {
  return {context.app->config.strip_prefix, *context.server, context.client};
}

}  // namespace

bool is_grpc(const http::RequestHead& request) {
  return request.headers.get("Content-Type").starts_with("application/grpc");
}

Result<void> Upstream::make_request(RequestContext& context, const Server& server,
                                    http::ClientRequest& request) {
  const http::RequestHead& from = context.request();
  const AppConfig& app = context.app->config;
  const UpstreamConfig& upstream = context.pool->config;
  request.url.scheme = server.url.scheme;
  request.url.host = server.url.host;
  request.url.port = server.url.port;
  request.url.target = from.target;
  if (!from.target.raw.empty() && gets_raw_path(app, from.target)) request.url.target.path = from.target.raw;
  if (context.hook_effects.target) request.url.target = *context.hook_effects.target;
  if (!server.prefix.empty() || !app.strip_prefix.empty())
    request.url.target.path = mount_of(context).inner_path(request.url.target.path);
  request.host_header = upstream.preserve_host ? from.host : server.host;
  if (!upstream.tls.empty()) {
    auto profile = tls_ ? tls_->find(upstream.tls) : TlsContexts::const_iterator();
    // Never in its place the system's authorities: the profile may have been there to trust fewer.
    if (!tls_ || profile == tls_->end())
      return Error(Code::internal, "no TLS profile " + upstream.tls, Side::config);
    request.tls = profile->second->get();
  }
  request.head.method = from.method;
  request.head.content_length = from.content_length;
  request.head.chunked = from.chunked;
  if (from.upgrade == "websocket") request.head.upgrade = from.upgrade;
  UpstreamFacts facts{.client = context.client,
                      .request_id = context.request_id,
                      .node_name = node_name_,
                      .forwarded_by = context.forwarded_by(),
                      .prefix = app.strip_prefix};
  request.head.headers = upstream_headers(from, context.routes.injected, context.routes.cookies, facts);
  context.trace.replace_in(request.head.headers);
  app_headers_.remove_reserved(*context.app, request.head.headers);
  if (!context.is_safe_method())
    map_webdav_headers(request.head.headers, context, mount_of(context), request.host_header);
  app_headers_.add(context, request.head.headers);
  if (from.has_body()) request.body = &context.body;
  if (const auto& body = context.hook_effects.body; body && (from.has_body() || !body->empty())) {
    request.head.content_length = body->size();
    request.head.chunked = false;
    request.body = &context.exchange.body();
  }
  request.stop = context.client_gone.get_token();
  request.http2 = upstream.http2;
  if (upstream.timeout != Duration::zero()) {
    request.head_timeout = upstream.timeout;
  } else if (upstream.http2 && is_grpc(from)) {
    request.head_timeout = kSilence;
  }
  request.body_timeout = kSilence;
  request.keep_alive = upstream.keep_alive;
  if (upstream.http2) request.head.takes_trailers = from.headers.has_token("TE", "trailers");
  return {};
}

runtime::Task<void> Upstream::run(RequestContext& context, UpstreamPool& pool) {
  context.pool = &pool;
  context.client_gone = std::stop_source();
  context.exchange.when_gone([&context] {
    std::stop_source gone = context.client_gone;  // the request may end within the call
    gone.request_stop();
  });
  // A connection of HTTP/1.1 takes no answer while its client sends.
  const bool both_ways = context.request().http2 || !context.forwarded_by().empty();
  return both_ways && context.pool->config.http2 ? run_both_ways(context) : serve(context, nullptr);
}

runtime::Task<void> Upstream::run_both_ways(RequestContext& context) {
  runtime::Scope uploads;
  co_await serve(context, &uploads);
  // The answer is whole and the client still sends: nobody will read it.
  if (uploads.running() > 0) context.exchange.abort();
  co_await uploads.close();
}

runtime::Task<void> Upstream::serve(RequestContext& context, runtime::Scope* uploads) {
  if (context.request().method == "TRACE") {  // would show the client what we inject
    co_await answer_error(context, 405, "TRACE is not served.");
    co_return;
  }
  if (uploads == nullptr && context.request().has_body() && !context.hook_effects.body) {
    auto gathered = co_await context.body.gather();
    if (!gathered) {
      co_await answer_failure(context, gathered.error());
      co_return;
    }
  }
  // What is still on its way to the application ends with the session, as what comes from there does.
  std::optional<SessionWatch> upload;
  if (ends_with_session(context) && context.request().has_body() && !context.body.is_all_here()) {
    upload.emplace(sessions_.watch(context.session, [&context] {
      context.reason = kSessionEnded;
      std::stop_source gone = context.client_gone;  // the request may end within the call
      gone.request_stop();
    }));
  }
  std::optional<Servers::Use> use;
  auto asked = co_await ask(context, uploads, use);
  upload.reset();
  if (!asked) {
    co_await answer_failure(context, asked.error());
    co_return;
  }
  const Response response = std::move(*asked);
  if (response->head().status == 101) {
    co_await relay_upgraded(context, *response);
  } else {
    // The application has done its part. Who has this answer may ask again at once, and finds a place free.
    if (is_all_here(*response)) use.reset();
    co_await relay(context, *response);
  }
}

// It is not inlined, or every open response would keep its frame.
[[gnu::noinline]] runtime::Task<Result<Upstream::Response>> Upstream::ask(RequestContext& context,
                                                                          runtime::Scope* uploads,
                                                                          std::optional<Servers::Use>& use) {
  Servers& servers = context.pool->servers;
  uint64_t key = 0;
  if (servers.needs_key()) {
    const Identities& who = context.session.identities();
    key = Servers::key_of(who.empty() ? context.client.address.text()
                                      : who.front().connector + "\n" + who.front().subject);
  }
  const MonoTime begun = ports_.loop.now();
  uint64_t tried = 0;
  size_t asked = 0;
  std::optional<size_t> next = servers.choose(key, begun, tried);
  if (!next) co_return Error(Code::unavailable, std::string(kBusy));
  for (;;) {
    const Server& server = servers[*next];
    tried |= uint64_t{1} << *next;
    use.emplace(servers, *next, ports_.loop.now());
    context.server = &server;
    http::ClientRequest request;
    KITH_CO_TRY_VOID(make_request(context, server, request));
    http::Progress progress;
    request.progress = &progress;
    request.uploads = uploads;
    auto sent = co_await client_.send(request);
    const MonoTime now = ports_.loop.now();
    if (sent) {
      context.upstream_time = now - begun;
      use->tally((*sent)->head().status >= 500, now);
      if (is_away((*sent)->head().status)) {
        let_rest(context, *use, Servers::Failure::away);
      } else if (use->succeeded(now) && servers.size() > 1) {
        log_.info("upstream answers again", {{"app", context.app->config.name}, {"upstream", server.origin}});
      }
      co_return sent;
    }
    if (context.client_gone.stop_requested())
      co_return Error(Code::closed, std::string(kClientGone), Side::client);
    if (sent.error().side() == Side::upstream) note_failure(context, *use, progress, sent.error());
    if (!progress.is_repeatable(context.request().method, sent.error())) co_return sent;
    if (progress.sent && ++asked == kMostAsked) co_return sent;
    if (now - begun < kLongestSearch) next = servers.choose(key, now, tried);
    if (!next || now - begun >= kLongestSearch) co_return sent;
  }
}

void Upstream::note_failure(const RequestContext& context, Servers::Use& use, const http::Progress& progress,
                            const Error& failure) {
  log_.warn("upstream failed", {{"request_id", context.request_id},
                                {"upstream", context.server->origin},
                                {"error_code", to_string(failure.code())},
                                {"error", failure.message()}});
  if (failure.code() == Code::limit) return;  // we are short ourselves
  use.tally(true, ports_.loop.now());
  let_rest(context, use, progress.sent ? Servers::Failure::broken : Servers::Failure::unreachable);
}

void Upstream::let_rest(const RequestContext& context, Servers::Use& use, Servers::Failure failure) {
  if (context.pool->servers.size() == 1) return;
  const Duration rest = use.failed(failure, ports_.loop.now());
  if (rest > Duration::zero())
    log_.warn("upstream rests", {{"app", context.app->config.name},
                                 {"upstream", context.server->origin},
                                 {"for_seconds", rest / 1s}});
}

// It is not inlined, or every open response would keep its frame.
[[gnu::noinline]] runtime::Task<void> Upstream::answer_failure(RequestContext& context,
                                                               const Error& failure) {
  if (failure.side() == Side::client && failure.code() == Code::limit) {
    context.reason = "body too large";
    co_await answer_error(context, 413, "The body of the request is too large (http.limits.bodyBytes).");
    co_return;
  }
  if (failure.side() == Side::client && failure.code() == Code::protocol) {
    context.reason = "malformed body";
    co_await answer_error(context, 400, "The body of the request is malformed.");
    co_return;
  }
  if (failure.side() == Side::client || failure.side() == Side::peer) {
    // Its own request's body broke off: there is nobody to answer.
    if (context.reason != kSessionEnded) context.reason = kClientGone;
    log_.info(context.reason, {{"request_id", context.request_id}, {"error", failure.message()}});
    context.exchange.abort();
    co_return;
  }
  if (failure.side() == Side::us && failure.code() == Code::unavailable) {
    context.reason = kBusy;
    http::Headers extra;
    extra.add("Retry-After", "1");
    co_await answer_error(context, 503, "The application has too much to do. Try again in a moment.",
                          std::move(extra));
    co_return;
  }
  context.reason = "upstream failed";
  if (failure.side() != Side::upstream)
    log_.error("upstream request not made",
               {{"request_id", context.request_id}, {"error", failure.message()}});
  if (failure.code() == Code::timeout) {
    co_await answer_error(context, 504, "The application did not answer in time.");
  } else {
    co_await answer_error(context, 502, "The application cannot be reached.");
  }
}

runtime::Task<void> Upstream::relay(RequestContext& context, http::ClientResponse& response) {
  http::ResponseHead head;
  head.status = response.head().status;
  head.headers = client_headers(response.head().headers, context.routes.cookies, mount_of(context),
                                context.pool->config.http2);
  if (config::holds("private_responses", context.routes.config.compatibility))
    keep_from_shared_caches(context, head.headers);
  head.content_length = response.head().content_length;
  if (context.app->config.modify_response) {
    const bool goes_on = co_await run_response_hook(context, head, response);
    if (!goes_on) co_return;
  }
  const bool endless = is_event_source(context.request(), response.head());
  if (endless && streams_end_.stop_requested() && !is_all_here(response)) {
    // Asked for too late. A page asks again after a stream that ended, and not after every failure.
    context.reason = kRestart;
    response.abort();
    head.content_length.reset();
    if (co_await context.exchange.start(std::move(head))) (void)co_await context.exchange.finish();
    co_return;
  }
  std::shared_ptr<Cut> cut;
  std::optional<SessionWatch> watch;
  std::optional<std::stop_callback<std::function<void()>>> restart;
  if ((context.session.holds || endless) && !is_all_here(response)) {
    cut = std::make_shared<Cut>(Cut{response, context.exchange});
    // With a reference of its own: the relay may end within the call, and with it this function.
    const std::function<void()> make = [cut] { std::shared_ptr(cut)->make(); };
    if (ends_with_session(context)) watch.emplace(sessions_.watch(context.session, make));
    if (endless) restart.emplace(streams_end_, make);
  }
  std::optional<OpenStreams::Entry> open;
  if (open_streams_ != nullptr && !is_all_here(response) && is_stream(context.request(), response.head())) {
    if (!cut) cut = std::make_shared<Cut>(Cut{response, context.exchange});
    const std::function<void()> refuse = [cut, &context] {
      context.reason = kPolicyChanged;
      std::shared_ptr(cut)->make();
    };
    open.emplace(*open_streams_, context, refuse);
    if (!open_streams_->allows(context)) refuse();
  }
  if (endless) context.place.unlink();
  std::stop_callback leave(context.client_gone.get_token(), [&response] { response.abort(); });
  auto relayed = co_await context.exchange.start(std::move(head));
  if (relayed) relayed = co_await http::relay_body(response.body(), context.exchange);
  if (cut) cut->over = true;
  if (relayed) co_return;
  // Whoever broke off, the client has to see that the response is not whole.
  const bool by_upstream = relayed.error().side() == Side::upstream && !context.client_gone.stop_requested();
  if (context.reason != kPolicyChanged)
    context.reason = cut && cut->made ? (streams_end_.stop_requested() ? kRestart : kSessionEnded)
                     : by_upstream    ? "upstream broke off"
                                      : kClientGone;
  log_.info(context.reason, {{"request_id", context.request_id}, {"error", relayed.error().message()}});
  response.abort();
  context.exchange.abort();
}

// It is not inlined, or every open response would keep its frame.
[[gnu::noinline]] runtime::Task<void> Upstream::relay_upgraded(RequestContext& context,
                                                               http::ClientResponse& response) {
  if (context.request().upgrade != "websocket") {  // nobody asked for it
    response.abort();
    co_await answer_error(context, 502, "The application answered out of turn.");
    co_return;
  }
  http::ResponseHead head;
  head.status = 101;
  head.headers = client_headers(response.head().headers, context.routes.cookies, mount_of(context));
  std::unique_ptr<runtime::Stream> upstream = response.take_upgraded();
  auto client = co_await context.exchange.upgrade(std::move(head));
  if (!client) co_return;
  std::unique_ptr<runtime::Stream> browser = std::move(*client);
  context.place.unlink();
  std::stop_callback restart(streams_end_, [&context, &browser] {
    context.reason = kRestart;
    browser->close();
  });
  std::optional<SessionWatch> watch;
  if (context.session.holds) {
    watch.emplace(sessions_.watch(context.session, [&context, &browser] {
      context.reason = kSessionEnded;
      browser->close();
    }));
  }
  std::optional<OpenStreams::Entry> open;
  if (open_streams_ != nullptr) {
    const std::function<void()> refuse = [&context, &browser] {
      context.reason = kPolicyChanged;
      browser->close();
    };
    open.emplace(*open_streams_, context, refuse);
    if (!open_streams_->allows(context)) refuse();
  }
  co_await http::relay_duplex(ports_.loop, *browser, *upstream, kUpgradedIdle);
}

}  // namespace kith::gateway
