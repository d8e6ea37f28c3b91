// Logging in through a connector: the way out (login.cpp: a redirect, with the transaction in a cookie) and
// the way back (callback.cpp: a callback, which makes the session).
//
// A transaction's cookie belongs to the callback's host alone. A login for another host of the cookie domain
// therefore first goes to the callback with a ticket, and begins there. The provider chooser is served in the
// same way, so that no further path has to be routed to us. With `url`, all logins take place at its host
// (hand_over.h).
#pragma once

#include "gateway/answers.h"
#include "gateway/login/bookmarks.h"
#include "gateway/login/hand_over.h"
#include "gateway/login/refusal_counter.h"
#include "gateway/login/ticket.h"
#include "gateway/login/transaction.h"
#include "gateway/policy/login_request.h"
#include "runtime/scope.h"

namespace kith::gateway {

class FactorFlow;
class SessionParticipants;
class SignalLedger;

class LoginFlow {
 public:
  // All outlive it.
  LoginFlow(const Routes& routes, runtime::Ports& ports, runtime::Scope& scope, SessionManager& sessions,
            const std::vector<std::unique_ptr<identity::Connector>>& connectors,
            std::shared_ptr<const state::CookieKeys> cookie_keys, Counters& counters,
            metrics::Cells& metrics, Log log);

  // Responds to a request that needs a login: a browser's navigation is sent on its way, the rest gets 401.
  // The status is never 2xx, which a forward auth proxy would take for permission. context.client.origin()
  // must be where the browser is.
  runtime::Task<void> begin(RequestContext& context, LoginRequest request);
  // Likewise, with one connector and back to the request's own URL.
  runtime::Task<void> begin(RequestContext& context, identity::Connector& connector);
  // A URL that begins the login when a browser opens it, for a link on a page. "" when no connector is known.
  std::string link(const RequestContext& context, LoginRequest request);
  // Responds to a request at one of the connector's login callbacks.
  runtime::Task<void> callback(RequestContext& context, identity::Connector& connector);
  // For a request without a route. With `url`, it responds if this is a step of a login whose host or path a
  // proxy has changed.
  std::optional<runtime::Task<void>> report_stray_step(RequestContext& context);
  // From now on each login is shown to the ledger, which outlives this.
  void consult(SignalLedger& ledger) { ledger_ = &ledger; }
  // From now on they hear of each session that is replaced. They outlive the last request.
  void notify(SessionParticipants& participants) { participants_ = &participants; }
  // From now on logins go through it. It outlives the last request.
  void add_factors(FactorFlow& factors) { factors_ = &factors; }
  FactorFlow* factors() const { return factors_; }  // null: no connector has `secondFactor`
  // For a page that sets a password without the current one, such as that of a link to reset it. True when
  // the user has no factor, or this browser has just shown one or a recovery code. Otherwise it has responded
  // with the pages that ask for one, which lead back to a GET of this request's URL. Call it for that GET and
  // again for the POST, which has to go to the same URL. sign_in() in that request asks for no factor again.
  runtime::Task<bool> confirm_factor(RequestContext& context, identity::Identity user);
  // Responds for an admitted user whom something else than a connector has proven, such as an invitation.
  // They are asked for a factor that they have or need, and with wants_passkey enroll one. Then they get a
  // session.
  runtime::Task<void> sign_in(RequestContext& context, identity::Identity user, std::string return_url,
                              bool wants_passkey);

  // A page and a log line for a login that the set-up keeps from finishing. retry_url may be "".
  runtime::Task<void> report_dead_end(RequestContext& context, const std::string& cause,
                                      std::string retry_url);
  HandOver& hand_over() { return hand_over_; }

  static constexpr std::string_view kTicketParameter = "kith_login";

 private:
  friend class FactorFlow;
  friend class HandOver;

