#include "modes/account/markup.h"

#include "base/decimal.h"
#include "base/html.h"
#include "base/text.h"
#include "base/utf8.h"
#include "gateway/factors/factor_pages.h"
#include "gateway/factors/security_page.h"
#include "identity/factors/proof.h"
#include "identity/page_parts.h"
#include "modes/account/config.h"

namespace kith::modes::account {
namespace {

using identity::item_html;

// Isolated, so that a name from right to left does not reorder the line.
std::string text_html(const json::object& fields, std::string_view name) {
  return "<bdi>" + escape_html(find_string(fields, name)) + "</bdi>";
}

std::string time_html(const json::object& fields, std::string_view name) {
  return identity::time_html(find_string(fields, name));
}

// A page is translated text by text, so words that stand beside a value need an element of their own.
std::string label_html(std::string_view english) { return "<span>" + escape_html(english) + "</span> "; }

std::string person_html(const identity::Identity& who) {
  std::string html;
  if (const auto name = who.claims.find("name"); name != who.claims.end() && !name->second.values.empty())
    html = "<bdi>" + escape_html(name->second.values.front()) + "</bdi> ";
  if (const auto groups = who.claims.find("groups");
      groups != who.claims.end() && !groups->second.values.empty()) {
    constexpr size_t kMaxShownGroups = 20;  // a directory may state hundreds
    const std::vector<std::string>& names = groups->second.values;
    std::string tags;
    for (const std::string& group : names) tags += R"(<bdi class="tag">)" + escape_html(group) + "</bdi> ";
    if (names.size() > kMaxShownGroups)
      return R"(<div class="person">)" + html + "<details><summary>" + label_html("Groups:") +
             std::to_string(names.size()) + "</summary>" + tags + "</details></div>\n";
    html += (html.empty() ? "" : "&middot; ") + label_html("Groups:") + tags;
  }
  return html.empty() ? "" : R"(<div class="person">)" + html + "</div>\n";
}

// A single call may cost less than a cent.
std::string dollars_html(const json::object& fields, std::string_view name) {
  const json::value* value = find(fields, name);
  if (value == nullptr || !value->is_number()) return "no price";
  const auto dollars = value->to_number<double>();
  return dollars_text(dollars, dollars > 0 && dollars < 1 ? 4 : 2);
}

std::string words_html(const json::array& words, std::string_view between) {
  std::string html;
  for (const json::value& word : words)
    html.append(html.empty() ? "" : between).append(escape_html(word.as_string()));
  return html;
}

std::string list_html(const std::string& items, std::string_view if_none) {
  return items.empty() ? "<p>" + std::string(if_none) + "</p>\n"
                       : "<ul class=\"held\">\n" + items + "</ul>\n";
}

std::string section_html(std::string_view heading, const std::string& body_html,
                         const std::string& button_html = "") {
  return "<section><div class=\"head\"><h2>" + escape_html(heading) + "</h2>" + button_html + "</div>\n" +
         body_html + "</section>\n";
}

std::string link_html(std::string_view text, std::string_view url) {
  return R"(<a class="button" href=")" + escape_html(url) + "\">" + escape_html(text) + "</a>";
}

// An app's first letter, on a colour that follows from its name.
std::string emblem_html(std::string_view name) {
  constexpr unsigned kHues = 6;
  unsigned sum = 0;
  for (const char c : name) sum += static_cast<uint8_t>(c);
  std::string_view letter;
  for (size_t bytes = 1; bytes <= 4 && letter.empty(); ++bytes) letter = utf8_prefix(name, bytes);
  return R"(<b aria-hidden="true" class="hue)" + std::to_string(sum % kHues) + "\">" + escape_html(letter) +
         "</b>";
}

std::string budget_html(const json::object& budget) {
  const double amount = find_double(budget, "amount").value_or(0),
               spent = find_double(budget, "spent").value_or(0);
  const char* whose = find_bool(budget, "personal").value_or(false) ? "Yours alone" : "Shared";
  return item_html(
      dollars_html(budget, "remaining") + " " + label_html("left of") + dollars_html(budget, "amount") +
          R"( <span class="tag">)" + whose + R"(</span><progress aria-label="Spent" value=")" +
          std::to_string(amount > 0 ? spent / amount : 1) + "\"></progress>",
      label_html("Spent:") + dollars_html(budget, "spent") + " &middot; " + text_html(budget, "id") +
          " &middot; " + label_html("Until:") + time_html(budget, "period_end"));
}

