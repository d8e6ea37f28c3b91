// What `kith users` prints of the link with which an invited user chooses a way in.
#pragma once

#include "base/json.h"

namespace kith::app {

// Whole lines, of which the last is the link. `user` is a response that has one.
std::string words_of_link(const json::object& user);

}  // namespace kith::app
