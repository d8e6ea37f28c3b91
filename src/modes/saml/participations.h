// What single logout needs to know, in the provider's cache: which applications a session has logged in to,
// and the logouts in progress. Keys and values: docs/formats/saml-provider.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "modes/saml/services.h"

namespace kith::modes::saml {

// A session's latest login to one application.
struct Participation {
  std::string entity_id;
  NameId name;
  std::string session_index;
};

struct NamedSession {
  state::SessionKey key;
  bool is_participation = false;  // the login that names it is the one that a round would tell the entity of
};

// The applications that a browser visits after its session has ended.
struct LogoutRound {
  state::SessionKey session;
  std::vector<Participation> participations;
  Navigation last;
};

// Calls fail with unavailable. Arguments outlive their tasks.
class Participations {
 public:
  explicit Participations(Services& services) : services_(services) {}

  Task<Result<void>> add(state::SessionKey session, const Participation& participation);
  // A login to a later app of an entity ID. No logout is sent for it, but one that names it ends the session.
  Task<Result<void>> add_namesake(state::SessionKey session, const Participation& participation);
  // From now on the indexes of the former session's logins name the successor.
  Task<Result<void>> note_successor(state::SessionKey former, state::SessionKey successor);
  Task<Result<std::optional<Participation>>> find(state::SessionKey session, const std::string& entity_id);
  // For find_last_logins(). A failure is only logged.
  Task<void> note_login(store::Key user, const std::string& app_key);
  // The session in one of whose logins the entity got this index.
  Task<Result<std::optional<NamedSession>>> find_session(const std::string& entity_id,
                                                         const std::string& session_index);
  Task<Result<void>> remove(state::SessionKey session, const std::string& entity_id);
  // Removes the participation, whose index goes on naming the session, so that a logout can be repeated.
  Task<Result<void>> withdraw(state::SessionKey session, const std::string& entity_id,
                              const std::string& session_index);
  // Removes all of the session's, and returns them.
  Task<Result<std::vector<Participation>>> take_all(state::SessionKey session);

  Task<Result<void>> save_round(const std::string& id, const LogoutRound& round);
  Task<Result<std::optional<LogoutRound>>> find_round(const std::string& id);
  // That an application of the session has not confirmed its logout.
  Task<void> note_partial(state::SessionKey session);
  Task<bool> is_partial(state::SessionKey session);

 private:
  Task<Result<std::optional<Bytes>>> get(std::string key);
  Task<Result<std::optional<state::SessionKey>>> get_session(std::string key);
  Task<Result<void>> set_session(std::string key, state::SessionKey session, state::AckLevel level);
  Task<Result<void>> set(std::string key, Bytes value, Duration lifetime, state::AckLevel level);
  state::WriteTerms terms(state::AckLevel level) const;

  Services& services_;
};

// The applications that a user has had an assertion for within a session's lifetime, each with the time of
// the last. They outlast a revocation, as the applications' own sessions do. Arguments outlive the task.
Task<Result<json::array>> find_last_logins(const Provider& provider, runtime::Loop& loop, store::Key user);

}  // namespace kith::modes::saml
