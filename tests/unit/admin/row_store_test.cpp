// What the request path gets from state::Rows.

#include "admin/storage/row_store.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "platform/runtime.h"

namespace kith::admin {
namespace {

using rows::Kind;
using rows::State;

class RowStoreTest : public testing::Test {
 protected:
  RowStoreTest() : folder_(testing::TempDir() + "kith-rows-XXXXXX") {
    KITH_CHECK(::mkdtemp(folder_.data()) != nullptr);
    RowStore::Options options{folder_ + "/rows.db", {crypto::Secret(Bytes(32, 7))}, 0s};
    store_ = RowStore::open(std::move(options), runtime_.control_ports(), Log()).value();
  }
  ~RowStoreTest() override {
    store_.reset();
    std::filesystem::remove_all(folder_);
  }

  // As if a peer had sent it.
  rows::RowPtr arrive(Kind kind, const std::string& id, std::string body, State state = State::live) {
    const rows::RowPtr former = store_->table().find(kind, id).row;
    auto row = std::make_shared<const rows::Row>(
        rows::next_version(former.get(), kind, id, state, std::move(body), from_unix_ms(1000)));
    store_->table().merge(row);
    store_->note_merged({row});
    return row;
  }

  platform::Runtime runtime_{0};
  std::string folder_;
  std::unique_ptr<RowStore> store_;
};

TEST_F(RowStoreTest, finds_an_auth_key_by_its_hash_while_it_is_active) {
  const crypto::Digest hash = state::hash_auth_key("sk_kith_1");
  const std::string id = state::auth_key_id(hash);
  EXPECT_EQ(id, "6b86b273-ff34-8ce1-9d6b-804eff5a3f57");
  auto body = [&](const std::string& more) { return R"({"secret_hash":")" + hex(hash) + "\"" + more + "}"; };
  auto is_found = [&](int64_t ms) {
    return state::find_auth_key(*store_, hash, from_unix_ms(ms)).has_value();
  };

  EXPECT_FALSE(is_found(0));
  arrive(Kind::auth_key, id, body(R"(,"expires_at":"1970-01-01T00:00:05.000Z")"));
  EXPECT_TRUE(is_found(4999));
  EXPECT_FALSE(is_found(5000));
  crypto::Digest same_id = hash;
  same_id.back() ^= 1;
  EXPECT_FALSE(state::find_auth_key(*store_, same_id, from_unix_ms(0)));
  arrive(Kind::auth_key, id, body(R"(,"enabled":false)"));
  EXPECT_FALSE(is_found(0));
  arrive(Kind::auth_key, id, body(""), State::deactivated);
  arrive(Kind::auth_key, id, body(R"(,"enabled":true)"));
  EXPECT_FALSE(is_found(0));
}

TEST_F(RowStoreTest, tells_listeners_of_changes_while_they_subscribe) {
  std::vector<Kind> heard;
  auto subscription = store_->subscribe([&heard](Kind kind) { heard.push_back(kind); });
  arrive(Kind::alias, "a", "{}");
  const uint64_t revision = store_->revision(Kind::alias);
  arrive(Kind::pool, "a", "{}");
  EXPECT_EQ(store_->revision(Kind::alias), revision);
  subscription.reset();
  arrive(Kind::alias, "a", "", State::deleted);
  EXPECT_GT(store_->revision(Kind::alias), revision);
  EXPECT_EQ(heard, (std::vector{Kind::alias, Kind::pool}));
  EXPECT_FALSE(store_->find(Kind::alias, "a"));
  EXPECT_TRUE(store_->list(Kind::alias).empty());
}

TEST_F(RowStoreTest, a_credential_unseals_only_for_its_own_provider) {
  const crypto::Secret key(std::string_view("sk-1"));
  const std::string body = R"({"sealed_api_key":")" + store_->seal("one", key).value() + "\"}";
  EXPECT_TRUE(store_->credential(*arrive(Kind::provider, "one", body)).value() == key);
  EXPECT_FALSE(store_->credential(*arrive(Kind::provider, "other", body)));
}

}  // namespace
}  // namespace kith::admin
