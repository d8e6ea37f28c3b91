// Cluster: one entry of `clusters:`, running. It pumps the pure cores (membership, replication, the
// session table) over the links and hands the result to the gateway as a SessionStore and a Forwarder.
// Its methods are in cluster.cpp (opening, leaving) and, by job, in driver/. Everything here runs on the
// control loop unless it says otherwise.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "cluster/agreed_clock.h"
#include "cluster/calls.h"
#include "cluster/clock_watch.h"
#include "cluster/cluster_services.h"
#include "cluster/config.h"
#include "cluster/former_members.h"
#include "cluster/forward/forward_hub.h"
#include "cluster/journal.h"
#include "cluster/journal_gaps.h"
#include "cluster/leadership.h"
#include "cluster/links/absences.h"
#include "cluster/links/discovery.h"
#include "cluster/links/key_store.h"
#include "cluster/links/link_table.h"
#include "cluster/links/rejections.h"
#include "cluster/links/seed_names.h"
#include "cluster/peers.h"
#include "cluster/roster.h"
#include "cluster/services/event_bus.h"
#include "cluster/services/replicated_cache.h"
#include "cluster/services/seen_ids.h"
#include "cluster/services/shared_counters.h"
#include "cluster/services/single_flight.h"
#include "cluster/services/single_use.h"
#include "cluster/state_journal.h"
#include "cluster/witnesses.h"
#include "cluster/writes.h"
#include "membership/core.h"
#include "replication/core.h"
#include "state/session_store.h"
#include "store/tables.h"

namespace kith::cluster {

class Generations;
class ReplicatedSessions;

struct ClusterOptions {
  std::string node_name;
  std::string software;  // "kith/0.1.0"
  std::string region, zone;
  // Who the node is in a cluster without nodeKey.file; absent: somebody new. One key for all of them lets a
  // node be recognised in two clusters, which is how a request finds its way through another one.
  std::optional<crypto::SigningKey> key_without_file;
  runtime::Dns* dns = nullptr;    // outlives the cluster; needed for discovery by DNS
  runtime::Disk* disk = nullptr;  // likewise; needed for a journal
  StateJournalOptions state_journal;  // for a cluster without a journal; needs the disk
  std::string members_file{};     // keeps who the members are across a stop; "": nothing does
  bool keeps_rows = false;        // then a start misses its former members however long they stay away
  store::SessionLimits limits;
  store::CacheLimits cache_limits;
  // A start that takes longer is warned about while a ready member has what is missing; when none is left,
  // the node serves with what it has.
  Duration sync_deadline = 10s;
  // What may wait for a member that does not take it: beyond, its link is closed and the requests in it
  // fail. Above all that 256 requests with whole windows have in flight.
  size_t max_bulk_queue = 256 << 20;
  Duration cookie_memory = 24h;  // how long a cookie stays readable after its key was retired
  // Of this process; made when null.
  std::shared_ptr<Doorkeeper> doorkeeper;
  Duration founding_grace = 500ms;  // how long a quiet start waits for somebody older
  uint16_t max_version = kProtocolVersion;  // that this node tells the members it speaks
  std::string node_label{};                 // what the admin API calls this node; "": its name
  size_t founders = 1;  // nodes, with this one, that have to meet before they begin without a ready member
  std::optional<uint64_t> incarnation{};  // of this start; by default the clock, in Unix milliseconds
  // Whether it is damage that the disk lacks a member's write which took access away, as it is for this
  // node's own. It follows the compatibility level, and is called on the control loop.
  std::function<bool()> guards_members_writes = [] { return false; };
  Generations* generations = nullptr;  // outlives the cluster; null: nodes of any generation link
  std::optional<Duration> silence{};   // for tests, in place of membership::Config::silence
};

class Cluster final : public Peers, public ClusterServices, LinkTable::Events, ForwardHub::Links, Discovery::Owner {
 public:
  // Reads or makes the node key and binds both channels. Errors name what is wrong.
  static Result<std::unique_ptr<Cluster>> open(ClusterConfig config, ClusterOptions options,
                                               runtime::Ports& ports, Log log);
  ~Cluster() override;