// Each part that begins with a line such as "# In the shell" is pasted elsewhere, so it is copied alone.
std::string pasted_parts_html(std::string_view settings) {
  std::string html;
  while (settings.starts_with("# ") && settings.find('\n') != settings.npos) {
    const size_t body = settings.find('\n') + 1, end = settings.find("\n\n# ", body);
    html += "<p>" + escape_html(settings.substr(2, body - 3)) + "</p>" +
            identity::copyable_html(settings.substr(body, end == settings.npos ? end : end + 1 - body));
    if (end == settings.npos) return html;
    settings.remove_prefix(end + 2);
  }
  return html + identity::copyable_html(settings);
}

std::string settings_html(const json::object& fields) {
  std::string html;
  for (const json::value& each : array_at(fields, "clients")) {
    const json::object& client = each.as_object();
    html += "<details><summary>" + escape_html(find_string(client, "name")) + "</summary>" +
            pasted_parts_html(find_string(client, "settings")) + "</details>\n";
  }
  return html;
}

std::string details_html(const gateway::AccountSection::Item& item) {
  std::string html;
  for (const auto& [label, value] : item.facts)
    if (!value.empty())
      html +=
          (html.empty() ? "" : " &middot; ") + label_html(label) + "<bdi>" + escape_html(value) + "</bdi>";
  return html + (html.empty() || item.detail.empty() ? "" : "<br>") + escape_html(item.detail);
}

std::string boxes_html(const gateway::AccountSection::Item& item) {
  std::string html;
  for (const auto& [name, is_checked] : item.choices) {
    html.append(R"(<label class="check"><input type="checkbox" name=")").append(kChoicePrefix);
    html += escape_html(name) + (is_checked ? "\" checked><bdi>" : "\"><bdi>") + escape_html(name) +
            "</bdi></label>\n";
  }
  return html;
}

class Overview {
 public:
  explicit Overview(const AccountView& view) : view_(view) {}

  std::string of(const json::object& all) const {
    std::string html =
        R"(<div class="account"><p class="out">)" + link_html("Sign out", kSignOutPath) + "</p>\n";
    html += person_html(view_.who);
    if (is_fallback_login(view_.who))
      html +=
          "<p>You signed in while your identity provider was down. To make keys or add factors, sign in "
          "there again.</p>\n";
    html +=
        further_sections(true) + apps(all) + dashboard() + security() + app_passwords(all) + sessions(all);
    if (const json::value* models = find(all, "llm")) html += keys_and_spending(models->as_object());
    return html + grants(all) + further_sections(false) + accounts(all) + "</div>\n";
  }

 private:
  static constexpr std::string_view kSecurity = "Security";

