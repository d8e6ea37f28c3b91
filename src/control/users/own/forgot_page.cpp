// The page responds before it looks for the user, so neither its words nor its timing tell who has an account
// (OWASP's cheat sheet "Forgot Password").
#include "users/own/forgot_page.h"

#include "base/html.h"
#include "base/text.h"
#include "gateway/answers.h"
#include "gateway/config.h"
#include "gateway/login/return_target.h"
#include "gateway/logout/logout.h"
#include "gateway/mail/account_notice.h"
#include "http/read_body.h"
#include "identity/password_connector.h"
#include "users/own/own_service.h"
#include "users/own/reset_link.h"

namespace kith::users {
namespace {

constexpr size_t kMaxForgotForm = 4 << 10;
// The count begins anew each hour, and a link lasts an hour. So whoever uses up another's share leaves that
// person with a link that works until the next one can be sent.
constexpr uint64_t kResetLinksPerUser = 3;
constexpr uint64_t kResetRequestsPerClient = 60;  // in an hour, for an office behind one address

class ForgotRequest {
 public:
  ForgotRequest(const OwnDirectory& directory, gateway::RequestContext& context,
                const gateway::Services& node, const identity::LocalConnectorConfig& settings)
      : directory_(directory),
        context_(context),
        node_(node),
        settings_(settings),
        mailer_(*node.stores.service<gateway::Mailer>()) {}

  runtime::Task<void> run() {
    if (!mailer_.is_configured()) co_return co_await show_whom_to_ask();
    if (context_.request().method != "POST") co_return co_await show_form(200, "");
    if (!gateway::is_from_here(context_.request(), context_.client))
      co_return co_await show_form(400, "The form came from another site. Fill it in here.");
    const Result<std::string> form = co_await http::read_form(context_.exchange, kMaxForgotForm);
    const std::string name(trim(http::form_value(form.value_or(""), "username")));
    if (name.empty() || name.size() > identity::kMaxUsernameBytes)
      co_return co_await show_form(400, "Enter your username or your address.");
    if (!directory_.check_whole())
      co_return co_await show_form(503, "The server is busy. Try again in a moment.");
    if (!take("c" + std::string(as_text(context_.client.address.network().bytes)), kResetRequestsPerClient))
      co_return co_await show_form(429, "Too many links were asked for. Try again in an hour.");
    co_await show_sent();
    send_link(name);
  }

 private:
  bool take(const std::string& what, uint64_t most) const {
    const store::Counters::Limit limit{store::Counters::of("forgot " + what, kResetLinkLasts, context_.now),
                                       most};
    return node_.limits.take(std::span(&limit, 1), context_.now) == 1;
  }

  void send_link(const std::string& name) {
    const std::optional<OwnUser> user = directory_.by_name(settings_.name, name);
    // The connection's next request waits for this, so a token is made for an unknown name too.
    ResetLinks links(directory_, node_);
    const std::optional<std::string> token =
        links.make(user.value_or(OwnUser{settings_.name, name, name}), context_.now);
    const bool has_news = user && (token || links.needs_invitation(*user, context_.now));
    const bool is_sent = has_news && !user->email.empty() && take("u" + user->key(), kResetLinksPerUser);
    const char* sent = token ? "sent" : "told that the invitation has expired";
    const char* refusal = !user                 ? "no single user has this name or address"
                          : user->email.empty() ? "the user has no address"
                          : !has_news           ? "the user is disabled"
                                                : "the user has had three links in this hour";
    // People type passwords into such fields too, so an unknown name is not logged.
    node_.log.named("users").info("link to reset a password asked for",
                                  {{"request_id", context_.request_id},
                                   {"connector", settings_.name},
                                   {"user_id", user ? user->subject : ""},
                                   {"client_ip", context_.client.address.text()},
                                   {"result", is_sent ? sent : refusal}});
    if (!is_sent) return;
    gateway::Mail mail = token ? mail_with_link(*token) : mail_of_expired_invitation();
    mail.to = user->email;
    mail.name = user->full_name();
    mail.facts.insert(mail.facts.begin(), {"Username:", user->username});
    mail.languages = context_.request().headers.get("Accept-Language");
    mailer_.send(std::move(mail));
  }

  // The page cannot say this, or it would tell who has been invited.
  gateway::Mail mail_of_expired_invitation() const {
    return {.kind = "invitation_expired",
            .to = "",
            .subject = "Your invitation has expired",
            .lead = "Your account was never set up. Ask your administrator for a new invitation.",
            .facts = {{"For help, ask:", context_.routes.config.pages.contact}}};
  }

  gateway::Mail mail_with_link(const std::string& token) const {
    return {.kind = "forgot_password",
            .to = "",
            .subject = "Reset your password",
            .lead = "Choose a new password at this link. It works once, for an hour.",
            .link = gateway::password_page_url(settings_.own_users->origin) + "?" + kResetField + "=" + token,
            .facts = gateway::facts_of_request(context_),
            .closing = "If you did not ask for this, you can ignore it. Your password stays as it is."};
  }

  runtime::Task<void> show(int status, std::string title, std::string message, std::string html) {
    const std::string& contact = context_.routes.config.pages.contact;
    if (!contact.empty())
      html +=
          R"(<p class="aside">For help, ask: <strong><bdi>)" + escape_html(contact) + "</bdi></strong></p>\n";
    const std::string back = http::form_value(context_.request().target.query, "rd");
    return gateway::answer_notice(
        context_,
        {.kind = gateway::PageKind::login,
         .status = status,
         .title = std::move(title),
         .message = std::move(message),
         .links = {{.text = "Back to the sign-in",
                    .url =
                        gateway::allowed_return_url(context_, back).value_or(gateway::home_url(context_))}},
         .form_html = std::move(html)});
  }

  runtime::Task<void> show_whom_to_ask() {
    return show(200, "Forgot password?", "Ask your administrator for a link to choose a new password.", "");
  }

  runtime::Task<void> show_form(int status, std::string_view error) {
    std::string html =
        error.empty() ? "" : R"(<p class="error" role="alert">)" + escape_html(error) + "</p>\n";
    html += R"(<form method="post"><label for="username">Username or email address</label>)"
            R"(<input id="username" name="username" autocomplete="username" autocapitalize="none" )"
            R"(spellcheck="false" maxlength="256" required autofocus>)"
            "\n<button type=\"submit\">Send the link</button>\n</form>\n";
    return show(status, "Forgot password?", "We will send you a link to choose a new password.",
                std::move(html));
  }

  runtime::Task<void> show_sent() {
    return show(
        200, "Check your mail",
        "If this account exists and has an address, a link is on its way. It works once, for an hour.",
        "<p>If nothing arrives, look in your spam folder, or ask your administrator.</p>\n");
  }

  const OwnDirectory& directory_;
  gateway::RequestContext& context_;
  const gateway::Services& node_;
  const identity::LocalConnectorConfig& settings_;
  gateway::Mailer& mailer_;
};

}  // namespace

runtime::Task<void> serve_forgot_page(const OwnDirectory& directory, gateway::RequestContext& context,
                                      const gateway::Services& node) {
  context.decision = "login";
  const auto connectors =
      own_connectors(context.routes, http::form_value(context.request().target.query, gateway::kForgotField));
  if (connectors.empty()) co_return co_await gateway::answer_error(context, 404, "There is nothing here.");
  ForgotRequest request(directory, context, node, *connectors.front());
  co_await request.run();
}

}  // namespace kith::users
