// The part of OwnService that mails the link of an invitation or of an administrator's reset.

#include "gateway/mail/account_notice.h"
#include "gateway/routes.h"
#include "state/stores.h"
#include "users/own/own_service.h"

namespace kith::users {

gateway::Mailer& OwnService::mailer() const { return *parts_.routes()->stores->service<gateway::Mailer>(); }

std::optional<gateway::Mail> OwnService::mail_with_link(const Change& change) const {
  const OwnUser& user = change.user;
  const std::optional<OwnLink> link = directory_.link(user.key());
  if (change.link.empty() || !link || !mailer().is_configured() || user.email.empty() ||
      link_refusal(&parts_.records, user, *link) != identity::Refusal::none)
    return std::nullopt;
  gateway::Mail mail{
      .kind = "reset",
      .to = user.email,
      .name = user.full_name(),
      .subject = "Your password was reset",
      .lead = "An administrator has reset your password. Choose a new one at this link, which works once.",
      .link = change.link,
      .facts = {{"Username:", user.username}, {"Valid until:", gateway::time_in_mail(link->expires)}},
      .closing = "Do not pass this message on. Whoever has the link can take your account."};
  if (change.replaces_passkeys) {
    mail.subject = "Your passkeys were reset";
    mail.lead =
        "An administrator has reset your passkeys. Choose how you will sign in at this link, which works "
        "once.";
  }
  if (!link->is_invitation) return mail;
  mail.kind = "invitation";
  mail.subject = "Set up your account";
  mail.lead = "An account has been made for you. Choose how you will sign in at this link, which works once.";
  return mail;
}

runtime::Task<Result<bool>> OwnService::mail_link(const Change& change) {
  std::optional<gateway::Mail> mail = mail_with_link(change);
  if (!mail) co_return false;
  auto sending = mailer().send_now(parts_.loop, std::move(*mail));
  Result<void> sent = co_await std::move(sending);
  if (!sent) co_return std::move(sent).error().within("no mail was sent, so pass the link on yourself");
  co_return true;
}

}  // namespace kith::users
