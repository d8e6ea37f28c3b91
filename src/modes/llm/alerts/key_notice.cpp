#include "modes/llm/alerts/key_notice.h"

#include "admin/access/known_users.h"
#include "base/text.h"
#include "gateway/config.h"
#include "gateway/mail/account_notice.h"
#include "gateway/own_pages.h"
#include "http/message.h"
#include "modes/llm/factory.h"
#include "modes/llm/personal/key_rows.h"
#include "modes/llm/personal/person.h"

namespace kith::modes::llm {
namespace {

constexpr Duration kNoticeClaimTimeout = 3s;

// With the present claims. Nobody if the key would not work for them.
std::optional<identity::Identity> present_holder_of(const admin::ControlPlane& plane,
                                                    const PersonalKey& key) {
  std::optional<KeyHolder> holder = KeyHolder::of_owner(plane.store(), key.owner());
  if (!holder || plane.users() == nullptr) return std::nullopt;
  identity::Identity& who = holder->identities.front();
  identity::Decision decision =
      plane.users()->decide(who, {identity::Credential::personal_key, from_unix_ms(key.row->created_ms)});
  if (!decision.lets_in()) return std::nullopt;
  if (decision.claims) who.claims = *std::move(decision.claims);
  return std::move(who);
}

gateway::Mail expiry_mail(const gateway::GatewayConfig& config, const identity::Identity& who,
                          const PersonalKey& key, WallTime ends) {
  gateway::Mail mail;
  mail.kind = "key_expiry";
  gateway::address_to_user(mail, who);
  mail.subject = "Your key expires soon";
  mail.lead =
      "A key that you use for models expires soon. Rotate it on your account page, and give your programs "
      "the new one.";
  mail.link = gateway::address_of_account_page(config);
  mail.facts = {{"Key:", std::string(find_string(key.fields, "name"))},
                {"Until:", gateway::time_in_mail(ends)}};
  return mail;
}

}  // namespace

runtime::Task<KeyNotice> tell_holder_of_expiry(admin::ControlPlane& plane, std::string key_id) {
  const std::string notice_id = "key " + key_id;
  const rows::RowPtr row = plane.store().find(kPersonalKeyKind, key_id);
  const std::shared_ptr<const gateway::Routes> routes = plane.routes();
  const auto served =
      std::static_pointer_cast<const GatewayFactory>(admin::factory_of(*routes, LlmConfig::kType));
  if (!row || !served || !served->node().config->self_service.enabled ||
      plane.store().find(kAlertKind, notice_id))
    co_return KeyNotice::none;
  const PersonalKey key(row);
  const std::optional<identity::Identity> who = present_holder_of(plane, key);
  if (!who) co_return KeyNotice::none;
  const Result<Person> person =
      person_of(served->node().config->self_service, *who, &plane.store(), plane.now());
  if (!person || !key.expires_soon(person->lifetime, plane.now())) co_return KeyNotice::none;
  const WallTime ends = key.ends(person->lifetime);
  gateway::Mail mail = expiry_mail(routes->config, *who, key, ends);
  auto* mailer = routes->stores->service<gateway::Mailer>();
  if (mailer == nullptr || !mailer->is_configured() || mail.to.empty()) co_return KeyNotice::impossible;

  runtime::Loop& loop = plane.ports().loop;
  auto claiming = served->node().breaker_store.seen_ids.claim(loop, "key notice", "mail", key_id, plane.now(),
                                                              loop.now() + kNoticeClaimTimeout);
  const state::Claim claim = co_await std::move(claiming);
  if (claim != state::Claim::first) co_return KeyNotice::none;
  json::object fields;
  fields["type"] = "key.expiry";
  fields["expires_at"] = format_rfc3339(ends);
  const rows::RowPtr former = plane.store().table().find(kAlertKind, notice_id).row;
  std::vector<rows::RowPtr> changed(1, std::make_shared<const rows::Row>(rows::next_version(
                                           former.get(), kAlertKind, notice_id, rows::State::live,
                                           admin::stored_text(fields), plane.now())));
  admin::Caller caller{"expiry", "schedule", admin::Role::operator_, ""};
  auto writing =
      plane.write(std::move(changed), std::move(caller), "personal_key.expiry_announced", key_id, "");
  const Result<json::object> written = co_await std::move(writing);
  // Without the row, each later claim would bring the holder another mail.
  if (!written) co_return KeyNotice::none;
  mailer->send(std::move(mail));
  co_return KeyNotice::given;
}

}  // namespace kith::modes::llm
