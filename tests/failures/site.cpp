#include "failures/site.h"

#include <algorithm>

#include "gateway/session/sealer.h"
#include "once/record.h"

namespace kith::failures {

using cluster::SingleUse;
using gateway::testing::FakeBody;
using gateway::testing::FakeResponse;
using runtime::Task;

namespace {

constexpr Duration kPatience = 5s;      // of a person with one connection
constexpr Duration kChecksNotice = 2s;  // a node that does not answer gets no more requests after that
constexpr Duration kSpread = 4s;        // an end is known everywhere after that, if all hear all
constexpr Duration kRetryWindow = 9s;   // in which the same client may come again with a code; a little less

// Of what waits for other nodes and for the disk. The latest writes have a limit of their own.
constexpr size_t kMostWaiting = 8 << 20;

// Says whom it takes the user for, and how much was sent to it.
class Application final : public http::Client {
 public:
  Task<Result<std::unique_ptr<http::ClientResponse>>> send(http::ClientRequest& request) override {
    std::string answer(request.head.headers.get("X-User"));
    if (request.body != nullptr) {
      size_t size = 0;
      Bytes buffer(16 << 10);
      for (size_t n = 1; n > 0; size += n) {
        KITH_CO_TRY(n, co_await request.body->read(buffer));
      }
      answer += " " + std::to_string(size);
    }
    auto response = std::make_unique<FakeResponse>();
    response->content = FakeBody(std::move(answer));
    std::unique_ptr<http::ClientResponse> result = std::move(response);
    co_return result;
  }
};

// An identity provider whose codes the cluster makes and redeems; people say who they are.
class Provider final : public identity::Connector {
 public:
  Provider(std::string name, cluster::Cluster& cluster, runtime::Loop& loop, Codes& codes)
      : name_(std::move(name)), cluster_(cluster), loop_(loop), codes_(codes) {}
  const std::string& name() const override { return name_; }
  std::vector<Place> login_callbacks() const override { return {{"", "/" + name_ + "/cb"}}; }
  std::vector<Place> logout_callbacks() const override { return {}; }

  Task<Result<identity::LoginStart>> start_login(std::string state, std::string,
                                                 identity::LoginOptions) override {
    const SingleUse::NewCode code{{}, 5min, {}};
    KITH_CO_TRY(const SingleUse::Minted minted,
                co_await cluster_.single_use().mint(loop_, code, loop_.now() + 2s));
    co_return identity::LoginStart{.redirect = "?state=" + state + "&code=" + minted.code,
                                   .remember = {{"secret", state}}};
  }
  Task<Result<identity::LoginResult>> finish_login(identity::Callback callback,
                                                   identity::Private remembered) override {
    const std::string code = callback.params["code"];
    const once::ProofHash client = once::proof_of(as_bytes(remembered["secret"]));
    const auto redeemed = co_await cluster_.single_use().redeem(loop_, code, client, loop_.now() + 3s);
    codes_.note(code, client, redeemed);
    if (redeemed.outcome == SingleUse::Outcome::unavailable) co_return Error(Code::unavailable, "try again");
    if (redeemed.outcome != SingleUse::Outcome::won)
      co_return Error(Code::denied, std::string(to_string(redeemed.outcome)));
    identity::Identity identity = gateway::testing::person(name_, callback.params["as"]);
    identity.claims["email"] = {.values = {callback.params["as"]}, .list = false};
    co_return identity::LoginResult(identity);
  }
  Task<std::optional<identity::Navigation>> start_logout(const identity::Identity&, std::string,
                                                         std::string) override {
    co_return std::nullopt;
  }

