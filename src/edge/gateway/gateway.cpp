#include "gateway/gateway.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "gateway/access_log.h"
#include "gateway/answers.h"
#include "gateway/assertion/assertions.h"
#include "gateway/attributes/attributes.h"
#include "gateway/config.h"
#include "gateway/context.h"
#include "gateway/factors/factor_flow.h"
#include "gateway/hooks/hooks.h"
#include "gateway/hooks/phases.h"
#include "gateway/login/front_door.h"
#include "gateway/login/group_gaps.h"
#include "gateway/login/health_watch.h"
#include "gateway/login/login.h"
#include "gateway/login_notes.h"
#include "gateway/logout/logout.h"
#include "gateway/mode.h"
#include "gateway/other_regions.h"
#include "gateway/policy/access.h"
#include "gateway/policy/factor_demand.h"
#include "gateway/policy/rate_limits.h"
#include "gateway/recheck/user_checks.h"
#include "gateway/relay/upstream.h"
#include "gateway/request_metrics.h"
#include "gateway/request_span.h"
#include "gateway/session/affinity.h"
#include "gateway/session/cookie_scope.h"
#include "gateway/session/session_manager.h"
#include "gateway/session/session_phase.h"
#include "gateway/signals/signals.h"
#include "gateway/tokens/basic_phase.h"
#include "gateway/tokens/bearer_phase.h"
#include "gateway/tokens/refresh_phase.h"
#include "gateway/tokens/token_watch.h"
#include "gateway/upstream/headers.h"
#include "gateway/upstream/webdav.h"
#include "http/chars.h"
#include "http/http1/codec.h"
#include "runtime/random.h"
#include "state/login_keys.h"

