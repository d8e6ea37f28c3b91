#include "app/join/joined_seeds.h"

namespace kith::app {

std::vector<Multiaddr> seeds_in_use(std::vector<Multiaddr> written, const cluster::FormerMembers& known) {
  using Known = cluster::FormerMembers::Known;
  using Fate = cluster::FormerMembers::Fate;
  const std::vector<Known> nodes = known.all();
  std::erase_if(written, [&nodes](const Multiaddr& seed) {
    bool is_given_up = false;
    for (const Known& one : nodes) {
      if (one.member.address != seed) continue;
      if (one.fate == Fate::member || one.fate == Fate::left || one.is_absent()) return false;
      // One that only forgetAfter has given up may be behind a partition, which the seed would heal.
      const bool is_forgotten = one.fate == Fate::forgotten && (!one.is_timed_out || one.is_succeeded);
      is_given_up = is_given_up || is_forgotten;
    }
    return is_given_up;
  });
  return written;
}

}  // namespace kith::app
