// The gateway's configuration, compiled: immutable, and shared by all loops until the next reload.
#pragma once

#include <atomic>
#include <map>
#include <mutex>

#include "modes/mcp/access/principal.h"
#include "modes/mcp/access/rules.h"
#include "modes/mcp/bridge/openapi.h"
#include "modes/mcp/pins/seen_tools.h"
#include "modes/mcp/protocol/request_headers.h"

namespace kith::modes::mcp {

// A header for a server.
struct Credential {
  std::string header;
  crypto::Secret value;
};
using CredentialPtr = std::shared_ptr<const Credential>;

struct ExchangeTerms {
  Strings scopes;
  Duration ttl{};
  HashKey hash;  // of all that a token is asked for with
};

using ApiPtr = std::shared_ptr<const Api>;

// What a node has learnt of a server. It outlives reloads, and any loop may use it.
class ServerState {
 public:
  enum class Era : uint8_t { unknown, legacy, modern };
  using Mirrored = std::map<std::string, std::vector<MirroredArgument>, std::less<>>;  // by tool

  // Whether it serves modern requests. A server may be replaced, so this is forgotten after a minute.
  Era era(MonoTime now) const { return now < era_expires_.load() ? era_.load() : Era::unknown; }
  Era last_era() const { return era_.load(); }
  void set_era(Era era, MonoTime now);

  // A server that has timed out is left out of lists for a moment, so that not each of them waits for it.
  bool is_resting(MonoTime now) const { return now < rests_until_.load(); }
  // The same for one user, whose account alone may be slow.
  bool is_resting_for(const HashKey& user, MonoTime now) const;
  void rest_for(const HashKey& user, MonoTime now);

  // Which remedy a failure has.
  enum class Fault : uint8_t { no_response, bad_response, old_transport };
  struct Failure {
    std::string words;
    Fault fault = Fault::no_response;
    WallTime time{};
    bool was_port_closed = false;
  };
  void note_failure(Failure failure, bool rests, MonoTime now);
  Failure last_failure() const;
  // Ends a failure, unless that is one of calls: a server whose calls fail may well list its tools.
  void note_success();
  // Ends only the failure of a closed port. Whether the server works is not known yet.
  void note_open_port();
  void note_working_call(WallTime now);
  // Notes that the server itself has served a request, and not a cache on the way to it.
  void note_work(WallTime now);
  // Returns how many calls in a row have failed, with this one.
  uint32_t count_failed_call() { return ++failed_call_count_; }
  // After note_failure(): only a call that works, or a change of the server, ends this failure.
  void note_that_calls_fail() { calls_fail_ = true; }
  // After note_failure(): this failure counts until something ends it.
  void note_that_failure_lasts() { failure_lasts_ = true; }
  // The configuration or the server may have changed, so what was asked before is no longer of use.
  void note_change(WallTime now);
  // Takes the value of kStdioEntryHeader.
  void note_stdio_entry(std::string_view id, WallTime now);
  bool is_up() const { return health_.load() == Health::up; }
  bool is_down() const { return health_.load() == Health::down; }
  // Without requests nothing would tell of its recovery, so a failure counts for a while only.
  bool is_failing(MonoTime now) const {
    return is_down() && (failure_lasts_.load() || now < failing_until_.load());
  }

  // For upstream/gather.h. Until when one waits for it who asked at `asked`: the grace runs from the first
  // request that it has left unanswered, and is longer for a server that is known to be slow.
  MonoTime deadline_of_wait(MonoTime asked, Duration grace) const;
  void note_asked(MonoTime now);
  void note_answered(Duration delay);

  // Of a bridge whose document is fetched. Null until that has succeeded once.
  ApiPtr api() const;
  void set_api(ApiPtr api);

  // Null when no list of its tools is recent.
  std::shared_ptr<const Mirrored> mirrored(MonoTime now) const;
  void note_tools(size_t count, Mirrored mirrored, MonoTime now);

  void describe(json::object& out) const;

  enum class Known : uint8_t { unknown, no, yes };
  std::atomic<Known> has_resources{Known::unknown};
  // As of its last `initialize`: it keeps state or runs tasks, which only a client with a session can use.
  std::atomic<bool> needs_session{false}, was_initialized{false};
  std::atomic<WallTime> lists_changed{WallTime()};  // what was asked before is no longer of use
  std::atomic<size_t> visited_tools{0};             // a digest of those that an administrator last saw
  std::atomic<bool> refuses_initialize{false}, mirrors_arguments{false};
  std::atomic<bool> is_stdio{false};       // `kith bridge` runs it
  std::atomic<bool> needs_proxy{false};    // there was no direct way to it
  std::atomic<uint64_t> fetcher_count{0};  // of a document; only the latest goes on
  std::atomic<uint64_t> allowed_count{0}, denied_count{0};
  SeenTools seen_entries, seen_tools;  // as they were written, and what is pinned of them

