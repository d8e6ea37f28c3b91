#include "gateway/session/user_sessions.h"

#include <algorithm>

#include "gateway/session/session_body.h"

namespace kith::gateway {

runtime::Task<Result<std::vector<state::SessionListing>>> find_user_sessions(
    state::SessionStore& store, runtime::Loop& loop, store::Key scope,
    std::function<bool(const identity::Identity&)> is_user) {
  std::vector<state::SessionListing> found;
  state::SessionStore::Seen seen = [&](state::SessionListing& each) {
    if (each.view.state == state::SessionState::live &&
        std::ranges::count(each.view.record->scopes, scope) > 0) {
      const Result<SessionBody> body = decode_session_body(each.view.record->body);
      if (body && std::ranges::any_of(body->identities, is_user)) found.push_back(each);
    }
    return state::SessionStore::Walk::on;
  };
  auto visiting = store.visit(loop, std::move(seen));
  KITH_CO_TRY_VOID(co_await std::move(visiting));
  co_return found;
}

}  // namespace kith::gateway
