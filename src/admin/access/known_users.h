// What the admin API needs to know of the users who have made its tokens. From any thread.
#pragma once

#include "identity/users.h"

namespace kith::admin {

class KnownUsers : public identity::Users {
 public:
  struct Maker {
    bool is_gone = false;
    std::string immutable_id;
    std::vector<std::string> groups;  // of the last login or check, and those that SCIM adds
  };
  // None: the user has no record.
  virtual std::optional<Maker> maker(std::string_view connector, std::string_view subject) const = 0;
};

}  // namespace kith::admin
