// An AuthnRequest (OASIS saml-core-2.0-os section 3.4.1), as it waits for the user to log in.
#pragma once

#include <optional>
#include <string>

#include "modes/saml/services.h"

namespace kith::modes::saml {

// The specification allows 80 bytes, and applications put whole URLs there.
inline constexpr size_t kMaxRelayState = 2000;

// What a request asks of the login (sections 3.3.2.2.1 and 3.4.1.4).
struct Demands {
  // Separated by spaces. nullopt: any login will do. "": none will, since the request names no class.
  std::optional<std::string> context_classes;
  std::string comparison;  // "" = exact
  // nullopt: anybody. "": nobody, since the request names them in a way that we cannot read.
  std::optional<std::string> subject;
  std::string subject_format;

  bool operator==(const Demands&) const = default;
};

struct PendingLogin {
  std::string app_key;
  std::string request_id;  // "" = the login began here
  std::string consumer_url;
  std::string relay_state;
  std::string name_format;  // as requested
  bool is_forced = false;
  bool is_passive = false;
  WallTime began;
  bool was_sent_to_login = false;
  state::SessionKey session;  // that the browser had then
  Demands demands{};

  Bytes encode() const;
  static Result<PendingLogin> decode(ByteView bytes);
};

// Fails for a request that must not be answered at all, since it is not known to be the application's or
// names a URL that is not.
Result<PendingLogin> read_authn_request(const Inbound& inbound, WallTime now);

}  // namespace kith::modes::saml
