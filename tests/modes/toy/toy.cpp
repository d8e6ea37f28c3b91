// The toy's endpoints, by the last segment of the path. Responses are plain text.
//
//   GET  hello                  the greeting
//   GET  note?ID                the text of that row
//   POST mint    payload        a code, of this app's kind
//   POST redeem  code, proof    "act PAYLOAD", "again PAYLOAD", "stolen", or another outcome
//   POST claim   id             "first" or "seen"

#include <map>

#include "gateway/mode.h"
#include "http/read_body.h"
#include "modes/toy/config.h"
#include "modes/toy/notes.h"
#include "modes/toy/tally.h"
#include "state/stores.h"

namespace kith::modes::toy {
namespace {

using Form = std::map<std::string, std::string>;
using Outcome = state::SingleUse::Outcome;

constexpr size_t kMaxFormBytes = 8 << 10;
constexpr Duration kStoreTimeout = 5s;

struct Response {
  int status = 200;
  std::string text;
};

struct Settings {
  std::string greeting;
  std::string kind;
  const state::Store& store;
  const state::Rows* rows;  // null: the node keeps none
  Tally* tally;             // null: no node runs, as in `kith explain`
};

class Toy final : public gateway::Mode {
 public:
  Toy(const Settings& settings, runtime::Loop& loop) : settings_(settings), loop_(loop) {}

  gateway::Access access(const gateway::RequestContext& /*context*/) const override {
    return gateway::Access::open;
  }
  runtime::Task<void> serve(gateway::RequestContext& context) override {
    Response response = co_await route(context);
    http::ResponseHead head;
    head.status = response.status;
    std::string type = "text/plain";
    (void)co_await context.exchange.respond(std::move(head), std::move(response.text), std::move(type));
  }

 private:
  runtime::Task<Response> route(gateway::RequestContext& context) {
    const std::string& path = context.request().target.path;
    if (path.ends_with("/hello")) {
      settings_.tally->count_one();
      co_return Response{200, settings_.greeting};
    }
    if (path.ends_with("/note")) co_return note(context.request().target.query);
    if (context.request().method != "POST") co_return Response{404, "no such endpoint"};
    auto body = co_await http::read_form(context.exchange, kMaxFormBytes);
    if (!body) co_return Response{body.error().code() == Code::limit ? 413 : 415, body.error().message()};
    auto fields = http::parse_form(*body);
    if (!fields) co_return Response{400, fields.error().message()};
    Form form(fields->begin(), fields->end());
    if (path.ends_with("/mint")) co_return co_await mint(form["payload"]);
    if (path.ends_with("/redeem")) co_return co_await redeem(form["code"], form["proof"]);
    if (path.ends_with("/claim")) co_return co_await claim(form["id"]);
    co_return Response{404, "no such endpoint"};
  }

  Response note(std::string_view id) const {
    const rows::RowPtr row = settings_.rows != nullptr ? settings_.rows->find(kNoteKind, id) : nullptr;
    if (!row) return {404, "no such note"};
    return {200, std::string(find_string(state::fields_of(*row), "text"))};
  }

  runtime::Task<Response> mint(std::string payload) {
    state::SingleUse::NewCode code{to_bytes(payload), 10min, std::nullopt, settings_.kind};
    auto minted = co_await settings_.store.single_use.mint(loop_, std::move(code), deadline());
    if (!minted) co_return Response{503, minted.error().message()};
    co_return Response{200, minted->code};
  }

  runtime::Task<Response> redeem(std::string code, std::string evidence) {
    const once::ProofHash proof = once::proof_of(as_bytes(evidence));
    const auto result =
        co_await settings_.store.single_use.redeem(loop_, std::move(code), proof, deadline(), settings_.kind);
    if (result.outcome == Outcome::won)
      co_return Response{200, (result.may_act ? "act " : "again ") + kith::to_string(result.payload)};
    if (result.by_other_client) co_return Response{400, "stolen"};
    co_return Response{result.outcome == Outcome::unavailable ? 503 : 400,
                       std::string(state::to_string(result.outcome))};
  }

  runtime::Task<Response> claim(std::string id) {
    std::string issuer = "anybody";
    const state::Claim claimed = co_await settings_.store.seen_ids.claim(
        loop_, settings_.kind, std::move(issuer), std::move(id), loop_.wall_now() + 10min, deadline());
    if (claimed == state::Claim::unavailable) co_return Response{503, "unavailable"};
    co_return Response{200, claimed == state::Claim::first ? "first" : "seen"};
  }

  MonoTime deadline() const { return loop_.now() + kStoreTimeout; }

  const Settings& settings_;
  runtime::Loop& loop_;
};

class ToyFactory final : public gateway::ModeFactory {
 public:
  explicit ToyFactory(Settings settings) : settings_(std::move(settings)) {}
  std::unique_ptr<gateway::Mode> make(const gateway::ModeServices& services) override {
    return std::make_unique<Toy>(settings_, services.node.ports.loop);
  }
  json::object status() const override { return {{"greeting", settings_.greeting}}; }

 private:
  const Settings settings_;
};

}  // namespace

Result<std::shared_ptr<gateway::ModeFactory>> ToyConfig::build(const gateway::ModeSetup& setup) const {
  KITH_TRY(const state::Store* store, setup.stores.find(cache));
  return std::shared_ptr<gateway::ModeFactory>(std::make_shared<ToyFactory>(Settings{
      greeting, "toy/" + setup.app.name, *store, setup.stores.rows(), setup.stores.service<Tally>()}));
}

}  // namespace kith::modes::toy
