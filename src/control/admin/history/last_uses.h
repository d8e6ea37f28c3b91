// When each person has last opened each application or client, as far as the history reaches.
#pragma once

#include <map>
#include <string>

#include "storage/side_file.h"

namespace kith::admin {

struct LastUses {
  int64_t oldest_ms = 0;                                 // of any entry; 0: the history is empty
  std::map<std::string, int64_t, std::less<>> first_ms;  // of any person's use, by the application's name
  // Unix milliseconds, by CONNECTOR:SUBJECT and the application's name.
  std::map<std::pair<std::string, std::string>, int64_t> times_ms;
};

Result<LastUses> read_last_uses(sqlite3* connection);

}  // namespace kith::admin
