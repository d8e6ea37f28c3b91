// Where `kith bridge` listens unless its file says otherwise. `kith init`, `kith join` and the status name
// that address too, and they see no mode.
#pragma once

#include <cstdint>
#include <string>

namespace kith::gateway {

inline constexpr uint16_t kStdioBridgePort = 8811;
inline constexpr const char* kStdioBridgeTokenName = "bridge.token";  // among the node's secrets

inline std::string stdio_bridge_address() { return "127.0.0.1:" + std::to_string(kStdioBridgePort); }
inline std::string stdio_bridge_origin() { return "http://" + stdio_bridge_address(); }

}  // namespace kith::gateway
