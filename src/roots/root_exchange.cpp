#include "roots/root_exchange.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <set>

#include "roots/root_ring.h"
#include "rows/pull.h"

namespace kith::roots {
namespace {

constexpr Duration kRootsCallTimeout = 5s;
constexpr Duration kRootsLinkPatience = 10s;  // of a starting node, for a member that it has no link to
// Between two comparisons with one member: for the first kQuickTries while it differs, later, and otherwise.
constexpr Duration kCompareQuickly = 25ms, kCompareSlowly = 1s, kCompareRarely = 30s;
constexpr int kQuickTries = 40;
// A member that is stopping refuses every service in the same words, but does not live to do it twice.
constexpr int kRefusalsOfOutdated = 2;

}  // namespace

RootExchange::RootExchange(cluster::Cluster& cluster, rows::Table& table, std::function<Holder()> self,
                           std::function<void()> on_news)
    : cluster_(cluster), table_(table), self_(std::move(self)), on_news_(std::move(on_news)) {
  cluster_.calls().answer(cluster::Service::roots,
                          [this](NodeId from, Bytes message) { return respond(from, std::move(message)); });
}

uint64_t RootExchange::revision() const {
  return table_.revision(kCookieRoots) + table_.revision(kSealingRoots);
}

void RootExchange::tend() {
  if (cluster_.scope().stopping()) return;
  refresh();
  const bool has_changed = std::exchange(tended_revision_, revision()) != revision();
  const MonoTime now = cluster_.loop().now();
  std::vector<NodeId> due;
  for (auto& [id, peer] : peers_) {
    if (has_changed && peer.holder) {
      peer.tries = 0;
      peer.due = now;
    }
    if (peer.is_linked && !peer.is_asking && peer.due <= now) due.push_back(id);
  }
  for (const NodeId& id : due) cluster_.scope().spawn(exchange(id));
  check_catching_up();
}

void RootExchange::refresh() {
  const std::vector<NodeId> present = cluster_.replication().present();
  const std::set<NodeId> linked(present.begin(), present.end());
  std::set<NodeId> members;
  for (const membership::Member& member : cluster_.membership().members()) {
    if (member.self) continue;
    members.insert(member.record.id);
    Peer& peer = peers_[member.record.id];
    if (peer.incarnation != member.record.incarnation && !peer.is_asking) {
      peer = Peer();
      peer.incarnation = member.record.incarnation;
    }
    peer.name = member.record.name;
    const bool was_linked = std::exchange(peer.is_linked, linked.contains(member.record.id));
    if (peer.is_linked && !was_linked) peer.due = {};
  }
  std::erase_if(peers_,
                [&](const auto& entry) { return !members.contains(entry.first) && !entry.second.is_asking; });
}

void RootExchange::check_catching_up() {
  if (has_caught_up_ || cluster_.phase() == cluster::Phase::syncing) return;
  const bool waits_for_links = cluster_.loop().now() - cluster_.started() < kRootsLinkPatience;
  has_caught_up_ = std::ranges::all_of(peers_, [&](const auto& entry) {
    return entry.second.was_pulled || (!entry.second.is_linked && !waits_for_links);
  });
}

bool RootExchange::is_busy() const {
  return !has_caught_up_ || std::ranges::any_of(peers_, [this](const auto& entry) {
    const Peer& peer = entry.second;
    return peer.is_linked && peer.refusals < kRefusalsOfOutdated && peer.tries < kQuickTries && !agrees(peer);
  });
}

std::vector<std::string> RootExchange::outdated() const {
  std::vector<std::string> names;
  for (const auto& [id, peer] : peers_)
    if (peer.refusals >= kRefusalsOfOutdated) names.push_back(peer.name);
  return names;
}

bool RootExchange::knows_releases() const {
  return std::ranges::all_of(cluster_.membership().members(), [this](const membership::Member& member) {
    const auto found = peers_.find(member.record.id);
    if (found == peers_.end()) return member.self;
    const Peer& peer = found->second;
    return peer.incarnation == member.record.incarnation &&
           (peer.holder || peer.refusals >= kRefusalsOfOutdated);
  });
}

bool RootExchange::has_saved_seals() const {
  return std::ranges::any_of(peers_, [this](const auto& entry) {
    const Peer& peer = entry.second;
    return agrees(peer) && peer.holder->has_disk && peer.holder->keeps_rows;
  });
}

std::vector<std::string> RootExchange::waiting_for() const {
  std::set<std::string> names, present{cluster_.node_name()};
  for (const auto& [id, peer] : peers_) {
    present.insert(peer.name);
    if (!agrees(peer)) names.insert(peer.name);
  }
  for (const auto& [id, absent] : cluster_.absences().nodes())
    if (absent.why != "left" && !present.contains(absent.name)) names.insert(absent.name);
  return {names.begin(), names.end()};
}

Bytes RootExchange::summary(bool is_reaction) const {
  const Holder self = self_();
  json::object info;
  info["disk"] = self.has_disk;
  info["saved"] = self.is_saved;
  info["rows"] = self.keeps_rows;
  return rows::encode(rows::Summary{is_reaction, table_.digests(), json::serialize(info)});
}

void RootExchange::note_summary(Peer& peer, const rows::Summary& theirs) {
  const auto parsed = parse_json(theirs.node_info);
  const json::object info = parsed && parsed->is_object() ? parsed->get_object() : json::object();
  const Holder holder{.has_disk = find_bool(info, "disk").value_or(false),
                      .is_saved = find_bool(info, "saved").value_or(false),
                      .keeps_rows = find_bool(info, "rows").value_or(false)};
  has_seen_disk_ = has_seen_disk_ || holder.has_disk;
  peer.holder = holder;
  peer.digests = theirs.digests;
  peer.refusals = 0;
}

std::vector<rows::Kind> RootExchange::differing(const Peer& peer) const {
  const rows::Digests ours = table_.digests();
  const auto differs = [&](rows::Kind kind) {
    const auto here = ours.find(kind), there = peer.digests.find(kind);
    return (here == ours.end() ? 0 : here->second) != (there == peer.digests.end() ? 0 : there->second);
  };
  std::vector<rows::Kind> kinds;
  if (differs(kCookieRoots)) kinds.push_back(kCookieRoots);
  if (peer.holder && peer.holder->keeps_rows && self_().keeps_rows && differs(kSealingRoots))
    kinds.push_back(kSealingRoots);
  return kinds;
}

bool RootExchange::agrees(const Peer& peer) const {
  return peer.holder && peer.holder->is_saved && differing(peer).empty();
}

runtime::Task<Result<Bytes>> RootExchange::ask(NodeId id, Bytes request) {
  return cluster_.calls().ask(id, cluster::Service::roots, std::move(request),
                              cluster_.loop().now() + kRootsCallTimeout);
}

runtime::Task<void> RootExchange::exchange(NodeId id) {
  Peer& peer = peers_.at(id);  // stays while is_asking is set
  peer.is_asking = true;
  const Result<void> pulled = co_await compare_and_pull(id);
  peer.is_asking = false;
  if (!pulled && !peer.holder && cluster::is_unknown_service(pulled.error())) ++peer.refusals;
  const bool is_outdated = peer.refusals >= kRefusalsOfOutdated;
  peer.was_pulled = peer.was_pulled || pulled || is_outdated;
  const bool is_done = is_outdated || (pulled && agrees(peer));
  peer.tries = is_done ? 0 : std::min(peer.tries + 1, kQuickTries);
  const Duration again = peer.tries < kQuickTries ? kCompareQuickly : kCompareSlowly;
  peer.due = cluster_.loop().now() + (is_done ? kCompareRarely : again);
  on_news_();
}

runtime::Task<Result<void>> RootExchange::compare_and_pull(NodeId id) {
  Peer& peer = peers_.at(id);
  runtime::Task<Result<Bytes>> comparing = ask(id, summary(false));
  KITH_CO_TRY(const Bytes compared, co_await std::move(comparing));
  KITH_CO_TRY(const rows::Summary theirs, rows::decode_summary(compared));
  note_summary(peer, theirs);
  rows::Pull pull(table_, differing(peer));
  for (;;) {
    std::optional<Bytes> request = pull.next_request();
    if (!request) break;
    runtime::Task<Result<Bytes>> asking = ask(id, std::move(*request));
    KITH_CO_TRY(const Bytes response, co_await std::move(asking));
    KITH_CO_TRY_VOID(pull.handle_response(response));
  }
  co_return Result<void>();
}

runtime::Task<Result<Bytes>> RootExchange::respond(NodeId from, Bytes message) {
  KITH_CO_TRY(const rows::Request request, rows::decode_request(message));
  if (const auto* theirs = std::get_if<rows::Summary>(&request)) {
    if (!peers_.contains(from)) refresh();
    if (const auto found = peers_.find(from); found != peers_.end()) {
      Peer& peer = found->second;
      const bool is_news = !peer.holder || peer.digests != theirs->digests;
      note_summary(peer, *theirs);
      if (is_news) {
        peer.tries = 0;
        peer.due = {};
        on_news_();
      }
    }
    co_return summary(true);
  }
  // A new root may first cut off those who have only a former pre-shared key.
  if (tended_revision_ != revision()) co_return Error(Code::unavailable, "the root secrets are changing");
  if (const auto* leaves = std::get_if<rows::LeavesRequest>(&request))
    co_return rows::respond(table_, *leaves);
  if (const auto* fetch = std::get_if<rows::FetchRequest>(&request)) co_return rows::respond(table_, *fetch);
  co_return Error(Code::protocol, "root secrets are only compared and fetched", Side::peer);
}

}  // namespace kith::roots
