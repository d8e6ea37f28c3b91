#include "gateway/history/notes.h"

#include <algorithm>
#include <cstring>

#include "base/codec.h"
#include "base/text.h"
#include "crypto/hash.h"
#include "crypto/secret.h"
#include "gateway/config.h"
#include "gateway/login_notes.h"
#include "gateway/mode.h"
#include "identity/users.h"
#include "state/stores.h"

namespace kith::gateway {
namespace {

constexpr uint64_t kSpread = 0x9E3779B97F4A7C15U;

// The reasons of the access log about which the client's message says too little.
constexpr std::pair<std::string_view, std::string_view> kCausesByReason[] = {
    {"too many requests", "A rate limit of the application is used up."},
    {"attribute provider failed", "The application's attribute provider could not be reached."},
    {"hook failed", "A hook of the application has failed. The node's log has its error."},
    {"a hook responded", "A hook of the application has responded in its place."},
    {"session ended by a hook", "A hook has ended the session."},
    {"the user could not be checked", "The directory cannot be reached, and the policy has failClosed."},
    {"the cluster is not heard", "The node cannot reach its cluster, and the policy has failClosed."}};

std::string fallback_cause(const RequestContext& context) {
  if (!context.bearer_error.empty())
    return as_sentence("The bearer token is not valid: " + context.bearer_error);
  for (const auto& [reason, cause] : kCausesByReason)
    if (context.reason == reason) return std::string(cause);
  if (!context.shown_error.empty()) return as_sentence(context.shown_error);
  return as_sentence(context.reason.empty() ? "the request was refused" : context.reason);
}

// A client that a password has failed to let in has named its user there.
void take_basic_name(const RequestContext& context, HistoryEntry& entry) {
  const std::string_view header = context.request().headers.get("Authorization");
  if (!iequals(header.substr(0, 6), "Basic ")) return;
  const crypto::Secret pair(unbase64(trim(header.substr(6))).value_or(Bytes()));
  const std::string_view text = pair.reveal_text();
  if (const size_t colon = text.find(':'); colon != std::string_view::npos)
    entry.typed_name = text.substr(0, colon);
}

void describe_request(const RequestContext& context, HistoryEntry& entry) {
  if (entry.door.empty()) entry.door = context.app != nullptr ? context.app->config.mode->type() : "login";
  if (entry.app.empty()) entry.app = context.application;
  if (entry.app.empty() && context.app != nullptr) entry.app = context.app->config.name;
  entry.client_ip = context.client.address;
  entry.request_id = context.request_id;
  entry.method = context.request().method;
  entry.host = context.request().host;
  entry.path = context.request().target.path;
}

uint64_t number_of_use(std::string_view holder, std::string_view app) {
  Bytes text;
  Writer(text).string(holder);
  Writer(text).string(app);
  const crypto::Digest hash = crypto::sha256(text);
  return (Reader(hash).u64() >> 1) | 1;
}

uint64_t number_of_daily_use(WallTime now, std::string_view connector, std::string_view subject,
                             std::string_view app) {
  std::string holder = format_rfc3339(now).substr(0, 10);
  return number_of_use(holder.append(connector).append(":").append(subject), app);
}

// A session may also have logins that the application does not accept.
const identity::Identity& user_of_app(const AppConfig& app, const Identities& identities) {
  for (size_t i = identities.size(); i-- > 0;)
    for (const PolicyConfig& policy : app.policies)
      if (std::ranges::count(policy.idps, identities[i].connector) > 0) return identities[i];
  return identities.back();
}

void record_first_use(const RequestContext& context) {
  const AppConfig& app = context.app->config;
  // The modes behind blocks record their own clients, models and tools.
  if (context.routes.config.blocks.contains(app.name) || context.session.identities().empty()) return;
  const identity::Identity& who = user_of_app(app, context.session.identities());
  HistoryEntry entry = success_of(context, kAccess, identity::provider_of(who), who.subject);
  const bool has_session = context.session.token == nullptr && context.session.known;
  entry.once = has_session ? number_of_use(context.session.known->key().hex(), app.name)
                           : number_of_daily_use(context.now, who.connector, who.subject, app.name);
  const std::string credential = context.basic == Basic::valid ? "An app password" : "A bearer token";
  entry.cause = has_session ? "The session has used the application for the first time."
                            : credential + " has used the application for the first time that day.";
  context.history->record(std::move(entry));
}

}  // namespace

std::string as_sentence(std::string_view words) {
  std::string text(words);
  if (text.empty()) return text;
  if (text.front() >= 'a' && text.front() <= 'z') text.front() = static_cast<char>(text.front() - 'a' + 'A');
  if (text.back() != '.' && text.back() != '?') text += '.';
  return text;
}

History* history_of(const Routes& routes) {
  return routes.config.history.enabled && routes.stores ? routes.stores->service<History>() : nullptr;
}

HistoryEntry* refusal_of(const RequestContext& context) {
  if (context.history == nullptr) return nullptr;
  if (!context.refusal) context.refusal = std::make_unique<HistoryEntry>();
  return context.refusal.get();
}

void note_cause(const RequestContext& context, std::string_view cause) {
  HistoryEntry* entry = refusal_of(context);
  if (entry != nullptr && entry->cause.empty()) entry->cause = as_sentence(cause);
}

void note_refused_sign_in(const RequestContext& context, std::string_view cause) {
  HistoryEntry* entry = refusal_of(context);
  if (entry == nullptr) return;
  entry->kind = kSignIn;
  if (context.app == nullptr || context.connector != nullptr) entry->door = "login";
  if (entry->reason.empty()) entry->reason = cause;
  if (entry->connector.empty() && context.connector != nullptr) entry->connector = context.connector->name();
  note_cause(context, cause);
}

void note_person(const RequestContext& context, std::string_view connector, std::string_view subject) {
  HistoryEntry* entry = refusal_of(context);
  if (entry == nullptr || subject.empty()) return;
  entry->connector = connector;
  entry->subject = subject;
}

void note_person(const RequestContext& context, const identity::Identity& who) {
  note_person(context, identity::provider_of(who), who.subject);
}

void note_person(const RequestContext& context, const Error& error) {
  const auto [connector, subject] = identity::user_named_by(error);
  if (!subject.empty()) note_person(context, connector, subject);
}

void note_typed_name(const RequestContext& context, std::string_view connector, std::string_view name) {
  HistoryEntry* entry = refusal_of(context);
  if (entry == nullptr) return;
  entry->connector = connector;
  entry->typed_name = name;
}

void note_shown_error(const RequestContext& context, std::string_view message) {
  if (context.history != nullptr) context.shown_error = message;
}

void record_refusal(const RequestContext& context) {
  if (context.history == nullptr) return;
  const int status = context.exchange.status();
  if (!context.refusal || context.refusal->cause.empty()) {
    if (!is_denial(context) || status == 404 || status == 405 || is_challenge(context, status)) return;
    note_cause(context, fallback_cause(context));
  }
  HistoryEntry& entry = *context.refusal;
  const bool names_nobody = entry.subject.empty() && entry.typed_name.empty() && entry.key.empty();
  if (names_nobody && entry.kind != kSignIn && !context.session.identities().empty()) {
    note_person(context, context.session.identities().back());
  } else if (names_nobody && context.app != nullptr && context.app->config.mode->needs_policies()) {
    take_basic_name(context, entry);
  }
  describe_request(context, entry);
  entry.status = status;
  if (entry.reason.empty()) entry.reason = context.reason;
  context.history->record(std::move(entry));
}

HistoryEntry success_of(const RequestContext& context, std::string_view kind, std::string_view connector,
                        std::string_view subject) {
  HistoryEntry entry{.kind = kind, .outcome = HistoryEntry::Outcome::ok};
  entry.connector = connector;
  entry.subject = subject;
  describe_request(context, entry);
  return entry;
}

void record_client_use(const RequestContext& context, std::string_view app, std::string_view connector,
                       std::string_view subject) {
  if (context.history == nullptr) return;
  HistoryEntry entry = success_of(context, kAccess, connector, subject);
  entry.app = app;
  entry.cause = "The user was signed in to the application.";
  entry.counts_repeats = true;
  context.history->record(std::move(entry));
}

void FirstUses::note(const RequestContext& context) {
  const SessionView& session = context.session;
  uint64_t holder = 0;
  if (session.token == nullptr && session.known) {
    std::memcpy(&holder, session.known->key().bytes.data(), sizeof holder);
  } else if (!session.identities().empty()) {
    holder = std::hash<std::string>()(session.identities().back().subject);
  }
  if (is_first(holder, static_cast<uint64_t>(context.app - context.routes.apps.data()), context.now))
    record_first_use(context);
}

void FirstUses::note_tokens(const RequestContext& context, std::string_view app, std::string_view connector,
                            std::string_view subject) {
  const std::hash<std::string_view> hash;
  if (context.history == nullptr ||
      !is_first(hash(connector) * kSpread + hash(subject), hash(app), context.now))
    return;
  HistoryEntry entry = success_of(context, kAccess, connector, subject);
  entry.app = app;
  entry.cause = "The application has got tokens for the user, for the first time that day.";
  entry.once = number_of_daily_use(context.now, connector, subject, app);
  context.history->record(std::move(entry));
}

bool FirstUses::is_first(uint64_t holder, uint64_t app, WallTime now) {
  const auto hour = static_cast<uint64_t>(now.time_since_epoch() / 1h);
  const uint64_t pair = (holder + hour + app * kSpread) * kSpread;
  if (seen_.empty()) seen_.resize(kWays * kSets);
  const auto set = std::span(seen_).subspan((pair >> 32) % kSets * kWays, kWays);
  if (std::ranges::find(set, pair) != set.end()) return false;
  std::shift_right(set.begin(), set.end(), 1);
  set.front() = pair;
  return true;
}

}  // namespace kith::gateway
