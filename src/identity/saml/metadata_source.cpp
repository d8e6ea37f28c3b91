#include "identity/saml/metadata_source.h"

#include "identity/outbound.h"

namespace kith::identity::saml {
namespace {

// Certificates last for years, so an outage of the URL alone should not stop logins.
constexpr Duration kKeepMetadata = 24h * 30;

bool has_expired(const Entity& entity, WallTime now) {
  return entity.valid_until && *entity.valid_until <= now;
}

Error expired_metadata(const Entity& entity) {
  return {Code::unavailable, "the metadata was valid until " + format_instant(*entity.valid_until),
          Side::upstream};
}

}  // namespace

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
  http::ClientRequest request;
  KITH_CO_TRY(request.url, http::parse_url(location_.url));
  request.head.headers.add("Accept", "application/samlmetadata+xml, application/xml, text/xml, */*");
  request.head.headers.add("User-Agent", "kith");
  request.tls = tls_ ? tls_->get() : nullptr;
  request.use_proxy = true;
  request.head_timeout = request.total_timeout = kCallTimeout;
  auto fetching = client_.fetch(std::move(request), std::string(), kMetadataLimits.max_bytes);
  KITH_CO_TRY(http::Client::Whole response, co_await std::move(fetching));
  if (response.head.status == 200) co_return std::move(response.body);
  std::string cause = "status " + std::to_string(response.head.status);
  const std::string_view target = response.head.headers.get("Location");
  if (!target.empty()) cause += ", a redirect to " + printable(target) + ", which is not followed";
  co_return Error(Code::unavailable, std::move(cause), Side::upstream);
}

runtime::Task<Result<Entity>> MetadataSource::fetch() {
  std::string xml;
  if (!location_.url.empty()) {
    KITH_CO_TRY(xml, co_await download());
  }
  auto parsing = worker_.run<Entity>([this, &xml]() -> Result<Entity> {
    if (location_.url.empty()) {
      KITH_TRY(xml, ports_.files.read(location_.path, kMetadataLimits.max_bytes));
    }
    return parse_metadata(xml, role_, location_.entity_id);
  });
  KITH_CO_TRY(Entity entity, co_await std::move(parsing));
  if (has_expired(entity, ports_.loop.wall_now())) co_return expired_metadata(entity);
  LastMetadata& last = *location_.last;
  {
    const std::lock_guard lock(last.mutex);
    last.entity = std::make_shared<const Entity>(entity);
    last.read_at = ports_.loop.now();
  }
  co_return entity;
}

}  // namespace kith::identity::saml
