// The parts that keep a node's users. Only node*.cpp include this.
#pragma once

#include "app/node/node_parts.h"
#include "users/user_admin.h"

namespace kith::app {

struct NodeUsers {
  NodeUsers(users::UserStore::Options options, runtime::Ports& ports, const Log& log)
      : store(std::move(options), ports, log), records(store, disabled, ports.loop, log) {}

  users::UserStore store;
  users::DisabledUsers disabled{store};
  users::UserRecords records;
  std::optional<users::WithoutDisabledUsers> sessions;
  std::optional<users::UserAdmin> control;
  runtime::Scope scope;
};

}  // namespace kith::app
