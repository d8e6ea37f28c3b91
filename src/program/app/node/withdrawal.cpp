#include "app/node/withdrawal.h"

#include <algorithm>

#include "app/status/disk_watch.h"
#include "base/wire_numbers.h"
#include "cluster/published.h"

namespace kith::app {
namespace {

constexpr metrics::WarningKind kDiskStalled{"disk_stalled", metrics::Severity::critical,
                                            "Check the volume of the state folder, or replace the node."};
constexpr metrics::WarningKind kDiskSlow{"disk_slow", metrics::Severity::warning,
                                         "Move the state folder to a faster volume."};
constexpr metrics::WarningKind kCutOff{
    "node_cut_off", metrics::Severity::critical,
    "Fix the network, or start the other nodes. Run kith serve-alone only if they have stopped."};
constexpr Duration kOfferLeadAgain = 2s;

// The cluster that logins depend on. Any other one fails alone.
cluster::Cluster* cluster_that_decides(const NodeClusters& clusters) {
  if (clusters.sessions != nullptr) return clusters.sessions;
  for (const auto& one : clusters.all)
    if (one->keeps_rows() || clusters.all.size() == 1) return one.get();
  return nullptr;
}

class Withdrawal final : public part::Part {
 public:
  explicit Withdrawal(WithdrawalNeeds needs)
      : node_(std::move(needs)), cluster_(cluster_that_decides(node_.clusters)) {
    if (node_.folder.is_held()) disk_.emplace(node_.loop, node_.disk, node_.folder.path("probe"));
    if (cluster_ != nullptr) fitness_.emplace(*cluster_, cluster::Service::fitness, json::object());
    node_.routes.on("POST /v1/serve-alone",
                    [this](const admin::ControlRequest&) { return admin::reply_now(serve_alone()); });
  }

  void start() override { tick(); }
  part::Readiness readiness() const override {
    if (!is_out_for_disk_) return {};
    return {part::Health::disk_stalled, "disk", "this node's disk does not respond"};
  }
  void add_warnings(metrics::Warnings& out) const override;
  runtime::Task<void> drain() override {
    timer_.reset();
    co_return;
  }
  runtime::Task<void> stop() override { return disk_ ? disk_->stop() : Part::stop(); }

 private:
  void tick();
  void judge_disk();
  void judge_partition();
  void give_up_lead();
  std::optional<NodeId> find_fit_member() const;
  admin::ControlReply serve_alone();

  const WithdrawalNeeds node_;
  cluster::Cluster* const cluster_;  // null: there is nobody to take this node's place
  std::optional<DiskWatch> disk_;
  std::optional<cluster::Published<json::object>> fitness_;
  std::atomic<bool> is_out_for_disk_{false};
  bool serves_alone_ = false;  // by an operator's word, until it is no longer cut off
  MonoTime offer_lead_at_{};
  runtime::Timer timer_;
};

void Withdrawal::tick() {
  const bool may_withdraw = cluster_ != nullptr && cluster_->config().withdraws;
  if (disk_) disk_->tick(may_withdraw && !cluster_->linked().empty());
  if (cluster_ != nullptr) {
    judge_partition();
    judge_disk();
    if (may_withdraw) give_up_lead();
  }
  timer_ = node_.loop.call_at(runtime::next_tick(node_.loop.now(), DiskWatch::kTick), [this] { tick(); });
}

std::optional<NodeId> Withdrawal::find_fit_member() const {
  for (const NodeId& member : cluster_->linked()) {
    const json::object* said = fitness_->of(member);
    const json::value* can_serve = said != nullptr ? find(*said, "can_serve") : nullptr;
    if (can_serve != nullptr && *can_serve == true) return member;
  }
  return std::nullopt;
}

void Withdrawal::judge_disk() {
  const bool is_stalled = disk_ && disk_->is_stalled();
  const bool is_out = is_stalled && cluster_->config().withdraws && find_fit_member();
  if (is_out_for_disk_.exchange(is_out) != is_out)
    node_.log.warn(is_out ? "the disk does not respond: this node serves nobody until it does"
                          : "the disk no longer keeps this node from serving");
  const part::Health health = node_.health();
  json::object own;
  own["can_serve"] = !is_stalled && (health == part::Health::up || health == part::Health::standby);
  fitness_->publish(std::move(own));
}

void Withdrawal::judge_partition() {
  const bool is_cut_off = cluster_->config().withdraws_in_minority() && cluster_->is_cut_off();
  serves_alone_ = serves_alone_ && is_cut_off;
  const bool is_out = is_cut_off && !serves_alone_;
  if (node_.clusters.is_cut_off.exchange(is_out) != is_out)
    node_.log.warn(is_out ? "most nodes have fallen silent: this node serves nobody until they answer"
                          : "the silent nodes no longer keep this node from serving");
}

// Otherwise the standbys of a leader that has withdrawn would serve nobody either.
void Withdrawal::give_up_lead() {
  cluster::Leadership& leadership = cluster_->leadership();
  const MonoTime now = node_.loop.now();
  if (!is_out_for_disk_ && !cluster_->has_wrong_clock()) return;
  if (!leadership.runs() || !leadership.core().leads(now) || now < offer_lead_at_) return;
  offer_lead_at_ = now + kOfferLeadAgain;
  if (const std::optional<NodeId> successor = find_fit_member()) leadership.hand_over(*successor);
}

admin::ControlReply Withdrawal::serve_alone() {
  if (!node_.clusters.is_cut_off && !serves_alone_)
    return admin::control_failure(409, "this node has not withdrawn from a silent majority: see kith status");
  node_.log.warn("an operator lets this node serve without a majority");
  serves_alone_ = true;
  judge_partition();
  admin::ControlReply reply;
  reply.body["cluster"] = cluster_->name();
  return reply;
}

void Withdrawal::add_warnings(metrics::Warnings& out) const {
  if (node_.clusters.is_cut_off || serves_alone_)
    out.push_back({kCutOff, "cluster " + cluster_->name() + ": most nodes have fallen silent, " +
                                (serves_alone_ ? "and this node serves without their revocations"
                                               : "so this node serves nobody")});
  if (!disk_ || (!disk_->is_stalled() && !disk_->is_slow())) return;
  out.push_back({disk_->is_stalled() ? kDiskStalled : kDiskSlow,
                 "a write to " + node_.folder.directory() + " takes " +
                     std::to_string(disk_->latest_sync() / 1s) + " s or more" +
                     (is_out_for_disk_ ? ", so this node serves nobody" : "")});
}

}  // namespace

std::unique_ptr<part::Part> make_withdrawal(WithdrawalNeeds needs) {
  return std::make_unique<Withdrawal>(std::move(needs));
}

}  // namespace kith::app
