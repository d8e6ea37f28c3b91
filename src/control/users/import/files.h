// Reads the files that `kith users import` takes, and builds the request of POST /user-imports from them
// (docs/guides/own-users.md). The kind of a file follows from its content. The command reads them, so a node
// gets JSON alone, and judges the values. No IO.
#pragma once

#include "base/json.h"
#include "config/problem.h"

namespace kith::users {

inline constexpr size_t kMaxImportBytes = 32 << 20;  // 10,000 passkeys with their attestations

// Each as {"place", "severity", "message"}. No message quotes a password, a hash or a seed.
class ImportProblems {
 public:
  void error(std::string_view place, std::string_view message);    // prevents the whole import
  void warning(std::string_view place, std::string_view message);  // something is left out, or may be a slip
  bool has_errors() const { return has_errors_; }
  const json::array& list() const { return list_; }

 private:
  json::array list_;
  bool has_errors_ = false;
};

struct ImportInput {
  json::array users, subjects, apps, passkeys;
  ImportProblems problems;
};

// Adds what the file has. name: how problems and places name it.
void read_import_file(const std::string& name, std::string_view bytes, ImportInput& input);

// The rest is for the readers of single formats. `text` is UTF-8, and its lines end with \n.
struct ImportFile {
  const std::string& name;
  std::string_view text;
  ImportInput& input;

  std::string place(size_t line) const { return line == 0 ? name : name + ":" + std::to_string(line); }
};
// These return false, and add nothing, if the file is not of their format.
bool read_authelia_file(const ImportFile& file);
bool read_users_csv(const ImportFile& file);
// The titles in a header that lacks the columns which read_users_csv() needs. "": there seems to be none.
std::string titles_in_csv(std::string_view text);

// Without blanks at its ends, including those that come along from a web page.
std::string_view trim_cell(std::string_view text);
json::array groups_in_cell(std::string_view text);
std::optional<bool> truth_in_cell(std::string_view text);

}  // namespace kith::users
