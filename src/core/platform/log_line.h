// A line of the log as text: key=value or JSON. Whatever a field holds, it stays inside its quotes and its
// line.
#pragma once

#include <span>
#include <string_view>

#include "base/log.h"
#include "platform/log_sink.h"

namespace kith::platform {

struct LogLine {
  std::string_view time;  // as text
  Level level;
  std::string_view component;
  std::string_view message;
  std::span<const Field> fields;
};

inline constexpr size_t kMaxLogValue = 1500;  // bytes, after escaping; leaves room for the other fields
// What write_line() may touch: a field that makes the line too long is written before it is taken back.
inline constexpr size_t kLogLineRoom = kMaxLogLine + 2 * kMaxLogValue + 64;

// Writes the line with its newline, kMaxLogLine bytes at most; returns where it ends.
char* write_line(char* to, const LoggerConfig& config, LogLine line);

}  // namespace kith::platform
