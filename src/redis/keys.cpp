// `caches:`.

#include "cluster/keys.h"
#include "base/net.h"
#include "base/text.h"
#include "redis/keys.h"

namespace kith::redis {

using namespace config;

namespace {

using Type = CacheConfig::Type;

Keys<EndpointConfig> endpoint_keys() {
  return {
      address_key(&EndpointConfig::host, &EndpointConfig::port, "127.0.0.1:6379 or [::1]:6379",
                  "where it listens; beyond this machine only with a password")
          .required(),
      key("username", &EndpointConfig::username, name("the name of a user"),
          "who may log in, with AUTH or HELLO"),
      key("password", &EndpointConfig::password, secret("a password, better a secret reference"),
          "the user's; without one everybody who reaches the address is let in"),
      key("tls", &EndpointConfig::tls, name("the name of a TLS profile"),
          "TLS profile to serve with, which needs certFile and keyFile; without it plain TCP"),
      key("maxConnections", &EndpointConfig::max_connections, number<size_t>(1, 1'000'000),
          "connections at a time; beyond, new ones are closed"),
  };
}

Key<CacheConfig> endpoint_key() {
  auto base =
      group<CacheConfig>("endpoint", "serve the cache over the Redis protocol on this node, to applications",
                         of(&CacheConfig::endpoint, endpoint_keys()));
  base.read = [read = base.read](config::Reader& reader, const Node& node, CacheConfig& out) {
    out.has_endpoint = true;
    read(reader, node, out);
  };
  base.show = [show = base.show](const CacheConfig& value) -> std::optional<json::value> {
    if (!value.has_endpoint) return std::nullopt;
    return show(value);
  };
  return base;
}

Codec<CacheConfig> cluster_cache() {
  Keys<CacheConfig> in_cluster = {
      key("name", &CacheConfig::cluster, name("the name of a cluster"), "a defined cluster's name")
          .required(),
      key("ack", &CacheConfig::ack, cluster::ack_level(),
          "what has to hold a write before it is answered; see session.store.cluster.ack"),
      key("maxMemoryMiB", &CacheConfig::max_memory_mib, number<size_t>(1, 1 << 20),
          "memory on each node; the caches of one cluster share the sum of theirs. Beyond, what was not read "
          "for longest is dropped"),
  };
  auto where = group<CacheConfig>("cluster", "the cluster whose members share it", std::move(in_cluster));
  where.property.required = true;
  return object<CacheConfig>({
      key("name", &CacheConfig::name, name("a name for the cache"), "what its users call it").required(),
      key("type", &CacheConfig::type, choice<Type>({{"cluster", Type::cluster}}),
          "where it is: on every node of a cluster")
          .required(),
      std::move(where),
      endpoint_key(),
  });
}

Codec<RedisAddress> redis_address() {
  return leaf<RedisAddress>(
      {Shape::Kind::text, "HOST:PORT such as redis.example.test:6379"},
      [](const std::string& text) -> Result<RedisAddress> {
        auto parsed = parse_host_port(text);
        if (!parsed || parsed->port == 0) return plain_mismatch();
        if (!IpAddress::parse(parsed->host) && !is_host_name(parsed->host)) return plain_mismatch();
        return RedisAddress{lower(parsed->host), parsed->port};
      },
      [](const RedisAddress& value) { return json::value(value.text()); });
}

Key<CacheConfig> encryption_key() {
  Keys<RedisEncryption> keys = {
      key("current", &RedisEncryption::current, random_key(), "encrypts, and decrypts"),
      key("old", &RedisEncryption::old, list(random_key(), "a list of such keys"),
          "decrypt only: what the current key was before, and on the way to a new one what it will be"),
  };
  Keys<RedisEncryption> encryption = {
      key("disabled", &RedisEncryption::disabled, flag(), "put values into Redis as they are"),
      group<RedisEncryption>("keys", "the keys; all nodes have the same", std::move(keys)),
  };
  return group<CacheConfig>("encryption", "of values, before they leave this node: AES-256-GCM",
                            of(&CacheConfig::redis, of(&RedisConfig::encryption, std::move(encryption))));
}

Codec<CacheConfig> redis_cache() {
  Keys<RedisConfig> server = {
      key("addresses", &RedisConfig::addresses, list(redis_address(), "a list of addresses"),
          "the server; of a Redis Cluster all nodes; of a primary with replicas all of them")
          .required(),
      key("username", &RedisConfig::username, text("a user name", 1000),
          "who we are to Redis; without it the default user"),
      key("password", &RedisConfig::password, secret("a password, better a secret reference"), "the user's"),
  };
  auto where = group<CacheConfig>(
      "redis", "where Redis is, and who we are there",
      of(&CacheConfig::redis, std::move(server)) +
          Keys<CacheConfig>{key("tls", &CacheConfig::redis_tls, name("the name of a TLS profile"),
                                "TLS profile for the connections; without it plain TCP"),
                            key("keyPrefix", &CacheConfig::redis_prefix, name("a word"),
                                "what all names in Redis begin with: clusters that share one have different "
                                "words, the nodes of a cluster the same")});
  where.property.required = true;
  return object<CacheConfig>({
      key("name", &CacheConfig::name, name("a name for the cache"), "what its users call it").required(),
      key("type", &CacheConfig::type, choice<Type>({{"redis", Type::redis}}), "where it is: in a Redis")
          .required(),
      std::move(where),
      encryption_key(),
      group<CacheConfig>("hashing", "of keys",
                         {group<CacheConfig>(
                             "keys", "keys as Redis sees them",
                             of(&CacheConfig::redis, Keys<RedisConfig>{inverted(
                                                         "disabled", &RedisConfig::hash_keys,
                                                         "show them to Redis as they are, for debugging; the "
                                                         "keys of sessions are hashes anyway")}))}),
  });
}

}  // namespace

Codec<std::vector<CacheConfig>> caches_codec() {
  auto kinds = by_type<CacheConfig>({{"cluster", cluster_cache()}, {"redis", redis_cache()}}, {},
                                    [](const CacheConfig& value) { return static_cast<size_t>(value.type); });
  return list(std::move(kinds), "a list of caches");
}

}  // namespace kith::redis
