#include "cluster/cluster.h"

#include <algorithm>

#include "base/check.h"
#include "base/codec.h"
#include "cluster/links/node_key.h"
#include "cluster/services/replicated_sessions.h"
#include "crypto/hash.h"

namespace kith::cluster {
namespace {

using mesh::Channel;
using mesh::Lane;
using replication::Interval;
using replication::Priority;

// How much may lie in a link's queue before the cores are asked for more: enough to keep the socket
// busy, little enough that an urgent write is not far behind.
constexpr size_t kUrgentQueue = 128 << 10;
constexpr size_t kBulkQueue = 256 << 10;
// Revocations go round what waits, when it is more than this.
constexpr size_t kOvertaken = 16 << 10;
// What messages of calls cost besides their payload may be as much again.
constexpr size_t kCallMemory = 2;
constexpr Duration kStartCheck = 50ms;
constexpr Duration kLastWords = 5s;  // to the journal, at the end
constexpr Duration kHousekeeping = 250ms;
constexpr Duration kMayReturn = 1min;
constexpr Duration kTakePosted = 1ms;
constexpr Duration kSayOverLimit = 10min;
constexpr Duration kGather = 1ms, kAhead = 4ms;  // see fill_all_links
constexpr size_t kMaxNames = 1024;
// Who has been silent for so long and is a member still, lives (a hang is decided in 1.4 s): the path to it
// is bad. What it writes comes through others then, and what is for it goes through others.
constexpr Duration kBadPath = 3s;
// Who lives, has not confirmed a write for so long and says nothing: what it is sent is stuck.
constexpr Duration kStuck = 3s;
constexpr Duration kStuckMax = 60s;
// So many times as patient we are with who does say something: it may be slow, or hear nothing.
constexpr int kTalking = 3;
// Links are made anew after a rotation within this time for each member, so that the handshakes (a
// few milliseconds each, three links to a member) never keep a heartbeat waiting.
constexpr Duration kRenewSpread = 200ms;

Lane lane_of(Priority priority) {
  switch (priority) {
    case Priority::control: return Lane::control;
    case Priority::session: return Lane::session;
    case Priority::repair: return Lane::repair;
  }
  return Lane::repair;
}

// The address peers dial: as configured, else the one that is bound, with the port it got.
Multiaddr advertised(const std::optional<Multiaddr>& configured, const runtime::Listener& listener) {
  return configured ? *configured : Multiaddr::from(listener.local_endpoint());
}

bool is_unspecified(const Multiaddr& address) {
  auto ip = IpAddress::parse(address.host);
  return ip && ip->is_unspecified();
}

Result<Endpoint> bind_endpoint(const Multiaddr& address, const char* key) {
  if (address.is_name())
    return Error(Code::invalid, std::string(key) + ": a bind address is /ip4 or /ip6, not a name",
                 Side::config);
  KITH_TRY(IpAddress ip, IpAddress::parse(address.host));
  return Endpoint{ip, address.port};
}

membership::Config membership_config(const ClusterConfig& config) {
  membership::Config out;
  out.max_members = config.max_members;
  return out;
}

// Null: none is configured. What it holds is in the table then.
Result<std::unique_ptr<Journal>> open_journal(const ClusterConfig& config, const ClusterOptions& options,
                                              runtime::Ports& ports, store::Tables& tables, Log& log) {
  if (config.journal.directory.empty()) return std::unique_ptr<Journal>();
  const WallTime now = ports.loop.wall_now();
  return Journal::open(config.journal, *options.disk, ports.loop, ports.entropy,
                       {[&tables, now](const replication::Op& op) { tables.apply(op, now); },
                        [&tables, now](const replication::StateEntry& entry) { tables.apply(entry, now); }},
                       log.named("journal"));
}

uint64_t random_u64(runtime::Entropy& entropy) {
  uint8_t bytes[8];
  entropy.fill(bytes);
  return Reader(bytes).u64();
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
  auto journal = open_journal(config, options, ports, *tables, log);
  if (!journal) return std::move(journal).error().within(context);
  // A clock that went back makes no earlier life of it.
  const auto by_clock = static_cast<uint64_t>(unix_ms(ports.loop.wall_now()));
  record.incarnation = std::max(by_clock, *journal ? (*journal)->last_incarnation() + 1 : 0);
  record.name = options.node_name;
  record.software = options.software;
  record.region = options.region;
  record.zone = options.zone;
  record.min_version = mesh::kMinVersion;
  record.max_version = mesh::kMaxVersion;
  record.membership = advertised(config.advertise_membership, *listeners.membership);
  record.data = advertised(config.advertise_data, *listeners.data);
  return std::unique_ptr<Cluster>(new Cluster(std::move(config), std::move(options), ports,
                                              std::move(listeners), std::move(*key), record,
                                              std::move(tables), std::move(*journal), std::move(log)));
}

Cluster::Cluster(ClusterConfig config, ClusterOptions options, runtime::Ports& ports,
                 LinkTable::Listeners listeners, crypto::SigningKey key, const membership::NodeRecord& record,
                 std::unique_ptr<store::Tables> tables, std::unique_ptr<Journal> journal, Log log)
    : config_(std::move(config)),
      options_(std::move(options)),
      ports_(ports),
      log_(std::move(log)),
      key_(std::move(key)),
      keys_(config_.name, config_.rotation, config_.psks, options_.cookie_memory, log_, ports.loop.now()),
      admission_(config_.admission, record.id),
      tls_(crypto::make_psk_context()),
      self_(record.replica()),
      membership_(membership_config(config_), key_, record, random_u64(ports.entropy), ports.loop.now()),
      own_tables_(std::move(tables)),
      tables_(*own_tables_),
      table_(tables_.sessions()),
      journal_(std::move(journal)),
      replication_({.cluster = config_.name, .tell_records = journal_ != nullptr}, self_, key_, tables_,
                   ports.loop.now()),
      links_(
          ports_, scope_, std::move(listeners), [this] { return link_config(); },
          options_.doorkeeper ? options_.doorkeeper : std::make_shared<Doorkeeper>(), self_.node, *this,
          log_),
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
          config_.failover, self_.node, random_u64(ports.entropy), ports_.loop,
          [this](NodeId to, uint8_t type, ByteView payload) {
            links_.send(to, Channel::urgent, Lane::control, type, payload);
          },
          log_.named("leader")),
      sessions_(std::make_unique<ReplicatedSessions>(*this)),
      cache_(*this),
      single_use_(self_, keys_.cookie_keys(), random_u64(ports.entropy), ports_.loop, ports_.entropy,
                  [this](const Replica& to, uint8_t type, ByteView payload) {
                    if (links_.life(to.node) == to)
                      links_.send(to.node, Channel::urgent, Lane::control, type, payload);
                  }),
      seen_ids_(cache_, *sessions_, options_.limits.max_entries),
      single_flight_(*this),
      events_(*this),
      counters_(*this),
      boot_nonce_(random_u64(ports.entropy)),
      started_(ports.loop.now()),
      view_changed_(ports.loop.now()) {
  names_[self_.node] = options_.node_name;
  applied_.note(self_);
  calls_.hear(Service::forget, [this](NodeId by, ByteView words) {
    const auto node = NodeId::from(words);
    if (!node) return;
    log_.info("told to forget a node", {{"id", node->hex()}, {"by", name_of(by)}});
    forget_here(*node);
  });
  calls_.hear(Service::clock, [this](NodeId from, ByteView words) { hear_time(from, words); });
  if (journal_) replication_.recover(journal_->take_recovered(), ports.loop.now());
  membership_.set_keys(keys_.rotation().held(), ports.loop.now());
  membership_.set_bans(admission_.own_bans(), ports.loop.now());
}

Cluster::~Cluster() = default;

mesh::LinkConfig Cluster::link_config() {
  return {.cluster = config_.name,
          .key = key_,
          .incarnation = self_.incarnation,
          .boot_nonce = boot_nonce_,
          .record = membership_.self_record(),
          .keyring = keys_.keyring(),
          .tls = tls_};
}

void Cluster::start() {
  started_ = view_changed_ = ports_.loop.now();
  bool by_dns = config_.discovery == ClusterConfig::Discovery::srv;
  for (const Multiaddr& seed : config_.seeds) {
    if (!by_dns && membership_.add_seed(seed)) untried_.insert(seed);
  }
  links_.start();
  log_.info("cluster started", {{"node", options_.node_name},
                                {"id", self_.node.hex()},
                                {"membership", links_.membership_endpoint().text()},
                                {"data", links_.data_endpoint().text()},
                                {"discovery", by_dns ? "srvdns" : "static"},
                                {"seeds", untried_.size()}});
  if (by_dns) {
    discovering_ = true;
    Discovery::Owner& owner = *this;
    discovery_.emplace(config_.srv, ports_, *options_.dns, owner, log_);
    scope_.spawn(discovery_->run(scope_.stop_token()));
  }
  if (journal_) journal_->start(replication_, tables_, [this] { wake_journaled(); });
  watch_start();
  housekeeping();
  pump();
}

// ---------------------------------------------------------------- what DNS says

void Cluster::found(const Multiaddr& address) {
  bool is_seed = membership_.add_seed(address, membership::Core::SeedKind::found);
  if (is_seed && discovering_) untried_.insert(address);
  pump();
}

void Cluster::first_answers() {
  discovering_ = false;
  pump();
}

// ---------------------------------------------------------------- the pump

void Cluster::pump() {
  if (pumping_) {
    pump_again_ = true;
    return;
  }
  pumping_ = true;
  turn_end_.reset();
  do {
    pump_again_ = false;
    pump_membership();
    pump_replication();
    if (std::exchange(admission_changed_, false)) admit_anew();
    if (std::exchange(leadership_view_changed_, false)) note_reachable();
    tend_keys();
  } while (pump_again_);
  pumping_ = false;
  arm_timers();
}

// However many writes come in one turn of the loop, they are signed once and go out together. A timer that is
// due runs at the end of the turn, so that a write that comes alone does not wait.
void Cluster::pump_soon() {
  if (!turn_end_) turn_end_ = ports_.loop.call_at(ports_.loop.now(), [this] { pump(); });
}

void Cluster::pump_membership() {
  // Drained in this order: what is said, what happened, whom to call.
  for (;;) {
    if (auto transmit = membership_.poll_transmit()) {
      links_.send(transmit->to, Channel::membership, Lane::control, transmit->type, transmit->payload);
    } else if (auto event = membership_.poll_event()) {
      on_event(*event);
    } else if (auto dial = membership_.poll_dial()) {
      links_.dial(*dial, membership::Config{}.dial_timeout);
    } else {
      return;
    }
  }
}

void Cluster::note_reachable() {
  std::vector<membership::Member> view = membership_.members();
  std::erase_if(view, [this](const membership::Member& member) {
    return !member.self && links_.life(member.record.id) != member.record.replica();
  });
  leadership_.view_changed(view);
  single_use_.view_changed(view);
  // Not who is damped here: each node counts that for itself, and for itself never, and two homes would
  // decide for one key.
  homes_.clear();
  for (const membership::Member& member : view)
    if (member.record.state == membership::State::ready) homes_.push_back(member.record.id);
}

void Cluster::pump_replication() {
  while (auto event = replication_.poll_event()) on_event(std::move(*event));
  if (journal_) journal_->flush();
  if (std::exchange(marks_changed_, false)) {  // once for however many came
    const WallTime now = ports_.loop.wall_now();
    sessions_->watches().ended_if([&](const store::Key& watched) { return table_.is_revoked(watched, now); });
  }
  if (replication_.had_input()) fill_all_links();  // most of what comes is heartbeats
}

// At once while little happens, and each kGather when much does: a message costs both sides more than the
// writes in it, so under load more of them share one. Each filling takes kGather of a budget that runs ahead
// by kAhead at most.
void Cluster::fill_all_links() {
  const MonoTime now = ports_.loop.now();
  const MonoTime due = filled_until_ - kAhead;
  if (now < due) {
    if (!gather_timer_)
      gather_timer_ = ports_.loop.call_at(due, [this] {
        gather_timer_.reset();
        fill_all_links();
      });
    return;
  }
  filled_until_ = std::max(filled_until_, now) + kGather;
  for (NodeId peer : replication_.present()) fill_links(peer);
}

// An acknowledgement and the writes behind it go in one segment.
void Cluster::fill_links(NodeId peer) {
  for (Priority priority : {Priority::control, Priority::session, Priority::repair}) {
    bool bulk = priority == Priority::repair;
    Channel channel = bulk ? Channel::bulk : Channel::urgent;
    size_t cap = bulk ? kBulkQueue : kUrgentQueue;
    if (!links_.has(peer, channel)) continue;
    if (priority == Priority::session && links_.queued_bytes(peer, channel, Lane::session) > kOvertaken)
      while (auto transmit = replication_.poll_hurried(peer))
        links_.queue(peer, channel, Lane::control, transmit->type, transmit->payload);
    // Not what else waits there: lanes are served in their order, and calls may have much in theirs.
    auto queued = [&] {
      if (bulk) return links_.queued_bytes(peer, channel, Lane::repair);
      return links_.queued_bytes(peer, channel, Lane::control) +
             links_.queued_bytes(peer, channel, Lane::session);
    };
    while (queued() < cap) {
      auto transmit = replication_.poll_transmit(peer, priority);
      if (!transmit) break;
      links_.queue(peer, channel, lane_of(priority), transmit->type, transmit->payload);
    }
    if (queued() >= cap) full_links_.insert(peer);
  }
  for (Channel channel : {Channel::urgent, Channel::bulk}) links_.flush(peer, channel);
}

void Cluster::arm_timers() {
  auto arm = [this](Alarm& alarm, MonoTime when, auto&& fire) {
    if (std::exchange(alarm.when, when) == when) return;
    alarm.timer.reset();
    if (when != kNever && !scope_.stopping()) alarm.timer = ports_.loop.call_at(when, fire);
  };
  arm(membership_alarm_, membership_.poll_timeout(), [this] {
    membership_alarm_.when = kNever;
    membership_.handle_timeout(ports_.loop.now());
    pump();
  });
  arm(replication_alarm_, replication_.poll_timeout(), [this] {
    replication_alarm_.when = kNever;
    replication_.handle_timeout(ports_.loop.now());
    pump();
  });
}

// ---------------------------------------------------------------- keys

Result<bool> Cluster::reload_keys(const std::vector<crypto::Secret>& psks) {
  KITH_TRY(bool news, keys_.rotation().reload(psks, ports_.loop.now()));
  pump();
  return news;
}

void Cluster::tend_keys() {
  MonoTime now = ports_.loop.now();
  KeyStore::Changes changes = keys_.settle([this](NodeId node) { return name_of(node); }, now);
  if (!changes.keyring) return;
  pump_again_ = true;
  membership_.set_keys(keys_.rotation().held(), now);
  for (const KeyId& key : changes.retired) links_.cut_made_with(key);
  links_.renew(keys_.keyring()->offered().id, kRenewSpread * membership_.live_members());
}

// ---------------------------------------------------------------- events of the links

void Cluster::membership_link_up(const mesh::Established& peer, const IpAddress& local) {
  MonoTime now = ports_.loop.now();
  membership_.link_up(peer.peer, peer.record, now);
  // Bound to "any address": the first link shows which of ours is reachable.
  membership::NodeRecord self = membership_.self();
  if (is_unspecified(self.membership) || is_unspecified(self.data)) {
    for (Multiaddr* address : {&self.membership, &self.data})
      if (is_unspecified(*address)) *address = Multiaddr::from({local, address->port});
    membership_.set_addresses(self.membership, self.data, now);
  }
  pump();
}

void Cluster::membership_link_down(NodeId peer, bool goodbye) {
  membership_.link_down(peer, goodbye ? membership::LinkEnd::goodbye : membership::LinkEnd::closed,
                        ports_.loop.now());
  pump();
}

void Cluster::dial_done(const Multiaddr& address, membership::DialOutcome outcome,
                        std::optional<NodeId> peer) {
  untried_.erase(address);
  absences_.dialled(address, outcome, ports_.loop.wall_now());
  membership_.dial_result(address, outcome, ports_.loop.now(), peer);
  pump();
}

void Cluster::link_refused(const Refused& refusal) { absences_.refused(refusal, ports_.loop.wall_now()); }

void Cluster::forget(NodeId node) {
  forget_here(node);
  for (const NodeId& member : replication_.present()) calls_.tell(member, Service::forget, node.bytes);
}

void Cluster::forget_here(NodeId node) {
  if (membership_.member(node) != nullptr) return;
  absences_.forget(node);
  membership_.forget(node, ports_.loop.now());
  pump();
}

mesh::Refusal Cluster::admission(NodeId peer) { return admission_.judge(peer); }

bool Cluster::reload_admission(const AdmissionConfig& admission) {
  if (!admission_.reload(admission)) return false;
  membership_.set_bans(admission_.own_bans(), ports_.loop.now());
  admission_changed_ = true;
  pump();
  return true;
}

// A member as the view shows it now: linked with, or turned away. What it bans may change what holds of
// others.
void Cluster::admit(const membership::NodeRecord& record) {
  if (admission_.member(record.id, record.bans)) admission_changed_ = true;
  if (const mesh::Refusal why = admission_.judge(record.id); why != mesh::Refusal::none) {
    keys_.rotation().member_gone(record.id, true, ports_.loop.now());
    links_.forget(record.id);
    if (links_.expel(record.id, why))
      log_.warn("a member has to go",
                {{"peer", record.name}, {"id", record.id.hex()}, {"reason", to_string(why)}});
    return;
  }
  keys_.rotation().member(record.id, record.keys, ports_.loop.now());
  links_.keep_data_links(record.replica(), record.data);
}

void Cluster::admit_anew() {
  for (const membership::Member& member : membership_.members())
    if (!member.self) admit(member.record);
  const bool banned = admission_.judge(self_.node) != mesh::Refusal::none;
  if (banned && !said_banned_) log_.error("this node is banned", {{"id", self_.node.hex()}});
  said_banned_ = banned;
}

bool Cluster::may_return(const NodeId& node) const {
  auto since = hung_.find(node);
  return since != hung_.end() && ports_.loop.now() - since->second < kMayReturn;
}

bool Cluster::is_member(const Replica& peer) {
  const membership::NodeRecord* record = membership_.member(peer.node);
  return record != nullptr && record->incarnation == peer.incarnation;
}

// Replication with a peer lives as long as the urgent link: it begins there, on both sides, with the
// first thing each tells the other, so nothing that comes over the link finds nobody. Only answers to
// what was asked there come over the bulk link. When one of the two ends, both start over.
void Cluster::data_link_up(NodeId peer, Channel channel) {
  leadership_view_changed_ = true;
  if (channel == Channel::urgent) {
    tell_time_at_ = {};  // soon, so that a node whose clock is wrong knows it when it starts
    if (const membership::NodeRecord* record = membership_.member(peer)) {
      replication_.peer_up(record->replica(), ports_.loop.now());
      wake_all_waiters();
    }
  } else {
    fill_links(peer);  // replication may have waited for it
  }
  log_.debug("data link up", {{"peer", peer.hex()}, {"channel", static_cast<int>(channel)}});
  pump();
}

void Cluster::data_link_down(NodeId peer, Channel channel) {
  leadership_view_changed_ = true;
  replication_.peer_down(peer, ports_.loop.now());
  if (channel == Channel::bulk) hub_.peer_lost(peer);
  if (channel == Channel::urgent) calls_.peer_lost(peer);
  links_.drop_data(peer);
  wake_all_waiters();
  pump();
}

void Cluster::link_message(NodeId peer, Channel channel, const mesh::Message& message) {
  MonoTime now = ports_.loop.now();
  Result<void> handled;
  if (channel == Channel::membership) {
    handled = membership_.handle_message(peer, message.type, message.payload, now);
  } else {
    membership_.heard(peer, now);
    if (message.type >= kForwardFirst && message.type <= kForwardLast) {
      hub_.handle_message(peer, message.type, message.payload);
    } else if (message.type >= kCallsFirst && message.type <= kCallsLast) {
      handled = calls_.handle_message(peer, message.type, message.payload);
    } else if (message.type >= lease::kLeaseFirst && message.type <= lease::kLeaseLast) {
      handled = leadership_.handle_message(peer, message.type, message.payload);
    } else if (message.type >= once::kOnceFirst && message.type <= once::kOnceLast) {
      if (auto life = links_.life(peer))
        handled = single_use_.handle_message(*life, message.type, message.payload);
    } else {
      handled = replication_.handle_message(peer, message.type, message.payload, now);
    }
  }
  if (!handled) {
    log_.warn("a member sent a message that is not valid; its link is closed",
              {{"peer", peer.hex()}, {"error", handled.error().message()}});
    if (channel == Channel::membership) {
      links_.drop_membership(peer);
      membership_.link_down(peer, membership::LinkEnd::closed, now);
    } else {
      links_.drop_data(peer);
    }
  }
  pump();
}

void Cluster::link_drained(NodeId peer, Channel channel) {
  if (channel == Channel::membership) return;
  if (full_links_.erase(peer) > 0) fill_links(peer);
  if (channel == Channel::urgent) calls_.link_drained(peer);
}

// ---------------------------------------------------------------- events of the cores

void Cluster::on_event(const membership::Event& event) {
  leadership_view_changed_ = true;
  events_.note(event);
  MonoTime now = ports_.loop.now();
  if (const auto* up = std::get_if<membership::MemberUp>(&event)) {
    view_changed_ = now;
    {
      std::lock_guard lock(names_mutex_);
      if (names_.size() >= kMaxNames) names_.clear();
      names_[up->record.id] = up->record.name;
    }
    applied_.note(up->record.replica());
    absences_.member_up(up->record);
    hung_.erase(up->record.id);
    log_.info("member joined", {{"peer", up->record.name},
                                {"id", up->record.id.hex()},
                                {"address", up->record.membership.text()},
                                {"state", to_string(up->record.state)},
                                {"members", membership_.live_members()}});
    admit(up->record);
  } else if (const auto* changed = std::get_if<membership::MemberChanged>(&event)) {
    view_changed_ = now;
    absences_.member_up(changed->record);
    log_.info("member changed",
              {{"peer", changed->record.name}, {"state", to_string(changed->record.state)}});
    admit(changed->record);
  } else if (const auto* down = std::get_if<membership::MemberDown>(&event)) {
    view_changed_ = now;
    absences_.member_down(down->node, down->why, ports_.loop.wall_now());
    log_.warn("member is gone", {{"peer", name_of(down->node)},
                                 {"id", down->node.hex()},
                                 {"reason", to_string(down->why)},
                                 {"members", membership_.live_members()}});
    keys_.rotation().member_gone(down->node, down->why == membership::DownReason::left, now);
    silent_.erase(down->node);
    unconfirmed_.erase(down->node);
    clocks_.member_gone(down->node);
    judge_clock();
    admission_.member_gone(down->node);
    links_.forget(down->node);
    std::erase_if(hung_, [&](const auto& one) { return now - one.second > kMayReturn; });
    if (down->why == membership::DownReason::hung) {  // a cookie may name it before it has written anything
      hung_[down->node] = now;
    } else {
      applied_.forget_lives(down->node,
                            [this](const Replica& life) { return !replication_.remembers(life); });
    }
  } else if (const auto* drop = std::get_if<membership::DropLink>(&event)) {
    links_.drop_membership(drop->node);
  } else if (const auto* unreachable = std::get_if<membership::Unreachable>(&event)) {
    silent_.try_emplace(unreachable->node, now);
    log_.warn("member is not reachable from here", {{"peer", name_of(unreachable->node)}});
  } else if (const auto* reachable = std::get_if<membership::Reachable>(&event)) {
    silent_.erase(reachable->node);
    links_.set_path(reachable->node, true);
    log_.info("member is reachable", {{"peer", name_of(reachable->node)}});
  } else if (const auto* outdated = std::get_if<membership::Outdated>(&event)) {
    give_way(outdated->incarnation);
  } else if (const auto* away = std::get_if<membership::TurnedAway>(&event)) {
    absences_.turned_away(away->record, ports_.loop.wall_now());
    log_.warn("the cluster is full: a node was turned away",
              {{"peer", away->record.name}, {"max_members", config_.max_members}});
  }
}

void Cluster::note_merge(const store::Key& key, store::Merged merged) {
  if (merged == store::Merged::ended) sessions_->watches().ended(key);
  if (merged == store::Merged::marked) marks_changed_ = true;
  if (merged == store::Merged::unread && !std::exchange(said_unread_, true))
    log_.warn("a member writes what this version cannot read: it is kept for later versions");
}

void Cluster::on_event(replication::Event event) {
  WallTime now = ports_.loop.wall_now();
  if (auto* apply = std::get_if<replication::Apply>(&event)) {
    note_merge(apply->op.key, tables_.apply(apply->op, now));
  } else if (auto* logged = std::get_if<replication::Logged>(&event)) {
    journal_->logged(logged->record);
  } else if (auto* state = std::get_if<replication::ApplyState>(&event)) {
    note_merge(state->entry.key, tables_.apply(state->entry, now));
    if (journal_) journal_->state(state->entry, state->pulled);
  } else if (auto* adopted = std::get_if<replication::Adopted>(&event)) {
    if (journal_) journal_->adopted(adopted->origin, adopted->coverage);
  } else if (auto* clipped = std::get_if<replication::Clipped>(&event)) {
    if (journal_) journal_->clipped(clipped->origin, clipped->last);
  } else if (std::get_if<replication::Settled>(&event) != nullptr) {
    if (journal_) journal_->settled();
  } else if (auto* covered = std::get_if<replication::Covered>(&event)) {
    applied_.note(covered->origin, covered->prefix);
    cache_.note_applied({covered->origin, covered->prefix});
    wake_applied(covered->origin);
  } else if (auto* claim = std::get_if<replication::FalseClaim>(&event)) {
    log_.warn("a member says that it has writes of this node that were never made",
              {{"peer", name_of(claim->peer)}, {"id", claim->peer.hex()}});
    events_.tell(Level::error, "alarm.false_claim",
                 {{"member", name_of(claim->peer)}, {"id", claim->peer.hex()}});
  } else if (auto* diverged = std::get_if<replication::Diverged>(&event)) {
    log_.error("this node and a member have the same writes and hold different sessions: mending it",
               {{"peer", name_of(diverged->peer)}, {"id", diverged->peer.hex()}});
    events_.tell(Level::error, "alarm.diverged",
                 {{"member", name_of(diverged->peer)}, {"id", diverged->peer.hex()}});
  } else if (auto* forgotten = std::get_if<replication::Forgotten>(&event)) {
    applied_.forget(forgotten->origin);
  } else if (auto* ack = std::get_if<replication::AckProgress>(&event)) {
    events_.note_confirmed(ack->peer, ack->seq);
    wake_acknowledged();
  } else if (auto* pulled = std::get_if<replication::Pulled>(&event)) {
    if (auto it = pulled_.find(pulled->request); it != pulled_.end()) {
      it->second = *pulled;
      pulled_event_.notify_all();
    }
  } else {
    become_ready();  // CaughtUp
  }
}

// ---------------------------------------------------------------- becoming ready

// A node that starts takes the state of the others first. When there is nobody older, all found the
// cluster together; when nobody answers at all, it founds it alone.
Cluster::Around Cluster::look_around() const {
  Around around;
  const auto linked = replication_.present();
  for (const membership::Member& member : membership_.members()) {
    if (member.self) continue;
    if (member.record.state != membership::State::joining) around.ready = member.record.name;
    if (std::find(linked.begin(), linked.end(), member.record.id) == linked.end())
      around.unlinked = member.record.name;
  }
  return around;
}

void Cluster::watch_start() {
  MonoTime now = ports_.loop.now();
  if (replication_.caught_up() || phase_ != Phase::syncing) return;
  for (const membership::Member& member : membership_.members())
    untried_.erase(member.record.membership);  // it found us first, and is not dialled any more
  const Around around = look_around();
  bool quiet = now - view_changed_ >= options_.founding_grace;
  if (!around.ready && !around.unlinked && quiet && !discovering_ && untried_.empty()) {
    replication_.allow_founding(now);
    pump();
  }
  if (now - started_ >= options_.sync_deadline && phase_ == Phase::syncing) sync_is_late(around, now);
  if (phase_ == Phase::syncing) start_timer_ = ports_.loop.call_after(kStartCheck, [this] { watch_start(); });
}

// While a member that is ready lives, it has what we lack, and we are not ready without that. Otherwise all
// that is left of the cluster is as new as we are, and somebody has to begin.
void Cluster::sync_is_late(const Around& around, MonoTime now) {
  if (around.ready) {
    if (now < next_sync_warning_) return;
    next_sync_warning_ = now + options_.sync_deadline;
    std::string lacks;
    if (const auto lack = replication_.lack())
      lacks = "write " + std::to_string(lack->write.seq) + " of " + lack->write.origin.node.hex() +
              ", which " + name_of(lack->holder) + " has";
    log_.warn("still catching up: not ready before this node has what a ready member has",
              {{"ready_member", *around.ready},
               {"no_data_link_to", around.unlinked.value_or("")},
               {"lacks", lacks}});
    return;
  }
  degraded_ = around.unlinked.has_value();
  replication_.allow_founding(now);
  pump();
  if (phase_ != Phase::syncing) return;
  degraded_ = true;
  become_ready();
}

void Cluster::become_ready() {
  if (phase_ != Phase::syncing) return;
  phase_ = Phase::ready;
  leadership_view_changed_ = true;
  membership_.set_state(membership::State::ready, ports_.loop.now());
  if (degraded_) {
    log_.warn("ready, but degraded: nobody who was ready is left, and what others still hold has not come",
              {{"no_data_link_to", look_around().unlinked.value_or("")}, {"sessions", table_.size()}});
  } else {
    log_.info("ready: caught up with the cluster",
              {{"members", membership_.live_members()}, {"sessions", table_.size()}});
  }
  pump();
}

void Cluster::housekeeping() {
  const WallTime wall = ports_.loop.wall_now();
  table_.sweep(wall);
  tables_.caches().sweep(wall);
  tables_.unread().sweep(wall);
  cache_.tend();
  events_.tend();
  counters_.tend();
  if (journal_) journal_->tend();
  std::erase_if(applied_waiters_, [](const auto& each) { return each.second.empty(); });
  wake_all_waiters();
  if (degraded_ && replication_.caught_up() && !look_around().unlinked) {
    degraded_ = false;
    log_.info("no longer degraded: all members are linked and nothing is missing");
  }
  // Who has given way hears of no end. Each time, for what was about to be served when it did.
  if (phase_ == Phase::left) sessions_->watches().ended_if([](const store::Key&) { return true; });
  MonoTime now = ports_.loop.now();
  if (now >= keys_.rotation().poll_timeout()) {
    keys_.rotation().handle_timeout(links_.keys_in_use(), now);
    pump();
  }
  links_.renew(keys_.keyring()->offered().id, kRenewSpread * membership_.live_members());
  leave_bad_paths();
  leave_stuck_links();
  if (replication_.is_current()) leadership_.note_current();
  if (now >= tell_time_at_) tell_time();
  watch_limit();
  house_timer_ = ports_.loop.call_after(kHousekeeping, [this] { housekeeping(); });
}

// Each node keeps to its own limit; two sides of a split that have filled up become one all the same.
void Cluster::watch_limit() {
  const uint64_t before = std::exchange(over_limit_, table_.counters().over_limit);
  const MonoTime now = ports_.loop.now();
  if (over_limit_ == before || now < say_over_limit_at_) return;
  say_over_limit_at_ = now + kSayOverLimit;
  log_.warn(
      "other members have brought more sessions than this node may hold: nobody can log in until some end",
      {{"sessions", table_.size()}, {"bytes", table_.bytes()}});
}

Cluster::Memory Cluster::memory() const {
  return {.sessions = table_.bytes(),
          .sessions_limit = options_.limits.max_bytes,
          .caches = tables_.caches().bytes(),
          .codes = single_use_.core().bytes(),
          .events = tables_.events().bytes(),
          .limits = counters_.bytes(),
          .unread = tables_.unread().bytes(),
          .latest_writes = replication_.bytes_held(),
          .queues = links_.queue_memory() + calls_.waiting_bytes(),
          .journal = journal_ ? journal_->waiting_bytes() : 0};
}

// ---------------------------------------------------------------- clocks

void Cluster::tell_time() {
  tell_time_at_ = ports_.loop.now() + ClockWatch::kPause;
  Bytes words;
  Writer(words).u64(static_cast<uint64_t>(unix_ms(ports_.loop.wall_now())));
  for (const NodeId& member : replication_.present()) calls_.tell(member, Service::clock, words);
}

void Cluster::hear_time(NodeId from, ByteView words) {
  Reader in(words);
  const uint64_t theirs = in.u64();
  if (!in.ok() || theirs > static_cast<uint64_t>(store::kMaxTimeMs)) return;
  const auto ahead =
      std::chrono::milliseconds(static_cast<int64_t>(theirs) - unix_ms(ports_.loop.wall_now()));
  if (clocks_.note(from, ahead)) {
    const char* what = ClockWatch::is_far(ahead)
                           ? "a member has another time than this node: one of the clocks is wrong"
                           : "a member has the time of this node again";
    log_.warn(what, {{"peer", name_of(from)}, {"ahead_seconds", ahead / 1s}});
  }
  judge_clock();
}

void Cluster::judge_clock() {
  const bool is_wrong = clocks_.is_wrong();
  if (has_wrong_clock_.exchange(is_wrong) == is_wrong) return;
  if (!is_wrong) return log_.info("the clock of this node is right again: it serves");
  const int64_t behind = clocks_.middle() / 1s;
  log_.error("the clock of this node is wrong: it serves nobody until it is set",
             {{"behind_seconds", behind}});
  events_.saw(Level::error, "alarm.clock", {{"behind_seconds", behind}});
}

// A member that is damped is heard and only avoided: its links stay, they may be all that it has.
void Cluster::leave_bad_paths() {
  if (silent_.empty()) return;
  std::vector<NodeId> bad;
  for (const membership::Member& member : membership_.members()) {
    auto since = silent_.find(member.record.id);
    if (since == silent_.end() || member.damped) continue;
    if (ports_.loop.now() - since->second >= kBadPath) bad.push_back(member.record.id);
  }
  for (const NodeId& node : bad) links_.set_path(node, false);
}

// A connection that lost much may stand still for a minute after its path is good again, since TCP doubles
// its pause with each loss, and revocations would wait in it. A new one is quicker. Each time that this does
// not help we are twice as patient: the peer may just be slow.
void Cluster::leave_stuck_links() {
  const MonoTime now = ports_.loop.now();
  std::vector<NodeId> stuck;
  for (const NodeId& peer : replication_.present()) {
    auto [at, fresh] = unconfirmed_.try_emplace(peer, Unconfirmed{replication_.own_seq(), now, kStuck});
    Unconfirmed& write = at->second;
    if (replication_.has(peer, write.seq)) {
      write = {replication_.own_seq(), now, kStuck};
    } else if (now - std::max(write.since, links_.heard(peer)) >= write.patience ||
               now - write.since >= kTalking * write.patience) {
      write.since = now;
      write.patience = std::min(write.patience * 2, kStuckMax);
      stuck.push_back(peer);
    }
  }
  for (const NodeId& peer : stuck) {
    log_.info("a link stands still: made anew", {{"peer", name_of(peer)}});
    links_.drop_data(peer);
  }
  if (!stuck.empty()) pump();
}

// ---------------------------------------------------------------- acknowledgement, leaving

Cluster::Acks Cluster::acks_of(Interval writes, state::AckLevel level) const {
  if (level != state::AckLevel::zone) return {replication_.peers(), replication_.acked_by(writes)};
  auto count = [&](const std::vector<NodeId>& nodes) {
    return static_cast<size_t>(std::count_if(nodes.begin(), nodes.end(), [&](const NodeId& node) {
      const membership::NodeRecord* record = membership_.member(node);
      return record != nullptr && is_elsewhere(*record);
    }));
  };
  return {count(replication_.present()), count(replication_.holders(self_, writes))};
}

bool Cluster::is_elsewhere(const membership::NodeRecord& record) const {
  const membership::NodeRecord& self = membership_.self();
  return record.region != self.region || record.zone != self.zone;
}

// One that is joining has yet to take all there is.
bool Cluster::is_missing_links(state::AckLevel level) const {
  const std::vector<membership::Member> members = membership_.members();
  return std::any_of(members.begin(), members.end(), [&](const membership::Member& member) {
    return !member.self && member.record.state != membership::State::joining &&
           !links_.has(member.record.id, Channel::urgent) &&
           (level != state::AckLevel::zone || is_elsewhere(member.record));
  });
}

bool Cluster::has_acks(Interval writes, state::AckLevel level) const {
  const Acks acks = acks_of(writes, level);
  return acks.asked == 0 || acks.have >= (level == state::AckLevel::all ? acks.asked : 1);
}

// Who waits for more than the last write that has come there, waits on, unless what has come has gaps.
void Cluster::wake_acknowledged() {
  for (auto& [level, waiters] : ack_waiters_) {
    if (level == state::AckLevel::journal || level == state::AckLevel::fsync) continue;
    auto holds = [this, level = level](uint64_t seq) { return has_acks({seq, seq}, level); };
    waiters.wake_while(holds);
    if (!waiters.empty() && holds(waiters.highest())) waiters.wake_all();
  }
}

void Cluster::wake_journaled() {
  const bool works = journal_->whole();
  ack_waiters_[state::AckLevel::journal].wake_while(
      [&](uint64_t seq) { return !works || journal_->written() >= seq; });
  ack_waiters_[state::AckLevel::fsync].wake_all();  // each asks for its sync again
}

void Cluster::wake_applied(const Replica& origin) {
  auto waiters = applied_waiters_.find(origin);
  if (waiters == applied_waiters_.end()) return;
  const auto applied = replication_.applied().find(origin);
  if (applied != replication_.applied().end() && !applied->second.above().empty()) {
    waiters->second.wake_all();
  } else {
    waiters->second.wake_while([&](uint64_t seq) { return replication_.covers({origin, seq}); });
  }
}

// Whose levels may ask others now. In housekeeping, also for what waits above a gap.
void Cluster::wake_all_waiters() {
  for (auto& [level, waiters] : ack_waiters_) waiters.wake_all();
}

void Cluster::note_nobody_asked(state::AckLevel level) {
  if (!nobody_asked_.insert(level).second) return;
  if (level == state::AckLevel::zone) {
    log_.warn("no member of another zone to acknowledge writes: one of this zone is enough for now");
  } else {
    log_.warn("no other member can acknowledge writes: they are held on this node alone for now");
  }
}

Dot Cluster::write(replication::Op op) {
  if (!ports_.loop.on_this_thread()) {
    std::lock_guard lock(posted_mutex_);
    posted_bytes_ += op.payload.size() + replication::kOpOverhead;
    posted_.push_back(std::move(op));
    if (!std::exchange(taking_posted_, true)) ports_.loop.post([this] { take_posted(); });
    return {};
  }
  const Dot dot = replication_.append(std::move(op), ports_.loop.now());
  note_written(dot);
  return dot;
}

// One that comes alone is taken at once. While there are more, they are looked for now and then: being woken
// for each costs more than a write does.
void Cluster::take_posted() {
  std::vector<replication::Op> ops;
  {
    std::lock_guard lock(posted_mutex_);
    ops.swap(posted_);
    posted_bytes_ = 0;
    taking_posted_ = !ops.empty();
  }
  if (ops.empty()) return;
  posted_timer_ = ports_.loop.call_after(kTakePosted, [this] { take_posted(); });
  Dot last;
  for (replication::Op& op : ops) last = replication_.append(std::move(op), ports_.loop.now());
  note_written(last);
}

void Cluster::note_written(const Dot& last) {
  applied_.note(last.origin, last.seq);
  cache_.note_applied(last);
  pump_soon();
}

runtime::Task<bool> Cluster::wait_applied(Dot position, MonoTime deadline) {
  while (!replication_.covers(position)) {
    bool woken = co_await applied_waiters_[position.origin].wait(ports_.loop, position.seq, deadline,
                                                                 scope_.stop_token());
    if (!woken) break;
  }
  co_return replication_.covers(position);
}

runtime::Task<bool> Cluster::wait_journal(uint64_t seq, bool synced, MonoTime deadline) {
  while (journal_ && journal_->whole()) {
    if ((synced ? journal_->synced() : journal_->written()) >= seq) co_return true;
    if (synced) {
      journal_->want_sync();
      journal_->flush();
    }
    const state::AckLevel level = synced ? state::AckLevel::fsync : state::AckLevel::journal;
    bool woken = co_await ack_waiters_[level].wait(ports_.loop, seq, deadline, scope_.stop_token());
    if (!woken) break;
  }
  co_return false;
}

runtime::Task<bool> Cluster::wait_acks(Interval writes, state::AckLevel level, MonoTime deadline) {
  if (level == state::AckLevel::journal || level == state::AckLevel::fsync)
    co_return co_await wait_journal(writes.last, level == state::AckLevel::fsync, deadline);
  bool counted = false, all_asked = true;
  while (level != state::AckLevel::local) {
    const Acks acks = acks_of(writes, level);
    if (acks.asked == 0) {
      all_asked = all_asked && !is_missing_links(level);
      note_nobody_asked(level);
      if (!std::exchange(counted, true)) ++unacknowledged_writes_;
      level = level == state::AckLevel::zone ? state::AckLevel::one : state::AckLevel::local;
      continue;
    }
    nobody_asked_.erase(level);
    if (has_acks(writes, level))
      co_return all_asked && (level != state::AckLevel::all || !is_missing_links(level));
    bool woken = co_await ack_waiters_[level].wait(ports_.loop, writes.last, deadline, scope_.stop_token());
    if (!woken) co_return false;
  }
  co_return all_asked;
}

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
  const Interval written{1, replication_.own_seq()};
  bool handed_over = co_await wait_acks(written, state::AckLevel::all, deadline);
  if (!handed_over)
    log_.warn("leaving although not every member has confirmed the last writes",
              {{"confirmed_by", replication_.acked_by(written)}, {"members", replication_.peers()}});
  phase_ = Phase::left;
  links_.stop_listening();
  membership_.set_state(membership::State::left, ports_.loop.now());
  pump();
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
  take_posted();
  posted_timer_.reset();
  gather_timer_.reset();
  turn_end_.reset();
  if (journal_) {
    pump_replication();
    bool kept = co_await journal_->close(ports_.loop.now() + kLastWords);
    if (!kept) log_.warn("the last writes did not reach the journal", {{"reason", journal_->failing()}});
  }
}

// ---------------------------------------------------------------- for the forward hub

bool Cluster::has_link(NodeId peer) { return links_.has(peer, Channel::bulk); }

void Cluster::send_forward(NodeId peer, ForwardType type, ByteView payload) {
  if (links_.queue_memory(peer, Channel::bulk) > options_.max_bulk_queue) {
    log_.warn("a member does not take what is forwarded; its link is closed", {{"peer", name_of(peer)}});
    links_.drop_data(peer);
    return;
  }
  links_.send(peer, Channel::bulk, Lane::stream, static_cast<uint8_t>(type), payload);
}

std::string Cluster::name_of(NodeId peer) {
  std::lock_guard lock(names_mutex_);
  auto it = names_.find(peer);
  return it == names_.end() ? std::string() : it->second;
}

}  // namespace kith::cluster
