#include "modes/account/markup.h"

#include <array>
#include <charconv>

#include "base/html.h"
#include "modes/account/config.h"

namespace kith::modes::account {
namespace {

// Isolated, so that a name from right to left does not reorder the line.
std::string text_html(const json::object& fields, std::string_view name) {
  return "<bdi>" + escape_html(find_string(fields, name)) + "</bdi>";
}

// To the minute.
std::string time_html(const json::object& fields, std::string_view name) {
  std::string time(find_string(fields, name).substr(0, 16));
  if (time.size() == 16) time[10] = ' ';
  return escape_html(time) + " UTC";
}

// A single call may cost less than a cent.
std::string dollars_html(const json::object& fields, std::string_view name) {
  const json::value* value = find(fields, name);
  if (value == nullptr || !value->is_number()) return "no price";
  const auto dollars = value->to_number<double>();
  std::array<char, 400> digits{};  // the largest double has 309
  const int places = dollars > 0 && dollars < 1 ? 4 : 2;
  char* end =
      std::to_chars(digits.data(), digits.data() + digits.size(), dollars, std::chars_format::fixed, places)
          .ptr;
  return "$" + std::string(digits.data(), end);
}

std::string words_html(const json::array& words, std::string_view between) {
  std::string html;
  for (const json::value& word : words)
    html.append(html.empty() ? "" : between).append(escape_html(word.as_string()));
  return html;
}

std::string section_html(std::string_view heading, const std::string& items, std::string_view if_none) {
  const std::string body =
      items.empty() ? "<p>" + std::string(if_none) + "</p>\n" : "<ul class=\"held\">\n" + items + "</ul>\n";
  return "<h2>" + std::string(heading) + "</h2>\n" + body;
}

std::string item_html(const std::string& title, const std::string& detail, const std::string& buttons = "") {
  return "<li><div>" + title + "<small>" + detail + "</small></div>" + buttons + "</li>\n";
}

std::string settings_html(const json::object& fields) {
  std::string html;
  for (const json::value& each : array_at(fields, "clients")) {
    const json::object& client = each.as_object();
    html += "<details><summary>" + escape_html(find_string(client, "name")) + "</summary><pre>" +
            escape_html(find_string(client, "settings")) + "</pre></details>\n";
  }
  return html;
}

class Overview {
 public:
  explicit Overview(const std::string& proof) : proof_(proof) {}

  std::string of(const json::object& all) const {
    std::string html = apps(all);
    if (const json::value* models = find(all, "llm")) html += keys_and_spending(models->as_object());
    return html + sessions(all) + grants(all) + accounts(all);
  }

 private:
  std::string form(std::string_view action, const std::string& fields) const {
    return R"(<form method="post" action=")" + std::string(kPagePath) +
           R"("><input type="hidden" name="proof" value=")" + proof_ +
           R"("><input type="hidden" name="action" value=")" + std::string(action) + "\">" + fields +
           "</form>";
  }

  // Many buttons have the same text, so each also says what it is for.
  std::string button(std::string_view action, std::string_view id, const std::string& text,
                     std::string_view of) const {
    return form(action, R"(<button type="submit" name="subject" value=")" + escape_html(id) +
                            R"(" aria-label=")" + text + " " + escape_html(of) + "\">" + text + "</button>");
  }

  static std::string apps(const json::object& all) {
    std::string items;
    for (const json::value& each : array_at(all, "apps")) {
      const json::object& app = each.as_object();
      const std::string url = escape_html(find_string(app, "url"));
      items += item_html(
          std::string("<a href=\"").append(url).append("\">") + text_html(app, "name") + "</a>", url);
    }
    return items.empty() ? "" : section_html("Apps", items, "");
  }

  std::string sessions(const json::object& all) const {
    std::string items;
    for (const json::value& each : array_at(all, "sessions")) {
      const json::object& session = each.as_object();
      const std::string title =
          session.at("current").as_bool() ? "This browser" : "From " + text_html(session, "client_ip");
      items +=
          item_html(title, "Since " + time_html(session, "created") + ". " + text_html(session, "user_agent"),
                    button("end_session", find_string(session, "id"), "End",
                           "the session of " + time_html(session, "created")));
    }
    return section_html("Sessions", items, "You have none.");
  }

