// The seeds of a node with a cluster file.
//
// Problem: `kith join` writes the members of that day as seeds, and a node cannot write its configuration.
// Idea: the roster says who is gone for good, so the address of such a node counts as no seed. It counts
// again once another node has it, or that one is back.
#pragma once

#include <vector>

#include "cluster/former_members.h"

namespace kith::app {

std::vector<Multiaddr> seeds_in_use(std::vector<Multiaddr> written, const cluster::FormerMembers& known);

}  // namespace kith::app
