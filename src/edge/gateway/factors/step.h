// One form of a ceremony: what it proves or changes, and which page follows.
//
// What a user may do is decided anew at each step, from the factors that they have then. Each form of a
// proven ceremony counts once, so the browser's history neither repeats an action nor regains the proof.
#pragma once

#include "gateway/factors/factor_cookies.h"
#include "gateway/gateway.h"
#include "identity/factors/codes.h"
#include "identity/users.h"

namespace kith::gateway {

// not_found, with words for the user.
Error ended_ceremony();

// For one request. The references outlive it.
class CeremonyStep {
 public:
  CeremonyStep(RequestContext& context, const Services& node, Ceremony& ceremony);

  // Changes the ceremony. A user's mistake is told on the page, and a failure ends the ceremony.
  runtime::Task<Result<FactorPage>> take(std::map<std::string, std::string> form);
  // For a form that is sent again. It does nothing, and gives the ceremony and the page of the first time.
  runtime::Task<Result<FactorPage>> repeat(LastPage last);
  // Uses the proof up, for a session.
  runtime::Task<Result<void>> spend();

 private:
  using Done = runtime::Task<Result<void>>;
  using Kind = identity::Factor::Kind;

  Done load_user();
  Done check_revocations();
  Done act(const std::string& step);
  FactorPage::Kind next_page(const std::string& step, bool has_failed) const;
  bool has_usable_factor() const;
  bool may_enroll() const;
  void find_link();
  void note_mistake(const Error& error);
  std::string random_text(size_t bytes) const;

  Done claim_challenge();
  // proofs.cpp
  Done check_code();
  Done check_passkey();
  Done check_recovery();
  Done redeem_recovery_code();
  Done log_in_alone(identity::FactorOwner owner);
  void prove(const char* method);
  // enrollment.cpp
  Done add_passkey();
  Done add_totp();
  Done add_authenticator(identity::Factor factor, const char* method);
  Done add_application_password();
  Done replace_recovery_codes();
  Done rename();
  Done remove();
  Done end_other_sessions();
  Result<void> check_way_in(const identity::Factor& leaving) const;
  void put_recovery_codes(identity::FactorChange& change);
  identity::FactorChange new_change(const char* action) const;
  Done save(identity::FactorChange change);
  std::string typed_name(std::string fallback);

  RequestContext& context_;
  const Services& node_;
  Ceremony& ceremony_;
  identity::Users& users_;
  const identity::CodeCheck codes_;
  std::map<std::string, std::string> form_;
  FactorPage page_;
  std::optional<identity::FactorChange> link_;  // uses up the ceremony's enrollment link, if that is valid
  bool is_claimed_ = false;
};

}  // namespace kith::gateway