  std::string grants(const json::object& all) const {
    std::string items;
    for (const json::value& each : array_at(all, "grants")) {
      const json::object& grant = each.as_object();
      items += item_html(
          text_html(grant, "client"),
          "Since " + time_html(grant, "created") + ". " + words_html(array_at(grant, "scopes"), " "),
          button("end_grant", find_string(grant, "id"), "Revoke", find_string(grant, "client")));
    }
    return section_html("Clients and agents", items, "None has access.");
  }

  std::string accounts(const json::object& all) const {
    std::string items;
    for (const json::value& each : array_at(all, "accounts")) {
      const json::object& account = each.as_object();
      const std::string_view app = find_string(account, "app");
      items += item_html(text_html(account, "app"), "Since " + time_html(account, "created"),
                         button("end_account", app, "Disconnect", app));
    }
    return items.empty() ? "" : section_html("Connected accounts", items, "");
  }

  std::string keys(const json::object& models) const {
    std::string items;
    for (const json::value& each : array_at(models, "keys")) {
      const json::object& key = each.as_object();
      const std::string_view id = find_string(key, "id"), name = find_string(key, "name");
      const bool is_rotated = key.at("rotated").as_bool(), is_expired = key.at("expired").as_bool();
      std::string buttons = is_rotated || is_expired || models.contains("error")
                                ? ""
                                : button("rotate_key", id, "Rotate", name);
      buttons += button("delete_key", id, "Delete", name);
      items += item_html(text_html(key, "name"),
                         text_html(key, "redacted_value") +
                             (is_expired   ? ", expired "
                              : is_rotated ? ", replaced, works until "
                                           : ", until ") +
                             time_html(key, "expires_at"),
                         buttons);
    }
    return section_html("Keys for models", items, "You have none.");
  }

  std::string keys_and_spending(const json::object& models) const {
    if (models.contains("error"))
      return (array_at(models, "keys").empty() ? "" : keys(models)) + "<p>" + text_html(models, "error") +
             "</p>\n";
    std::string html =
        keys(models) +
        form(
            "make_key",
            R"(<label for="name">Name of a new key</label><input id="name" name="subject" maxlength="100" required>)"
            R"(<button type="submit">Make a key</button>)");
    std::string budgets, usage;
    for (const json::value& each : array_at(models, "budgets")) {
      const json::object& budget = each.as_object();
      budgets += item_html(dollars_html(budget, "remaining") + " left of " + dollars_html(budget, "amount"),
                           dollars_html(budget, "spent") + " spent. " + text_html(budget, "id") + ", until " +
                               time_html(budget, "period_end"));
    }
    for (const json::value& each : array_at(models, "usage")) {
      const json::object& used = each.as_object();
      usage += item_html(text_html(used, "model") + ": " + dollars_html(used, "total_cost"),
                         std::to_string(used.at("requests").as_int64()) + " calls, " +
                             std::to_string(used.at("total_tokens").as_int64()) + " tokens");
    }
    html += section_html("Budgets", budgets, "None applies to you.") +
            section_html("Usage in 30 days", usage, "You have made no calls.");
    if (models.at("usage_is_partial").as_bool())
      html += "<p>A server did not answer, so some calls may be missing.</p>\n";
    html += "<h2>Models and settings</h2>\n<details><summary>Your models</summary><p>" +
            words_html(array_at(models, "models"), "<br>") + "</p></details>\n";
    return html + settings_html(models);
  }

  const std::string& proof_;
};

}  // namespace

std::string overview_html(const json::object& holdings, const std::string& proof) {
  return Overview(proof).of(holdings);
}

std::string new_key_html(const json::object& key) {
  return "<pre>" + escape_html(find_string(key, "value")) + "</pre>\n" + settings_html(key);
}

}  // namespace kith::modes::account
