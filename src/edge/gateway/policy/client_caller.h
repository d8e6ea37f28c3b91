// How rules tell a client that calls with its own token from a person.
#pragma once

#include <string_view>

namespace kith::gateway {

// Before the client's ID, in its subject and in allow.users.
inline constexpr std::string_view kClientSubjectPrefix = "client:";
// The client's ID. A person's name or subject may begin with that prefix too, but no provider can give a
// claim whose name begins with "kith.".
inline constexpr std::string_view kClientClaim = "kith.client";

}  // namespace kith::gateway
