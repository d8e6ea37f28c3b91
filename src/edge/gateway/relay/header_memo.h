// The headers that a session's claims have yielded for an app, so that its next requests need not make them.
//
// Nothing has to end an entry. It counts only for the very body that it was made from, and a body never
// changes: new claims, tokens or attributes come as another one. A reload makes new apps and a new memo.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "base/memo.h"
#include "gateway/context.h"

namespace kith::gateway {

// Belongs to one loop. `user` is the identity of the session that the application is told of, or null.
class HeaderMemo {
 public:
  static constexpr size_t kMaxBytes = 4 << 20;  // about as many usual sessions as SessionMemo holds

  // Null when they have to be made. Valid until the next note().
  const http::Headers* find(const RequestContext& context, const identity::Identity* user);
  void note(const RequestContext& context, const identity::Identity* user,
            std::span<const http::Header> made);

 private:
  struct Entry {
    std::weak_ptr<const SessionBody> body;
    const identity::Identity* user = nullptr;  // only compared
    http::Headers headers;
  };

  const std::string& key_of(const RequestContext& context);

  Memo<Entry> entries_{kMaxBytes};
  std::string key_;
};

}  // namespace kith::gateway
