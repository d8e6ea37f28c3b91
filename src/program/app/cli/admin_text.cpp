#include "app/cli/admin_text.h"

#include <array>
#include <charconv>
#include <map>

#include "admin/readable_json.h"
#include "app/cli/cli_table.h"

namespace kith::app {
namespace {

using FlatFields = std::vector<std::pair<std::string, const json::value*>>;

bool is_list_of_objects(const json::value& value) {
  return value.is_array() && !value.get_array().empty() &&
         std::ranges::all_of(value.get_array(), &json::value::is_object);
}

// The fields of an inner object get its name and a dot in front.
void flatten_fields(const json::object& object, const std::string& prefix, FlatFields& out) {
  for (const auto& field : object) {
    std::string name = prefix + printable(field.key());
    if (field.value().is_object()) {
      flatten_fields(field.value().get_object(), name + ".", out);
    } else {
      out.emplace_back(std::move(name), &field.value());
    }
  }
}

// A sum of costs ends in digits that only its rounding errors have put there.
double without_noise(double number) {
  constexpr int kDigits = 13;
  std::array<char, 32> text{};
  const auto written = std::to_chars(text.begin(), text.end(), number, std::chars_format::general, kDigits);
  std::from_chars(text.data(), written.ptr, number);
  return number;
}

std::string plain_text(const json::value& value) {
  if (value.is_double())
    return admin::readable_json(json::serialize(json::value(without_noise(value.get_double()))));
  if (value.is_null()) return "";
  if (value.is_string()) return printable(value.get_string(), value.get_string().size());
  if (!value.is_array()) return admin::readable_json(json::serialize(value));
  std::vector<std::string> items;
  for (const json::value& item : value.get_array()) items.push_back(plain_text(item));
  return joined(items);
}

struct TextColumn {
  std::string name;
  std::vector<std::string> cells{};
  size_t width = 0;

  // What names a row comes first, then money, and the times of its writes last.
  int rank() const {
    if (name == "id" || name == "name" || name == "person") return name == "id" ? 0 : 1;
    if (name == "amount" || name == "spent" || name == "cost" || name == "total_cost") return 2;
    // A total must not hide that it holds guesses.
    const auto is_zero = [](const std::string& cell) {
      return cell.find_first_not_of("0.") == std::string::npos;
    };
    if (name == "guessed_cost" && !std::ranges::all_of(cells, is_zero)) return 2;
    return name == "created_at" || name == "updated_at" ? 4 : 3;
  }
};

// Only those in which some row has a value.
std::vector<TextColumn> columns_of(const json::array& rows) {
  constexpr size_t kMaxCellBytes = 48;
  std::vector<TextColumn> columns;
  std::map<std::string, size_t> places;
  for (size_t row = 0; row < rows.size(); ++row) {
    FlatFields fields;
    flatten_fields(rows[row].get_object(), "", fields);
    for (const auto& [name, value] : fields) {
      std::string text = plain_text(*value);
      if (text.empty()) continue;
      // The next command needs the whole id.
      if (text.size() > kMaxCellBytes && name != "id")
        text = std::string(utf8_prefix(text, kMaxCellBytes - 3)) + "...";
      const auto [place, is_new] = places.emplace(name, columns.size());
      if (is_new) columns.push_back({name, std::vector<std::string>(rows.size(), "-"), utf8_count(name)});
      TextColumn& column = columns[place->second];
      column.width = std::max(column.width, utf8_count(text));
      column.cells[row] = std::move(text);
    }
  }
  std::ranges::stable_sort(columns, {}, &TextColumn::rank);
  return columns;
}

std::string table_of_objects(const json::array& rows, size_t width) {
  std::vector<TextColumn> shown;
  std::vector<std::string> head, left_out;
  size_t used = 0;
  for (TextColumn& column : columns_of(rows)) {
    if (!shown.empty() && used + column.width > width) {
      left_out.push_back(column.name);
      continue;
    }
    used += column.width + 2;
    head.push_back(column.name);
    shown.push_back(std::move(column));
  }
  Table table(std::move(head));
  for (size_t row = 0; row < rows.size(); ++row) {
    std::vector<std::string> cells;
    cells.reserve(shown.size());
    for (TextColumn& column : shown) cells.push_back(std::move(column.cells[row]));
    table.add(std::move(cells));
  }
  return table.text("") + (left_out.empty() ? "" : "With -o json also: " + in_words(left_out) + "\n");
}

std::string lines_of_object(const json::object& object, size_t width) {
  FlatFields fields;
  flatten_fields(object, "", fields);
  std::optional<Table> lines;
  std::string tables, warnings;
  for (const auto& [name, value] : fields) {
    if (is_list_of_objects(*value)) {
      tables.append("\n").append(name).append(":\n").append(table_of_objects(value->get_array(), width));
    } else if (name == "warnings" && value->is_array()) {
      for (const json::value& warning : value->get_array())
        warnings.append("warning: ").append(plain_text(warning)) += '\n';
    } else if (const std::string text = plain_text(*value); !text.empty()) {
      if (lines) {
        lines->add({name, text});
      } else {
        lines.emplace(std::vector{name, text});
      }
    }
  }
  return (lines ? lines->text("") : "") + tables.substr(lines || tables.empty() ? 0 : 1) + warnings;
}

}  // namespace

std::string admin_text(const json::value& response, size_t width) {
  if (is_list_of_objects(response)) return table_of_objects(response.get_array(), width);
  const std::string text =
      response.is_object() ? lines_of_object(response.get_object(), width) : plain_text(response);
  if (text.empty()) return "There are none.\n";
  return text.ends_with('\n') ? text : text + "\n";
}

}  // namespace kith::app