  void start();
  // The graceful end: writes are handed to the others, then the members are told. stop() follows.
  runtime::Task<void> leave(MonoTime deadline);
  // Tells members and load balancers that this node goes; writes still work.
  void set_draining();
  runtime::Task<void> stop();

  // From any thread.
  Phase phase() const override { return phase_.load(); }
  // Ready because nobody who was ready is left, not because all that the others hold is here.
  bool degraded() const override { return degraded_.load(); }
  // It has tried its seeds, and found neither a ready member nor enough nodes to found the cluster.
  bool awaits_founders() const override { return awaits_founders_ && phase_ == Phase::syncing; }
  // Until it has caught up, and while former members are missing.
  bool may_lack_revocations() const { return may_lack_revocations_.load(); }
  // Why this node is alone although members answer it; none: it is not so. It must not serve then.
  mesh::Refusal refusal() const override { return refusal_.load(); }
  // By the clocks of most members; what ends by time would be judged wrongly here.
  bool has_wrong_clock() const override { return has_wrong_clock_.load(); }
  // Returns whether it is wrong by more than ClockWatch::kMost, so that even an expiry would be misjudged.
  bool has_far_clock() const { return has_far_clock_.load(); }
  bool all_speak(uint16_t version) const override {
    return phase() != Phase::syncing && lowest_version_.load() >= version;
  }
  // This node's time, or the members' while its own is wrong.
  WallTime agreed_now() const override { return agreed_clock_.time(ports_.loop.wall_now(), ports_.loop.now()); }
  Standing standing(MonoTime now) const override { return leadership_.standing(now); }
  bool fresh(MonoTime now) const { return !lacks_former_majority_ && leadership_.fresh(now); }
  state::SessionStore& sessions();
  ReplicatedCache& cache() { return cache_; }
  SingleUse& single_use() { return single_use_; }
  const SingleUse& single_use() const { return single_use_; }
  SeenIds& seen_ids() { return seen_ids_; }
  SingleFlight& single_flight() { return single_flight_; }
  EventBus& events() override { return events_; }
  SharedCounters& counters() { return counters_; }
  Forwarder& forwarder() { return hub_; }
  ForwardHub& hub() { return hub_; }
  // The node, member or past, whose id starts with the prefix.
  std::optional<NodeId> find_node(ByteView prefix) const { return writes_.applied().find(prefix); }
  // Keys for cookies and codes, the same on all nodes. They change while keys rotate: the first, which signs,
  // derives from a key that every member holds, and what was signed before stays readable.
  std::shared_ptr<const state::CookieKeys> cookie_keys() const { return keys_.cookie_keys(); }
  const std::string& name() const override { return config_.name; }
  NodeId id() const override { return self_.node; }
  Endpoint membership_endpoint() const { return links_.membership_endpoint(); }

