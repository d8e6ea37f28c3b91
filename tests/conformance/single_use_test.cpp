// What the modes may rely on when they mint and redeem codes, wherever: on a node that is in no cluster, and
// in a cluster at the node that made the code and at another one.
#include "cluster/services/single_use.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>

#include "../scenario/cluster_scenario.h"

namespace kith::cluster {
namespace {

using Outcome = SingleUse::Outcome;

// Ready for use, in a simulated world. The destructor ends it in order.
class Stage {
 public:
  virtual ~Stage() = default;
  virtual SingleUse& minting() = 0;
  virtual SingleUse& redeeming() = 0;
  virtual runtime::Loop& loop() = 0;
  virtual sim::World& world() = 0;
};

class AloneStage final : public Stage {
 public:
  ~AloneStage() override { codes_.stop(); }
  SingleUse& minting() override { return codes_; }
  SingleUse& redeeming() override { return codes_; }
  runtime::Loop& loop() override { return ports_; }
  sim::World& world() override { return world_; }

 private:
  sim::World world_{1};
  sim::ProcessPorts ports_{world_.start(world_.add_host("here"))};
  SingleUse codes_{Replica{{}, 1},
                   std::make_shared<state::CookieKeys>(state::CookieKeys::List{kPsk}),
                   1,
                   ports_,
                   ports_,
                   [](const Replica&, uint8_t, ByteView) { FAIL() << "there is nobody to talk to"; }};
};

class ClusterStage final : public Stage {
 public:
  explicit ClusterStage(size_t redeeming) : redeeming_(redeeming) {
    scene_.start_all();
    scene_.world.run_for(500ms);
  }
  SingleUse& minting() override { return scene_.nodes[0]->cluster->single_use(); }
  SingleUse& redeeming() override { return scene_.nodes[redeeming_]->cluster->single_use(); }
  runtime::Loop& loop() override { return scene_.nodes[0]->ports->loop; }
  sim::World& world() override { return scene_.world; }

 private:
  struct Scene : ClusterScenario {
    void TestBody() override {}
  };
  Scene scene_;
  size_t redeeming_;
};

struct Kind {
  std::string name;
  std::function<std::unique_ptr<Stage>()> make;
};

class SingleUseTest : public ::testing::TestWithParam<Kind> {
 protected:
  SingleUseTest() : stage_(GetParam().make()) {
    for (SingleUse* codes : {&stage_->minting(), &stage_->redeeming()})
      codes->on_reuse([this](const once::Reused& told) { reused_.push_back(told); });
  }
  template <class T>
  T run(runtime::Task<T> task) {
    std::optional<T> out;
    runtime::Scope scope;
    scope.spawn(keep(std::move(task), out));
    stage_->world().run_while_not([&] { return out.has_value(); }, 30s);
    EXPECT_TRUE(out.has_value()) << "the call never ended";
    return std::move(*out);
  }
  MonoTime soon() { return stage_->loop().now() + 2s; }
  static once::ProofHash proof(std::string_view client) { return once::proof_of(as_bytes(client)); }
  Result<SingleUse::Minted> mint(SingleUse::NewCode code) {
    return run(stage_->minting().mint(stage_->loop(), std::move(code), soon()));
  }
  SingleUse::Redemption redeem(std::string code, std::string_view client) {
    return run(stage_->redeeming().redeem(stage_->loop(), std::move(code), proof(client), soon()));
  }
  void pass(Duration time) { stage_->world().run_for(time); }

