#include "modes/llm/serving/refusal_notes.h"

#include "gateway/history/notes.h"
#include "modes/llm/personal/key_rows.h"
#include "modes/llm/rows/auth_key.h"
#include "modes/llm/usage/metering.h"
#include "state/stores.h"

namespace kith::modes::llm {
namespace {

// Returns whether the request has any credential.
bool note_presented_key(const gateway::RequestContext& context) {
  bool has_credential = false;
  for (const http::Header& header : context.request().headers) {
    const std::string_view value = credential_in(header);
    has_credential = has_credential || !value.empty();
    if (!value.empty() && note_key(context, value)) break;
  }
  return has_credential;
}

void note_holder(const gateway::RequestContext& context, const state::Rows& all, const PersonalKey& key) {
  if (const std::optional<KeyHolder> holder = KeyHolder::of_owner(all, key.owner()))
    gateway::note_person(context, holder->identities.front());
}

}  // namespace

bool note_key(const gateway::RequestContext& context, std::string_view value) {
  gateway::HistoryEntry* entry = gateway::refusal_of(context);
  const Metering* meter = entry != nullptr ? context.routes.stores->service<Metering>() : nullptr;
  if (meter == nullptr) return false;
  const storage::RowStore& all = meter->plane().store();
  const crypto::Digest hash = hash_auth_key(value);
  const rows::RowPtr managed = all.table().find(kAuthKeyKind, auth_key_id(hash)).row;
  const rows::RowPtr row = managed ? managed : all.table().find(kPersonalKeyKind, auth_key_id(hash)).row;
  if (!row) return false;
  const json::object fields = state::fields_of(*row);
  // A deleted key has only its id, which is half of the hash.
  if (!fields.empty() && !has_hash(fields, hash)) return false;
  entry->key = row->id;
  // A person may give their key the name of a managed one.
  (managed ? entry->key_name : entry->client) = find_string(fields, "name");
  if (fields.empty()) {
    gateway::note_cause(context, managed ? "The key has been deleted."
                                         : "The personal key has been deleted, or its holder was disabled.");
  } else if (!managed) {
    note_holder(context, all, PersonalKey(row));
  } else {
    entry->user_path = find_string(fields, "user_path");
    if (const KeyValidity validity(*row, fields); !validity.is_enabled()) {
      gateway::note_cause(context, "The key is deactivated.");
    } else if (!validity.holds_at(context.now)) {
      gateway::note_cause(context, expired_key_error(fields, find_string(fields, "expires_at"),
                                                     "Rotate it, or make a new one.")
                                       .message());
    }
  }
  return true;
}

void note_refused_caller(const gateway::RequestContext& context, const dialects::ApiError& error) {
  if (error.status != 401 && error.status != 403 && error.status != 429 && error.status != 503) return;
  gateway::HistoryEntry* entry = gateway::refusal_of(context);
  if (entry == nullptr) return;
  const bool is_of_known_caller = std::exchange(entry->kind, gateway::kModelCall) == gateway::kModelCall;
  if (is_of_known_caller) return;
  const bool has_credential = note_presented_key(context);
  const std::string_view message =
      std::string_view(error.message).substr(0, error.message.size() - error.quoted_bytes);
  gateway::note_shown_error(context, message);
  // The gateway alone would pass over a 503, and take a key in another header for none.
  if (has_credential && (context.bearer_error.empty() || context.reason != "no valid key"))
    gateway::note_cause(context, message);
}

void note_refused_call(CallContext& ctx, const dialects::ApiError& error) {
  using Kept = ledger::Outcome::Refusal;
  const gateway::RequestContext& context = ctx.context;
  if (context.history == nullptr) return;
  constexpr std::array<std::string_view, 4> kRefusals = {"authorization_error", "rate_limit_error",
                                                         "guardrail_error", "not_found_error"};
  // A call that has reached a provider is in the usage log, with its attempts.
  if (std::ranges::count(kRefusals, context.reason) == 0 || ctx.outcome.usage ||
      !ctx.outcome.attempts.empty()) {
    context.history = nullptr;
    return;
  }
  gateway::HistoryEntry& entry = *gateway::refusal_of(context);
  entry.kind = gateway::kModelCall;
  const std::string_view person = ctx.caller->subject;
  if (const size_t colon = person.find(':'); colon != std::string_view::npos)
    gateway::note_person(context, person.substr(0, colon), person.substr(colon + 1));
  (void)note_presented_key(context);
  entry.key = ctx.caller->key_id.empty() && person.empty() ? ctx.caller->method
                                                           : std::string_view(ctx.caller->key_id);
  entry.app = ctx.caller->app;
  entry.model = ctx.call.requested_model;
  entry.user_path = ctx.user_path;
  entry.reason = error.code;
  gateway::note_cause(context,
                      std::string_view(error.message).substr(0, error.message.size() - error.quoted_bytes));
  ctx.outcome.refusal = context.history->is_flooding(entry) ? Kept::only_in_history : Kept::also_in_history;
}

}  // namespace kith::modes::llm
