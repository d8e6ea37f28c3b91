// For a mode that speaks another protocol than HTTP: its ModeFactory also derives from ListenerSource.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "crypto/tls.h"
#include "net/stream_server.h"

namespace kith::gateway {

struct ModeListener {
  net::StreamOptions options;
  std::string tls;  // a profile with a certificate, or ""
  // tls: of that profile, or null. The handler lives as long as the node, and so outlives the factory.
  std::function<std::unique_ptr<net::StreamHandler>(std::shared_ptr<const crypto::TlsSlot> tls)> make_handler;
};

class ListenerSource {
 public:
  virtual ~ListenerSource() = default;
  // Called once, when the node starts. A reload opens and closes no listener.
  virtual std::vector<ModeListener> listeners() const = 0;
};

}  // namespace kith::gateway