  // On the control loop.
  // The pre-shared keys that the configuration names now. True when that is news; fails, changing nothing,
  // when they cannot be used. The former ones are accepted until they are retired (mesh::Rotation).
  Result<bool> reload_keys(const std::vector<crypto::Secret>& psks) override;
  // Cuts off, at once, whoever has only a key that the configuration does not name.
  void retire_unlisted_keys() override;
  KeyStore& keys() override { return keys_; }
  // Who may come in now. True when that is news.
  bool reload_admission(const AdmissionConfig& admission);
  // The seeds, expectedNodes, forgetReplacedAfter, withdraw and serveWhileWithdrawn.
  void reload_expectations(const ClusterConfig& fresh);
  const ClusterConfig& config() const { return config_; }
  bool is_seed(const Multiaddr& address) const;  // the configuration names it, or DNS did lately
  // Whether the nodes that have fallen silent are a majority, which may be serving without this node.
  bool is_cut_off() const;
  // Returns the members that run, and that this node has been unable to ask for a few seconds.
  std::vector<membership::NodeRecord> unreached_members() const;
  // Returns whether the member's heartbeats come. Its data links may be missing all the same.
  bool hears(const NodeId& member) const { return !is_silent(member) || membership_.is_only_damped(member); }
  // Takes how far an identity provider's clock was just ahead of this node's, to break a tie among members.
  void hear_provider_time(Duration ahead);
  MonoTime members_changed() const { return view_changed_; }
  const ClockWatch& clocks() const { return clocks_; }
  const membership::Core& membership() const { return membership_; }
  const replication::Core& replication() const { return replication_; }
  const LinkCounters& link_counters() const { return links_.counters(); }
  const Leadership& leadership() const override { return leadership_; }
  Leadership& leadership() { return leadership_; }
  bool has_clone() const { return refusal() == mesh::Refusal::clone || rejections_.has_clone(loop().now()); }
  bool keeps_rows() const { return options_.keeps_rows; }
  bool guards_members_writes() const override { return options_.guards_members_writes(); }
  bool has_ended_sessions_in_doubt() const { return has_ended_in_doubt_; }  // for damage to its journal
  std::optional<size_t> expected_nodes() const override {
    return grown_to_ ? grown_to_ : config_.expected_nodes;
  }
  void expect_nodes(size_t count) { grown_to_ = count; }  // in place of the configured number
  const Absences& absences() const override { return absences_; }
  const FormerMembers& former_members() const override { return former_; }
  // For a node that holds, outside of this cluster, what its former members may have revoked. Before start().
  void await_former_members_without_end() { former_.await_without_end(); }
  void label_member(const NodeId& node, std::string_view label) override { former_.set_label(node, label); }
  const Journal* journal() const { return journal_.get(); }  // null: none is configured
  Journal* journal() { return journal_.get(); }
  // In its place, if the node has a state folder. From any thread.
  const StateJournal* state_journal() const { return state_journal_.get(); }
  // Puts either journal and the list of members on the medium, as they are now.
  void begin_sync();
  bool is_synced() const;
  uint64_t unacknowledged_writes() const { return writes_.unacknowledged(); }
  // What is held, in bytes. The journal's is of the disk.
  struct Memory {
    size_t sessions = 0, sessions_limit = 0;
    size_t caches = 0;
    size_t codes = 0;          // what single-use codes stand for
    size_t events = 0;         // the latest
    size_t limits = 0;         // counts of attempts and requests
    size_t unread = 0;         // writes of later versions
    size_t latest_writes = 0;  // for members that lack them
    size_t queues = 0;         // on their way to members
    size_t journal = 0;        // on their way to the disk
  };
  Memory memory() const;
  // Equal on nodes that hold the same sessions, ended ones and marks too. Reads all of them.
  uint64_t sessions_hash(WallTime now) const { return table_.content_hash(now); }
  // Called on the control loop after marks were merged, once for however many came. Set before start().
  void on_marks(std::function<void()> listener) { on_marks_ = std::move(listener); }
  // Gives up a node that is gone, here and on all members; a member is never forgotten.
  void forget(NodeId node);
  MonoTime started() const override { return started_; }
  size_t founders() const override { return founders_; }
  void found_with_those_present() override { founders_ = 1; }
  const mesh::Keyring& keyring() const { return *keys_.keyring(); }
  std::set<KeyId> keys_in_use() const override { return links_.keys_in_use(); }

