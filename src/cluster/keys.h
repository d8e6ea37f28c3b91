// `clusters:` of the configuration: its keys and checks.
#pragma once

#include <string>
#include <vector>

#include "cluster/config.h"
#include "config/values.h"
#include "state/ack_level.h"

namespace kith::cluster {

config::Codec<std::vector<ClusterConfig>> clusters_codec();
config::Codec<state::AckLevel> ack_level();
// For a reload: everything stays as it runs, except pre-shared keys and admission.
void hold_clusters(const std::vector<ClusterConfig>& running, std::vector<ClusterConfig>& next);

// Null when there is none of this name.
const ClusterConfig* find_cluster(const std::vector<ClusterConfig>& clusters, const std::string& name);

void check(config::Reader& reader, const std::vector<ClusterConfig>& clusters);
// The key at `path` has to name a cluster that runs.
void check_reference(config::Reader& reader, const std::vector<ClusterConfig>& clusters,
                     const std::string& path, const std::string& name);
// path: of a store's `cluster`, whose `ack` may need a journal.
void check_ack_level(config::Reader& reader, const std::vector<ClusterConfig>& clusters,
                     const std::string& path, const std::string& name, state::AckLevel level);

}  // namespace kith::cluster
