// Logs the user in to an application that has a login of its own: by hooks, or with a one-time credential of
// the LDAP facade (gateway/facade/credentials.h) in a Basic header or in the application's form.
#pragma once

#include "gateway/facade/credentials.h"
#include "gateway/mode.h"
#include "modes/proxy/config.h"

namespace kith::modes::proxy {

// Belongs to one loop.
class UpstreamLogin {
 public:
  // All outlive it, but for the struct of services.
  UpstreamLogin(const UpstreamLoginConfig& config, const state::Store& store, gateway::UpstreamPool& pool,
                const gateway::ModeServices& services);

  // Logs in where that is needed, then proxies the request.
  runtime::Task<void> serve(gateway::RequestContext& context);

 private:
  // What the application's cookies and the browser's marker become after a login.
  struct FormLogin {
    const gateway::Server* server = nullptr;
    std::map<std::string, std::string> cookies;  // values by name
    std::vector<std::string> set_cookies;        // for the browser
    std::string location;                        // where the application sent it, or ""
  };

  // These return true when they have responded. Failures: denied for a user who cannot have a credential,
  // protocol when the application refused it, and others for what is unavailable.
  runtime::Task<Result<bool>> log_in(gateway::RequestContext& context);
  runtime::Task<Result<bool>> log_in_by_hook(gateway::RequestContext& context);
  runtime::Task<Result<bool>> log_in_basic(gateway::RequestContext& context, gateway::FacadeUser user);
  // form_login.cpp
  runtime::Task<Result<bool>> log_in_by_form(gateway::RequestContext& context, gateway::FacadeUser user);
  runtime::Task<Result<FormLogin>> submit_anywhere(gateway::RequestContext& context,
                                                   const gateway::FacadeUser& user);
  runtime::Task<Result<void>> submit(gateway::RequestContext& context, const gateway::FacadeUser& user,
                                     FormLogin& login);
  // A GET without a body, else a POST. Notes the cookies and the location of the response.
  runtime::Task<Result<http::Client::Whole>> fetch(gateway::RequestContext& context, FormLogin& login,
                                                   http::Target target, std::string body);

  Result<gateway::FacadeUser> user_of(const gateway::RequestContext& context) const;
  runtime::Task<void> fail(gateway::RequestContext& context, const Error& error);

  const UpstreamLoginConfig& config_;
  gateway::UpstreamPool& pool_;
  const gateway::Services& node_;
  gateway::Upstream& upstream_;
  gateway::OneTimeCredentials credentials_;
  const Log log_;
  metrics::Counter& succeeded_;
  metrics::Counter& failed_;
};

}  // namespace kith::modes::proxy