  // Marks a transaction that began although the session had an identity of its connector.
  static constexpr const char* kReplacesIdentity = "kith.replaces";
  // Holds the ticket of a login whose provider takes only a short state.
  static constexpr const char* kKeptTicket = "kith.ticket";

  identity::Connector* find_connector(std::string_view name) const;
  Ticket checked(const RequestContext& context, LoginRequest request) const;
  std::string seal(const RequestContext& context, Ticket ticket, std::string_view bound,
                   size_t max_text = Tickets::kMaxText);
  bool is_after_logout(const RequestContext& context) const;
  // Returns where a link such as "Try again" leads after this login has failed.
  std::string link_to_retry(const RequestContext& context, const LoginRequest& request);
  std::string link_to(const RequestContext& context, Ticket ticket);
  runtime::Task<void> refuse_without_login(RequestContext& context, const LoginRequest& request);
  runtime::Task<void> resume(RequestContext& context, Ticket ticket);
  runtime::Task<void> start(RequestContext& context, identity::Connector& connector, Ticket ticket);
  std::string diagnose_loop(const RequestContext& context, const LoginRequest& request) const;
  runtime::Task<void> report_loop(RequestContext& context, const std::string& cause, std::string return_url);
  std::string diagnose_stray_callback(const RequestContext& context, const LoginRequest& request) const;

  std::optional<Ticket> recall(const RequestContext& context, const identity::Connector& connector,
                               std::string_view state) const;
  runtime::Task<void> complete(RequestContext& context, identity::Connector& connector,
                               identity::Callback callback, Transaction transaction, std::string state);
  runtime::Task<void> finish(RequestContext& context, const Transaction& transaction,
                             identity::Identity identity, LoginRequest request, Cookies cookies = {});
  runtime::Task<void> show_form(RequestContext& context, const identity::Page& page,
                                const LoginRequest& request, const std::string& state, bool remembers);
  // When a signal has asked for a new authentication that this login has not brought.
  runtime::Task<void> authenticate_again(RequestContext& context, const Transaction& transaction,
                                         LoginRequest request, bool may_prompt);
  runtime::Task<void> accept_unsolicited(RequestContext& context, identity::Connector& connector,
                                         identity::Callback callback, std::string state);
  runtime::Task<Result<std::string>> create_session(RequestContext& context, identity::Identity identity);
  runtime::Task<void> recover(RequestContext& context, identity::Connector& connector,
                              std::string_view state);
  runtime::Task<void> go_on(RequestContext& context, std::string return_url, Cookies cookies);
  runtime::Task<void> fail(RequestContext& context, const Error& error, const LoginRequest& request);

  const Routes& routes_;
  runtime::Ports& ports_;
  runtime::Scope& scope_;
  SessionManager& sessions_;
  const std::vector<std::unique_ptr<identity::Connector>>& connectors_;
  Transactions transactions_;
  HandOver hand_over_;
  Tickets tickets_;
  Bookmarks bookmarks_;
  FactorFlow* factors_ = nullptr;
  SignalLedger* ledger_ = nullptr;
  SessionParticipants* participants_ = nullptr;
  Counters& counters_;
  metrics::Counter& refused_passwords_;
  Log log_;
};

// The callback that the browser will come back to: one on its present host, else one that shares the session
// cookie with this host, else the first.
struct ChosenCallback {
  identity::Connector::Place place;
  enum class Host : uint8_t { unrelated, same, shares_cookie };
  Host host = Host::unrelated;
};
ChosenCallback choose_callback(const RequestContext& context,
                               const std::vector<identity::Connector::Place>& places);

// The query of a GET or the form of a POST, which may be max_bytes long.
runtime::Task<Result<identity::Callback>> read_callback(RequestContext& context, size_t max_bytes);
// Sends the browser there, by a redirect or by a page that posts the form.
runtime::Task<void> answer_navigation(RequestContext& context, const identity::Navigation& to,
                                      Cookies cookies = {});

}  // namespace kith::gateway
