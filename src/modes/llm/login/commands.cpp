// No access token is stored. Each `kith token` refreshes, so it tells at once when the login has ended, and a
// client that asks again after a 401 never gets the same token back.

#include "modes/llm/login/commands.h"

#include "base/text.h"
#include "modes/llm/login/flows.h"
#include "modes/llm/login/login_file.h"
#include "platform/desktop.h"
#include "platform/file_lock.h"

namespace kith::modes::llm {
namespace {

using admin::Invocation;
using login::LoginFile;
using login::StoredLogin;

// The login stands whatever the gateway says, since its rules may yet change.
void report_access(const Invocation& call, const std::string& gateway, const std::string& access_token) {
  const Result<std::string> path = login::ask_user_path(gateway, access_token);
  call.err << "Logged in at " << gateway << (path ? " as " + *path : "") << ".\n";
  if (!path) call.err << "warning: " << path.error().message() << '\n';
}

Result<void> log_in_at_gateway(const Invocation& call) {
  KITH_TRY(const std::string gateway, login::gateway_url(call.argument));
  // Before the user takes the trouble.
  KITH_TRY_VOID(LoginFile::open(call));
  KITH_TRY(const login::Issuer issuer, login::discover(gateway));
  const bool by_browser =
      call.flags.contains("--browser") || (!call.flags.contains("--device") && platform::has_browser());
  KITH_TRY(const login::Tokens tokens,
           by_browser ? login::authorize_in_browser(call, issuer) : login::authorize_device(call, issuer));
  if (tokens.refresh_token.empty()) return Error(Code::protocol, issuer.url + " gave no refresh token");
  std::optional<StoredLogin> former;
  {
    KITH_TRY(LoginFile file, LoginFile::open(call));
    if (const Result<StoredLogin> found = file.find(gateway)) former = *found;
    KITH_TRY_VOID(file.put({gateway, issuer.client_id, issuer.token_endpoint, issuer.revocation_endpoint,
                            tokens.refresh_token}));
  }
  if (former && !login::revoke(*former))
    call.err << "warning: the former login could not be revoked. End it on your account page.\n";
  report_access(call, gateway, tokens.access_token);
  return {};
}

Result<StoredLogin> chosen_login(const LoginFile& file, const Invocation& call) {
  if (call.argument.empty()) return file.only();
  KITH_TRY(const std::string gateway, login::gateway_url(call.argument));
  return file.find(gateway);
}

// The lock is held from reading a refresh token to storing its successor: a token that came twice would end
// the login.
Result<std::string> fresh_access_token(const Invocation& call) {
  KITH_TRY(LoginFile file, LoginFile::open(call));
  KITH_TRY(StoredLogin stored, chosen_login(file, call));
  const platform::DeferredSignals until_stored;
  KITH_TRY(login::Tokens tokens, login::refresh(stored));
  if (!tokens.refresh_token.empty() && tokens.refresh_token != stored.refresh_token) {
    stored.refresh_token = tokens.refresh_token;
    KITH_TRY_VOID(file.put(stored));
  }
  return std::move(tokens.access_token);
}

Result<void> print_access_token(const Invocation& call) {
  KITH_TRY(const std::string token, fresh_access_token(call));
  call.out << token << '\n';
  if (call.out.flush().good()) return {};
  return Error(Code::io, "the output could not be written");
}

Result<void> log_out_of_gateway(const Invocation& call) {
  KITH_TRY(LoginFile file, LoginFile::open(call));
  KITH_TRY(const StoredLogin stored, chosen_login(file, call));
  const Result<void> revoked = login::revoke(stored);
  if (!revoked && !call.flags.contains("--force"))
    return Error(Code::unavailable,
                 revoked.error().message() + ". You are still logged in; --force forgets the login anyway");
  KITH_TRY_VOID(file.erase(stored.gateway));
  if (!revoked) call.err << "warning: the login was not revoked. End it on your account page.\n";
  call.err << "Logged out of " << stored.gateway << ".\n";
  return {};
}

}  // namespace

std::vector<admin::Command> login_commands() {
  const std::string optional_url = "The gateway (default: that of the only login)";
  return {{.name = "login",
           .help = "Log in at an LLM gateway, so that kith token can print tokens for it",
           .argument = "url",
           .argument_help = "The gateway, such as https://gateway.example.com",
           .needs_argument = true,
           .flags = {{"--device", "Show a code to enter in any browser (the default without a display)"},
                     {"--browser", "Use a browser on this machine", "--device"}},
           .run = log_in_at_gateway},
          {.name = "token",
           .help = "Print a fresh token for an LLM gateway",
           .argument = "url",
           .argument_help = optional_url,
           .run = print_access_token},
          {.name = "logout",
           .help = "Log out of an LLM gateway, and revoke the tokens",
           .argument = "url",
           .argument_help = optional_url,
           .flags = {{"--force", "Forget the login even if it cannot be revoked"}},
           .run = log_out_of_gateway}};
}

}  // namespace kith::modes::llm
