// How a reload's messages name the command that changes all nodes.
#pragma once

#include <string_view>

namespace kith::app {

// `kith reload` puts the file's name in place of FILE, since only that side knows how its user names it.
inline constexpr std::string_view kApplyCommand = "kith config apply FILE";

}  // namespace kith::app