  // Peers and ClusterServices, beyond the above (driver/peers_view.cpp).
  ClusterServices& services() override { return *this; }
  const ClusterServices& services() const override { return *this; }
  std::vector<membership::Member> members() const override { return membership_.members(); }
  const membership::NodeRecord* member(const NodeId& node) const override { return membership_.member(node); }
  std::vector<NodeId> linked() const override { return replication_.present(); }
  Roster roster() const override;
  bool has_unmet_members() const override { return phase() == Phase::syncing && founders_ > 1; }
  runtime::Subscription on_change(std::function<void()> listener) override {
    return changes_.subscribe(std::move(listener));
  }
  uint64_t last_write() const override { return replication_.own_seq(); }
  std::vector<std::string> members_lacking(replication::Interval writes) const override;

  // What the services of a cluster are built from (services/). On the control loop, but for the first four.
  runtime::Loop& loop() const override { return ports_.loop; }
  runtime::Entropy& entropy() const { return ports_.entropy; }
  store::Tables& tables() override { return tables_; }
  std::string name_of(NodeId peer) override;  // also of past members; "" when unknown
  Writes& writes() override { return writes_; }
  const Writes& writes() const { return writes_; }
  Calls& calls() override { return calls_; }
  runtime::Scope& scope() override { return scope_; }  // closed by stop()
  const Log& log() const { return log_; }
  const Replica& self() const override { return self_; }
  const std::string& node_name() const override { return options_.node_name; }
  const std::string& node_label() const {
    return options_.node_label.empty() ? options_.node_name : options_.node_label;
  }
  const std::vector<NodeId>& homes() const override { return homes_; }
  bool is_member(const Replica& peer) override;
  bool is_silent(const NodeId& node) const { return silent_.contains(node); }
  // Whether the node stood still a moment ago, and may go on as it was.
  bool may_return(const NodeId& node) const;
  // A write has changed a table: closes what was open for sessions that it ended.
  void note_merge(const store::Key& key, store::Merged merged) override;

 private:
  Cluster(ClusterConfig config, ClusterOptions options, runtime::Ports& ports, LinkTable::Listeners listeners,
          crypto::SigningKey key, const membership::NodeRecord& record, std::unique_ptr<store::Tables> tables,
          std::unique_ptr<Journal> journal, JournalGaps gaps, Log log);

  // LinkTable::Events
  void membership_link_up(const mesh::Established& peer, const IpAddress& local) override;
  void membership_link_down(NodeId peer, bool goodbye) override;
  void data_link_up(NodeId peer, mesh::Channel channel) override;
  void data_link_down(NodeId peer, mesh::Channel channel) override;
  mesh::Refusal admission(NodeId peer) override;
  void link_message(NodeId peer, mesh::Channel channel, const mesh::Message& message) override;
  void link_drained(NodeId peer, mesh::Channel channel) override;
  void dial_done(const Multiaddr& address, membership::DialOutcome outcome,
                 std::optional<NodeId> peer) override;
  void link_refused(const Refused& refusal) override;
  std::optional<membership::Transmit> news_of(NodeId peer) override { return membership_.news_of(peer); }

  // ForwardHub::Links
  bool has_link(NodeId peer) override;
  void send_forward(NodeId peer, ForwardType type, ByteView payload) override;

  // Discovery::Owner
  void found(const std::vector<Multiaddr>& addresses) override;
  bool alone() override { return membership_.live_members() == 1; }
  void first_answers() override;

