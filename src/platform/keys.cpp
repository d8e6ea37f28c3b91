#include "platform/keys.h"

#include "platform/time_layout.h"

namespace kith::platform {

using namespace config;

Keys<LoggerConfig> logger_keys() {
  auto time_format = leaf<std::string>(
      {Shape::Kind::text, "a layout's name such as RFC3339Nano, or a layout such as 2006-01-02 15:04:05"},
      [](const std::string& value) -> Result<std::string> {
        if (value.size() > 100 || !time_layout(value)) return plain_mismatch();
        return value;
      },
      [](const std::string& value) { return json::value(value); });
  return {
      key("level", &LoggerConfig::level,
          level({{"debug", Level::debug},
                 {"info", Level::info},
                 {"warn", Level::warn},
                 {"error", Level::error}}),
          "the least level that is written; -verbose and MAVERICS_DEBUG_MODE=true mean debug"),
      key("jsonOutput", &LoggerConfig::json_output, flag(), "JSON lines instead of key=value"),
      key("logSessionID", &LoggerConfig::log_session_id, flag(),
          "keep the field session_ref, a keyed hash that tells sessions apart and is not the session's id"),
      key("timeFormat", &LoggerConfig::time_format, time_format,
          "how times are written (UTC): ANSIC, UnixDate, RubyDate, RFC822, RFC822Z, RFC850, RFC1123, "
          "RFC1123Z, "
          "RFC3339, RFC3339Milli, RFC3339Nano, Kitchen, Stamp, StampMilli, StampMicro, StampNano, DateTime, "
          "DateOnly, TimeOnly, in any case, or a layout as Go writes them"),
      group<LoggerConfig>("fieldOrdering", "the order of fields in a line",
                          {key("enabled", &LoggerConfig::field_ordering, flag(),
                               "the documented order, further fields by name; else as they were written")}),
  };
}

}  // namespace kith::platform
