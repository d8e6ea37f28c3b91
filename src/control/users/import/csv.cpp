// A table of users as spreadsheets save it: RFC 4180 with any usual separator, below a title and between
// empty rows. The header says what the columns are.

#include <algorithm>
#include <set>

#include "base/in_words.h"
#include "base/text.h"
#include "users/import/files.h"

namespace kith::users {
namespace {

constexpr size_t kRowsAboveHeader = 20, kMaxCsvColumns = 1000;
constexpr std::string_view kClaimColumn = "claims.", kCsvSeparators = ",;\t|";

// The fields, and their titles in lower case without anything but letters.
constexpr std::pair<std::string_view, std::string_view> kColumnTitles[] = {
    {"username", " username user login loginname uid samaccountname benutzername "},
    {"email", " email emailaddress mail primaryemail emailadresse "},
    {"name", " name displayname fullname anzeigename "},
    {"given_name", " givenname firstname vorname "},
    {"family_name", " familyname lastname surname sn nachname "},
    {"groups", " groups group gruppen "},
    {"password_hash", " passwordhash hash password "},
    {"subject", " subject sub "},
    {"disabled", " disabled isdisabled suspended locked "},
    {"active", " active isactive enabled accountenabled "},
    {"claims.uidNumber", " uidnumber "},
    {"claims.gidNumber", " gidnumber "},
    {"claims.homeDirectory", " homedirectory "},
    {"claims.loginShell", " loginshell "}};

// These are the address only in a table that has no column `email`. A title that merely ends in "email" is
// not enough, since the invitation would go to a manager's address too.
constexpr std::string_view kWorkAddressTitles =
    " workemail workemailaddress businessemail companyemail corporateemail employeeemail useremail ";

bool is_among_titles(std::string_view title, std::string_view titles) {
  std::string letters = lower(title);
  std::erase_if(letters, [](char c) { return (c < 'a' || c > 'z') && !is_digit(c); });
  return titles.find(" " + letters + " ") != std::string_view::npos;
}

// "": the column is unknown.
std::string field_of_column(std::string_view title) {
  if (lower(title).starts_with(kClaimColumn))
    return std::string(kClaimColumn).append(title.substr(kClaimColumn.size()));
  for (const auto& [field, titles] : kColumnTitles)
    if (is_among_titles(title, titles)) return std::string(field);
  return "";
}

std::vector<std::string> fields_of_columns(const std::vector<std::string>& titles) {
  std::vector<std::string> fields(titles.size());
  std::ranges::transform(titles, fields.begin(), field_of_column);
  if (std::ranges::count(fields, "email") > 0) return fields;
  for (size_t i = 0; i < titles.size(); ++i)
    if (is_among_titles(titles[i], kWorkAddressTitles)) fields[i] = "email";
  return fields;
}

struct CsvRow {
  size_t line = 0;
  std::vector<std::string> cells;
  bool is_unclosed = false;

  size_t filled_count() const {
    return static_cast<size_t>(std::ranges::count_if(cells, [](const auto& cell) { return !cell.empty(); }));
  }
};

class CsvRows {
 public:
  CsvRows(std::string_view text, char separator) : rest_(text), ends_{separator, '\n'} {}

  std::optional<CsvRow> next() {
    if (rest_.empty()) return std::nullopt;
    CsvRow row{.line = line_, .cells = {}};
    for (bool goes_on = true; goes_on;) {
      const std::string cell = take_cell(row);
      if (row.cells.size() < kMaxCsvColumns) row.cells.emplace_back(trim_cell(cell));
      goes_on = rest_.starts_with(ends_.front());
      if (!rest_.empty()) rest_.remove_prefix(1);
    }
    ++line_;
    return row;
  }

 private:
  // A spreadsheet writes ="007" for a text that would become a number.
  std::string take_cell(CsvRow& row) {
    std::string cell;
    while (rest_.starts_with(' ')) rest_.remove_prefix(1);
    if (rest_.starts_with("=\"")) rest_.remove_prefix(1);
    for (bool is_first = true; rest_.starts_with('"'); is_first = false) {
      const size_t close = rest_.find('"', 1);
      if (close == std::string_view::npos) {
        row.is_unclosed = true;
        rest_ = {};
        return cell;
      }
      cell.append(is_first ? "" : "\"").append(rest_.substr(1, close - 1));
      rest_.remove_prefix(close + 1);
    }
    line_ += static_cast<size_t>(std::ranges::count(cell, '\n'));
    const size_t end = std::min(rest_.find_first_of(ends_), rest_.size());
    cell += rest_.substr(0, end);
    rest_.remove_prefix(end);
    return cell.size() > 2 && cell.starts_with("=\"") && cell.ends_with('"') ? cell.substr(2, cell.size() - 3)
                                                                             : cell;
  }

  std::string_view rest_;
  std::string ends_;  // the separator and the line break
  size_t line_ = 1;
};

struct CsvHeader {
  CsvRows below;
  CsvRow row;
  std::vector<std::string> fields{};
  size_t known_count = 0;

