// The bridge's file as it is in force. The bridge has no control socket, and its user may be another than the
// node's, so nobody tells it of a change: it looks at the file before each request.
#pragma once

#include "base/log.h"
#include "modes/mcp/stdio/bridge_file.h"

namespace kith::modes::mcp::stdio {

class LiveFile {
 public:
  struct Source {
    std::function<std::string()> stamp;  // changes when the file does
    std::function<Result<BridgeFile>(config::Problems& problems)> read;
  };
  using Servers = std::map<std::string, ServerPtr>;

  // stamp: from before the file was read.
  LiveFile(Source source, std::string stamp, BridgeFile file, Log log);

  // Puts a changed file into force if it is valid. Returns the entries that it has changed or removed.
  std::vector<ServerPtr> refresh();

  // Always the same object. Its servers are in servers().
  const BridgeFile& settings() const { return settings_; }
  // An entry keeps its address for as long as it is unchanged.
  const Servers& servers() const { return servers_; }
  bool is_change_refused() const { return is_change_refused_; }

 private:
  std::vector<ServerPtr> take(BridgeFile file);

  const Source source_;
  const Log log_;
  std::string stamp_;
  BridgeFile settings_;
  Servers servers_;
  bool is_change_refused_ = false;
};

}  // namespace kith::modes::mcp::stdio
