#include "modes/saml/authn_request.h"

#include <algorithm>

#include "base/codec.h"
#include "identity/authentication.h"

namespace kith::modes::saml {
namespace {

constexpr size_t kMaxContextBytes = 1000;  // of all classes, which travel through the login in URLs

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

Result<void> read_requested_context(Element request, Demands& demands) {
  const std::vector<Element> contexts = request.children(kProtocolNs, "RequestedAuthnContext");
  if (contexts.empty()) return {};
  const std::string_view comparison = contexts.front().attribute("Comparison");
  if (contexts.size() > 1 || !identity::comparison_named(comparison))
    return refusal("the RequestedAuthnContext is there twice, or has an unknown Comparison");
  std::string classes;
  for (const Element reference : contexts.front().children(kAssertionNs, "AuthnContextClassRef")) {
    const std::string name = reference.text();
    if (name.find(' ') != std::string::npos) return refusal("an AuthnContextClassRef is no URI");
    if (!name.empty()) classes.append(classes.empty() ? "" : " ").append(name);
    if (classes.size() > kMaxContextBytes)
      return refusal("the requested contexts are longer than 1000 bytes");
  }
  // Some toolkits write the element, or an empty class, when they have nothing to ask for.
  if (classes.empty() && contexts.front().children(kAssertionNs, "AuthnContextDeclRef").empty()) return {};
  demands.context_classes = std::move(classes);
  if (comparison != "exact") demands.comparison = comparison;
  return {};
}

Result<void> read_requested_subject(Element request, Demands& demands) {
  const std::vector<Element> subjects = request.children(kAssertionNs, "Subject");
  if (subjects.empty()) return {};
  const std::vector<Element> names = subjects.front().children(kAssertionNs, "NameID");
  if (subjects.size() > 1 || names.size() > 1) return refusal("the request has several subjects");
  for (const char* other : {"EncryptedID", "BaseID"})
    if (!subjects.front().children(kAssertionNs, other).empty()) demands.subject.emplace();
  if (demands.subject || names.empty() || names.front().text().empty()) return {};
  KITH_TRY(NameId name, read_name_id(names.front()));
  demands.subject = std::move(name.value);
  demands.subject_format = name.format.substr(0, kMaxIdBytes);
  return {};
}

void write_demand(Writer& out, const std::optional<std::string>& demand, const std::string& detail) {
  out.u8(demand ? 1 : 0);
  out.string(demand.value_or(""));
  out.string(detail);
}

void read_demand(Reader& in, std::optional<std::string>& demand, std::string& detail) {
  const bool is_there = in.u8() == 1;
  demand = in.string(kMaxNameBytes);
  detail = in.string(kMaxIdBytes);
  if (!is_there) demand.reset();
}

}  // namespace

Bytes PendingLogin::encode() const {
  Bytes bytes;
  Writer out(bytes);
  for (const std::string* text : {&app_key, &request_id, &consumer_url, &relay_state, &name_format})
    out.string(*text);
  for (const bool flag : {is_forced, is_passive, was_sent_to_login}) out.u8(flag ? 1 : 0);
  out.varint(static_cast<uint64_t>(unix_ms(began)));
  out.id(session);
  if (demands == Demands()) return bytes;
  write_demand(out, demands.context_classes, demands.comparison);
  write_demand(out, demands.subject, demands.subject_format);
  return bytes;
}

Result<PendingLogin> PendingLogin::decode(ByteView bytes) {
  Reader in(bytes);
  PendingLogin login;
  for (std::string* text :
       {&login.app_key, &login.request_id, &login.consumer_url, &login.relay_state, &login.name_format})
    *text = in.string(bytes.size());
  for (bool* flag : {&login.is_forced, &login.is_passive, &login.was_sent_to_login}) *flag = in.u8() == 1;
  login.began = from_unix_ms(static_cast<int64_t>(in.varint()));
  login.session = in.id<state::SessionKey>();
  if (in.remaining() > 0) {
    read_demand(in, login.demands.context_classes, login.demands.comparison);
    read_demand(in, login.demands.subject, login.demands.subject_format);
  }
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
  login.app_key = inbound.app->key;
  login.request_id = head.id;
  KITH_TRY(login.consumer_url, choose_consumer(request, *inbound.registration));
  login.relay_state = inbound.message.relay_state();
  if (login.relay_state.size() > kMaxRelayState) return refusal("the RelayState is longer than 2000 bytes");
  login.name_format = request.child(kProtocolNs, "NameIDPolicy").attribute("Format").substr(0, kMaxIdBytes);
  if (!inbound.app->config.ignores_requested_context)
    KITH_TRY_VOID(read_requested_context(request, login.demands));
  KITH_TRY_VOID(read_requested_subject(request, login.demands));
  // The assertion has to name the user as the request does, unless that asks for another format.
  const std::string& format = login.demands.subject_format;
  if (login.name_format.empty() && std::ranges::count(kNameIdFormats, format) > 0) login.name_format = format;
  login.is_forced = request.flag("ForceAuthn");
  login.is_passive = request.flag("IsPassive");
  login.began = now;
  return login;
}

}  // namespace kith::modes::saml
