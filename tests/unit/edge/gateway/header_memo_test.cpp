#include "gateway/relay/header_memo.h"

#include <gtest/gtest.h>

#include "fakes.h"

namespace kith::gateway::testing {
namespace {

class KeptHeaders : public ::testing::Test {
 protected:
  KeptHeaders() {
    context.app = &world.routes->apps.front();
    context.session = session_with(body);
    note("alice");
  }

  static std::shared_ptr<const SessionBody> new_body() {
    return std::make_shared<const SessionBody>(SessionBody{{person("corp", "alice")}, {}});
  }
  static SessionView session_with(std::shared_ptr<const SessionBody> holds) {
    return {.known = std::make_shared<KnownSession>(SessionCookie(), ""), .holds = std::move(holds)};
  }
  void note(std::string_view value) {
    http::Headers made;
    made.add("X-User", value);
    memo.note(context, nullptr, {made.begin(), made.end()});
  }
  std::string_view kept(const identity::Identity* user = nullptr) {
    const http::Headers* found = memo.find(context, user);
    return found != nullptr ? found->get("X-User") : "nothing";
  }

  World world;
  FakeExchange exchange{"/"};
  RequestContext context{exchange, *world.routes};
  std::shared_ptr<const SessionBody> body = new_body();
  HeaderMemo memo;
};

TEST_F(KeptHeaders, CountOnlyForTheBodyThatTheyWereMadeFrom) {
  EXPECT_EQ(kept(), "alice");
  const std::shared_ptr<const SessionBody> newer = new_body();
  context.session.holds = newer;
  EXPECT_EQ(kept(), "nothing");
  note("renamed");
  EXPECT_EQ(kept(), "renamed");
}

TEST_F(KeptHeaders, DoNotPassToAnotherBodyAtTheSameAddress) {
  const auto at_that_address = [this] {
    return std::shared_ptr<const SessionBody>(std::make_shared<int>(), body.get());
  };
  auto held = context.session.holds = at_that_address();
  note("bob");
  EXPECT_EQ(kept(), "bob");
  held = context.session.holds = at_that_address();
  EXPECT_EQ(kept(), "nothing");
}

TEST_F(KeptHeaders, EndWithTheSessionAlthoughItsCookieIsStillKnown) {
  context.session.holds = body = nullptr;
  EXPECT_EQ(kept(), "nothing");
}

TEST_F(KeptHeaders, AreOfOneAppAndOneOfTheSessionsLogins) {
  EXPECT_EQ(kept(&body->identities.front()), "nothing");
  const World other;
  context.app = &other.routes->apps.front();
  EXPECT_EQ(kept(), "nothing");
}

TEST_F(KeptHeaders, LeaveOutWhatAHookOrADirectoryHasSaidOfOneRequest) {
  context.hook_effects.facts.attributes.emplace_back("se.role", identity::Claim{.values = {"guest"}});
  EXPECT_EQ(kept(), "nothing");
  note("of the hook");
  context.hook_effects = {};
  context.session.holds = new_body();
  note("of the directory");
  context.session.holds = body;
  EXPECT_EQ(kept(), "alice");
}

TEST_F(KeptHeaders, DoNotVouchForAValueThatIsUnfitForTheWire) {
  EXPECT_TRUE(memo.find(context, nullptr)->begin()->checked);
  note("two\r\nlines");
  EXPECT_FALSE(memo.find(context, nullptr)->begin()->checked);
}

TEST_F(KeptHeaders, MakeRoomForThoseOfLaterSessions) {
  const std::string groups(64 << 10, 'g');
  std::vector<SessionView> sessions{context.session};
  while (sessions.size() <= HeaderMemo::kMaxBytes / groups.size()) {
    context.session = sessions.emplace_back(session_with(body));
    note(groups);
  }
  EXPECT_EQ(kept(), groups);
  context.session = sessions.front();
  EXPECT_EQ(kept(), "nothing");
}

}  // namespace
}  // namespace kith::gateway::testing