  bool has(std::string_view field) const { return std::ranges::count(fields, field) > 0; }
};

// The row near the top, and the separator, that give the most known columns.
std::optional<CsvHeader> find_csv_header(std::string_view text) {
  std::optional<CsvHeader> best;
  for (const char separator : kCsvSeparators) {
    CsvRows rows(text, separator);
    for (size_t i = 0; i < kRowsAboveHeader; ++i) {
      std::optional<CsvRow> row = rows.next();
      if (!row) break;
      CsvHeader header{rows, std::move(*row)};
      header.fields = fields_of_columns(header.row.cells);
      header.known_count = header.fields.size() - static_cast<size_t>(std::ranges::count(header.fields, ""));
      const auto rank = [](const CsvHeader& one) { return std::pair(one.known_count, one.fields.size()); };
      if ((header.has("username") || header.has("email")) &&
          (!best || header.known_count > best->known_count ||
           (header.row.line == best->row.line && rank(header) > rank(*best))))
        best = std::move(header);
    }
  }
  return best;
}

bool check_csv_header(const ImportFile& file, const CsvHeader& header) {
  const std::string place = file.place(header.row.line);
  if (std::ranges::count(header.row.cells, "secret") > 0 &&
      std::ranges::count(header.row.cells, "period") > 0) {
    file.input.problems.error(place, "export the one-time codes as YAML: authelia storage user totp export");
    return false;
  }
  std::set<std::string> seen;
  for (size_t i = 0; i < header.fields.size(); ++i) {
    const std::string& field = header.fields[i];
    const std::string column = "the column " + printable(header.row.cells[i], 60);
    if (field.empty() && !header.row.cells[i].empty())
      file.input.problems.warning(place, column + " is left out. To keep it as a claim, name it claims.NAME");
    if (field.empty() || seen.insert(field).second) continue;
    file.input.problems.error(place, column + " is a second one for " + printable(field, 60));
    return false;
  }
  return true;
}

// What a spreadsheet or a database writes where it has no value.
bool stands_for_nothing(std::string_view cell) {
  return cell.empty() || cell == "-" || cell == "NULL" || cell == "\\N" || cell == "#N/A" ||
         iequals(cell, "n/a");
}

Result<json::object> user_in_row(const CsvHeader& header, const CsvRow& row) {
  const auto mistake = [](std::string words) { return Error(Code::invalid, std::move(words), Side::client); };
  if (row.is_unclosed) return mistake("a quotation mark is not closed");
  json::object user, claims;
  for (size_t i = 0; i < row.cells.size(); ++i) {
    const std::string& cell = row.cells[i];
    if (stands_for_nothing(cell)) continue;
    if (i >= header.fields.size() || header.row.cells[i].empty()) {
      if (i == 0) continue;  // the numbers of the rows
      return mistake("cell " + std::to_string(i + 1) +
                     " has no title in the header. Put a cell that contains the separator in double quotes");
    }
    const std::string& field = header.fields[i];
    if (field == "groups") {
      user[field] = groups_in_cell(cell);
    } else if (field == "disabled" || field == "active") {
      const std::optional<bool> truth = truth_in_cell(cell);
      if (!truth) return mistake(printable(header.row.cells[i], 60) + ": expected true or false");
      if (*truth == (field == "disabled")) user["disabled"] = true;
    } else if (field == "subject" && is_digit(cell.front()) && cell.find("E+") != std::string::npos) {
      return mistake("subject: a spreadsheet has rounded this number. Format the column as text");
    } else if (field.starts_with(kClaimColumn)) {
      claims[field.substr(kClaimColumn.size())] = cell;
    } else if (!field.empty()) {
      user[field] = cell;
    }
  }
  if (row.filled_count() == 1 && header.known_count > 2 && !user.contains("email"))
    return mistake("only one cell is filled. Remove the row if it is a note or a sum");
  const std::string name = lower(find_string(user, "username"));
  if ((name == "total" || name == "sum" || name == "summe" || name == "gesamt") && !user.contains("email") &&
      !user.contains("password_hash"))
    return mistake("this looks like a row of sums. Remove it, or give the user an address");
  if (!claims.empty()) user["claims"] = std::move(claims);
  if (!header.has("username")) user["username"] = std::string(find_string(user, "email"));
  return user;
}

}  // namespace

// A row of data may have a password, so only a row of plain words with a telling one among them is quoted.
std::string titles_in_csv(std::string_view text) {
  const auto is_plain = [](const std::string& cell) {
    return std::ranges::none_of(cell, [](char c) { return is_digit(c) || c == '@' || c == '$' || c == ':'; });
  };
  const auto is_telling = [](const std::string& cell) {
    const std::string title = lower(cell);
    const bool is_mail = title == "mail" || title.ends_with("email") || title.ends_with("-mail");
    return is_mail || title.ends_with("name") || title.ends_with("address");
  };
  std::vector<std::string> titles;
  for (const char separator : kCsvSeparators) {
    const std::optional<CsvRow> row = CsvRows(text, separator).next();
    if (row && row->cells.size() > titles.size()) titles = row->cells;
  }
  if (!std::ranges::all_of(titles, is_plain) || std::ranges::none_of(titles, is_telling)) return "";
  return printable(joined(titles), 300);
}

bool read_users_csv(const ImportFile& file) {
  std::optional<CsvHeader> header = find_csv_header(file.text);
  if (!header) return false;
  if (!check_csv_header(file, *header)) return true;
  while (const std::optional<CsvRow> row = header->below.next()) {
    if (!row->is_unclosed &&
        (row->filled_count() == 0 || row->cells == header->row.cells ||
         (row->cells.front().starts_with('#') && row->cells.size() < header->fields.size())))
      continue;
    Result<json::object> user = user_in_row(*header, *row);
    if (!user) {
      file.input.problems.error(file.place(row->line), user.error().message());
      continue;
    }
    (*user)["place"] = file.place(row->line);
    file.input.users.push_back(std::move(*user));
  }
  return true;
}

}  // namespace kith::users
