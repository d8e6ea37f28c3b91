// What a running node answers about its caches at its control door: how full they are, one value, and
// removing it or all there is.
#pragma once

#include <vector>

#include "app/control_server.h"
#include "base/log.h"
#include "cache/config.h"
#include "cache/redis_cache.h"
#include "cache/redis_sessions.h"
#include "cluster/services/replicated_cache.h"

namespace kith::app {

// All of it is used on the control loop and outlives the server.
struct CacheControl {
  struct Entry {
    cache::CacheConfig config;                       // of its own: the node's is replaced when it changes
    cluster::ReplicatedCache* cluster = nullptr;     // of the type cluster
    cache::RedisCache* redis = nullptr;              // of the type redis
    const cache::RedisSessions* sessions = nullptr;  // that are in the same Redis
  };
  runtime::Loop& loop;
  std::vector<Entry> entries;
  Log log;
};

void serve_caches(ControlServer& server, CacheControl control);

}  // namespace kith::app
