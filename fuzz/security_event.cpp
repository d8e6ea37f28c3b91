// The claims of a security event token, as a transmitter may sign them. What is taken has an id, names no
// empty subject, and did not happen after it was issued.
#include "gateway/signals/security_event.h"

#include "base/bytes.h"
#include "base/check.h"
#include "identity/jose/strict_json.h"

using namespace kith;
using namespace kith::gateway;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto claims = identity::jose::parse_strict_object(as_text(ByteView(data, size)), {});
  if (!claims) return 0;
  identity::jose::Token token;
  token.header.typ = "secevent+jwt";
  token.claims = std::move(*claims);
  const WallTime now = from_unix_ms(1'700'000'000'000);
  const SecurityEventToken read = read_security_events(
      token, {.issuer = "i", .audiences = {"a"}, .critical_members = {"tenant"}, .now = now, .max_age = 24h});
  if (read.error) {
    KITH_CHECK(!read.error->code.empty());
    return 0;
  }
  KITH_CHECK(!read.id.empty() && !read.events.empty());
  for (const SecurityEvent& event : read.events) {
    KITH_CHECK(event.time <= now + 61s);
    (void)action_for(event, {});
    for (const EventSubject& subject : event.subjects)
      KITH_CHECK(!subject.subject.empty() || !subject.email.empty() || !subject.sid.empty());
  }
  return 0;
}
