// What a mode tells administrators of its work on this node. Its ModeFactory implements this too.
#pragma once

#include "base/json.h"

namespace kith::gateway {

class ModeStatus {
 public:
  virtual ~ModeStatus() = default;
  // From any thread. Without secrets.
  virtual json::object status() const = 0;
};

}  // namespace kith::gateway
