// How many nodes a cluster expects once it has grown by `kith join` (docs/formats/join.md).
//
// Problem: growing has to raise expectedNodes on every node, and a node cannot write its configuration. Idea:
// the members share the largest number of them that were ready at once. Only an operator lowers it, by
// `kith forget` or by an edit of expectedNodes. A cluster without a cluster file keeps its configured number.
#pragma once

#include "app/configuration/config.h"
#include "app/records/shared_record.h"

namespace kith::app {

class SizePart final : public SharedRecord {
 public:
  struct Needs {
    const Config& running;               // these two outlive this
    cluster::Peers& cluster;             // it has not started yet
    std::string path;                    // of the record; "": the node has no state folder
    std::function<void(size_t)> expect;  // gives the cluster the number
  };
  SizePart(Needs needs, runtime::Ports& ports, Log log);  // blocks

  void expect_one_less();

 private:
  struct Size {
    uint64_t generation = 0;  // counts the operator's decisions, of which the latest holds
    uint64_t count = 0;       // 0: the cluster has not grown
    auto operator<=>(const Size&) const = default;
  };

  static Size size_in(const json::object& fields);
  json::object record() const override;
  void merge(const json::object& told) override;
  void tick() override;
  uint64_t configured() const;  // 0: expectedNodes is not set
  void follow_edit();
  void take(Size size);

  const Needs needs_;
  uint64_t configured_ = 0;  // as it was last seen
  Size size_;
};

}  // namespace kith::app
