#include "app/records/size_part.h"

#include <algorithm>

#include "base/wire_numbers.h"
#include "cluster/cluster_services.h"
#include "cluster/keys.h"

namespace kith::app {

SizePart::SizePart(Needs needs, runtime::Ports& ports, Log log)
    : SharedRecord(ports, needs.path, cluster::Service::cluster_size, std::move(log)),
      needs_(std::move(needs)) {
  share_with(needs_.cluster);
  const json::object saved = read_file().value_or(json::object());
  take(size_in(saved));
  configured_ = size_.count > 0 ? find_uint(saved, "configured").value_or(0) : configured();
  if (size_.count == 0 && needs_.running.has_cluster_file)
    take({.count = std::max<uint64_t>(configured_, 1)});
  follow_edit();
}

uint64_t SizePart::configured() const {
  return cluster::find_cluster(needs_.running.clusters, needs_.cluster.name())->expected_nodes.value_or(0);
}

void SizePart::follow_edit() {
  if (std::exchange(configured_, configured()) != configured() && size_.count > 0)
    take({.generation = size_.generation + 1, .count = std::max<uint64_t>(configured_, 1)});
}

SizePart::Size SizePart::size_in(const json::object& fields) {
  constexpr uint64_t kMaxCount = 1024, kMaxGeneration = uint64_t{1} << 48;
  const Size size{.generation = find_uint(fields, "generation").value_or(0),
                  .count = find_uint(fields, "count").value_or(0)};
  return size.count == 0 || size.count > kMaxCount || size.generation > kMaxGeneration ? Size() : size;
}

json::object SizePart::record() const {
  return {{"generation", size_.generation}, {"count", size_.count}, {"configured", configured_}};
}

void SizePart::merge(const json::object& told) { take(std::max(size_, size_in(told))); }

void SizePart::tick() {
  follow_edit();
  const uint64_t ready = needs_.cluster.services().homes().size();
  if (size_.count > 0 && ready > size_.count) take({.generation = size_.generation, .count = ready});
}

void SizePart::expect_one_less() {
  const uint64_t ready = needs_.cluster.services().homes().size();
  if (size_.count > std::max<uint64_t>(ready, 1))
    take({.generation = size_.generation + 1, .count = size_.count - 1});
}

void SizePart::take(Size size) {
  if (std::exchange(size_, size) == size) return;
  needs_.expect(size.count);
  note_change();
}

}  // namespace kith::app
