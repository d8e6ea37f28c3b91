// What process tests cannot reach: the clouds' own addresses, hours of time, and every cut of a stream.
#include <gtest/gtest.h>

#include "modes/llm/dialects/clouds/aws_event_stream.h"
#include "modes/llm/routing/cloud_settings.h"
#include "modes/llm/routing/token_cache.h"

namespace kith::modes::llm {
namespace {

TEST(CloudBaseUrl, FollowsFromTheRegionOrTheLocation) {
  const auto aws = [](const char* region) {
    return cloud_base_url({.type = "bedrock", .cloud = {.region = region}});
  };
  EXPECT_EQ(aws("eu-central-1"), "https://bedrock-runtime.eu-central-1.amazonaws.com");
  EXPECT_EQ(aws("cn-north-1"), "https://bedrock-runtime.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(aws("eusc-de-east-1"), "https://bedrock-runtime.eusc-de-east-1.amazonaws.eu");
  const auto google = [](const char* location, const char* base_url = "") {
    return cloud_base_url(
        {.type = "vertex", .base_url = base_url, .cloud = {.project = "p", .location = location}});
  };
  EXPECT_EQ(google("us-east5"),
            "https://us-east5-aiplatform.googleapis.com/v1/projects/p/locations/us-east5");
  EXPECT_EQ(google("global"), "https://aiplatform.googleapis.com/v1/projects/p/locations/global");
  EXPECT_EQ(google("eu"), "https://aiplatform.eu.rep.googleapis.com/v1/projects/p/locations/eu");
  EXPECT_EQ(google("eu", "https://psc.test"), "https://psc.test/v1/projects/p/locations/eu");
  EXPECT_EQ(google("eu", "https://psc.test/v1beta1/"), "https://psc.test/v1beta1/projects/p/locations/eu");
}

TEST(TokenCache, OneCallerRenewsWhileAllGoOnAndAnEndedTokenIsWaitedFor) {
  const MonoTime start{};
  TokenCache cache;
  EXPECT_TRUE(cache.look(start).must_fetch);
  cache.put({}, 1h, start);
  EXPECT_FALSE(cache.look(start + 54min).must_fetch);
  const TokenCache::Look first = cache.look(start + 56min), second = cache.look(start + 56min);
  EXPECT_TRUE(first.must_fetch && first.token);
  EXPECT_TRUE(!second.must_fetch && second.token);
  const TokenCache::Look late = cache.look(start + 1h);
  EXPECT_TRUE(!late.token && late.is_coming);
}

TEST(TokenCache, NeitherFailuresNorRefusalsMakeAFetchForEachCall) {
  const MonoTime start{}, later = start + TokenCache::kPause;
  TokenCache cache;
  EXPECT_TRUE(cache.look(start).must_fetch);
  cache.fail("down", start);
  EXPECT_FALSE(cache.look(start).is_coming);
  EXPECT_EQ(cache.look(start).error, "down");
  EXPECT_TRUE(cache.look(later).must_fetch);
  cache.put({}, 1h, later);
  const auto refused = cache.look(later).token;
  EXPECT_TRUE(cache.discard(refused, later));
  EXPECT_TRUE(cache.look(later).must_fetch);
  cache.put({}, 1h, later);
  // Another call of the same burst takes the new token, and does not throw it away.
  EXPECT_TRUE(cache.discard(refused, later));
  EXPECT_FALSE(cache.discard(cache.look(later).token, later));
  EXPECT_TRUE(cache.look(later).token);
}

// Headers of the types true, 32-bit integer and string, and the payload {}.
std::string aws_frame() {
  return to_string(
      unhex(
          "000000300000001e3e0c5a8c016100016204000000070b3a6576656e742d747970650700056368756e6b7b7d351d083f")
          .value());
}

TEST(AwsEventParser, ReadsAFrameAtEveryCut) {
  const std::string frame = aws_frame();
  for (size_t cut = 0; cut < frame.size(); ++cut) {
    dialects::AwsEventParser parser;
    parser.feed(frame.substr(0, cut));
    EXPECT_FALSE(parser.next().value());
    parser.feed(frame.substr(cut));
    const dialects::AwsEvent event = parser.next().value().value_or(dialects::AwsEvent());
    EXPECT_EQ(event.type, "chunk");
    EXPECT_EQ(event.payload, "{}");
    EXPECT_FALSE(parser.has_partial_frame());
  }
}

TEST(AwsEventParser, NoticesEachChangedByteAndDoesNotWaitForAHugeFrame) {
  for (size_t at = 0; at < aws_frame().size(); ++at) {
    std::string frame = aws_frame();
    frame[at] = static_cast<char>(frame[at] ^ 1);
    dialects::AwsEventParser parser;
    parser.feed(frame);
    EXPECT_FALSE(parser.next()) << at;
  }
  dialects::AwsEventParser parser;
  parser.feed(to_string(unhex("40000000000000004cbf1d84").value()));
  EXPECT_EQ(parser.next().error().message(), "a frame of the event stream is too large");
}

}  // namespace
}  // namespace kith::modes::llm
