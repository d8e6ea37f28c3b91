#include "modes/saml/authn_request.h"

#include <algorithm>

#include "base/codec.h"

namespace kith::modes::saml {
namespace {

Result<std::string> choose_consumer(Element request, const Registration& registration) {
  const std::vector<ConsumerService>& known = registration.consumer_services;
  const std::string_view url = request.attribute("AssertionConsumerServiceURL");
  const std::string_view index = request.attribute("AssertionConsumerServiceIndex");
  if (url.empty() && index.empty()) return registration.default_consumer().url;
  // Without metadata no index is known, and the order of the list stands in for it.
  for (size_t i = 0; i < known.size(); ++i)
    if (url.empty() ? parse_u64(index) == known[i].index.value_or(i) : url == known[i].url)
      return known[i].url;
  std::string registered;
  for (const ConsumerService& service : known)
    registered.append(registered.empty() ? "" : ", ").append(service.url);
  return refusal("the request names the assertion consumer service \"" +
                 printable(url.empty() ? index : url, 400) +
                 "\", and registered are: " + printable(registered, 1000));
}

}  // namespace

Bytes PendingLogin::encode() const {
  Bytes bytes;
  Writer out(bytes);
  for (const std::string* text : {&entity_id, &request_id, &consumer_url, &relay_state, &name_format})
    out.string(*text);
  for (const bool flag : {is_forced, is_passive, was_sent_to_login}) out.u8(flag ? 1 : 0);
  out.varint(static_cast<uint64_t>(unix_ms(began)));
  out.id(session);
  return bytes;
}

Result<PendingLogin> PendingLogin::decode(ByteView bytes) {
  Reader in(bytes);
  PendingLogin login;
  for (std::string* text :
       {&login.entity_id, &login.request_id, &login.consumer_url, &login.relay_state, &login.name_format})
    *text = in.string(bytes.size());
  for (bool* flag : {&login.is_forced, &login.is_passive, &login.was_sent_to_login}) *flag = in.u8() == 1;
  login.began = from_unix_ms(static_cast<int64_t>(in.varint()));
  login.session = in.id<state::SessionKey>();
  if (!in.ok()) return refusal("the request is of another version");
  return login;
}

Result<PendingLogin> read_authn_request(const Inbound& inbound, WallTime now) {
  const Element request = inbound.message.root();
  KITH_TRY(const MessageHead head, read_head(request, "AuthnRequest"));
  if (inbound.registration->must_sign && !inbound.is_verified)
    return refusal("the AuthnRequest is not signed");
  const std::string_view binding = request.attribute("ProtocolBinding");
  // Some applications name the binding of their request here. A response is always posted.
  if (!binding.empty() && !binding_named(binding))
    return refusal("a response by the binding \"" + printable(binding) +
                   "\" is not supported: use HTTP-POST");
  PendingLogin login;
  login.entity_id = inbound.registration->entity_id;
  login.request_id = head.id;
  KITH_TRY(login.consumer_url, choose_consumer(request, *inbound.registration));
  login.relay_state = inbound.message.relay_state();
  if (login.relay_state.size() > kMaxRelayState) return refusal("the RelayState is longer than 2000 bytes");
  login.name_format = request.child(kProtocolNs, "NameIDPolicy").attribute("Format").substr(0, kMaxIdBytes);
  login.is_forced = request.flag("ForceAuthn");
  login.is_passive = request.flag("IsPassive");
  login.began = now;
  return login;
}

}  // namespace kith::modes::saml