 private:
  const std::string name_;
  cluster::Cluster& cluster_;
  runtime::Loop& loop_;
  Codes& codes_;
};

FakeExchange page(const std::string& path) {
  FakeExchange exchange(path);
  exchange.browser();
  return exchange;
}

}  // namespace

void Codes::note(const std::string& code, const once::ProofHash& client,
                 const SingleUse::Redemption& redemption) {
  if (redemption.outcome != SingleUse::Outcome::won) return;
  auto [winner, is_first] = winners_.try_emplace(code, Winner{client});
  EXPECT_EQ(winner->second.client, client) << "a code has two winners";
  EXPECT_FALSE(winner->second.acted && redemption.may_act) << "a code counts twice";
  winner->second.acted |= redemption.may_act;
}

void Figures::add(const Figures& other) {
  pages += other.pages;
  logins += other.logins;
  logouts += other.logouts;
  uploads += other.uploads;
  thefts += other.thefts;
  broken += other.broken;
  refused += other.refused;
  longest_wait = std::max(longest_wait, other.longest_wait);
}

std::ostream& operator<<(std::ostream& out, const Figures& figures) {
  return out << figures.pages << " pages, " << figures.logins << " logins, " << figures.logouts
             << " logouts, " << figures.uploads << " uploads, " << figures.thefts << " thefts, "
             << figures.broken << " connections broken, " << figures.refused
             << " answers of 5xx, longest wait " << figures.longest_wait / 1ms << " ms";
}

// ---------------------------------------------------------------- a node

SiteNode::SiteNode(sim::World& world, std::string node_name, std::shared_ptr<const gateway::Routes> routes,
                   Codes& codes)
    : ClusterNode(world, std::move(node_name)),
      routes_(std::move(routes)),
      codes_(codes),
      application_(std::make_unique<Application>()) {
  make_handler = [this] { return open_gateway(); };
  close_handler = [this] { return close_gateway(); };
}

http::Handler* SiteNode::open_gateway() {
  std::vector<std::unique_ptr<identity::Connector>> connectors;
  for (const char* each : {"corp", "other"})
    connectors.push_back(std::make_unique<Provider>(each, *cluster, ports->loop, codes_));
  gateway_ = std::make_unique<gateway::Gateway>(
      gateway::Services{
          .ports = *ports,
          .client = *application_,
          .store = cluster->sessions(),
          .stores = *routes_->stores,
          .forwarder = &cluster->forwarder(),
          .connectors = std::move(connectors),
          .node_name = name,
          .cookie_keys = cluster->cookie_keys(),
          .find_node =
              [this](const gateway::NodePrefix& prefix) { return cluster->find_node(prefix.view()); },
          .health = *this,
          .counters = counters_,
          .limits = limits_,
          .tls = nullptr,
          .log = Log(log, "gateway")},
      routes_);
  return gateway_.get();
}

Task<void> SiteNode::close_gateway() {
  co_await gateway_->close();
  gateway_.reset();
}

gateway::Health SiteNode::health() const {
  if (cluster->refusal() != mesh::Refusal::none) return gateway::Health::refused;
  switch (cluster->phase()) {
    case cluster::Phase::syncing: return gateway::Health::syncing;
    case cluster::Phase::ready:
      return cluster->has_wrong_clock() ? gateway::Health::wrong_clock : gateway::Health::up;
    default: return gateway::Health::draining;
  }
}

bool SiteNode::passes_checks() const {
  if (!cluster || health() != gateway::Health::up) return false;
  return runs() || process->world().now() - paused_at < kChecksNotice;
}

void SiteNode::send(std::shared_ptr<Visit> visit) {
  visits_.insert(visit);
  const sim::Process* life = process;
  process->world().after(
      200us,
      [this, visit, life] {
        if (process != life || process->dead()) return;
        if (workers->stopping()) return visit->answered.set(false);
        workers->spawn(serve(visit));
      },
      process);
}

Task<void> SiteNode::serve(std::shared_ptr<Visit> visit) {
  co_await gateway_->handle(visit->exchange);
  if (visits_.erase(visit) == 0) co_return;  // the node is dead: nobody hears this
  visit->answered.set(visit->exchange.finished && !visit->exchange.aborted);
}

void SiteNode::break_connections() {
  for (const auto& visit : std::exchange(visits_, {})) visit->answered.set(false);
}

// ---------------------------------------------------------------- the site

namespace {

std::shared_ptr<const gateway::Routes> routes_for(const SiteOptions& options) {
  gateway::GatewayConfig config = gateway::testing::test_config();
  config.session.ack = options.ack;
  config.session.max_timeout = options.lifetime;
  auto routes = gateway::make_routes(std::move(config));
  KITH_CHECK(routes.has_value());
  return *routes;
}

}  // namespace

Site::Site(uint64_t seed, const SiteOptions& options)
    : world(seed),
      options_(options),
      routes_(routes_for(options)),
      street_(world.start(world.add_host("street"))),
      people_ports_(street_) {
  for (size_t i = 0; i < options.nodes; ++i) {
    auto node =
        std::make_unique<SiteNode>(world, std::string(1, static_cast<char>('a' + i)), routes_, codes_);
    node->zone = "zone " + std::to_string(i % options.zones);
    node->idle_timeout = 0s;
    if (options.journals)
      node->customize = [](cluster::ClusterConfig& config) {
        config.journal.directory = "/journal";
        config.journal.key = crypto::Secret(Bytes(32, 0x51));
      };
    nodes.push_back(std::move(node));
  }
  for (size_t i = 0; i < options.people; ++i) {
    people_.push_back(std::make_unique<Person>());
    people_.back()->name = "p" + std::to_string(i);
  }
}

Site::~Site() {
  closing_ = gone_ = true;
  for (auto& node : nodes) {
    if (node->cluster) kill({node.get()});
  }
  KITH_CHECK(world.run_while_not([this] { return scope_.running() == 0; }, 60s));
}

std::vector<Multiaddr> Site::seeds() const {
  std::vector<Multiaddr> out;
  for (const auto& node : nodes) out.push_back(Multiaddr::from({node->host.address, 9450}));
  return out;
}

bool Site::is_whole() const {
  if (!world.whole()) return false;
  return std::all_of(nodes.begin(), nodes.end(), [&](const auto& node) {
    return node->runs() && node->host.loss_per_mille == 0 && node->is_joined(nodes.size()) &&
           !node->cluster->has_wrong_clock();
  });
}

void Site::check_memory(const SiteNode& node) {
  const cluster::Cluster::Memory memory = node.cluster->memory();
  if (memory.queues + memory.journal > kMostWaiting ||
      memory.latest_writes > replication::RingLimits{}.max_bytes)
    violation(node.name + " holds " + std::to_string(memory.queues) + " bytes for others, " +
              std::to_string(memory.journal) + " for its disk and " + std::to_string(memory.latest_writes) +
              " of latest writes");
}

void Site::watch() {
  for (auto& node : nodes)
    if (node->runs()) check_memory(*node);
  if (!is_whole()) {
    whole_since_ = kNever;
  } else if (whole_since_ == kNever) {
    whole_since_ = world.now();
  }
  if (!closing_) world.after(100ms, [this] { watch(); });
}

void Site::open() {
  for (auto& node : nodes) start(*node);
  ASSERT_TRUE(world.run_while_not([this] { return is_whole(); }, 30s)) << "the nodes do not become a cluster";
  watch();
  for (auto& person : people_) scope_.spawn(live(*person));
}

void Site::start(SiteNode& node) { node.start(seeds(), node.keys); }

void Site::kill(const std::vector<SiteNode*>& victims) {
  whole_since_ = kNever;
  for (SiteNode* node : victims) world.kill(*node->process);
  for (SiteNode* node : victims) node->break_connections();
  for (SiteNode* node : victims) node->bury();
}

void Site::power_cut(const std::vector<SiteNode*>& victims) {
  whole_since_ = kNever;
  for (SiteNode* node : victims) world.power_off(node->host);
  for (SiteNode* node : victims) node->break_connections();
  for (SiteNode* node : victims) {
    node->bury();
    world.power_on(node->host);
  }
}

void Site::leave(SiteNode& node) {
  whole_since_ = kNever;
  node.cluster->set_draining();
  world.run_for(1s);  // the load balancer's checks notice
  runtime::Scope leaving;
  leaving.spawn(node.cluster->leave(world.now() + 5s));
  ASSERT_TRUE(world.run_while_not([&] { return leaving.running() == 0; }, 10s));
  node.break_connections();
  node.stop();
}

void Site::pause(SiteNode& node) {
  whole_since_ = kNever;
  node.paused_at = world.now();
  world.pause(*node.process);
}

void Site::resume(SiteNode& node) { world.resume(*node.process); }

void Site::repair(Duration limit) {
  world.heal();
  world.network() = {};
  for (auto& node : nodes) {
    node->host.loss_per_mille = node->host.bytes_per_second = 0;
    if (!node->cluster) start(*node);
    if (!node->runs()) resume(*node);
  }
  ASSERT_TRUE(world.run_while_not([this] { return is_whole(); }, limit)) << "the nodes do not find together";
}

void Site::close() {
  repair();
  world.run_for(5s);
  closing_ = true;
  ASSERT_TRUE(world.run_while_not([this] { return scope_.running() == 0; }, 60s)) << "people get no answer";
  for (auto& person : people_) {  // now everybody knows who is logged in
    std::string path = "/private/page";
    scope_.spawn(look(*person, std::move(path)));
  }
  ASSERT_TRUE(world.run_while_not([this] { return scope_.running() == 0; }, 60s)) << "people get no answer";
  world.run_for(kSpread);
  for (auto& person : people_) scope_.spawn(look_everywhere(*person));
  scope_.spawn(steal_everywhere());
  ASSERT_TRUE(world.run_while_not([this] { return scope_.running() == 0; }, 60s)) << "people get no answer";
  expect_equal_stores();
}

void Site::expect_equal_stores() {
  std::map<state::SessionKey, Bytes> first;
  for (auto& node : nodes) {
    std::map<state::SessionKey, Bytes> live;
    for (size_t part = 0; part < state::SessionStore::kParts; ++part)
      for (const auto& each : node->cluster->sessions().list(part, world.wall_now(node->host)))
        if (each.view.state == state::SessionState::live) live[each.key] = each.view.record->body;
    if (node == nodes.front()) first = live;
    EXPECT_EQ(live.size(), first.size()) << node->name;
    EXPECT_TRUE(live == first) << node->name << " has other sessions than " << nodes.front()->name;
  }
  world.run_for(kSpread);  // the last pages have touched their sessions
  const WallTime now = world.wall_now(nodes.front()->host);
  for (auto& node : nodes)
    EXPECT_EQ(node->cluster->sessions_hash(now), nodes.front()->cluster->sessions_hash(now)) << node->name;
}

// ---------------------------------------------------------------- people

std::string Site::session_of(const Browser& browser) const {
  const auto found = browser.cookies.find(routes_->cookies.session_name());
  return found == browser.cookies.end() ? "" : found->second;
}

void Site::violation(const std::string& what) {
  if (std::exchange(failed_, true)) return;  // the first says it
  ADD_FAILURE() << what << ", at " << std::chrono::duration<double>(world.now() - MonoTime{}).count() << " s";
}

std::string Site::describe(const std::string& cookie) const {
  std::string out;
  for (const auto& node : nodes) {
    out += "\n  " + node->name + ": ";
    if (!node->cluster) continue;
    const gateway::PurposeKeys keys(node->cluster->cookie_keys(),
                                    gateway::session_cookie_purpose(routes_->cookies.session_name()));
    const auto read = gateway::decode_session_cookie(cookie, keys.get());
    if (!read) {
      out += "cannot read the cookie";
      continue;
    }
    const auto view =
        node->cluster->sessions().get(gateway::session_key(read->id), world.wall_now(node->host));
    out += view.state == state::SessionState::live    ? "live"
           : view.state == state::SessionState::ended ? "ended"
                                                      : "unknown";
    if (view.expired) out += " by age";
    if (view.state == state::SessionState::ended) out += ", " + std::string(store::word_of(view.reason));
    const auto origin = node->cluster->find_node(read->position.origin.view());
    const Dot dot{{origin.value_or(NodeId{}), read->position.incarnation}, read->position.seq};
    out += node->cluster->sessions().covers(dot) ? ", has the write" : ", has not the write";
  }
  return out;
}

SiteNode* Site::balance() {
  std::vector<SiteNode*> up;
  for (auto& node : nodes)
    if (node->passes_checks()) up.push_back(node.get());
  return up.empty() ? nullptr : up[world.random().below(up.size())];
}

Task<bool> Site::try_once(SiteNode& node, const std::shared_ptr<Visit>& visit) {
  const runtime::Timer timer = loop().call_after(kPatience, [visit] { visit->answered.set(false); });
  node.send(visit);
  co_return co_await visit->answered.wait();
}

Task<std::optional<Site::Answer>> Site::ask(Browser& browser, FakeExchange request) {
  const MonoTime begun = world.now();
  while (!gone_) {
    if (SiteNode* node = balance()) {
      auto visit = std::make_shared<Visit>(request);
      browser.add_cookies(visit->exchange);
      const bool answered = co_await try_once(*node, visit);
      const int status = visit->exchange.answer.status;
      if (answered && status < 500) {
        figures.longest_wait = std::max(figures.longest_wait, world.now() - begun);
        Answer answer{visit, node, session_of(browser)};
        browser.keep_cookies(visit->exchange);
        co_return answer;
      }
      ++(answered ? figures.refused : figures.broken);
    }
    (void)co_await runtime::sleep(loop(), 200ms);
  }
  co_return std::nullopt;
}

Task<void> Site::live(Person& person) {
  while (!closing_) {
    (void)co_await runtime::sleep(loop(), world.random().between(20ms, 1500ms));
    const uint64_t mood = world.random().below(20);
    if (mood == 0) {
      co_await steal();
    } else if (mood == 1) {
      co_await forge(person);
    } else if (mood == 2 && person.in) {
      co_await log_out(person);
    } else if (mood == 3 && person.in) {
      co_await upload(person);
    } else {
      const bool second = mood < 6 && person.in && !may_forget;
      std::string path = second ? "/second/page" : "/private/page";
      co_await look(person, std::move(path));
    }
  }
}

Task<void> Site::look(Person& person, std::string path) {
  FakeExchange request = page(path);
  const std::optional<Answer> answer = co_await ask(person.browser, std::move(request));
  if (!answer) co_return;
  const bool second = path.starts_with("/second");
  const int status = answer->head().status;
  if (status == 200) {
    ++figures.pages;
    person.in |= std::exchange(person.forgotten, false);
    person.in_twice |= second;  // a new login takes over what the session before held
    if (answer->visit->exchange.text != person.shown_as() || !person.in)
      violation(person.shown_as() + " is taken for '" + answer->visit->exchange.text + "' by " +
                answer->node->name + describe(answer->session));
    co_return;
  }
  if (status != 302) {
    violation(person.name + " is answered with " + std::to_string(status) + " by " + answer->node->name);
    co_return;
  }
  const bool in = second ? person.in_twice : person.in;
  const bool over = is_over(person);
  const bool excused = may_forget && may_forget(person, *answer->node);
  if (in && !over && !excused)
    violation(person.shown_as() + " has to log in again at " + answer->node->name +
              describe(answer->session));
  person.forgotten |= in && (excused || over);
  if (!second || over) person.in = person.in_twice = false;
  if (second && over) co_return;  // at "corp" first
  std::string connector = second ? "other" : "corp";
  std::string location(answer->head().headers.get("Location"));
  co_await log_in(person, std::move(connector), std::move(location));
}

Task<void> Site::upload(Person& person) {
  const size_t size = 1 + world.random().below(200'000);
  FakeExchange request("/private/upload", "POST", std::string(size, 'u'));
  request.browser();
  const std::optional<Answer> answer = co_await ask(person.browser, std::move(request));
  if (!answer) co_return;
  const bool excused = is_over(person) || (may_forget && may_forget(person, *answer->node));
  if (answer->head().status != 200 && excused) co_return;
  ++figures.uploads;
  const std::string& text = answer->visit->exchange.text;
  if (text != person.shown_as() + " " + std::to_string(size))
    violation("what " + person.shown_as() + " has sent is answered with " +
              std::to_string(answer->head().status) + " '" + text + "' by " + answer->node->name);
}

Task<void> Site::log_in(Person& person, std::string connector, std::string location) {
  const MonoTime begun = world.now();
  const std::string as = connector == "corp" ? person.name + "." + std::to_string(person.logins + 1) : "x";
  if (options_.code_thieves) set_thieves_on(location.substr(location.find("code=") + 5));
  FakeExchange request = page("/" + connector + "/cb" + location + "&as=" + as);
  const std::optional<Answer> answer = co_await ask(person.browser, std::move(request));
  if (!answer) co_return;
  if (session_of(person.browser) == answer->session) {
    if (world.now() - begun < kRetryWindow && !may_refuse_logins)
      violation(person.name + " cannot log in at " + answer->node->name + ": " +
                std::to_string(answer->head().status));
    co_return;
  }
  ++figures.logins;
  const bool replaces = person.in;
  person.login = answer->node;
  person.in_twice = connector == "other";
  if (connector == "corp") {
    ++person.logins;
    person.since = begun;
  }
  person.in = true;
  person.forgotten = false;
  // A browser is sent on to where it came from, and uses the new session at once.
  std::string back(answer->head().headers.get("Location"));
  co_await look(person, std::move(back));
  if (replaces) ended_.push_back({answer->session, world.now()});
}

// One at each node, some before its client comes and some after.
void Site::set_thieves_on(const std::string& code) {
  for (auto& each : nodes) {
    if (!each->runs()) continue;
    SiteNode* node = each.get();
    const auto come = [this, node, code, life = node->process] {
      if (node->process == life && !life->dead() && !node->workers->stopping())
        node->workers->spawn(steal_code(*node, code));
    };
    world.after(world.random().between(0ms, 2ms), come, node->process);
  }
}

Task<void> Site::steal_code(SiteNode& node, std::string code) {
  const once::ProofHash thief = once::proof_of(as_bytes("thief at " + node.name));
  const auto redeemed =
      co_await node.cluster->single_use().redeem(node.ports->loop, code, thief, world.now() + 3s);
  codes_.note(code, thief, redeemed);
}

Task<void> Site::log_out(Person& person) {
  FakeExchange request("/logout", "POST");
  request.browser().with("Sec-Fetch-Site", "same-origin");
  const std::optional<Answer> answer = co_await ask(person.browser, std::move(request));
  if (!answer) co_return;
  // A node that is cut off from the session, or finds it expired, cannot tell its providers, and leaves a
  // note of that.
  const std::string left = session_of(person.browser);
  const bool is_note = left.starts_with("out-") && (is_over(person) || whole_since_ > world.now() - kSpread);
  if (answer->head().status != 200 || !(left.empty() || is_note))
    violation(person.name + " cannot log out at " + answer->node->name);
  ++figures.logouts;
  person.in = person.in_twice = false;
  ended_.push_back({answer->session, world.now()});
}

Browser Site::thief_with(const std::string& cookie) const {
  return {.cookies = {{routes_->cookies.session_name(), cookie}}};
}

// Somebody has the cookie of a session that has ended.
Task<void> Site::steal() {
  if (ended_.empty()) co_return;
  const Ended ended = ended_[world.random().below(ended_.size())];
  const bool known = ended.when + kSpread <= world.now() && whole_since_ <= world.now() - kSpread;
  Browser thief = thief_with(ended.cookie);
  FakeExchange request = page("/private/page");
  const std::optional<Answer> answer = co_await ask(thief, std::move(request));
  if (!answer) co_return;
  ++figures.thefts;
  if (known && answer->head().status == 200)
    violation("a session that has ended is live at " + answer->node->name);
}

// Somebody has a live cookie but for one letter: of the session's id, of its position or of the signature.
Task<void> Site::forge(const Person& person) {
  std::string cookie = session_of(person.browser);
  if (cookie.empty()) co_return;
  char& letter = cookie[world.random().below(cookie.size())];
  letter = letter == 'A' ? 'B' : 'A';
  Browser thief = thief_with(cookie);
  FakeExchange request = page("/private/page");
  const std::optional<Answer> answer = co_await ask(thief, std::move(request));
  if (!answer) co_return;
  ++figures.thefts;
  if (answer->head().status == 200) violation("a forged cookie is good at " + answer->node->name);
}

bool Site::is_over(const Person& person) const {
  return world.now() - person.since >= options_.lifetime - 1s;
}

Task<void> Site::look_everywhere(Person& person) {
  for (auto& node : nodes) {
    if (is_over(person)) break;
    auto visit = std::make_shared<Visit>(page("/private/page"));
    person.browser.add_cookies(visit->exchange);
    const bool answered = co_await try_once(*node, visit);
    const std::string expected = person.in ? person.shown_as() : "";
    if (!answered || visit->exchange.text != expected ||
        visit->exchange.answer.status != (person.in ? 200 : 302))
      violation("at the end " + node->name + " takes '" + expected + "' for '" + visit->exchange.text + "'");
  }
}

Task<void> Site::steal_everywhere() {
  for (const Ended& ended : ended_) {
    const Browser thief = thief_with(ended.cookie);
    for (auto& node : nodes) {
      auto visit = std::make_shared<Visit>(page("/private/page"));
      thief.add_cookies(visit->exchange);
      const bool answered = co_await try_once(*node, visit);
      if (answered && visit->exchange.answer.status == 200)
        violation("at the end a session that has ended is live at " + node->name + describe(ended.cookie));
    }
  }
}

}  // namespace kith::failures
