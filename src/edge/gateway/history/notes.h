// The entries that a request leaves in the history. Without a history all of this does nothing.
//
// A refusal needs no call. After the response, a request whose decision is deny, limited or blind is recorded
// with its app, its session's user and the message that the client got. Code that knows better adds to that.
#pragma once

#include <vector>

#include "gateway/context.h"

namespace kith::gateway {

// Returns the history, or null if the node has none or the configuration has not turned it on.
History* history_of(const Routes& routes);

// Returns the entry that the request leaves if it is refused, or null without a history.
HistoryEntry* refusal_of(const RequestContext& context);
// Makes the request a refusal with this cause, whatever its decision and status are. The first cause stays.
void note_cause(const RequestContext& context, std::string_view cause);
// Does the same for a login that has failed.
void note_refused_sign_in(const RequestContext& context, std::string_view cause);
// Names the person of a refusal, who is otherwise the session's user.
void note_person(const RequestContext& context, std::string_view connector, std::string_view subject);
void note_person(const RequestContext& context, const identity::Identity& who);
// Names the person of a refusal by an error of identity::admit_user. Any other error changes nothing.
void note_person(const RequestContext& context, const Error& error);
// Names the person of a refusal by what was typed beside a password. connector: "" for any.
void note_typed_name(const RequestContext& context, std::string_view connector, std::string_view name);
// Keeps the message of an error response, which is the cause of a refusal that has no better one.
void note_shown_error(const RequestContext& context, std::string_view message);
// Records the request if it was refused. Call it once, after the response.
void record_refusal(const RequestContext& context);

// Returns an entry of this kind for something that the request has done for this person.
HistoryEntry success_of(const RequestContext& context, std::string_view kind, std::string_view connector,
                        std::string_view subject);
// Records that the person was let into an OpenID or SAML client.
void record_client_use(const RequestContext& context, std::string_view app, std::string_view connector,
                       std::string_view subject);

// Records each session's first use of an application, and the day's first use without a session. Of one loop.
//
// An allowed request costs one look into a table of the pairs that this loop has seen in the present hour.
// So the application's last use moves each hour, and the history drops the pairs that it has already.
class FirstUses {
 public:
  // Call this for a request that has an app and a user, and that is about to be served.
  void note(const RequestContext& context);
  // Call this when a client has got tokens for the person without a browser, as by a refresh.
  void note_tokens(const RequestContext& context, std::string_view app, std::string_view connector,
                   std::string_view subject);

 private:
  static constexpr size_t kWays = 4, kSets = 4096;

  // Returns whether the pair is new in this hour, and remembers it.
  bool is_first(uint64_t holder, uint64_t app, WallTime now);

  std::vector<uint64_t> seen_;  // empty until the first use
};

}  // namespace kith::gateway
