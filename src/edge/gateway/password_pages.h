// The pages on which Kith's own users set and change their passwords. A service of the node, for any loop.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "runtime/task.h"

namespace kith::gateway {

struct RequestContext;
struct Services;

inline constexpr std::string_view kPasswordPath = "/.kith/password";
// In its query, with the name of a connector: the user has forgotten the password.
inline constexpr const char* kForgotField = "forgot";

// origin: as `ownUsers` has it. A link never follows a request's Host, which a client chooses.
inline std::string password_page_url(std::string origin) {
  if (origin.ends_with('/')) origin.pop_back();
  return origin.append(kPasswordPath);
}

class PasswordPages {
 public:
  virtual ~PasswordPages() = default;
  // A request for kPasswordPath, whose session is loaded and checked. Nothing: no connector has such users.
  virtual std::optional<runtime::Task<void>> serve_page(RequestContext& context, const Services& node) = 0;
  // Before the first factor of a user who has chosen a passkey at a link is saved. Of all browsers that have
  // the link, one gets to save a factor or a password, and the others fail with not_found.
  virtual runtime::Task<Result<void>> claim_first_factor(RequestContext& context, const Services& node,
                                                         std::string connector, std::string subject) = 0;
};

}  // namespace kith::gateway
