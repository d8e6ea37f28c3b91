// The addresses whose node turned our latest dial away for good reason: our key, our cluster's name, our
// version, or its admission list. A node that is alone for such a reason is no cluster of one, and must not
// say that it is ready.
//
// A refusal comes before anybody is authenticated, so whoever answers at a seed's address can fake one. That
// is why it counts only while the node has no member, and why a node that already serves needs two of them.
#pragma once

#include <map>

#include "cluster/links/absences.h"

namespace kith::cluster {

class Rejections {
 public:
  void refused(const Refused& refusal);
  // Follows refused() where the dial was rejected.
  void dialled(const Multiaddr& address, membership::DialOutcome outcome);

  // How many nodes reject us. One that is dialled by name and by address, or in both families, counts once.
  size_t nodes() const;
  mesh::Refusal reason() const;  // of one of them; none when there is none

 private:
  struct Rejection {
    Endpoint remote;
    mesh::Refusal reason = mesh::Refusal::none;
  };
  std::map<Multiaddr, Rejection> pending_;  // the dial goes on, with our next key
  std::map<Multiaddr, Rejection> rejected_;
};

}  // namespace kith::cluster
