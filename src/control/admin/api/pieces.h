// Long responses and long computations, kept off the control loop.
#pragma once

#include <memory>

#include "admin/route_table.h"
#include "rows/row.h"
#include "runtime/sync.h"

namespace kith::admin {

// Runs the job in the pool, and waits for a place there while its queue is full.
template <class T>
runtime::Task<T> in_pool(runtime::Loop& loop, runtime::Pool& pool, std::function<T()> job) {
  for (;;) {
    std::optional<T> done = co_await runtime::run_in_pool<T>(loop, pool, job);
    if (done) co_return std::move(*done);
    (void)co_await runtime::sleep(loop, 10ms);
  }
}
template <class T>
runtime::Task<T> in_pool(runtime::Ports& ports, std::function<T()> job) {
  return in_pool<T>(ports.loop, ports.pool, std::move(job));
}

// A response with one text for each row, rendered piece by piece as the client reads.
struct RowStream {
  std::vector<rows::RowPtr> rows;
  std::function<std::string(const rows::Row&)> render;  // called in the pool, never twice at a time
  std::string opening, separator, closing;
};
runtime::Task<ControlReply> stream_rows(runtime::Ports& ports, std::shared_ptr<RowStream> stream,
                                        std::string type);

}  // namespace kith::admin
