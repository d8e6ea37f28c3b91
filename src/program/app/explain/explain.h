// Which app, policy and rule decide about a request, and why: what `kith explain` and GET /v1/explain share.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/routes.h"

namespace kith::app {

struct ExplainQuestion {
  std::string url;
  std::string method = "GET";
  std::string user, connector;      // "": nobody is logged in; the connector that the policy names
  std::vector<std::string> claims;  // NAME=VALUE
  std::string tool;                 // "": the request is no call of a tool
  std::string arguments = "{}";     // of that tool
  std::vector<std::string> scopes;  // of the token that calls it
};

// The connector whose session has the user's claims ("": any), or nullopt when no session is of use.
std::optional<std::string> session_connector(const gateway::Routes& routes, const ExplainQuestion& question);
// listing: of GET /v1/sessions. "" when it is empty.
std::string first_session_ref(const json::object& listing);
// session: as GET /v1/sessions/{id}?values=true has it, else the user of GET /v1/users/{id}, else empty.
// A failure that is no fault of the question has the side config.
Result<json::object> explain_question(const gateway::Routes& routes, const ExplainQuestion& question,
                                      const json::object& session);

}  // namespace kith::app