  std::string form(std::string_view action, const std::string& fields) const {
    return R"(<form method="post" action=")" + std::string(kPagePath) + "\">" +
           identity::hidden_html("proof", view_.proof) + identity::hidden_html("action", action) + fields +
           "</form>";
  }

  // Many buttons have the same text, so each also says what it is for.
  std::string button(std::string_view action, std::string_view id, std::string_view text, std::string_view of,
                     std::string_view question = "") const {
    std::string html = form(action, R"(<button type="submit" name="subject" value=")" + escape_html(id) +
                                        R"(" aria-label=")" + escape_html(text) + " " + escape_html(of) +
                                        "\">" + escape_html(text) + "</button>");
    return question.empty() ? html : identity::question_html(text, question, html, of);
  }

  std::string items_of(const Holdings::Section& section) const {
    const bool is_ours =
        section.content.heading == kSecurity;  // elsewhere users and agents choose the titles
    std::string items;
    for (const gateway::AccountSection::Item& item : section.content.items) {
      if (!item.grant.empty()) continue;
      std::string buttons;
      for (const gateway::AccountSection::Button& one : item.buttons)
        buttons += one.url.empty() ? button(one.action, one.subject, one.text, item.title, one.question)
                                   : link_html(one.text, one.url);
      items += item_html(is_ours ? escape_html(item.title) : "<bdi>" + escape_html(item.title) + "</bdi>",
                         details_html(item), buttons);
    }
    return items;
  }

  std::string further_sections(bool are_urgent) const {
    std::string html;
    for (const Holdings::Section& section : view_.sections) {
      if (section.content.heading == kSecurity || section.content.is_urgent != are_urgent) continue;
      if (const std::string items = items_of(section); !items.empty())
        html += section_html(section.content.heading, list_html(items, ""));
    }
    return html;
  }

  std::string choices_of(std::string_view grant, std::string_view name) const {
    std::string html;
    for (const Holdings::Section& section : view_.sections) {
      for (const gateway::AccountSection::Item& item : section.content.items) {
        if (item.grant != grant) continue;
        html += form(kChooseAction,
                     R"(<fieldset class="choices"><legend>)" + label_html(section.content.heading) +
                         R"(<bdi class="unseen">)" + escape_html(name) + "</bdi></legend>" +
                         boxes_html(item) + R"(<button type="submit" name="subject" value=")" +
                         escape_html(grant) + "\">Save</button></fieldset>" +
                         (item.detail.empty() ? "" : "<small>" + escape_html(item.detail) + "</small>"));
      }
    }
    return html;
  }

  static std::string tile(const json::object& app) {
    const std::string_view url = find_string(app, "url"), name = find_string(app, "name");
    std::string_view place = url.substr(url.find("//") + 2);
    if (place.ends_with('/')) place.remove_suffix(1);
    return "<li>" + emblem_html(name) + "<div><a href=\"" + escape_html(url) + "\">" +
           text_html(app, "name") + "</a>" +
           (place == name ? "" : "<small>" + escape_html(place) + "</small>") + "</div></li>\n";
  }

  static std::string apps(const json::object& all) {
    std::string tiles;
    for (const json::value& app : array_at(all, "apps")) tiles += tile(app.as_object());
    return tiles.empty() ? "" : "<h2>Apps</h2>\n<ul class=\"tiles\">\n" + tiles + "</ul>\n";
  }

  std::string dashboard() const {
    if (view_.dashboard_url.empty()) return "";
    std::string html = "<p>Manage people, applications and settings.</p>\n";
    if (!view_.dashboard_tunnel.empty())
      html += "<details open><summary>On your own computer, run this first</summary>" +
              identity::copyable_html(view_.dashboard_tunnel) + "</details>\n";
    return section_html("Dashboard", html, link_html("Open the dashboard", view_.dashboard_url));
  }

  std::string security() const {
    std::string items, manage;
    if (view_.factors && view_.factor_forms_html.empty()) {
      for (const identity::Factor& factor : *view_.factors) items += gateway::factor_html(factor, "");
      std::string url = gateway::security_page_of(view_.who.connector).append("&rd=").append(kPagePath);
      if (view_.embeds_factors) url.append("&").append(gateway::kEmbeddedParameter).append("=1");
      if (!is_fallback_login(view_.who))
        manage = link_html(items.empty() ? "Add a second factor" : "Manage", url);
      if (items.empty())
        items = item_html("You have no second factor",
                          "With one, a stolen password is not enough to sign in as you.");
    }
    for (const Holdings::Section& section : view_.sections)
      if (section.content.heading == kSecurity) items += items_of(section);
    const std::string html = (items.empty() ? "" : list_html(items, "")) + view_.factor_forms_html;
    return html.empty() ? "" : section_html(kSecurity, html, manage);
  }

  std::string sessions(const json::object& all) const {
    std::string items;
    for (const json::value& each : array_at(all, "sessions")) {
      const json::object& session = each.as_object();
      const bool is_current = session.at("current").as_bool();
      std::string title =
          find_string(session, "browser").empty() ? "An unknown browser" : text_html(session, "browser");
      if (is_current) title += R"( <span class="tag">This browser</span>)";
      items.insert(is_current ? 0 : items.size(),
                   item_html(title,
                             text_html(session, "client_ip") + " &middot; " + label_html("Since:") +
                                 time_html(session, "created"),
                             button("end_session", find_string(session, "id"), "End",
                                    std::string("the session of ").append(find_string(session, "created")))));
    }
    const std::string all_others =
        identity::question_html("End all other sessions", "Every other browser is signed out.",
                                form("end_others", R"(<button type="submit">Yes, end them</button>)"));
    return section_html("Sessions", list_html(items, "You have none."),
                        array_at(all, "sessions").size() > 1 ? all_others : "");
  }

  std::string grants(const json::object& all) const {
    std::string items;
    for (const json::value& each : array_at(all, "grants")) {
      const json::object& grant = each.as_object();
      const std::string_view name = find_string(grant, "client_name");
      // An agent has chosen its own name, so it is told apart from the clients of the configuration.
      const std::string origin =
          name == find_string(grant, "client") ? "" : text_html(grant, "client") + " &middot; ";
      items += item_html(text_html(grant, "client_name"),
                         origin + label_html("Since:") + time_html(grant, "created") + " &middot; " +
                             words_html(array_at(grant, "scopes"), " "),
                         button("end_grant", find_string(grant, "id"), "Revoke", name,
                                "It loses its access until you allow it again.") +
                             choices_of(find_string(grant, "id"), name));
    }
    return items.empty() ? "" : section_html("Clients and agents", list_html(items, ""));
  }

  std::string app_passwords(const json::object& all) const {
    const json::object* held = find_object(all, "app_passwords");
    if (held == nullptr) return "";
    std::string items, choices;
    for (const json::value& each : array_at(*held, "passwords")) {
      const json::object& password = each.as_object();
      std::string title = text_html(password, "app");
      if (!find_string(password, "name").empty()) title += " &middot; " + text_html(password, "name");
      std::string detail = label_html("Added:") + time_html(password, "created");
      if (!find_string(password, "last_used").empty())
        detail += " &middot; " + label_html("Last used:") + time_html(password, "last_used");
      const std::string of =
          std::string(find_string(password, "app")).append(" ").append(find_string(password, "name"));
      items += item_html(title, detail,
                         button("delete_password", find_string(password, "id"), "Delete", trim(of),
                                "Whatever uses this password stops working."));
    }
    for (const std::string& app : find_strings(*held, "apps"))
      choices += "<option value=\"" + escape_html(app) + "\">" + escape_html(app) + "</option>";
    std::string html = "<p>For a script or a phone app that cannot sign in with a browser.</p>\n" +
                       (items.empty() ? "" : list_html(items, ""));
    if (!choices.empty())
      html += form("make_password",
                   R"(<div class="add"><label for="password-app">Application</label>)"
                   R"(<select id="password-app" name="subject">)" +
                       choices +
                       "</select></div>"
                       R"(<div class="add"><label for="password-name">Where you will use it</label>)"
                       R"(<input id="password-name" name="name" maxlength="50" required>)"
                       R"(<button type="submit">Make a password</button></div>)");
    return section_html("App passwords", html);
  }

  std::string accounts(const json::object& all) const {
    std::string items;
    for (const json::value& each : array_at(all, "accounts")) {
      const json::object& account = each.as_object();
      const std::string_view app = find_string(account, "app");
      std::string title = text_html(account, "app");
      for (const std::string& allowed : find_strings(account, "allowed_apps"))
        title.append(" (").append(escape_html(allowed)).append(")");
      items += item_html(
          title, label_html("Since:") + time_html(account, "created"),
          button("end_account", app, "Disconnect", app, "Your agents can no longer use this account."));
    }
    return items.empty() ? "" : section_html("Connected accounts", list_html(items, ""));
  }

  std::string keys(const json::object& models) const {
    std::string items;
    for (const json::value& each : array_at(models, "keys")) {
      const json::object& key = each.as_object();
      const std::string_view id = find_string(key, "id"), name = find_string(key, "name");
      const bool is_rotated = key.at("rotated").as_bool(), is_expired = key.at("expired").as_bool();
      const bool is_revoked = key.contains("revoked");
      const std::string_view outcome =
          is_revoked ? "You get a new key." : "You get a new key, and this one works for another hour.";
      std::string buttons = is_rotated || is_expired || models.contains("error")
                                ? ""
                                : button("rotate_key", id, "Rotate", name, outcome);
      buttons += button("delete_key", id, "Delete", name, "Whatever uses this key stops working.");
      const char* tag = key.contains("allowed_tools") ? R"( <span class="tag">With tools</span>)" : "";
      const std::string end = is_revoked ? label_html("Revoked. Make a new key.")
                                         : label_html(is_expired   ? "Expired:"
                                                      : is_rotated ? "Replaced, works until:"
                                                      : key.contains("expires_soon") ? "Expires soon:"
                                                                                     : "Until:") +
                                               time_html(key, "expires_at");
      items += item_html(text_html(key, "name") + tag, text_html(key, "redacted_value") + " &middot; " + end,
                         buttons);
    }
    std::string html = list_html(items, "You have none.");
    if (models.contains("keys_are_partial"))
      html += "<p>A server did not answer, so some keys may be missing.</p>\n";
    return html;
  }

  static std::string used_html(const json::object& used, std::string_view title) {
    const int64_t calls = used.at("requests").as_int64();
    return item_html(text_html(used, title) + ": " + dollars_html(used, "total_cost"),
                     std::to_string(calls) + " " + (calls == 1 ? label_html("call,") : label_html("calls,")) +
                         std::to_string(used.at("total_tokens").as_int64()) + " " + label_html("tokens"));
  }

  std::string keys_and_spending(const json::object& models) const {
    if (models.contains("error")) {
      std::string refusal = "<p>" + escape_html(find_string(models, "error")) + "</p>\n";
      if (models.contains("access_link"))
        refusal += "<p>" + link_html("Ask for access", find_string(models, "access_link")) + "</p>\n";
      return section_html("Keys for models",
                          (array_at(models, "keys").empty() ? "" : keys(models)) + refusal);
    }
    std::string fields = R"(<div class="add"><label for="name">Name of a new key</label>)"
                         R"(<input id="name" name="subject" maxlength="100" required>)"
                         R"(<button type="submit">Make a key</button></div>)";
    if (models.contains("offers_tools"))
      fields += R"(<label class="check"><input type="checkbox" name="tools">)" +
                label_html("The key can also call my tools") + "</label>";
    const std::string new_key = form("make_key", fields);
    std::string budgets, usage, days;
    for (const json::value& budget : array_at(models, "budgets")) budgets += budget_html(budget.as_object());
    for (const json::value& used : array_at(models, "usage")) usage += used_html(used.as_object(), "model");
    for (const json::value& used : array_at(models, "usage_by_day"))
      days.insert(0, used_html(used.as_object(), "date"));
    usage = list_html(usage, "You have made no calls.");
    if (!days.empty())
      usage += "<details><summary>By day (UTC)</summary>" + list_html(days, "") + "</details>\n";
    if (models.at("usage_is_partial").as_bool())
      usage += "<p>A server did not answer, so some calls may be missing.</p>\n";
    const std::string settings = "<details><summary>Your models</summary><p>" +
                                 words_html(array_at(models, "models"), "<br>") + "</p></details>\n" +
                                 settings_html(models);
    return section_html("Keys for models", keys(models) + new_key) + "<div class=\"pair\">" +
           section_html("Budgets", list_html(budgets, "None applies to you.")) +
           section_html("Usage in 30 days", usage) + "</div>" + section_html("Models and settings", settings);
  }

  const AccountView& view_;
};

}  // namespace

std::string overview_html(const AccountView& view) { return Overview(view).of(view.holdings); }

std::string new_password_html(const json::object& password) {
  return "<p>" + label_html("Application:") + text_html(password, "app") + "<br>" + label_html("Username:") +
         text_html(password, "username") + "</p>\n" + identity::copyable_html(find_string(password, "value"));
}

std::string new_key_html(const json::object& key) {
  return identity::copyable_html(find_string(key, "value")) + settings_html(key);
}

}  // namespace kith::modes::account