namespace kith::gateway {

std::string_view to_string(Health health) {
  switch (health) {
    case Health::starting: return "starting";
    case Health::syncing: return "syncing";
    case Health::up: return "up";
    case Health::wrong_clock: return "wrong_clock";
    case Health::wrong_configuration: return "wrong_configuration";
    case Health::disk_stalled: return "disk_stalled";
    case Health::link_broken: return "link_broken";
    case Health::standby: return "standby";
    case Health::no_majority: return "no_majority";
    case Health::draining: return "draining";
    case Health::left: return "left";
    case Health::key_refused: return "key_refused";
    case Health::refused: return "refused";
  }
  return "starting";
}

namespace {

constexpr size_t kRequestIdBytes = 12;
constexpr size_t kMaxRequestId = 128;

bool is_request_id(std::string_view text) {
  return !text.empty() && text.size() <= kMaxRequestId && http::chars::all(text, http::chars::kName);
}

// Kept from whom we believe, since one request then has one id in all logs; else made.
std::string choose_request_id(const RequestContext& context, runtime::Entropy& entropy) {
  const http::Headers& headers = context.request().headers;
  bool believed = context.client.peer_trusted || !context.forwarded_by().empty();
  if (believed && headers.count(kRequestIdHeader.text) == 1) {
    const std::string_view received = headers.get(kRequestIdHeader.text);
    if (is_request_id(received)) return std::string(received);
  }
  return hex(runtime::random_array<kRequestIdBytes>(entropy));
}

}  // namespace

Gateway::Gateway(Services services, std::shared_ptr<const Routes> routes)
    : services_(std::move(services)),
      login_log_(services_.stores.service<identity::LoginLog>()),
      routes_(std::move(routes)),
      history_(history_of(*routes_)),
      counters_(services_.counters),
      log_(services_.log.named("gateway")),
      access_(services_.log.named("access")) {
  KITH_CHECK(services_.cookie_keys);
  for (const auto& connector : services_.connectors) connector->link(services_.connectors);
  for (const auto& connector : services_.connectors)
    if (&connector->active() == connector.get()) callbacks_.add(*connector);
  metrics_ = std::make_unique<RequestMetrics>(*services_.metrics, *routes_);
  const auto& keys = services_.cookie_keys;
  sessions_ = std::make_unique<SessionManager>(*routes_, services_.ports, services_.store, keys,
                                               services_.find_node, counters_, log_);
  hooks_ = std::make_unique<Hooks>(services_, *routes_, sessions_.get());
  session_phase_ =
      std::make_unique<SessionPhase>(routes_->config.http.routing, services_.ports, *sessions_,
                                     services_.forwarder, services_.forwards_beyond_store, counters_, log_);
  session_phase_->consult(services_.stores.service<OtherRegions>());
  session_phase_->ask_about_hosts([this](RequestContext& context) {
    const auto [mode, host] = find_described_host(context);
    if (mode == nullptr || context.own_place != OwnPlace::none || !is_cookie_for(context.session, host))
      return false;
    context.describer = mode;
    return true;
  });
  if (routes_->receives_signals) signals_ = std::make_unique<Signals>(services_, *routes_);
  login_ = std::make_unique<LoginFlow>(*routes_, services_.ports, scope_, *sessions_, services_.connectors,
                                       state::login_keys(services_.stores, keys), counters_,
                                       *services_.metrics, log_);
  if (signals_) login_->consult(signals_->ledger());
  if (FactorFlow::is_needed(services_, *routes_)) {
    factors_ = std::make_unique<FactorFlow>(*login_, services_, *routes_);
    login_->add_factors(*factors_);
  }
  logout_ = std::make_unique<LogoutFlow>(*routes_, services_.ports, scope_, *sessions_, services_.connectors,
                                         keys, services_.stores.main().cache, log_);
  if (signals_) logout_->consult(signals_->ledger());
  assertions_ = std::make_unique<Assertions>(*routes_, keys, log_);
  attributes_ = std::make_unique<AttributeLoader>(services_, log_);
  refresh_phase_ = std::make_unique<RefreshPhase>(services_, *routes_, *sessions_, scope_, log_);
  user_checks_ = std::make_unique<UserChecks>(services_, *routes_, *refresh_phase_, scope_, log_);
  sessions_->watch_tokens_with([this](std::shared_ptr<const VerifiedToken> token,
                                      std::function<void()> on_end) {
    return watch_token(services_.ports.loop, services_.store, scope_, std::move(token), std::move(on_end));
  });
  limits_ = std::make_unique<RateLimits>(services_.ports.loop, services_.limits, services_.strict_limits);
  upstream_ = std::make_unique<Upstream>(services_.ports, services_.client, *sessions_, services_.tls,
                                         services_.node_name, services_.under_way, log_);
  for (const App& app : routes_->apps)
    modes_.push_back(app.mode->make({services_, *routes_, app, *sessions_, *login_, *logout_, *upstream_,
                                     scope_, *hooks_, *user_checks_, *attributes_, callbacks_, *this}));
  bearer_phase_ = std::make_unique<BearerPhase>(services_, *routes_, modes_, log_);
  basic_phase_ = std::make_unique<BasicPhase>(services_, *routes_, log_);
  std::set<std::string_view> types;
  for (size_t i = 0; i < modes_.size(); ++i) {
    if (modes_[i]->intercepts() && types.insert(routes_->apps[i].config.mode->type()).second)
      interceptors_.push_back(modes_[i].get());
  }
}

Gateway::~Gateway() = default;

void Gateway::start() {
  for (const auto& mode : modes_) mode->start();
  if (signals_) signals_->start(scope_);
  user_checks_->start();
  watch_connectors(services_, *routes_, scope_);
}

// A request, from its first phase to its last byte.
class Gateway::Visit {
 public:
  explicit Visit(Gateway& gateway) : gateway_(gateway) { ++gateway_.under_way_; }
  ~Visit() {
    if (--gateway_.under_way_ > 0 || !gateway_.closing_) return;
    // Later: who waits will destroy the gateway, and the last of its requests is still on the stack.
    gateway_.services_.ports.loop.post([&gateway = gateway_] { gateway.all_answered_.set(true); });
  }
  Visit(const Visit&) = delete;
  Visit& operator=(const Visit&) = delete;

