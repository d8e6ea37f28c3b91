// What the pages of the provider have in common: who is logged in, and asking them to allow a client.
#pragma once

#include "modes/oidc/services.h"

namespace kith::modes::oidc {

inline constexpr Duration kInteractionLifetime = 30min;  // for a login and a consent

struct CurrentUser {
  const identity::Identity* identity = nullptr;  // null: nobody whom the client accepts is logged in
  LoginId login;
  bool is_refused = false;  // by the client's hooks
};
// A session whose login a client has ended without the browser is revoked here, and counts as none.
Task<Result<CurrentUser>> current_user(Services& services, RequestContext& context, const Client& client);

// For the request's session. access_denied as approve_user() has it.
Result<Approval> approve_current_user(const Services& services, const RequestContext& context,
                                      const Client& client, const CurrentUser& user, Strings scopes,
                                      Strings audiences);
// Before the client gets anything for the approval: notes whom to notify of a logout.
Task<Result<void>> record_approval(Services& services, const RequestContext& context, const Client& client,
                                   const Approval& approval);

// Before a consent page: where the client has named no resource, the user is asked about all that it may
// name.
void name_all_audiences(const Client& client, Authorization& authorization);

// A form with the buttons Allow and Deny. Its token is valid for this session and this action alone, so
// another site cannot submit it.
struct Question {
  std::string title;
  std::string message;
  std::string action;  // a local target
};
Task<Result<void>> ask_consent(Services& services, RequestContext& context, const Client& client,
                               const Authorization& authorization, const Question& question);
enum class Consent : uint8_t { not_given, denied, allowed };
bool is_consent_form(const Params& form);
Consent read_consent(const Services& services, const RequestContext& context, const Params& form,
                     std::string_view action);

// Puts the servers that the user has ticked into the authorization. True when any is withheld.
Task<Result<bool>> take_chosen_servers(Services& services, const RequestContext& context,
                                       const Client& client, const Params& form,
                                       Authorization& authorization);

// An error for the user, where the client cannot be told.
Task<void> show_error(Services& services, RequestContext& context, const Error& error);
// Notes a refusal for the access log and the metrics, and logs a failure of ours.
ProtocolError note_error(Services& services, RequestContext& context, const Error& error);

}  // namespace kith::modes::oidc
