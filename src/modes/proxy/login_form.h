// Reads an application's login page, whose hidden fields (a CSRF token, where to go next) must be sent back.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kith::modes::proxy {

using FormFields = std::vector<std::pair<std::string, std::string>>;

// The hidden inputs of the first form that has an input named password_field. nullopt when there is no such
// form. It is no HTML parser: it knows tags, comments, scripts and the character references of ASCII.
std::optional<FormFields> read_login_form(std::string_view html, std::string_view password_field);

}  // namespace kith::modes::proxy