  // Moves outputs of the cores to where they go until there are none; re-arms the timers.
  void pump();
  void pump_soon();
  void pump_membership();
  void pump_replication();
  // Whom we can talk with: members with an urgent link.
  void note_reachable();
  void fill_all_links();
  void fill_links(NodeId peer);
  void on_event(const membership::Event& event);
  void on_event(replication::Event event);
  void forget_here(NodeId node);
  void give_way(uint64_t incarnation);
  void stay_out(std::string_view why, uint64_t incarnation);
  mesh::Refusal judge_newcomer(const mesh::Hello& hello);
  void tend_keys();
  void leave_bad_paths();
  void leave_stuck_links();
  void count_unreached();
  bool is_unreached(const NodeId& member) const;
  void admit(const membership::NodeRecord& record);
  void admit_anew();
  void arm_timers();
  // Of the other members: a name of one that is ready, and of one that no data link leads to.
  struct Around {
    std::optional<std::string> ready;
    std::optional<std::string> unlinked;
    FormerMembers::Present linked;
  };
  Around look_around() const;
  void watch_start();  // founding, sync deadline
  void sync_is_late(const Around& around, MonoTime now);
  bool waits_for_former(const Around& around, MonoTime now);
  bool waits_for_founders(const Around& around, bool has_looked);
  void judge_refusals();
  void become_ready();
  Journal* journal_files() const { return state_journal_ ? state_journal_->files() : journal_.get(); }
  void settle_journal(const Around& around);
  bool has_lost_revocation() const;
  void end_sessions_in_doubt();
  void tend_readiness();
  std::vector<FormerMembers::Known> read_members();
  FormerMembers recover_members();
  void note_members();
  void note_roster();
  void note_own_state();
  void retire_voters();
  void note_absent(const NodeId& node);
  void forget_long_absent();
  void tend_members();
  void record_members();
  void show_member(const NodeId& node);
  runtime::Task<void> save_members();
  void save_members_last();
  bool has_missed_revocation(const FormerMembers::Known& node) const;
  std::function<Result<void>()> members_writer() const;  // for any thread; it blocks
  void note_members_saved(const Result<void>& written);
  void tell_members_gone(NodeId peer);
  void hear_members_gone(NodeId from, ByteView words);
  void housekeeping();
  void watch_limit();
  void tell_time();
  void hear_time(NodeId from, ByteView words);
  void judge_clock();
  void note_own_clock();
  void dial_remembered();
  void tend_remembered();
  void note_met(const membership::NodeRecord& record);
  void note_named(const std::vector<Multiaddr>& addresses);
  void note_silence(const Multiaddr& address, membership::DialOutcome outcome);
  void reload_seeds(const std::vector<Multiaddr>& seeds);

  mesh::LinkConfig link_config();

  ClusterConfig config_;  // reload_expectations() changes a few of its values
  const ClusterOptions options_;
  runtime::Ports& ports_;
  std::optional<size_t> grown_to_;
  Log log_;
  crypto::SigningKey key_;
  KeyStore keys_;
  Admission admission_;
  std::shared_ptr<const crypto::TlsContext> tls_;
  Replica self_;
  runtime::Scope scope_;
  membership::Core membership_;
  const std::unique_ptr<store::Tables> own_tables_;
  store::Tables& tables_;
  store::SessionTable& table_;
  const std::unique_ptr<Journal> journal_;
  const std::unique_ptr<StateJournal> state_journal_;
  replication::Core replication_;
  LinkTable links_;
  Writes writes_;
  ForwardHub hub_;
  Calls calls_;
  Leadership leadership_;
  std::unique_ptr<ReplicatedSessions> sessions_;
  ReplicatedCache cache_;
  SingleUse single_use_;
  SeenIds seen_ids_;
  SingleFlight single_flight_;
  EventBus events_;
  SharedCounters counters_;
  const uint64_t boot_nonce_;  // two processes with one node key differ in it

