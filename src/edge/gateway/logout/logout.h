// Single logout: the browser visits each identity provider of the session in turn, the session ends on
// every node, and the user sees that it did. The session is revoked no later than on the way to the
// last provider, so a provider that does not send the browser back cannot keep it alive.
//
// Logging somebody out from another site must not work: a POST, or a GET, goes on at once only with
// evidence that it comes from here (Sec-Fetch-Site, else Origin); any other gets a page to confirm. The
// way back from a provider needs a cookie that was made for this very session.
//
// Where a provider may have missed the logout, a note makes the next login a fresh one (logout_note.h).
#pragma once

#include "gateway/answers.h"
#include "gateway/session/sealer.h"
#include "identity/connector.h"
#include "runtime/scope.h"

namespace kith::state {
class Cache;
}

namespace kith::gateway {

class SessionParticipants;
class SignalLedger;

struct LogoutRequest {
  // Where the browser goes afterwards, instead of singleLogout.postLogout.redirectURL. The caller vouches for
  // it: it is registered, or has passed allowed_return_url().
  std::string return_url = {};
  // The caller has evidence that the user wants it, such as an ID token of this session: nothing is asked.
  bool confirmed = false;
  // The local target to which the confirmation is posted; "" = the request's own URL, with its query.
  std::string confirm_url = {};
  // Those that the user may have logged in with, should the session be gone. None: those of the request's app,
  // or else all.
  std::vector<std::string> connectors = {};
  // The caller has evidence of a login that nobody has logged out of, even if the browser has no cookie.
  bool had_login = false;
};

class LogoutFlow {
 public:
  static constexpr Duration kLifetime = 10min;
  static constexpr size_t kMaxReturnUrl = 2000;  // it travels in a cookie; a longer one is dropped

  // All outlive it.
  LogoutFlow(const Routes& routes, runtime::Ports& ports, runtime::Scope& scope, SessionManager& sessions,
             const std::vector<std::unique_ptr<identity::Connector>>& connectors,
             std::shared_ptr<const state::CookieKeys> cookie_keys, state::Cache& cache, Log log);

  // Answers a request for the logout URL.
  runtime::Task<void> begin(RequestContext& context);
  runtime::Task<void> begin(RequestContext& context, LogoutRequest request);
  // Answers a browser that a provider sent back.
  runtime::Task<void> callback(RequestContext& context);

  // Whether the request is for an app's logoutPath, and goes through the app's policies to the application.
  static bool reaches_application(const RequestContext& context);
  // For such a request that is allowed: ends the session, and lets `serving` respond.
  runtime::Task<void> pass_on(RequestContext& context, runtime::Task<void> serving);
  // For one that is not: the logout goes on without the application.
  runtime::Task<void> keep_back(RequestContext& context);
  // For a request of an app that needs a login: the rest of a logout that a script has begun, if there is one.
  std::optional<runtime::Task<void>> complete(RequestContext& context);

  // The ledger ends the sessions that a provider's own logout request names. It outlives this.
  void consult(SignalLedger& ledger) { ledger_ = &ledger; }
  // From now on a browser visits them once its session has ended. They outlive the last request.
  void notify(SessionParticipants& participants) { participants_ = &participants; }

 private:
  struct Progress {
    std::string state;
    std::string session;  // its key in hex; "" = there was none
    WallTime created;
    std::vector<std::string> visited;  // connectors
    std::string return_url;
    std::string likely = {};  // not sealed: the one connector to visit when the session is gone
  };
  std::optional<Progress> open_progress(std::string_view text, WallTime now) const;
  std::string seal_progress(const Progress& progress);
  runtime::Task<void> receive(RequestContext& context, size_t max_bytes);
  runtime::Task<void> end_for_provider(RequestContext& context, identity::LogoutMessage message);
  runtime::Task<void> resume(RequestContext& context, const std::optional<std::string>& state,
                             bool is_readable);
  runtime::Task<void> leave(RequestContext& context, identity::Navigation last, Cookies cookies,
                            bool is_final, std::optional<identity::Navigation> partial_reply,
                            bool has_skipped_provider = false);
  runtime::Task<void> advance(RequestContext& context, Progress progress);
  runtime::Task<bool> end_session(RequestContext& context);
  runtime::Task<void> finish(RequestContext& context, Progress progress);
  Cookies ended_cookies(const RequestContext& context, bool is_untold) const;
  std::string likely_connector(const RequestContext& context, const LogoutRequest& request) const;
  // deferred_logout.cpp. defer() is false when the session could not be ended, which was answered. restore()
  // puts the deferred logout's session into the context, and says whether its identities are known.
  runtime::Task<bool> defer(RequestContext& context);
  runtime::Task<bool> restore(RequestContext& context);
  SessionView find_deferred(const RequestContext& context);
  runtime::Task<void> answer_script(RequestContext& context);
  runtime::Task<std::optional<identity::Navigation>> provider_url(RequestContext& context,
                                                                  const identity::Identity& identity,
                                                                  const Progress& progress);

  const Routes& routes_;
  runtime::Ports& ports_;
  runtime::Scope& scope_;
  SessionManager& sessions_;
  const std::vector<std::unique_ptr<identity::Connector>>& connectors_;
  Sealer sealer_;
  state::Cache& cache_;
  SignalLedger* ledger_ = nullptr;
  SessionParticipants* participants_ = nullptr;
  Log log_;
};

// Whether the request shows that one of our own pages, or the user's own hand, made it.
bool is_from_here(const http::RequestHead& request, const ClientFacts& client);
// Whether it is of fetch() or the like, which cannot take the browser to a provider.
bool is_from_script(const http::RequestHead& request);

// Deletes the request's cookies that are not ours, for an application that has not heard of the logout.
void end_application_cookies(const RequestContext& context, http::ResponseHead& head);
// The rule logout_reaches_application. Without it Kith answers each logout, and ends only its own cookies.
bool involves_application(const RequestContext& context);
// answer_navigation() for a step of a logout, which a provider or an application may run in a frame.
runtime::Task<void> answer_logout_step(RequestContext& context, const identity::Navigation& to,
                                       Cookies cookies = {});
// The page after a logout. message: plain text.
runtime::Task<void> answer_logged_out(RequestContext& context, std::string message, Cookies cookies = {});

}  // namespace kith::gateway
