#include "admin/history/last_uses.h"

#include "admin/history/rows.h"
#include "storage/sqlite.h"

namespace kith::admin {

Result<LastUses> read_last_uses(sqlite3* connection) {
  LastUses uses;
  KITH_TRY(storage::Statement oldest,
           storage::Statement::prepare(connection, "SELECT min(stamp) FROM entries WHERE stamp >= ?"));
  oldest.bind(kFirstEntryStamp);
  KITH_TRY_VOID(oldest.step());
  uses.oldest_ms = oldest.number(0) >> kStampShift;
  KITH_TRY(storage::Statement select, storage::Statement::prepare(connection, R"(
    SELECT user, app, max(max(last_ms, stamp >> ?1)), min(stamp >> ?1) FROM entries INDEXED BY without_runs
    WHERE is_run = 0 AND stamp >= ?2 AND kind = 'access' AND outcome = 'ok' GROUP BY user, app)"));
  select.bind(int64_t{kStampShift}, kFirstEntryStamp);
  for (;;) {
    KITH_TRY(const bool has_row, select.step());
    if (!has_row) return uses;
    uses.times_ms[{select.text(0), select.text(1)}] = select.number(2);
    int64_t& first_ms = uses.first_ms.try_emplace(select.text(1), INT64_MAX).first->second;
    first_ms = std::min(first_ms, select.number(3));
  }
}

}  // namespace kith::admin
