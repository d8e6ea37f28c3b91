// `kith access` and `kith reload --dry-run`: who may use what, and what an edited file would change of that.
#include <set>

#include "app/cli/cli_node.h"
#include "app/cli/cli_table.h"
#include "base/readable.h"
#include "http/message.h"

namespace kith::app {
namespace {

std::string last_use_cell(const json::object& row) {
  constexpr size_t kDateBytes = 10;
  if (!row.contains("unused_since")) return cell(row, "last_used").substr(0, kDateBytes);
  return "none since " + cell(row, "unused_since").substr(0, kDateBytes);
}

std::vector<std::string> access_cells(const json::object& row, bool with_last_use) {
  const std::string who = cell(row, "who");
  std::vector<std::string> cells{who == "user" ? cell(row, "user") : "(" + who + ")",
                                 cell(row, "connector"),
                                 cell(row, "kind"),
                                 cell(row, "name"),
                                 cell(row, "part"),
                                 cell(row, "access"),
                                 readable(find_string(row, "note"), 200)};
  if (with_last_use) cells.insert(cells.end() - 1, last_use_cell(row));
  return cells;
}

}  // namespace

std::string access_changes_text(const json::object& changes) {
  constexpr size_t kMaxLineBytes = 1000;
  std::string out;
  std::set<std::string_view> alerted;
  for (const json::object& one : objects_in(array_at(changes, "alerts"))) {
    alerted.insert(find_string(one, "text"));
    out += "access: ATTENTION: " + readable(find_string(one, "text"), kMaxLineBytes) + "\n";
  }
  for (const char* list : {"moves", "changes"})
    for (const json::object& one : objects_in(array_at(changes, list)))
      if (!alerted.contains(find_string(one, "text")))
        out += "access: " + readable(find_string(one, "text"), kMaxLineBytes) + "\n";
  if (find_uint(changes, "more").value_or(0) > 0) out += "access: and " + cell(changes, "more") + " more\n";
  if (find_uint(changes, "uncompared").value_or(0) > 0)
    out += "access: this covers " + cell(changes, "people") + " people. Comparing the other " +
           cell(changes, "uncompared") + " would take too long\n";
  return out.empty() && !changes.empty() ? "access: nobody gains or loses anything\n" : out;
}

int NodeCommands::preview_reload() {
  const auto body =
      ask("GET", "/v1/access/changes" + (options_.keep_side.empty() ? "" : "?keep=" + options_.keep_side));
  if (body && !print_json(*body)) shell_.out << access_changes_text(*body);
  return body ? kDone : kFailed;
}

int NodeCommands::review_access() {
  const std::optional<std::string> at = find_socket();
  if (!at) return kFailed;
  const std::string& format = options_.format;
  std::string path = std::string("/v1/access/export?format=") + (format == "csv" ? "csv" : "jsonl");
  for (const auto& [name, value] : options_.access) path += "&" + name + "=" + http::encode_component(value);
  const bool with_last_use = options_.access.contains("last_use");
  std::vector<std::string> head{"USER", "CONNECTOR", "KIND", "NAME", "PART", "ACCESS", "NOTE"};
  if (with_last_use) head.insert(head.end() - 1, "LAST USE");
  Table table(std::move(head));
  size_t count = 0;
  Result<ControlAnswer> answer = shell_.listen_to_node(*at, path, [&](std::string_view line) {
    if (format == "csv") {
      shell_.out << line << '\n';
    } else if (format == "json") {
      shell_.out << (count++ == 0 ? "{\"rows\":[\n" : ",\n") << line;
    } else if (const Result<json::value> row = parse_json(line); row && row->is_object()) {
      table.add(access_cells(row->get_object(), with_last_use));
    }
    return shell_.out.good();
  });
  if (!answer) complain(answer.error(), *at);
  if (!answer || !body_of(std::move(*answer))) return kFailed;
  if (format == "json") shell_.out << (count == 0 ? "{\"rows\":[" : "\n") << "]}\n";
  if (format == "text") shell_.out << (table.empty() ? "no access\n" : table.text(""));
  return shell_.out.flush().good() ? kDone : kFailed;
}

}  // namespace kith::app
