// Kith's own login paths, when a proxy treats them as an application's.
//
// A proxy has to send callbacks and login forms straight to Kith. If it asks about one instead, the policy
// demands a login, which leads to the same path again. These functions end that loop.
#pragma once

#include "gateway/mode.h"

namespace kith::modes::forward_auth {

// An error page and a line in the log, which name the path that the proxy has to pass on.
runtime::Task<void> report_login_path(gateway::RequestContext& context, const gateway::Services& node,
                                      const std::string& path);

// Sends a user who is logged in back to a URL that needs a login. A proxy that asks without the cookies sends
// them here again at once, so a short-lived cookie counts the rounds, and the last one is reported.
// Without the rule start_loop_refusal it is only logged.
runtime::Task<void> send_back(gateway::RequestContext& context, const gateway::Services& node,
                              std::string url);

// For a proxy that passes our response on. A code of OAuth is redeemed right here, since it needs neither a
// body nor a page. Any other request is reported.
runtime::Task<void> serve_login_path(gateway::RequestContext& context, const gateway::Services& node,
                                     identity::Connector& connector);

}  // namespace kith::modes::forward_auth
