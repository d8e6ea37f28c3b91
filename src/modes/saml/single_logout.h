// Single logout through the browser (OASIS saml-profiles-2.0-os section 4.4).
//
// The gateway's logout ends the session first. Then the browser makes a round of the applications that the
// session logged in to, and goes on to where the gateway wanted it. So an application that does not send the
// browser back cannot keep the session alive. The ID of each LogoutRequest names the round and the position
// in it, and comes back as InResponseTo, at any node.
#pragma once

#include "gateway/login/participants.h"
#include "modes/saml/participations.h"

namespace kith::modes::saml {

class SingleLogout final : public gateway::SessionParticipants {
 public:
  // Both outlive it.
  SingleLogout(Services& services, Participations& participations)
      : services_(services), participations_(participations) {}

  // The single logout service.
  Task<void> serve(RequestContext& context);

  Task<void> session_replaced(state::SessionKey former, state::SessionKey successor, bool was_live) override;
  Task<Navigation> visit_before(RequestContext& context, Navigation last, Navigation if_partial) override;

 private:
  struct Pending;

  Task<Result<void>> receive(RequestContext& context);
  Task<void> withdraw_requester(const Pending& pending);
  Task<Result<void>> accept_request(RequestContext& context, const Inbound& inbound);
  Task<Result<void>> end_session(RequestContext& context, Pending& pending);
  Task<Result<void>> end_in_browser(RequestContext& context, Pending& pending, bool is_proven);
  Task<Result<void>> end_elsewhere(RequestContext& context, Pending& pending);
  Task<Result<void>> respond(RequestContext& context, const Pending& pending);

  Task<Result<Navigation>> begin_round(state::SessionKey session, const Navigation& last,
                                       const Navigation& if_partial);
  Task<Navigation> next_in_round(const std::string& id, const LogoutRound& round, size_t position);
  Task<Result<Navigation>> request_logout(const Participation& participation, std::string request_id);
  Task<Result<void>> accept_response(RequestContext& context, const Inbound& inbound);
  Task<Result<void>> go_to(RequestContext& context, const Navigation& next, state::SessionKey session);

  Services& services_;
  Participations& participations_;
};

}  // namespace kith::modes::saml
