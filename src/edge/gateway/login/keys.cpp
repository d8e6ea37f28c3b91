#include "gateway/login/keys.h"

#include <algorithm>

#include "config/checks.h"
#include "config/level_rules.h"
#include "config/typing.h"
#include "gateway/client_address.h"
#include "gateway/languages/languages.h"
#include "gateway/login/return_target.h"
#include "gateway/own_address.h"
#include "gateway/user_apps.h"
#include "identity/keys.h"
#include "identity/pages.h"

namespace kith::gateway {

namespace {

constexpr size_t kMaxLayoutBytes = 256 << 10;  // room for a logo and a font as data: URLs
constexpr size_t kMaxLogoBytes = 64 << 10;

// What a layout must show for its pages to work: a form, links, or both.
struct LayoutNeeds {
  bool form = false;
  bool links = false;
};

Result<std::string> checked_layout(std::string_view file, LayoutNeeds needs) {
  if (file.starts_with("\xff\xfe") || file.starts_with("\xfe\xff"))
    return Error(Code::invalid, "it is UTF-16: save it as UTF-8", Side::config);
  if (file.starts_with("\xef\xbb\xbf")) file.remove_prefix(3);
  std::string layout = config::as_utf8(file);
  identity::PageContent probe;
  probe.form_html = "<form id=kith-probe>";
  probe.links = {{.text = "", .url = "/kith-probe"}};
  KITH_TRY(const std::string page, identity::render_template(layout, probe));
  if (needs.form && page.find(probe.form_html) == std::string::npos)
    return Error(Code::invalid, "it needs {{ content }} or {{ form }}", Side::config);
  if (needs.links && page.find(probe.links.front().url) == std::string::npos)
    return Error(Code::invalid, "it needs {{ content }} or {{ links }}", Side::config);
  if (page.empty()) return Error(Code::invalid, "it is empty", Side::config);
  return layout;
}

// The key names a document, and `parse` makes of it the member beside T::file.
template <class T, class M, class Parse>
config::Codec<T> document_codec(const char* expected, M T::*member, Parse parse) {
  const auto read = [=](config::Reader& reader, const config::Node& node, T& out) {
    const auto name = reader.scalar(node, expected);
    if (!name) return;
    out.file = reader.absolute(name->text);
    const auto content = reader.read_document(name->text, kMaxLayoutBytes);
    Result<M> parsed = content ? parse(*content) : Result<M>(content.error());
    if (!parsed) return reader.mismatch(node, expected, parsed.error().message());
    out.*member = std::move(*parsed);
  };
  return {
      {config::Shape::Kind::text, expected}, read, [](const T& value) { return json::value(value.file); }};
}

config::Codec<PagesConfig::Layout> layout_codec(LayoutNeeds needs) {
  return document_codec("an HTML template file", &PagesConfig::Layout::html,
                        [needs](const std::string& content) { return checked_layout(content, needs); });
}

// By the content, since the name of a mounted file may have no ending. "" for anything else.
std::string_view image_type(std::string_view content) {
  if (content.starts_with("\x89PNG")) return "image/png";
  if (content.starts_with("\xff\xd8\xff")) return "image/jpeg";
  return content.find("<svg") != std::string_view::npos ? "image/svg+xml" : "";
}

// The image goes into each page, so that no route has to serve it without a login.
config::Key<PagesConfig> logo_key() {
  const config::Shape shape{config::Shape::Kind::text, "a PNG, JPEG or SVG file"};
  const auto read = [shape](config::Reader& reader, const config::Node& node, PagesConfig& out) {
    const auto name = reader.scalar(node, shape.expected);
    if (!name) return;
    out.logo_file = reader.absolute(name->text);
    const auto content = reader.around().files->read(out.logo_file, kMaxLogoBytes);
    // Neither a revision nor a backup holds the image, and its lack must not keep a node from serving.
    if (!content && content.error().code() == Code::not_found)
      return reader.slip_at("pages.logo", "pages have no logo: " + content.error().message());
    if (!content) return reader.mismatch(node, shape.expected, content.error().message());
    const std::string type(image_type(*content));
    if (type.empty()) return reader.mismatch(node, shape.expected, "it is none of these");
    out.logo_url = "data:" + type + ";base64," + base64(as_bytes(*content));
  };
  const auto show = [](const PagesConfig& pages) {
    return config::if_worth_showing(json::value(pages.logo_file));
  };
  return {
      config::Property{"logo", "An image of at most 64 KiB, which pages show above the site's name.", shape},
      read, show};
}

std::vector<http::Url> redirect_urls(const identity::ConnectorConfig& connector) {
  std::vector<http::Url> urls;
  if (!connector) return urls;
  for (const std::string& text : connector->return_urls().second)
    if (auto url = http::parse_url(text)) urls.push_back(std::move(*url));
  return urls;
}

void check_redirect_urls(const Checks& checks, const std::string& path, const std::vector<http::Url>& urls) {
  const CookieConfig& cookie = checks.gateway.session.cookie;
  for (const http::Url& url : urls) {
    if (url.origin() == checks.gateway.url) continue;  // `url` has its own warning
    if (url.scheme == "http" && !cookie.disable_secure && !is_loopback_host(url.host)) {
      checks.reader.warn_at(path,
                            "no login can finish at " + url.origin() +
                                ", because browsers refuse Secure cookies over plain HTTP: use https://, or "
                                "set session.cookie.disableSecure");
    }
    // A host that the configuration names gets a cookie without the domain.
    if (!cookie.domain.empty() && !cookie_domain_covers(cookie, url.host) &&
        !hosts_named_by(checks.gateway).contains(host_of_url(url.origin()))) {
      checks.reader.warn_at(path, "no login can finish at " + url.origin() +
                                      ", because session.cookie.domain (" + cookie.domain +
                                      ") does not include that host");
    }
  }
}

// pattern: a route at which logins with this connector begin. urls: the connector's redirect URLs.
void check_login_host(const Checks& checks, const std::string& path, std::string_view pattern,
                      const std::string& connector, const std::vector<http::Url>& urls) {
  const CookieConfig& cookie = checks.gateway.session.cookie;
  const std::string host = host_of_pattern(pattern), login_host = host_of_url(checks.gateway.url);
  const auto serves = [&](const http::Url& url) {
    return host_name(url.authority()) == host || host_name(url.authority()) == login_host ||
           (cookie_domain_covers(cookie, host) && cookie_domain_covers(cookie, url.host));
  };
  if (host.empty() || std::ranges::any_of(urls, serves)) return;
  checks.reader.warn_at(
      path, "no login with " + connector + " can finish for " + host +
                ": add a redirect URL on that host, or set session.cookie.domain to a "
                "domain that includes it and the callback's host, or set url to the callback's origin");
}

void check_app_hosts(const Checks& checks, size_t index, const std::string& connector,
                     const std::vector<http::Url>& urls) {
  const AppConfig& app = checks.gateway.apps[index];
  const auto names_it = [&](const PolicyConfig& policy) {
    return std::ranges::count(policy.idps, connector) > 0;
  };
  if (std::ranges::none_of(app.policies, names_it)) return;
  const std::string path = config::item("apps", index) + ".routePatterns";
  for (size_t i = 0; i < app.route_patterns.size(); ++i)
    check_login_host(checks, config::item(path, i), app.route_patterns[i], connector, urls);
}

}  // namespace

config::Keys<PagesConfig> pages_keys() {
  using config::key;
  config::Keys<PagesConfig> templates = {
      key("default", &PagesConfig::fallback, layout_codec({.form = true, .links = true}),
          "The template of every page that has none of its own."),
      key("error", &PagesConfig::error, layout_codec({}), "The template of error pages."),
      key("login", &PagesConfig::login, layout_codec({.form = true}), "The template of the password form."),
      key("choose", &PagesConfig::choose, layout_codec({.links = true}),
          "The template of the page on which a user chooses an identity provider."),
      key("logout", &PagesConfig::logout, layout_codec({.form = true}),
          "The template of the pages before and after a logout."),
  };
  return {
      key("siteName", &PagesConfig::site_name, config::text("the name of the site", 200),
          "The name that pages show above their heading and in their title."),
      logo_key(),
      key("contact", &PagesConfig::contact, config::text("a name or an address", 200),
          "Whom users ask for help, as mail and the page for a forgotten password say."),
      key("language", &PagesConfig::language, config::name("a language tag such as de", false),
          "The language of all pages. With `auto` each browser gets its own, which is the default from level "
          "0.4 or with `translations`."),
      key("translations", &PagesConfig::translations,
          config::map_of(document_codec("a JSON file of translations", &PagesConfig::Translation::texts,
                                        parse_translations),
                         "a map from language tags to files"),
          "Files that add a language, or replace texts of a built-in one."),
      key("connectorNames", &PagesConfig::connector_names,
          config::map_of(config::text("a name for people", 200), "a map of names"),
          "What the choice of a provider calls each connector. By default its name."),
      config::group<PagesConfig>("templates", "HTML files that replace the built-in layout.",
                                 std::move(templates)),
  };
}

void check_logins(const Checks& checks) {
  const GatewayConfig& gateway = checks.gateway;
  if (!gateway.connectors.empty() && gateway.pages.language.empty() && gateway.pages.translations.empty()) {
    checks.reader.note_change(config::change_by("browser_language", "pages.language"));
  }
  if (!gateway.pages.language.empty() && gateway.pages.language != kBrowsersLanguage &&
      !has_language(gateway.pages, gateway.pages.language))
    checks.reader.error_at("pages.language",
                           "is none of auto, en, de, es and fr, and has no file in pages.translations");
  for (const auto& named : gateway.pages.connector_names)
    identity::check_reference(checks.reader, gateway.connectors, "pages.connectorNames." + named.first,
                              named.first);
  const AccountPage* account = find_account_page(gateway);
  for (size_t i = 0; i < gateway.connectors.size(); ++i) {
    const std::vector<http::Url> urls = redirect_urls(gateway.connectors[i]);
    if (urls.empty()) continue;
    const std::string key = gateway.connectors[i]->return_urls().first;
    check_redirect_urls(checks, config::item("connectors", i).append(".").append(key), urls);
    const std::string& name = gateway.connectors[i]->name;
    for (size_t app = 0; app < gateway.apps.size(); ++app) check_app_hosts(checks, app, name, urls);
    if (account != nullptr && account->serves_users_of(name))
      check_login_host(checks, "account.host", account->route(), name, urls);
  }
}

}  // namespace kith::gateway