  std::unique_ptr<Stage> stage_;
  std::vector<once::Reused> reused_;
};

TEST_P(SingleUseTest, TheFirstClientGetsThePayloadAndMayAct) {
  const Bytes payload(once::kMaxPayload, 7);
  auto minted = mint({payload, 60s, {}});
  ASSERT_TRUE(minted);
  EXPECT_EQ(minted->code.size(), 92u);
  const auto won = redeem(minted->code, "alice");
  EXPECT_EQ(won.outcome, Outcome::won);
  EXPECT_TRUE(won.may_act);
  EXPECT_EQ(won.payload, payload);
  EXPECT_EQ(won.id, minted->id);
}

TEST_P(SingleUseTest, ItWinsAgainForTenSecondsAndMayNotActTwice) {
  auto minted = mint({to_bytes("data"), 60s, {}});
  ASSERT_TRUE(minted);
  ASSERT_TRUE(redeem(minted->code, "alice").may_act);
  pass(9s);
  const auto again = redeem(minted->code, "alice");
  EXPECT_EQ(again.outcome, Outcome::won);
  EXPECT_FALSE(again.may_act);
  EXPECT_EQ(kith::to_string(again.payload), "data");
  EXPECT_TRUE(reused_.empty());
  pass(2s);
  EXPECT_EQ(redeem(minted->code, "alice").outcome, Outcome::used);
  ASSERT_EQ(reused_.size(), 1u);
  EXPECT_EQ(reused_[0].first, reused_[0].second);
}

TEST_P(SingleUseTest, AnotherClientIsDeniedAndTheListenerIsToldOfBoth) {
  auto minted = mint({to_bytes("data"), 60s, {}});
  ASSERT_TRUE(minted);
  ASSERT_TRUE(redeem(minted->code, "alice").may_act);
  const auto denied = redeem(minted->code, "mallory");
  EXPECT_EQ(denied.outcome, Outcome::used);
  EXPECT_FALSE(denied.may_act);
  EXPECT_TRUE(denied.payload.empty());
  ASSERT_EQ(reused_.size(), 1u);
  EXPECT_EQ(reused_[0].id, minted->id);
  EXPECT_EQ(reused_[0].first, proof("alice"));
  EXPECT_EQ(reused_[0].second, proof("mallory"));
}

TEST_P(SingleUseTest, ACodeForOneClientIsNotUsedUpByAnother) {
  auto minted = mint({to_bytes("data"), 60s, proof("alice")});
  ASSERT_TRUE(minted);
  EXPECT_EQ(redeem(minted->code, "mallory").outcome, Outcome::wrong_proof);
  EXPECT_TRUE(redeem(minted->code, "alice").may_act);
  EXPECT_TRUE(reused_.empty());
}

TEST_P(SingleUseTest, ACodeExpires) {
  auto minted = mint({to_bytes("data"), 5s, {}});
  ASSERT_TRUE(minted);
  pass(5s);
  EXPECT_EQ(redeem(minted->code, "alice").outcome, Outcome::expired);
  pass(2min);
  EXPECT_EQ(redeem(minted->code, "alice").outcome, Outcome::expired);
}

TEST_P(SingleUseTest, WhatNoNodeMadeIsUnknown) {
  auto minted = mint({to_bytes("data"), 60s, {}});
  ASSERT_TRUE(minted);
  std::string changed = minted->code;
  changed[50] = changed[50] == 'A' ? 'B' : 'A';
  for (const std::string& text : {std::string(), std::string("x"), std::string(92, 'A'), changed})
    EXPECT_EQ(redeem(text, "alice").outcome, Outcome::unknown) << text;
  EXPECT_TRUE(redeem(minted->code, "alice").may_act);
}

TEST_P(SingleUseTest, WhatIsTooLargeOrLivesTooLongOrNotAtAllIsRefused) {
  for (SingleUse::NewCode code : {SingleUse::NewCode{Bytes(once::kMaxPayload + 1), 60s, {}},
                                  SingleUse::NewCode{{}, 0s, {}}, SingleUse::NewCode{{}, 25h, {}}}) {
    auto refused = mint(std::move(code));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), Code::invalid);
  }
}

const Kind kKinds[] = {
    {"alone", [] { return std::make_unique<AloneStage>(); }},
    {"where_it_was_made", [] { return std::make_unique<ClusterStage>(0); }},
    {"elsewhere", [] { return std::make_unique<ClusterStage>(1); }},
};

INSTANTIATE_TEST_SUITE_P(Places, SingleUseTest, ::testing::ValuesIn(kKinds),
                         [](const auto& each) { return each.param.name; });

}  // namespace
}  // namespace kith::cluster