  Absences absences_;
  Rejections rejections_;
  MonoTime cloned_since_ = kNever;  // while it is refused as a clone
  Witnesses witnesses_;  // until this node is ready
  FormerMembers former_;
  struct MembersFile {
    bool is_stale = false, is_failing = false;
    MonoTime next_save{};  // kNever while it is being written
  };
  MembersFile members_file_;
  bool has_ended_in_doubt_ = false;
  struct Absent {                      // for forgetAfter
    MonoTime since;                    // a majority has been without it
    std::set<std::string> electors{};  // the roster when it went; none: this node was not on it
  };
  std::map<NodeId, Absent> absent_;
  MonoTime caught_up_at_{};  // when this node became ready, or ceased to be degraded
  JournalGaps gaps_;            // until this node is ready
  bool found_running_ = false;  // a member was ready when this node first saw it
  bool said_waiting_ = false;
  size_t founders_ = options_.founders;
  std::atomic<bool> awaits_founders_{false};
  ClockWatch clocks_;
  AgreedClock agreed_clock_{ports_.loop.wall_now(), ports_.loop.now()};
  MonoTime tell_time_at_{};
  std::pair<WallTime, MonoTime> clock_read_{ports_.loop.wall_now(), ports_.loop.now()};  // to notice a jump
  WallTime swept_at_ = ports_.loop.wall_now();
  std::vector<NodeId> homes_;  // ready members that can be asked, this node among them: ReplicatedCache
  bool pumping_ = false;
  bool pump_again_ = false;
  bool leadership_view_changed_ = true;
  bool admission_changed_ = false;
  runtime::Notifier changes_{ports_.loop};
  struct OwnState {
    Phase phase{};
    mesh::Refusal refusal{};
    bool is_degraded = false, has_wrong_clock = false, awaits_founders = false, has_unmet_members = false;
    uint64_t sequence = 0;
    size_t missing_count = 0;
    ptrdiff_t damped_count = 0;
    bool operator==(const OwnState&) const = default;
  };
  OwnState own_state_;  // as it was last notified
  std::function<void()> on_marks_;
  bool marks_changed_ = false;  // something that is open may have ended
  struct Alarm {
    runtime::Timer timer;
    MonoTime when = kNever;  // for which it is set
  };
  Alarm membership_alarm_, replication_alarm_;
  runtime::Timer start_timer_, house_timer_, turn_end_, gather_timer_;
  MonoTime filled_until_{};
  std::set<NodeId> full_links_;  // more waits than their queues take
  MonoTime started_;
  MonoTime view_changed_;
  MonoTime next_sync_warning_{};
  std::optional<Discovery> discovery_;
  std::optional<SeedNames> seed_names_;
  bool discovering_ = false;           // DNS has not answered yet
  std::set<Multiaddr> untried_;        // seeds whose first dial has not ended yet
  // Addresses that neither the configuration nor DNS names, and for whom each is dialled; none: no longer.
  std::map<Multiaddr, std::optional<NodeId>> remembered_;
  std::map<Multiaddr, MonoTime> named_until_;  // by DNS
  std::map<NodeId, bool> is_silent_at_dial_;   // of absent nodes, by the last dial
  std::map<NodeId, MonoTime> silent_;  // members that membership calls unreachable, since when
  std::map<NodeId, MonoTime> hung_;    // that stood still when they were last heard of, since when
  std::map<NodeId, Duration> unreached_;  // members that cannot be asked, and for how long
  struct Unconfirmed {                 // the write that a member has to confirm next
    uint64_t seq = 0;
    MonoTime since;
    Duration patience;
  };
  std::map<NodeId, Unconfirmed> unconfirmed_;
  bool said_banned_ = false;
  bool said_unread_ = false;
  uint64_t over_limit_ = 0;             // sessions that came although there was no room ...
  MonoTime say_over_limit_at_{};        // ... and when that may be said again

  std::atomic<Phase> phase_{Phase::syncing};
  std::atomic<bool> degraded_{false};
  std::atomic<bool> may_lack_revocations_{true};
  std::atomic<bool> lacks_former_majority_{false};
  std::atomic<mesh::Refusal> refusal_{mesh::Refusal::none};
  std::atomic<bool> has_wrong_clock_{false};
  std::atomic<bool> has_far_clock_{false};
  std::atomic<uint16_t> lowest_version_{0};  // of the nodes on the roster
  mutable std::mutex names_mutex_;
  std::map<NodeId, std::string> names_;  // of members, also past ones (bounded)
};

}  // namespace kith::cluster
