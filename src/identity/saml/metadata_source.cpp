#include "identity/saml/metadata_source.h"

#include "identity/outbound.h"

namespace kith::identity::saml {
namespace {

// Certificates last for years, so an outage of the URL alone should not stop logins.
constexpr Duration kKeepMetadata = 24h * 30;
constexpr Duration kAggregateTimeout = 2min;
constexpr Duration kReadingPoll = 20ms;
constexpr int kMaxMetadataRedirects = 3;
constexpr Duration kShortestCacheDurationOfLarge =
    10min;  // a reading takes seconds, and a login waits for it

// What it leads to has to be as hard to forge as the URL that was configured.
Result<http::Url> redirected(const http::Url& from, std::string_view location) {
  const bool is_path = location.starts_with('/') && !location.starts_with("//");
  KITH_TRY(http::Url to, http::parse_url((is_path ? from.origin() : std::string()).append(location)));
  if (to.scheme != "https" && to.origin() != from.origin())
    return Error(Code::invalid, "it is neither https nor of the same origin");
  return to;
}

bool has_expired(const Entity& entity, WallTime now) {
  return entity.valid_until && *entity.valid_until <= now;
}

bool is_reading_large(LastMetadata& last) {
  const std::lock_guard lock(last.mutex);
  return last.is_large && last.is_reading;
}

Error expired_metadata(const Entity& entity) {
  return {Code::unavailable, "the metadata was valid until " + format_instant(*entity.valid_until),
          Side::upstream};
}

}  // namespace

// An application's own URL gets no such room.
size_t MetadataLocation::max_bytes(Role role) const {
  const bool may_be_aggregate = !entity_id.empty() && (role == Role::identity_provider || signer.value);
  return (may_be_aggregate ? kAggregateLimits : kMetadataLimits).max_bytes;
}

MetadataSource::MetadataSource(MetadataLocation location, Role role, runtime::Ports& ports,
                               http::Client& client, std::shared_ptr<const crypto::TlsSlot> tls,
                               XmlWorker& worker, const Log& log)
    : location_(std::move(location)),
      role_(role),
      ports_(ports),
      client_(client),
      tls_(std::move(tls)),
      worker_(worker),
      cached_(ports.loop,
              "SAML metadata from " + location_.url.substr(0, location_.url.find('?')) + location_.path, log,
              [this] { return fetch(); }, {.refresh = location_.refresh, .keep = kKeepMetadata}) {}

runtime::Task<Result<MetadataSource::Value>> MetadataSource::get() {
  // Reading a federation's file may take longer than a login can wait.
  if (is_reading_large(*location_.last)) {
    Value former = last_of_node();
    if (former && !has_expired(*former, ports_.loop.wall_now())) co_return former;
  }
  const Result<Value> own = co_await cached_.get();
  Value entity = own ? *own : last_of_node();
  if (!entity) co_return own.error();
  if (has_expired(*entity, ports_.loop.wall_now())) entity = co_await renewed(entity);
  if (has_expired(*entity, ports_.loop.wall_now())) co_return expired_metadata(*entity);
  co_return entity;
}

runtime::Task<MetadataSource::Value> MetadataSource::renewed(Value seen) {
  const Value newer = co_await cached_.renewed(seen);
  co_return newer ? newer : seen;
}

MetadataSource::Value MetadataSource::last_of_node() const {
  LastMetadata& last = *location_.last;
  const std::lock_guard lock(last.mutex);
  return ports_.loop.now() < last.read_at + kKeepMetadata ? last.entity : nullptr;
}

runtime::Task<Result<std::string>> MetadataSource::download() {
  const size_t max_bytes = location_.max_bytes(role_);
  KITH_CO_TRY(http::Url url, http::parse_url(location_.url));
  for (int redirects = 0;; ++redirects) {
    http::ClientRequest request;
    request.url = url;
    request.head.headers.add("Accept", "application/samlmetadata+xml, application/xml, text/xml, */*");
    request.head.headers.add("User-Agent", "kith");
    request.tls = tls_ ? tls_->get() : nullptr;
    request.use_proxy = true;
    request.head_timeout = request.total_timeout = kCallTimeout;
    if (max_bytes > kMetadataLimits.max_bytes) request.total_timeout = kAggregateTimeout;
    auto fetching = client_.fetch(std::move(request), std::string(), max_bytes);
    KITH_CO_TRY(http::Client::Whole response, co_await std::move(fetching));
    if (response.head.status == 200) co_return std::move(response.body);
    std::string cause = "status " + std::to_string(response.head.status);
    const std::string_view target = response.head.headers.get("Location");
    if (response.head.status / 100 == 3 && !target.empty()) {
      Result<http::Url> next = redirected(url, target);
      if (next && redirects < kMaxMetadataRedirects) {
        url = std::move(*next);
        continue;
      }
      cause += ", a redirect to " + printable(target) +
               ", which is not followed: " + (next ? "there are too many" : next.error().message());
    }
    co_return Error(Code::unavailable, std::move(cause), Side::upstream);
  }
}

runtime::Task<Result<Entity>> MetadataSource::fetch() {
  LastMetadata& last = *location_.last;
  const MonoTime asked = ports_.loop.now();
  for (bool has_waited = false;; has_waited = true) {
    {
      const std::lock_guard lock(last.mutex);
      const Duration max_age = last.entity ? last.entity->max_age : Duration::max();
      const Duration refresh = std::min(location_.refresh, std::max(max_age, kShortestCacheDurationOfLarge));
      const bool is_recent =
          last.is_large ? asked - last.read_at < refresh / 2 : has_waited && last.read_at >= asked;
      if (last.entity && is_recent && !has_expired(*last.entity, ports_.loop.wall_now()))
        co_return *last.entity;
      if (!last.is_reading && has_waited && last.failure) co_return *last.failure;
      if (!std::exchange(last.is_reading, true)) break;
    }
    (void)co_await runtime::sleep(ports_.loop, kReadingPoll);
  }
  Result<Entity> entity = co_await read();
  {
    const std::lock_guard lock(last.mutex);
    last.is_reading = false;
    last.failure = entity ? std::optional<Error>() : entity.error();
  }
  co_return entity;
}

runtime::Task<Result<Entity>> MetadataSource::read() {
  std::string xml;
  if (!location_.url.empty()) {
    KITH_CO_TRY(xml, co_await download());
  }
  auto parsing = worker_.run<Entity>([this, &xml]() -> Result<Entity> {
    if (location_.url.empty()) {
      KITH_TRY(xml, ports_.files.read(location_.path, location_.max_bytes(role_)));
    }
    return parse_metadata(xml, role_, location_.entity_id, location_.signer.value);
  });
  KITH_CO_TRY(Entity entity, co_await std::move(parsing));
  if (has_expired(entity, ports_.loop.wall_now())) co_return expired_metadata(entity);
  LastMetadata& last = *location_.last;
  {
    const std::lock_guard lock(last.mutex);
    last.entity = std::make_shared<const Entity>(entity);
    last.read_at = ports_.loop.now();
    last.is_large = xml.size() > kMetadataLimits.max_bytes;
  }
  co_return entity;
}

}  // namespace kith::identity::saml