 private:
  enum class Health : uint8_t { unknown, up, down };
  std::atomic<Era> era_{Era::unknown};
  std::atomic<MonoTime> era_expires_{MonoTime::min()}, rests_until_{MonoTime::min()};
  std::atomic<MonoTime> silent_since_{kNever}, failing_until_{MonoTime::min()};
  std::atomic<Duration> longest_delay_{Duration(0)};
  std::atomic<Health> health_{Health::unknown};
  std::atomic<bool> calls_fail_{false}, failure_lasts_{false};
  std::atomic<uint32_t> failed_call_count_{0};
  std::atomic<WallTime> last_worked_{WallTime()};  // to the second
  std::atomic<size_t> stdio_entry_{0};             // a hash
  mutable std::mutex mutex_;
  Failure last_failure_;
  uint64_t failure_count_ = 0;
  std::map<HashKey, MonoTime> resting_users_;  // until when
  std::optional<size_t> tool_count_;
  std::shared_ptr<const Mirrored> mirrored_;
  MonoTime mirrored_expires_{};
  ApiPtr api_;
};

struct App {
  size_t index = 0;  // in Provider::apps
  std::string name;
  // Names the app in ids that clients hand back. It changes with the URL, since sessions there do not move.
  std::string tag;
  std::string prefix;
  ServerSettings settings;
  http::Url url;
  std::string authority;
  Policies policies;
  bool is_bridge = false, is_metered = false;
  ApiPtr fixed_api;                                           // of a bridge whose document is not fetched
  std::map<std::string, ToolConfig, std::less<>> tools;       // by the server's name
  std::map<std::string, std::string, std::less<>> own_names;  // by the new name
  CredentialPtr fixed_credential;
  ExchangeTerms usual_terms;
  std::map<std::string, ExchangeTerms, std::less<>> tool_terms;
  std::shared_ptr<ServerState> state;

  bool knows_users() const { return settings.outbound.knows_users(); }
  bool is_resting(const Principal& who, MonoTime now) const {
    return knows_users() ? state->is_resting_for(who.user, now) : state->is_resting(now);
  }
  const ExchangeTerms& terms_for(std::string_view tool) const;
  // Null for a proxy, and while a bridge has no document.
  ApiPtr api() const { return fixed_api || !is_bridge ? fixed_api : state->api(); }
  // The name that clients see of a tool or a prompt, and back. "" when it cannot be of this app.
  std::string shown_name(Target::Kind kind, std::string_view own) const;
  std::string own_name(Target::Kind kind, std::string_view shown) const;
  OtherNames other_names(const Target& target) const;
};

// One endpoint, or the whole configuration.
struct Provider {
  ProviderConfig config;
  std::vector<App> apps;
  std::vector<const App*> proxies;
  std::vector<const App*> by_precedence;  // when two have a name: the longer prefix, then the earlier app
  std::string sse_path, message_path;     // "" when that transport is off
  std::vector<std::pair<std::string, http::Url>> resources;  // the audiences that are URLs
  Strings origins;
  Strings tools;       // patterns; none: all
  std::string lineup;  // its path, issuers, servers and guardrails, to tell whether a reload has changed them
  uint64_t generation = 0;  // counts the reloads
  // Of the whole, when it has `endpoints`. It then serves no client itself.
  std::vector<std::shared_ptr<const Provider>> endpoints;
  mutable std::atomic<bool> has_fetcher{false};  // one loop tries servers and fetches documents for all

  const App* find_by_tag(std::string_view tag) const;
  const App* find_proxy(std::string_view name) const;
  bool has_tool(const App& app, std::string_view own_name) const {
    return tools.empty() || matches_any(tools, app.shown_name(Target::Kind::tool, own_name));
  }
};

// former: before the reload, or null.
Result<std::shared_ptr<const Provider>> make_provider(const ProviderConfig& config,
                                                      const gateway::GatewayConfig& gateway,
                                                      const Provider* former);

}  // namespace kith::modes::mcp
