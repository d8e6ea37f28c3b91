// When a node dials its data links. The peer takes each connection and never answers.
#include "cluster/links/link_table.h"

#include <gtest/gtest.h>

#include "link_config.h"
#include "sim/ports.h"
#include "sim/world.h"

namespace kith::cluster {
namespace {

class DataDials : public testing::Test, LinkTable::Events {
 protected:
  void SetUp() override { scope_.spawn(accept_silently()); }

  void TearDown() override {
    scope_.request_stop();
    listener_->close();
    world_.run_for(10s);
    EXPECT_EQ(scope_.running(), 0u);
  }

  static NodeId peer(uint8_t number) {
    NodeId id;
    id.bytes.fill(number);
    return id;
  }

  void keep_links() { table_.keep_data_links({peer(1), 1}, Multiaddr::from(listener_->local_endpoint())); }

  size_t dials_within(Duration time) {
    const size_t before = accepted_.size();
    world_.run_for(time);
    return accepted_.size() - before;
  }

  LinkTable& table() { return table_; }

 private:
  runtime::Task<void> accept_silently() {
    for (;;) {
      auto stream = co_await listener_->accept();
      if (!stream) co_return;
      accepted_.push_back(std::move(*stream));
    }
  }

  void membership_link_up(const mesh::Established&, const IpAddress&) override {}
  void membership_link_down(NodeId, bool) override {}
  void data_link_up(NodeId, mesh::Channel) override {}
  void data_link_down(NodeId, mesh::Channel) override {}
  bool is_member(const Replica&) override { return true; }
  mesh::Refusal admission(NodeId) override { return mesh::Refusal::none; }
  std::optional<membership::Transmit> news_of(NodeId) override { return std::nullopt; }
  void link_message(NodeId, mesh::Channel, const mesh::Message&) override {}
  void link_drained(NodeId, mesh::Channel) override {}
  void dial_done(const Multiaddr&, membership::DialOutcome, std::optional<NodeId>) override {}
  void link_refused(const Refused&) override {}

  sim::World world_{1};
  sim::ProcessPorts dialler_{world_.start(world_.add_host("dialler"))};
  sim::ProcessPorts acceptor_{world_.start(world_.add_host("acceptor"))};
  runtime::Ports ports_ = dialler_.ports();
  std::unique_ptr<runtime::Listener> listener_ =
      std::move(*acceptor_.listen({acceptor_.process().host().address, 9451}, {}));
  std::vector<std::unique_ptr<runtime::Stream>> accepted_;
  mesh::LinkConfig config_ = link_config_of(1);
  runtime::Scope scope_;
  LinkTable table_{ports_,  scope_, {},   [this] { return config_; }, std::make_shared<Doorkeeper>(),
                   peer(0), *this,  Log()};
};

TEST_F(DataDials, AMemberThatReturnsDuringADialHasOneDialForEachChannel) {
  for (int returns = 0; returns < 3; ++returns) {
    table().forget(peer(1));
    keep_links();
    EXPECT_EQ(dials_within(100ms), 2u);
  }
  EXPECT_EQ(dials_within(mesh::kHandshakeTimeout), 2u);
}

TEST_F(DataDials, AHandshakeThatTimesOutIsAFailureForTheBackoff) {
  keep_links();
  EXPECT_GT(dials_within(30s), 2u);
  EXPECT_NEAR(static_cast<double>(dials_within(10 * (mesh::kHandshakeTimeout + 2s))), 20, 2);
}

}  // namespace
}  // namespace kith::cluster
