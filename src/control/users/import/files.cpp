#include "users/import/files.h"

#include <algorithm>

#include "base/text.h"
#include "config/typing.h"

namespace kith::users {
namespace {

std::string with_plain_line_ends(std::string_view text) {
  std::string plain;
  plain.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\r') {
      plain += text[i];
    } else if (text.substr(i + 1, 1) != "\n" && text.substr(i + 1, 2) != "\r\n") {
      plain += '\n';
    }
  }
  return plain;
}

// NAME:HASH, and for nginx a comment behind a second colon.
bool read_htpasswd(const ImportFile& file) {
  bool is_recognized = false;
  size_t number = 0;
  for (std::string_view line : split(file.text, '\n')) {
    ++number;
    line = trim_cell(line);
    if (line.empty() || line.starts_with('#')) continue;
    const std::vector<std::string_view> fields = split(line, ':');
    const std::string_view hash = fields.size() > 1 ? trim_cell(fields[1]) : "";
    if (!is_recognized && (hash.empty() || line.starts_with('{'))) return false;
    is_recognized = true;
    if (hash.empty()) {
      file.input.problems.error(file.place(number), "expected NAME:HASH");
    } else {
      file.input.users.push_back(json::object{
          {"place", file.place(number)}, {"username", trim_cell(fields[0])}, {"password_hash", hash}});
    }
  }
  return is_recognized;
}

}  // namespace

void ImportProblems::error(std::string_view place, std::string_view message) {
  list_.push_back(json::object{{"place", place}, {"severity", "error"}, {"message", message}});
  has_errors_ = true;
}

void ImportProblems::warning(std::string_view place, std::string_view message) {
  list_.push_back(json::object{{"place", place}, {"severity", "warning"}, {"message", message}});
}

std::string_view trim_cell(std::string_view text) {
  constexpr std::string_view kBlanks[] = {" ", "\t", "\n", "\u00a0", "\u200b", "\u202f", "\ufeff", "\x1a"};
  for (size_t before = 0; std::exchange(before, text.size()) != text.size();) {
    for (const std::string_view blank : kBlanks) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

json::array groups_in_cell(std::string_view text) {
  json::array groups;
  for (size_t at = 0, end = 0; at < text.size(); at = end + 1) {
    end = std::min(text.find_first_of(",;|\n", at), text.size());
    if (const std::string_view group = trim_cell(text.substr(at, end - at)); !group.empty())
      groups.emplace_back(group);
  }
  return groups;
}

// Spreadsheets translate TRUE and FALSE.
std::optional<bool> truth_in_cell(std::string_view text) {
  const std::string word = lower(text);
  for (const std::string_view yes : {"true", "t", "yes", "y", "on", "1", "x", "wahr", "vrai", "verdadero"})
    if (word == yes) return true;
  for (const std::string_view no : {"false", "f", "no", "n", "off", "0", "falsch", "faux", "falso"})
    if (word == no) return false;
  return std::nullopt;
}

void read_import_file(const std::string& name, std::string_view bytes, ImportInput& input) {
  if (bytes.starts_with("PK\x03\x04") || bytes.starts_with("\xd0\xcf\x11\xe0"))
    return input.problems.error(name, "this is a workbook or an archive: save the sheet as CSV");
  const std::string text = with_plain_line_ends(config::decode_file(bytes));
  if (trim_cell(text).empty()) return input.problems.error(name, "the file is empty");
  if (text.find('\0') != std::string::npos)
    return input.problems.error(name, "the file has zero bytes, so it is not text in UTF-8 or UTF-16");
  const ImportFile file{name, text, input};
  if (read_authelia_file(file) || read_users_csv(file) || read_htpasswd(file)) return;
  if (const std::string titles = titles_in_csv(text); !titles.empty())
    return input.problems.error(name, "rename one column to username or email. The header has: " + titles);
  input.problems.error(name,
                       "expected Authelia's users file or one of its exports in YAML, an htpasswd file, or "
                       "CSV whose header has a column username or email");
}

}  // namespace kith::users
