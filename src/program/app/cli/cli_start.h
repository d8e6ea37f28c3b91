// `kith start`, which is also the last act of `kith init --start` and `kith join`. systemd runs the node of
// /etc/kith. Any other node runs in the background, with its log beside its file.
#pragma once

#include <functional>
#include <string>

#include "app/cli/cli.h"

namespace kith::app {

// Whether systemd's unit runs the node of this configuration file.
bool is_run_by_systemd(const Shell& shell, const std::string& file);

// Whether a node with this status of /v1/health is neither on its way up nor down. "": none has responded.
bool has_settled(std::string_view status);

bool is_state_in_use(const std::string& state_path);

// Stops the node that runs with this configuration, if one does, and waits until it is gone.
Result<void> stop_node(Shell& shell, const Config& config);

// Starts the bridge of a running node anew if `kith start` has started it and it has ended. A failure is
// printed as a warning.
void revive_stdio_bridge(Shell& shell, const SourceOptions& source, const std::string& socket);

// Starts the node unless it runs, and its stdio bridge if it has a file for one. Returns once the node
// serves. prepare: is called once the node takes commands, whether it serves or not; may be empty.
Result<void> start_node(Shell& shell, const SourceOptions& source,
                        std::function<Result<void>()> prepare = nullptr);

}  // namespace kith::app