 private:
  Gateway& gateway_;
};

runtime::Task<Identities> Gateway::find_present(Identities identities) {
  if (closing_) co_return identities;
  const Visit visit(*this);
  auto checking = user_checks_->check(identities, {identity::Credential::session}, {}, Patience::request);
  const UserChecks::Outcome checked = co_await std::move(checking);
  if (!checked.may_go_on()) identities.clear();
  co_return identities;
}

runtime::Task<Result<void>> Gateway::test_connector(std::string name, Duration timeout) {
  identity::Connector* connector = find_connector(name);
  if (connector == nullptr) co_return Error(Code::not_found, "this node has no such connector");
  if (closing_) co_return Error(Code::unavailable, "this node is stopping");
  const Visit visit(*this);
  runtime::Task<Result<void>> probing = connector->probe(timeout, scope_.stop_token());
  KITH_CO_TRY_VOID(co_await std::move(probing));
  runtime::Task<Result<void>> redeeming = connector->probe_back_channel(timeout, scope_.stop_token());
  co_return co_await std::move(redeeming);
}

runtime::Task<bool> Gateway::run_as_request(runtime::Task<void> work) {
  if (closing_) co_return false;
  const Visit visit(*this);
  co_await std::move(work);
  co_return true;
}

runtime::Task<void> Gateway::close() {
  closing_ = true;
  if (under_way_ > 0) co_await all_answered_.wait();
  co_await scope_.close();
}

runtime::Task<void> Gateway::handle(http::Exchange& exchange, ListenerKind listener) {
  const Visit visit(*this);
  RequestContext context(exchange, *routes_);
  context.listener = listener;
  prepare(context);
  metrics_->begin();
  co_await run_phases(context);
  const MonoTime finished = services_.ports.loop.now();
  note_denial(context);
  record_refusal(context);
  metrics_->end(context, finished);
  if (context.trace.is_recorded()) record_span(*services_.tracer, context, finished);
  if (routes_->config.http.access_log) {
    write_access_log(access_, routes_->config.http.access_log_level, context,
                     {.node_name = services_.node_name, .finished = finished});
  }
}

void Gateway::prepare(RequestContext& context) {
  runtime::Loop& loop = services_.ports.loop;
  context.started = loop.now();
  if (services_.under_way != nullptr) services_.under_way->add(context.place, context.started);
  context.endpoint_deadline = context.started + routes_->config.http.endpoint_timeout;
  context.now = loop.wall_now();
  context.login = login_.get();
  context.login_log = login_log_;
  context.history = history_;
  context.assertions = assertions_.get();
  context.hooks = hooks_.get();
  context.attributes = attributes_.get();
  context.user_checks = user_checks_.get();
  context.client = client_facts(context.request(), context.exchange.origin(), routes_->trusted_proxies);
  context.has_login_host = !routes_->login_host.empty() && services_.health.may_hand_over();
  context.request_id = choose_request_id(context, services_.ports.entropy);
  context.trace.read(context.request().headers, services_.ports.entropy);
  // Probes would bury the traces that somebody wants to see.
  if (services_.tracer != nullptr && context.request().target.path != routes_->config.health.location)
    context.trace.begin_span(*services_.tracer, services_.ports.entropy);
  http::Headers& ours = context.exchange.response_headers();
  ours.add_named(kNodeHeader, services_.node_name);
  ours.add_named(kRequestIdHeader, context.request_id);
  if (!context.forwarded_by().empty()) {
    ours.add_named(kForwardedByHeader, context.forwarded_by());
    counters_.requests_forwarded_in.add();
  }
  if (expects_affinity(routes_->config)) {
    context.exchange.adapt_response(
        [&cookies = routes_->cookies](http::ResponseHead& head) { add_twin_cookie(cookies, head.headers); });
  }
  counters_.requests.add();
}

// The phases, as ARCHITECTURE.md lists them. The first that has an answer ends the request.
runtime::Task<void> Gateway::run_phases(RequestContext& context) {
  Answer answer = endpoint_phase(context, Stage::always);
  if (!answer && services_.health.withdrawal()) {
    const bool has_responded = co_await withdrawal_phase(context);
    if (has_responded) co_return;
  }
  if (!answer) answer = readiness_phase(context);
  if (!answer) answer = endpoint_phase(context, Stage::when_ready);
  if (!answer) answer = standing_phase(context);
  if (!answer) answer = endpoint_phase(context, Stage::when_serving);
  if (answer) co_return co_await *std::move(answer);

  route_phase(context);
  if (!session_phase_->recognise(context)) {
    const Step step = co_await session_phase_->come_level(context);
    if (step == Step::answered) co_return;
  }
  if (sessions_->has_former(context.session)) co_await succeed_former_session(context);
  if (needs_expiry_hooks(context)) answer = co_await run_expiry_hooks(context);
  // An application's own logout goes through its policies.
  const bool is_passed_logout = !answer && LogoutFlow::reaches_application(context);
  if (!answer && !is_passed_logout) answer = endpoint_phase(context, Stage::with_session);
  if (!answer && refresh_phase_->is_due(context)) co_await refresh_phase_->run(context);
  if (!answer && !user_checks_->recognize(context)) co_await user_checks_->run(context, Patience::request);
  if (!answer) answer = endpoint_phase(context, Stage::with_checked_user);
  if (!answer && !interceptors_.empty()) answer = intercept_phase(context);
  if (!answer && !is_passed_logout && bearer_phase_->applies(context) && !bearer_phase_->recognize(context))
    co_await bearer_phase_->verify(context);
  if (!answer && BasicPhase::applies(context)) {
    Answer verifying;  // the credentials stay out of this frame, which every open request keeps
    if (auto given = basic_phase_->recognize(context); given && !is_passed_logout)
      verifying = basic_phase_->verify(context, *std::move(given));
    if (verifying) co_await *std::move(verifying);
  }
  if (!answer && context.app != nullptr && !context.app->config.attr_providers.empty())
    answer = co_await attributes_phase(context);
  if (!answer) answer = access_phase(context);
  if (!answer && context.app->has_policy_hooks && context.mode->access(context) == Access::policy)
    answer = co_await hooked_policy_phase(context);
  if (!answer && !context.app->config.rate_limits.empty()) answer = co_await limits_phase(context);
  if (!answer && context.app->has_request_hooks) answer = co_await run_request_hooks(context);
  if (is_passed_logout) answer = passed_logout_phase(context, !answer);
  if (!answer) answer = mode_phase(context);
  co_await *std::move(answer);
}

runtime::Task<void> Gateway::succeed_former_session(RequestContext& context) {
  co_await refresh_phase_->inherit(context.session);
  co_await sessions_->end_former(context.session);
}

runtime::Task<void> Gateway::passed_logout_phase(RequestContext& context, bool is_allowed) {
  return is_allowed && context.session.live ? logout_->pass_on(context, context.mode->serve(context))
                                            : logout_->keep_back(context);
}

runtime::Task<void> Gateway::mode_phase(RequestContext& context) {
  if (context.is_withdrawn && context.mode->may_grant(context)) return answer_withdrawn(context);
  if (SessionManager::needs_renewal(context.session))
    context.exchange.add_cookie(*sessions_->renewed_cookie(context.session, cookie_scope(context)));
  if (history_ != nullptr && context.session.holds) first_uses_.note(context);
  return context.mode->serve(context);
}

Gateway::Answer Gateway::health_phase(RequestContext& context) {
  if (context.request().target.path != routes_->config.health.location) return std::nullopt;
  context.decision = "health";
  return answer_health(context);
}

runtime::Task<void> Gateway::answer_health(RequestContext& context) {
  if (!context.is_safe_method()) {
    co_await answer_wrong_method(context, "GET, HEAD", "GET only.");
    co_return;
  }
  Health health = services_.health.checked_health();
  http::ResponseHead head;
  const bool passes =
      health == Health::up || services_.health.passes_withdrawn(context.request().target.query);
  head.status = passes ? 200 : 503;
  head.headers.add("Cache-Control", "no-store");
  std::string body = std::string("{\"status\":\"").append(to_string(health)).append("\"");
  if (services_.health.degraded()) body += ",\"degraded\":true";
  body += "}";
  std::string type = "application/json";
  (void)co_await context.exchange.respond(std::move(head), std::move(body), std::move(type));
}

// A member that forwards a request has chosen this node for what it holds, and reaches the others itself.
// This is not inlined, or every open request would keep its frame.
[[gnu::noinline]] runtime::Task<bool> Gateway::withdrawal_phase(RequestContext& context) {
  const Withdrawal withdrawal = services_.health.withdrawal().value_or(Withdrawal());
  if (withdrawal.substitute) {
    const bool has_responded = co_await pass_to(context, *withdrawal.substitute,
                                                "Another node has your request and did not answer.");
    if (has_responded) co_return true;
  }
  context.is_withdrawn = withdrawal.may_serve && (withdrawal.is_cut_off || context.forwarded_by().empty());
  co_return false;
}

// A balancer without checks of its own learns from the answer that another node is to be asked. What a
// member forwarded is served: it has chosen this node for what it holds. So is everything while draining.
Gateway::Answer Gateway::readiness_phase(RequestContext& context) {
  if (context.is_withdrawn) return std::nullopt;
  Health health = services_.health.health();
  const bool is_out = health == Health::starting || health == Health::syncing ||
                      health == Health::wrong_clock || health == Health::left ||
                      health == Health::key_refused || health == Health::refused ||
                      health == Health::disk_stalled;
  const bool has_other_policies = !services_.health.has_current_policies();  // also then
  if (!has_other_policies && (!is_out || !context.forwarded_by().empty())) return std::nullopt;
  context.decision = "unready";
  context.reason = to_string(health);
  http::Headers extra;
  extra.add("Retry-After", "1");
  return answer_error(context, 503, "This node is not ready. Try again in a moment.", std::move(extra));
}

// What does not serve hands the request to who does, one hop, or says that it does not.
Gateway::Answer Gateway::standing_phase(RequestContext& context) {
  if (context.is_withdrawn) return std::nullopt;
  cluster::Standing standing = services_.health.standing();
  if (standing.kind == cluster::Standing::Kind::serves || standing.is_lingering) return std::nullopt;
  return hand_over(context, standing.leader);
}

runtime::Task<bool> Gateway::pass_to(RequestContext& context, NodeId node, std::string_view if_lost) {
  if (services_.forwarder == nullptr || !context.forwarded_by().empty()) co_return false;
  auto sent = co_await session_phase_->forward(context, node);
  if (sent) co_return true;
  counters_.forward_failures.add();
  context.forwarded_to.clear();
  if (!is_out_of_hand(context, sent.error())) co_return false;
  co_await answer_out_of_hand(context, sent.error(), if_lost);
  co_return true;
}

runtime::Task<void> Gateway::hand_over(RequestContext& context, std::optional<NodeId> leader) {
  if (leader) {
    const bool has_responded =
        co_await pass_to(context, *leader, "The node that leads has your request and did not answer.");
    if (has_responded) co_return;
  }
  context.decision = "standby";
  http::Headers extra;
  extra.add("Retry-After", "1");
  co_await answer_error(context, 503, "This node stands by.", std::move(extra));
}

// Our own endpoints first: no app can take a callback's place.
void Gateway::route_phase(RequestContext& context) {
  if (find_own_place(context)) return;
  const std::string& path = context.request().target.path;
  std::string_view host = context.request().host;
  if (auto app = routes_->router.find(host, path)) {
    context.app = &routes_->apps[*app];
    context.mode = modes_[*app].get();
    context.mode->routed(context);
    const std::string& logout_path = context.app->config.logout_path;
    if (path.size() == logout_path.size() && path_under(path, logout_path, context.app->config.letters()))
      context.own_place = OwnPlace::logout;
  }
}

std::pair<Mode*, std::string> Gateway::find_described_host(const RequestContext& context) const {
  if (context.listener != ListenerKind::main) return {};
  for (Mode* mode : interceptors_)
    if (std::optional<std::string> host = mode->described_host(context)) return {mode, *std::move(host)};
  return {};
}

Gateway::Answer Gateway::intercept_phase(RequestContext& context) {
  for (Mode* mode : interceptors_) {
    // No other mode may see a session whose cookie is of another host.
    if (context.describer != nullptr && mode != context.describer) continue;
    if (Answer answer = mode->intercept(context)) return answer;
  }
  if (!is_cookie_for(context.session, context.client.authority)) context.session = {};
  if (has_hand_over_query(context)) return login_->hand_over().receive(context);
  if (context.app != nullptr)
    context.mode = modes_[static_cast<size_t>(context.app - routes_->apps.data())].get();
  return std::nullopt;
}

runtime::Task<void> Gateway::refuse_ambiguous(RequestContext& context, std::string_view rule) {
  context.decision = "deny";
  context.reason = "ambiguous path";
  const http::RefusedTarget target(context.request().host, context.request().target.received(), rule);
  log_.info(
      "request refused",
      {{"request_id", context.request_id}, {"host", target.host}, {"path", target.path}, {"rule", rule}});
  return answer_error(context, 400, "This address can be read in more than one way.");
}

// Fails closed, but for a public path: rules and the application count on the attributes.
runtime::Task<Gateway::Answer> Gateway::attributes_phase(RequestContext& context) {
  const Result<void> loaded = co_await attributes_->load(context.app->config.attr_providers, context.session);
  if (loaded || judge_request(*context.app, context.request(), Claims()).decision == Decision::allow)
    co_return std::nullopt;
  context.decision = "deny";
  context.reason = "attribute provider failed";
  http::Headers extra;
  extra.add("Retry-After", "5");
  co_return answer_error(context, 503, "The directory cannot be reached. Try again in a moment.",
                         std::move(extra));
}

Gateway::Answer Gateway::access_phase(RequestContext& context) {
  if (!context.app) {
    if (is_front_door(context, services_)) return answer_front_door(context, services_);
    if (Answer stray = login_->report_stray_step(context)) return stray;
    context.decision = "deny";
    context.reason = "no route";
    if (context.has_login_host && is_navigation(context.request()) && !is_at_login_host(context) &&
        !is_at_named_host(context)) {
      return answer_error(context, 404,
                          "No application has this host. This request arrived at " +
                              printable(context.client.origin()) + ", and Kith's address is " +
                              context.routes.config.url +
                              ". If you opened another host, a proxy in front has changed the header Host.");
    }
    return answer_error(context, 404, "There is nothing here.");
  }
  if (!context.request().target.raw.empty() &&
      needs_canonical_path(*routes_, *context.app, context.request(), context.claims())) {
    http::RequestHead canonical = context.request();
    canonical.target.raw.clear();
    context.exchange.replace_request(std::move(canonical));
  }
  const http::RequestHead& request = context.request();
  if (const auto rule = find_ambiguity(*routes_, *context.app, request.host, request.target); !rule.empty())
    return refuse_ambiguous(context, rule);
  switch (context.mode->access(context)) {
    case Access::policy: return context.app->has_policy_hooks ? std::nullopt : policy_phase(context);
    case Access::open: context.decision = "allow"; return std::nullopt;
    case Access::deny: break;
  }
  context.decision = "deny";
  return answer_error(context, 403, "You are not allowed to see this.");
}

Gateway::Answer Gateway::policy_phase(RequestContext& context) {
  Verdict verdict = judge_request(*context.app, context.request(), context.claims());
  if (verdict.decision == Decision::allow) {
    if (has_destination(context.request())) verdict = judge_destination(context, verdict);
  } else if (context.app->config.allow_preflight && verdict.reason != kOtherNetwork &&
             is_preflight(context.request())) {
    verdict = {.decision = Decision::allow, .reason = "preflight"};
    context.is_preflight = true;
    context.session = {};  // no policy has accepted this user
  }
  if (verdict.policy != nullptr && verdict.policy->fail_closed &&
      (context.is_user_unconfirmed || context.is_withdrawn || !services_.health.fresh()))
    return refuse_blind(context);
  if (context.reason.empty()) context.reason = verdict.reason;
  if (verdict.decision == Decision::allow) {
    context.decision = "allow";
    return std::nullopt;
  }
  if (verdict.decision == Decision::login) {
    if (Answer refusal = basic_phase_->refuse(context)) return refusal;
    if (Answer refusal = bearer_phase_->refuse(context)) return refusal;
    if (Answer logout = logout_->complete(context)) return logout;
    LoginRequest login;
    login.connectors = verdict.policy->idps;
    add_factor_demand(*verdict.policy, login);
    return login_->begin(context, std::move(login));
  }
  return answer_denial(context, verdict);
}

// Somebody may have been logged out whom this node takes for logged in. Another node may know better.
runtime::Task<void> Gateway::refuse_blind(RequestContext& context) {
  counters_.blind_refusals.add();
  context.decision = "blind";
  http::Headers extra;
  extra.add("Retry-After", "1");
  if (context.is_user_unconfirmed) {
    context.reason = "the user could not be checked";
    return answer_error(context, 503, "The directory cannot be reached. Try again in a moment.",
                        std::move(extra));
  }
  context.reason = "the cluster is not heard";
  return answer_error(context, 503, "This node cannot reach the others. Try again in a moment.",
                      std::move(extra));
}

runtime::Task<Gateway::Answer> Gateway::limits_phase(RequestContext& context) {
  const std::optional<WallTime> again = co_await limits_->take(context);
  if (!again) co_return std::nullopt;
  counters_.rate_limited.add();
  context.decision = "limited";
  context.reason = "too many requests";
  http::Headers extra;
  extra.add("Retry-After",
            std::to_string(std::chrono::ceil<std::chrono::seconds>(*again - context.now).count()));
  co_return answer_error(context, 429, "Too many requests. Try again later.", std::move(extra));
}

identity::Connector* Gateway::find_connector(const std::string& name) const {
  for (const auto& connector : services_.connectors) {
    if (connector->name() == name) return connector.get();
  }
  return nullptr;
}

}  // namespace kith::gateway
