
#include <gtest/gtest.h>

#include "modes/llm/routing/breaker_rules.h"
#include "modes/llm/routing/caller.h"

namespace kith::modes::llm {
namespace {

constexpr CallerTag kCareless = 11, kOther = 12, kThird = 13;

struct BreakerRules : testing::Test {
  Gate gate(CallerTag caller) const { return gate_of(health, caller, resilience, now_ms); }
  void call(CallerTag caller, bool has_failed, int times = 1) {
    for (int i = 0; i < times; ++i)
      count_call(health, {caller, gate(caller), has_failed}, resilience, now_ms);
  }
  void open_for_all() {
    call(kCareless, true, 5);
    call(kOther, true, 5);
    ASSERT_TRUE(health.is_open_for_all());
  }
  void let_timeout_pass() { now_ms += resilience.open_for / 1ms; }

  Resilience resilience;
  Health health;
  int64_t now_ms = 1'000'000;
};

TEST_F(BreakerRules, NoNumberOfOneCallersFailuresHoldsAnotherBack) {
  for (int i = 0; i < 4; ++i) {
    call(kOther, true);
    call(kCareless, true, 100);
    let_timeout_pass();
  }
  call(kCareless, true);
  EXPECT_EQ(gate(kCareless), Gate::held);
  EXPECT_EQ(gate(kOther), Gate::doubted);
  call(kOther, false);
  EXPECT_EQ(health, Health());
}

TEST_F(BreakerRules, ASlowFailureIsRememberedUntilAProbeFailsQuicklyOrACallSucceeds) {
  const auto time_out = [this] {
    count_call(health, {kOther, gate(kOther), true, true}, resilience, now_ms);
  };
  open_for_all();
  EXPECT_FALSE(health.fails_slowly);
  time_out();
  call(kCareless, true);
  EXPECT_TRUE(health.fails_slowly);
  let_timeout_pass();
  call(kThird, true);
  EXPECT_FALSE(health.fails_slowly);
  time_out();
  call(kOther, false);
  EXPECT_FALSE(health.fails_slowly);
}

TEST_F(BreakerRules, CallersWhoFailOnceEachOpenItForAll) {
  for (CallerTag caller = 1; caller <= 5; ++caller) call(caller, true);
  EXPECT_EQ(gate(kThird), Gate::doubted);
  call(6, true);
  EXPECT_EQ(gate(kThird), Gate::held);
}

TEST_F(BreakerRules, AHighThresholdKeepsTheListOfCallersShort) {
  resilience.failure_threshold = 100;
  for (CallerTag caller = 1; caller < 100; ++caller) call(caller, true);
  EXPECT_EQ(health.failed_callers.size(), kMaxFailedCallers);
  EXPECT_FALSE(health.is_open());
  call(100, true);
  EXPECT_TRUE(health.is_open_for_all());
}

TEST_F(BreakerRules, TheOnlyCallerProbesAfterEachTimeout) {
  call(kCareless, true, 5);
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(gate(kCareless), Gate::held);
    let_timeout_pass();
    EXPECT_EQ(gate(kCareless), Gate::probe);
    call(kCareless, true);
  }
}

TEST_F(BreakerRules, ACallerWhoFailsItsProbesLeavesTheNextToOthersAndDoesNotUndoTheirs) {
  open_for_all();
  let_timeout_pass();
  for (int i = 0; i < 2; ++i) {
    ASSERT_EQ(gate(kCareless), Gate::probe);
    call(kCareless, true, 100);
    let_timeout_pass();
    EXPECT_EQ(gate(kCareless), Gate::held);
    EXPECT_EQ(gate(kThird), Gate::probe);
    call(kThird, false);
    let_timeout_pass();
  }
  EXPECT_EQ(health, Health());
}

TEST_F(BreakerRules, LastResortsCountOnlyWhenTheySucceed) {
  open_for_all();
  call(kOther, false);
  const Health before = health;
  call(kCareless, true, 10);
  EXPECT_EQ(health, before);
  call(kOther, false);
  EXPECT_EQ(health, Health());
}

TEST_F(BreakerRules, ACallThatBeganBeforeItOpenedDecidesNothing) {
  open_for_all();
  const Health before = health;
  for (const bool has_failed : {false, true})
    count_call(health, {kThird, Gate::healthy, has_failed}, resilience, now_ms + 1);
  EXPECT_EQ(health, before);
}

TEST(CallerTags, AreOneForAllKeysOfAPersonAndForAKeyAfterItsRotation) {
  const auto tag = [](std::string key_id, std::string first_key_id, std::string subject) {
    Caller caller;
    caller.method = "api_key";
    caller.key_id = std::move(key_id);
    caller.first_key_id = std::move(first_key_id);
    caller.subject = std::move(subject);
    return tag_of(caller);
  };
  EXPECT_EQ(tag("a", "", "idp:ann"), tag("b", "", "idp:ann"));
  EXPECT_NE(tag("a", "", "idp:ann"), tag("a", "", "idp:bob"));
  EXPECT_EQ(tag("a", "a", ""), tag("b", "a", ""));
  EXPECT_NE(tag("a", "a", ""), tag("b", "b", ""));
}

}  // namespace
}  // namespace kith::modes::llm
