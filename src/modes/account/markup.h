// The account page, from the JSON that its API gives. It has no script: each button is a form.
#pragma once

#include <string>

#include "modes/account/holdings.h"

namespace kith::modes::account {

struct AccountView {
  const json::object& holdings;
  const identity::Identity& who;
  std::optional<identity::Factors> factors;
  const std::vector<Holdings::Section>& sections;
  std::string proof;  // goes into each form
};
std::string overview_html(const AccountView& view);
// For the one time that a key is shown. Its copy buttons need the script of identity/page_parts.h.
std::string new_key_html(const json::object& key);

}  // namespace kith::modes::account
