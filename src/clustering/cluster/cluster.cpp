#include "cluster/cluster.h"

#include <algorithm>

#include "base/check.h"
#include "base/codec.h"
#include "base/wire_numbers.h"
#include "cluster/generations.h"
#include "cluster/links/node_key.h"
#include "cluster/services/replicated_sessions.h"
#include "crypto/hash.h"
#include "runtime/random.h"
#include "store/sweep_guard.h"

namespace kith::cluster {
namespace {

using mesh::Channel;
using mesh::Lane;

// What messages of calls cost besides their payload may be as much again.
constexpr size_t kCallMemory = 2;
constexpr Duration kLastWords = 5s;  // to the journal, at the end
// The address peers dial: as configured, else the one that is bound, with the port it got.
Multiaddr advertised(const std::optional<Multiaddr>& configured, const runtime::Listener& listener) {
  return configured ? *configured : Multiaddr::from(listener.local_endpoint());
}

Result<Endpoint> bind_endpoint(const Multiaddr& address, const char* key) {
  if (address.is_name())
    return Error(Code::invalid, std::string(key) + ": a bind address is /ip4 or /ip6, not a name",
                 Side::config);
  KITH_TRY(IpAddress ip, IpAddress::parse(address.host));
  return Endpoint{ip, address.port};
}

membership::Config membership_config(const ClusterConfig& config, const ClusterOptions& options) {
  membership::Config out;
  out.max_members = config.max_members;
  // The times for a hang and for a dead link are never shorter than this one.
  out.silence = options.silence.value_or(out.silence);
  return out;
}

// Null: none is configured. What it holds is in the table then.
Result<std::unique_ptr<Journal>> open_journal(const ClusterConfig& config, const ClusterOptions& options,
                                              runtime::Ports& ports, store::Tables& tables, JournalGaps& gaps,
                                              Log& log) {
  if (config.journal.directory.empty()) return std::unique_ptr<Journal>();
  const WallTime now = ports.loop.wall_now();
  const auto take = [&tables, now](const auto& write) {
    if (tables.apply(write, now) == store::Merged::nothing)
      store::keep_expired(tables.sessions(), write, now);
  };
  const auto take_op = [&gaps, take](const replication::Op& op) {
    gaps.note(op);
    take(op);
  };
  auto journal = Journal::open(config.journal, *options.disk, ports.loop, ports.entropy,
                               {take_op, take, [&gaps] { gaps.note_gap(); }}, log.named("journal"));
  store::sweep_after_reading(tables.sessions(), now);
  return journal;
}

// Null: there is a configured journal, or no state folder.
std::unique_ptr<StateJournal> open_state_journal(const ClusterConfig& config, const ClusterOptions& options,
                                                 runtime::Ports& ports, store::SessionTable& table,
                                                 const Log& log) {
  if (!config.journal.directory.empty() || options.state_journal.files.directory.empty()) return nullptr;
  return StateJournal::open(options.state_journal, *options.disk, ports, table, log.named("journal"));
}

// Members find a node gone at different times. One that dropped an early `kith forget` would note the crash
// as later news, and so put the node back on everybody's roster.
runtime::Task<void> once_gone(Cluster& cluster, NodeId node, std::function<void()> act) {
  constexpr int kMostLooks = 100;
  const std::stop_token stop = cluster.scope().stop_token();
  for (int looks = 0; cluster.membership().member(node) != nullptr; ++looks) {
    const bool goes_on = co_await runtime::sleep(cluster.loop(), 100ms, stop);
    if (!goes_on || looks == kMostLooks) co_return;
  }
  act();
}

}  // namespace

// ---------------------------------------------------------------- opening

Result<std::unique_ptr<Cluster>> Cluster::open(ClusterConfig config, ClusterOptions options,
                                               runtime::Ports& ports, Log log) {
  std::string context = "cluster " + config.name;
  KITH_CHECK(config.discovery != ClusterConfig::Discovery::srv || options.dns != nullptr);
  KITH_CHECK(config.journal.directory.empty() || options.disk != nullptr);
  auto key = config.node_key_file.empty() && options.key_without_file
                 ? Result<crypto::SigningKey>(*options.key_without_file)
                 : load_node_key(config.node_key_file, ports.files, ports.entropy, log);
  if (!key) return std::move(key).error().within(context);
  LinkTable::Listeners listeners;
  auto listen = [&](const Multiaddr& at, const char* what,
                    std::unique_ptr<runtime::Listener>& out) -> Result<void> {
    KITH_TRY(Endpoint endpoint, bind_endpoint(at, what));
    KITH_TRY(out, ports.network.listen(endpoint));
    return {};
  };
  auto bound = listen(config.membership, "addresses.membership", listeners.membership);
  if (bound) bound = listen(config.data, "addresses.data", listeners.data);
  if (!bound) return std::move(bound).error().within(context);

  membership::NodeRecord record;
  record.key = key->public_key();
  record.id = crypto::node_id(record.key);
  auto tables = std::make_unique<store::Tables>(options.limits, options.cache_limits, record.id);
  JournalGaps gaps;
  auto journal = open_journal(config, options, ports, *tables, gaps, log);
  if (!journal) return std::move(journal).error().within(context);
  // A clock that went back makes no earlier life of it.
  const uint64_t by_clock =
      options.incarnation.value_or(static_cast<uint64_t>(unix_ms(ports.loop.wall_now())));
  record.incarnation = std::max(by_clock, *journal ? (*journal)->last_incarnation() + 1 : 0);
  record.name = options.node_name;
  record.software = options.software;
  record.region = options.region;
  record.zone = options.zone;
  record.min_version = mesh::kMinVersion;
  record.max_version = options.max_version;
  record.membership = advertised(config.advertise_membership, *listeners.membership);
  record.data = advertised(config.advertise_data, *listeners.data);
  return std::unique_ptr<Cluster>(
      new Cluster(std::move(config), std::move(options), ports, std::move(listeners), std::move(*key), record,
                  std::move(tables), std::move(*journal), std::move(gaps), std::move(log)));
}

Cluster::Cluster(ClusterConfig config, ClusterOptions options, runtime::Ports& ports,
                 LinkTable::Listeners listeners, crypto::SigningKey key, const membership::NodeRecord& record,
                 std::unique_ptr<store::Tables> tables, std::unique_ptr<Journal> journal, JournalGaps gaps,
                 Log log)
    : config_(std::move(config)),
      options_(std::move(options)),
      ports_(ports),
      log_(std::move(log)),
      key_(std::move(key)),
      keys_(config_.name, config_.rotation, config_.psks, options_.cookie_memory, log_, ports.loop.now()),
      admission_(config_.admission, record.id),
      tls_(crypto::make_psk_context()),
      self_(record.replica()),
      membership_(membership_config(config_, options_), key_, record, runtime::random_u64(ports.entropy),
                  ports.loop.now()),
      own_tables_(std::move(tables)),
      tables_(*own_tables_),
      table_(tables_.sessions()),
      journal_(std::move(journal)),
      state_journal_(open_state_journal(config_, options_, ports, table_, log_)),
      replication_({.cluster = config_.name, .tell_records = journal_ != nullptr}, self_, key_, tables_,
                   ports.loop.now()),
      links_(
          ports_, scope_, std::move(listeners), [this] { return link_config(); },
          options_.doorkeeper ? options_.doorkeeper : std::make_shared<Doorkeeper>(), self_.node, *this,
          log_),
      writes_({.loop = ports_.loop,
               .scope = scope_,
               .membership = membership_,
               .replication = replication_,
               .links = links_,
               .journal = journal_.get(),
               .state_journal = state_journal_.get(),
               .on_write =
                   [this](const Dot& last) {
                     cache_.note_applied(last);
                     pump_soon();
                   },
               .pump = [this] { pump(); },
               .log = log_}),
      hub_(ports_.loop, *this, self_.node, log_),
      calls_(ports_.loop, scope_,
             [this](NodeId to, uint8_t type, ByteView payload, size_t most) {
               if (!links_.has(to, Channel::urgent)) return Calls::Sent::no_link;
               if (links_.queued_bytes(to, Channel::urgent, Lane::cache) >= most ||
                   links_.queue_memory(to, Channel::urgent) >= kCallMemory * most)
                 return Calls::Sent::full;
               links_.send(to, Channel::urgent, Lane::cache, type, payload);
               return Calls::Sent::yes;
             }),
      leadership_(
          config_.failover, self_.node, runtime::random_u64(ports.entropy), ports_.loop,
          [this](NodeId to, uint8_t type, ByteView payload) {
            links_.send(to, Channel::urgent, Lane::control, type, payload);
          },
          log_.named("leader")),
      sessions_(std::make_unique<ReplicatedSessions>(*this)),
      cache_(*this),
      single_use_(self_, keys_.cookie_keys(), runtime::random_u64(ports.entropy), ports_.loop, ports_.entropy,
                  [this](const Replica& to, uint8_t type, ByteView payload) {
                    if (links_.life(to.node) == to)
                      links_.send(to.node, Channel::urgent, Lane::control, type, payload);
                  }),
      seen_ids_(cache_, *sessions_, options_.limits.max_entries),
      single_flight_(*this),
      events_(*this),
      counters_(*this),
      boot_nonce_(runtime::random_u64(ports.entropy)),
      former_(recover_members()),
      gaps_(std::move(gaps)),
      started_(ports.loop.now()),
      view_changed_(ports.loop.now()) {
  names_[self_.node] = options_.node_name;
  for (const NodeId& node : former_.take_news()) show_member(node);
  note_roster();
  for (const FormerMembers::Known& one : former_.absent())
    if (one.fate == FormerMembers::Fate::former) note_absent(one.member.id);
  calls_.hear(Service::members, [this](NodeId from, ByteView words) { hear_members_gone(from, words); });
  calls_.hear(Service::forget, [this](NodeId by, ByteView words) {
    const auto node = NodeId::from(words);
    if (!node) return;
    log_.info("told to forget a node", {{"id", node->hex()}, {"by", name_of(by)}});
    if (!scope_.stopping()) scope_.spawn(once_gone(*this, *node, [this, id = *node] { forget_here(id); }));
  });
  calls_.hear(Service::clock, [this](NodeId from, ByteView words) { hear_time(from, words); });
  if (state_journal_) state_journal_->withhold_while([this] { return may_lack_revocations(); });
  if (journal_) replication_.recover(journal_->take_recovered(), ports.loop.now());
  membership_.set_keys(keys_.rotation().held(), ports.loop.now());
  membership_.set_bans(admission_.own_bans(), ports.loop.now());
}

state::SessionStore& Cluster::sessions() { return *sessions_; }

Cluster::~Cluster() = default;

mesh::LinkConfig Cluster::link_config() {
  return {.cluster = config_.name,
          .key = key_,
          .incarnation = self_.incarnation,
          .boot_nonce = boot_nonce_,
          .record = membership_.self_record(),
          .keyring = keys_.keyring(),
          .tls = tls_,
          .generation = options_.generations != nullptr ? options_.generations->tell(*this) : Bytes(),
          .judge = [this](const mesh::Hello& hello) { return judge_newcomer(hello); }};
}

void Cluster::start() {
  started_ = view_changed_ = ports_.loop.now();
  bool by_dns = config_.discovery == ClusterConfig::Discovery::srv;
  for (const Multiaddr& seed : config_.seeds) {
    if (!by_dns && membership_.add_seed(seed)) untried_.insert(seed);
  }
  dial_remembered();
  links_.start();
  log_.info("cluster started", {{"node", options_.node_name},
                                {"id", self_.node.hex()},
                                {"membership", links_.membership_endpoint().text()},
                                {"data", links_.data_endpoint().text()},
                                {"discovery", by_dns ? "srvdns" : "static"},
                                {"seeds", untried_.size()}});
  Discovery::Owner& owner = *this;
  if (by_dns) {
    discovering_ = true;
    discovery_.emplace(config_.srv, ports_, *options_.dns, owner, log_);
    scope_.spawn(discovery_->run(scope_.stop_token()));
  } else if (!seed_names_.emplace(config_.seeds, ports_, owner, log_).empty()) {
    discovering_ = true;
    scope_.spawn(seed_names_->run(scope_.stop_token()));
  }
  if (journal_) journal_->start(replication_, tables_, [this] { writes_.wake_journaled(); });
  if (state_journal_) state_journal_->start([this](replication::Op op) { writes_.append(std::move(op)); });
  watch_start();
  housekeeping();
  pump();
}

// ---------------------------------------------------------------- what DNS says

void Cluster::found(const std::vector<Multiaddr>& addresses) {
  absences_.named_together(addresses);
  note_named(addresses);
  for (const Multiaddr& address : addresses) {
    const bool is_dialled = membership_.add_seed(address, membership::Core::SeedKind::found);
    if (is_dialled && discovering_) untried_.insert(address);
    pump();
  }
}

void Cluster::first_answers() {
  discovering_ = false;
  pump();
}

// ---------------------------------------------------------------- leaving

void Cluster::set_draining() {
  if (phase_ != Phase::syncing && phase_ != Phase::ready) return;
  phase_ = Phase::draining;
  leadership_.resign();
  membership_.set_state(membership::State::draining, ports_.loop.now());
  pump();
}

// Two lives of one node cannot both be in a cluster. The earlier one hears of no revocation any more, so it
// serves nobody, and what it serves already ends.
void Cluster::give_way(uint64_t incarnation) {
  if (phase_ == Phase::left) return;
  const bool is_behind = incarnation > static_cast<uint64_t>(unix_ms(ports_.loop.wall_now()));
  const std::string_view why =
      is_behind
          ? "the clock is behind that of an earlier start: set it first"
          : "another process has started with the same node key, or the clock went back before this start";
  stay_out(why, incarnation);
}

void Cluster::stay_out(std::string_view why, uint64_t incarnation) {
  log_.error("this node has left the cluster and serves nobody until it is restarted",
             {{"reason", why}, {"incarnation", incarnation}});
  phase_ = Phase::left;
  leadership_.resign();
  links_.stop_listening();
  links_.say_goodbye();
  membership_.set_state(membership::State::left, ports_.loop.now());  // nobody hears it; it dials no more
}

runtime::Task<void> Cluster::leave(MonoTime deadline) {
  set_draining();
  const replication::Interval written{1, replication_.own_seq()};
  bool handed_over = co_await writes_.acknowledged(written, state::AckLevel::all, deadline);
  if (!handed_over)
    log_.warn("leaving although not every member has confirmed the last writes",
              {{"confirmed_by", replication_.acked_by(written)}, {"members", replication_.peers()}});
  co_await counters_.hand_over(deadline);
  phase_ = Phase::left;
  links_.stop_listening();
  membership_.set_state(membership::State::left, ports_.loop.now());
  pump();
  // The last acknowledgement resumes this inside a pump, which has yet to send that this node has left.
  if (pumping_) co_await runtime::sleep(ports_.loop, 0ns);
  links_.say_goodbye();
  co_await runtime::sleep(ports_.loop, 50ms);  // the last words leave the socket buffers
  log_.info("left the cluster", {{"handed_over", handed_over}});
}

runtime::Task<void> Cluster::stop() {
  links_.stop_listening();
  calls_.stop();
  co_await scope_.close();
  membership_alarm_.timer.reset();
  replication_alarm_.timer.reset();
  start_timer_.reset();
  house_timer_.reset();
  leadership_.stop();
  single_use_.stop();
  writes_.stop();
  gather_timer_.reset();
  turn_end_.reset();
  // No start waits for a member that has left, so what it has handed over must be on the disk first.
  if (state_journal_) co_await state_journal_->close();
  save_members_last();
  if (journal_) {
    pump_replication();
    bool kept = co_await journal_->close(ports_.loop.now() + kLastWords);
    const std::string reason = journal_->failing().empty() ? "the disk did not finish" : journal_->failing();
    if (!kept) log_.warn("the last writes did not reach the journal", {{"reason", reason}});
  }
}

}  // namespace kith::cluster
