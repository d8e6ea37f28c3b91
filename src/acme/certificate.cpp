#include "acme/certificate.h"

#include <algorithm>

#include "acme/ordering.h"
#include "base/text.h"
#include "crypto/hash.h"
#include "runtime/sync.h"

namespace kith::acme {
namespace {

// A node without any certificate looks more often, since it may be about to get clients.
constexpr Duration kLookInterval = 1s, kFirstLookInterval = 200ms;
constexpr Duration kStoreTimeout = 1s;
// What nobody uses any more goes. What is in use is put there again.
constexpr Duration kEntryLifetime = 24h * 30;
// For a node that holds a certificate to put it where this one missed it.
constexpr Duration kWaitForOthers = 3s;
// After the hold another node goes on with the order of one that has died.
constexpr Duration kTurnWork = 25s, kTurnHold = 30s;
constexpr Duration kLongestOrder = 10min;
// Authorities allow about five failed validations an hour.
constexpr Duration kFirstWaitAfterRefusal = 2min, kFirstWaitAfterFault = 5s, kLongestWait = 1h;

WallTime later_by(WallTime time, Duration wait) {
  return time + std::chrono::duration_cast<WallTime::duration>(wait);
}

// With other settings the next try is at once, and nodes of two settings keep their orders apart.
std::string order_id(const std::string& id, const http::AcmeConfig& config) {
  const std::string text = id + "\n" + std::to_string(static_cast<int>(config.challenge)) + "\n" +
                           config.email + "\n" + config.external_key_id;
  return hex(crypto::sha256(as_bytes(text))).substr(0, 32);
}

}  // namespace

Certificate::Certificate(const Surroundings& around, Wiring wiring, std::string profile,
                         http::AcmeConfig config, std::optional<Issued> former)
    : around_(around),
      loop_(around.ports.loop),
      wiring_(std::move(wiring)),
      profile_(std::move(profile)),
      config_(std::move(config)),
      id_(certificate_id(config_)),
      issued_key_(state::key_in("/acme/certificate", id_)),
      order_key_(state::key_in("/acme/order", order_id(id_, config_))),
      issued_(std::move(former)) {}

void Certificate::start() { wiring_.scope.spawn(keep(shared_from_this())); }

void Certificate::stop() { stop_.request_stop(); }

std::string Certificate::problem() const {
  const std::string cause = store_error_.empty() ? order_.error : "the nodes' store fails: " + store_error_;
  const std::string because = cause.empty() ? "" : ": " + cause;
  if (!issued_ || issued_->id != id_) return "has no certificate for its domains yet" + because;
  const WallTime now = loop_.wall_now();
  const bool is_overdue = now > issued_->renew_at() + issued_->lifetime() / 10;
  if (!is_overdue && (cause.empty() || now < issued_->renew_at())) return "";
  return "has a certificate that ends at " + format_rfc3339(issued_->validity.until) + " and is not renewed" +
         because;
}

bool Certificate::is_due() const {
  const WallTime now = loop_.wall_now();
  return (!issued_ || issued_->id != id_ || now >= issued_->renew_at()) && now >= order_.next_try;
}

// `self` keeps it alive after a reload has replaced it.
runtime::Task<void> Certificate::keep(std::shared_ptr<Certificate> self) {
  while (!stop_.stop_requested()) {
    const Result<void> compared = co_await compare();
    store_error_ = compared ? "" : compared.error().message();
    const bool wants_turn = compared && is_due() && around_.may_order() && !stop_.stop_requested();
    due_since_ = wants_turn ? std::min(due_since_, loop_.now()) : kNever;
    if (wants_turn && loop_.now() - due_since_ >= kWaitForOthers && !std::exchange(has_turn_task_, true))
      wiring_.scope.spawn(take_turn(self));
    auto sleeping = runtime::sleep(loop_, issued_ ? kLookInterval : kFirstLookInterval, stop_.get_token());
    (void)co_await std::move(sleeping);
  }
}

runtime::Task<Result<void>> Certificate::compare() {
  KITH_CO_TRY(const crypto::Secret order_text, co_await read(order_key_));
  if (std::optional<Order> order = decode_order(order_text.reveal_text())) set_order(std::move(*order));
  KITH_CO_TRY(const crypto::Secret text, co_await read(issued_key_));
  crypto::Secret own = issued_ && has_current() ? encode(*issued_) : crypto::Secret();
  if (text == own) co_return Result<void>();
  std::optional<Issued> theirs = decode_issued(text.reveal_text());
  if (theirs && theirs->id == id_ && (!issued_ || !has_current() || !issued_->is_newer_than(*theirs))) {
    set_issued(std::move(*theirs));
  } else if (!own.empty()) {
    auto writing = write(issued_key_, std::move(own));
    KITH_CO_TRY_VOID(co_await std::move(writing));
  }
  co_return Result<void>();
}

// No turn has a result: whoever gets the next one sees in the cache whether there is still work.
runtime::Task<void> Certificate::take_turn([[maybe_unused]] std::shared_ptr<Certificate> self) {
  state::SingleFlight& flight = around_.store.single_flight;
  const MonoTime asked = loop_.now();
  auto joining = flight.join(loop_, issued_key_, 0, kTurnHold, asked + kStoreTimeout);
  const Result<state::SingleFlight::Turn> turn = co_await std::move(joining);
  if (turn && turn->ours) {
    const Result<void> compared = co_await compare();
    if (compared && is_due() && !stop_.stop_requested()) co_await work_on_order(asked + kTurnWork);
    auto ending = flight.end(loop_, issued_key_, turn->number, std::nullopt, loop_.now() + kStoreTimeout);
    (void)co_await std::move(ending);  // else its time ends it
  }
  has_turn_task_ = false;
}

// The first is the same on all nodes, so that failing orders do not make an account each.
crypto::Secret Certificate::account_key() const {
  using identity::jose::SigningKey;
  if (!order_.account_key.empty()) return order_.account_key;
  if (issued_ && !issued_->account_key.empty()) return issued_->account_key;
  return SigningKey::derive_es256(around_.keys->current()->front(), "acme account").to_pem();
}

runtime::Task<void> Certificate::work_on_order(MonoTime deadline) {
  Order order = order_;
  order.account_key = account_key();
  if (order.url.empty()) order.begun = loop_.wall_now();
  auto key = identity::jose::SigningKey::from_pem(order.account_key.reveal_text());
  Result<void> done = Error(Code::denied, "the key of the account cannot be read");
  Duration asked_wait{};
  if (key && key->supports(identity::jose::Algorithm::es256)) {
    around_.log.info("ordering a certificate", {{"profile", profile_}, {"resumed", !order.url.empty()}});
    std::stop_source turn;
    // The order goes on within the call, and may end this frame: the source has to outlast that.
    const auto cut = [&turn] { std::stop_source(turn).request_stop(); };
    const std::stop_callback with_node(stop_.get_token(), cut);
    const runtime::Timer timer = loop_.call_at(deadline, cut);
    Client client(loop_, wiring_.client, config_, wiring_.trust->get(), std::move(*key), turn.get_token());
    Ordering ordering(
        loop_, client, config_, order, [this, &order] { return share(order); }, turn.get_token());
    Result<std::string> chain = co_await ordering.run();
    // The next turn goes on with it. One that has not even got an order would never tell of its failure.
    const bool is_cut = turn.stop_requested() && !order.url.empty() &&
                        loop_.wall_now() < later_by(order.begun, kLongestOrder);
    if (!chain && (is_cut || stop_.stop_requested())) co_return;
    done = chain ? take_chain(std::move(*chain), order) : Result<void>(chain.error());
    asked_wait = client.asked_wait();
  }
  if (done && issued_) {
    auto writing = write(issued_key_, encode(*issued_));
    (void)co_await std::move(writing);  // else the next look does
    // A clock that is far ahead must not order one certificate after the other.
    order = {.next_try =
                 later_by(loop_.wall_now(), std::min<Duration>(kLongestWait, issued_->lifetime() / 10))};
  } else if (!done) {
    note_failure(order, done.error(), asked_wait);
  }
  (void)co_await share(order);  // else this node alone waits
}

Result<void> Certificate::take_chain(std::string chain, const Order& order) {
  constexpr size_t kMaxChainBytes = 32 << 10;  // so that it fits an entry of any cache
  Issued issued{id_, {std::move(chain), order.certificate_key}, order.account_key};
  const Result<crypto::Validity> validity = crypto::check_certified_key(issued.certified, config_.domains);
  if (!validity) return Error(Code::denied, validity.error().message(), Side::upstream);
  const auto context = crypto::make_server_context(
      {.certificate_pem = issued.certified.chain_pem, .private_key_pem = issued.certified.key_pem});
  if (!context) return Error(Code::denied, context.error().message(), Side::upstream);
  if (issued.certified.chain_pem.size() > kMaxChainBytes)
    return Error(Code::denied, "the chain is longer than 32 KiB", Side::upstream);
  issued.validity = *validity;
  around_.log.info("certificate issued", {{"profile", profile_}, {"until", format_rfc3339(validity->until)}});
  set_issued(std::move(issued));
  return {};
}

void Certificate::note_failure(Order& order, const Error& failure, Duration asked_wait) const {
  constexpr uint32_t kMostDoublings = 10;
  const bool is_refusal = failure.code() == Code::denied || failure.code() == Code::limit;
  const Duration first = is_refusal ? kFirstWaitAfterRefusal : kFirstWaitAfterFault;
  const Duration wait = std::min(first * (1 << std::min(order.failures, kMostDoublings)), kLongestWait);
  const WallTime now = loop_.wall_now();
  if (failure.code() == Code::denied || now >= later_by(order.begun, kLongestOrder))
    order = {.account_key = order.account_key, .failures = order.failures};
  ++order.failures;
  order.error = failure.message();
  order.next_try = later_by(now, std::max(wait, asked_wait));
  around_.log.error(
      "no certificate was issued",
      {{"profile", profile_}, {"error", order.error}, {"next_try", format_rfc3339(order.next_try)}});
}

runtime::Task<Result<crypto::Secret>> Certificate::read(const std::string& key) {
  auto getting = around_.store.cache.get(loop_, key, Dot(), loop_.now() + kStoreTimeout);
  KITH_CO_TRY(const std::optional<Bytes> sealed, co_await std::move(getting));
  if (!sealed) co_return crypto::Secret();
  co_return unseal(*around_.keys->current(), key, *sealed).value_or(crypto::Secret());
}

runtime::Task<Result<void>> Certificate::write(const std::string& key, crypto::Secret text) {
  const state::WriteTerms terms(loop_.now() + kStoreTimeout, state::AckLevel::all);
  auto setting = around_.store.cache.set(
      loop_, key, seal(around_.keys->current()->front(), key, text, around_.ports.entropy), kEntryLifetime,
      terms);
  KITH_CO_TRY_VOID(co_await std::move(setting));
  co_return Result<void>();
}

runtime::Task<Result<void>> Certificate::share(const Order& order) {
  set_order(order);
  return write(order_key_, encode(order));
}

void Certificate::set_order(Order order) {
  const bool has_changed = order.challenges != order_.challenges;
  order_ = std::move(order);
  if (has_changed && !stop_.stop_requested()) wiring_.on_change();
}

void Certificate::set_issued(Issued issued) {
  issued_ = std::move(issued);
  if (!stop_.stop_requested()) wiring_.on_change();
}

}  // namespace kith::acme
