#include "gateway/relay/header_memo.h"

#include <array>
#include <bit>

#include "http/chars.h"

namespace kith::gateway {
namespace {

// A body that only this request holds is a copy with a directory's attributes or a hook's changes.
bool has_lasting_claims(const RequestContext& context) {
  return context.session.holds.use_count() > 1 && context.hook_effects.facts.attributes.empty();
}

}  // namespace

// By the cookie or the token, so that the headers of a newer body take the place of the older ones.
const std::string& HeaderMemo::key_of(const RequestContext& context) {
  const std::array<const void*, 3> addresses{context.app, context.session.known.get(), context.session.token};
  const auto bytes = std::bit_cast<std::array<char, sizeof addresses>>(addresses);
  return key_.assign(bytes.data(), bytes.size());
}

const http::Headers* HeaderMemo::find(const RequestContext& context, const identity::Identity* user) {
  const Entry* entry = has_lasting_claims(context) ? entries_.find(key_of(context)) : nullptr;
  if (entry == nullptr || entry->body.lock() != context.session.holds || entry->user != user) return nullptr;
  return &entry->headers;
}

void HeaderMemo::note(const RequestContext& context, const identity::Identity* user,
                      std::span<const http::Header> made) {
  if (!has_lasting_claims(context)) return;
  Entry entry{context.session.holds, user, {}};
  size_t text_bytes = 0;
  for (const http::Header& header : made) text_bytes += header.name.size() + header.value.size();
  entry.headers.reserve(made.size(), text_bytes);
  for (http::Header header : made) {
    header.checked = http::chars::is_token(header.name) && http::chars::all_value(header.value);
    entry.headers.add(header);
  }
  entries_.note(key_of(context), std::move(entry), text_bytes + made.size_bytes());
}

}  // namespace kith::gateway
