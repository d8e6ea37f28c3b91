// Which keys that bear on access differ between two configurations. An answer that is unknown in both may
// have changed only where they do.
#pragma once

#include <set>
#include <string>

namespace kith::app {

struct Config;

struct AccessEdits {
  std::set<std::string> apps;        // and top-level blocks
  std::set<std::string> connectors;  // that both have
  bool has_other_documents = false;  // such as scripts and Rego policies
};

AccessEdits edits_between(const Config& before, const Config& after);

}  // namespace kith::app
