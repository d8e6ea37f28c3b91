// The dashboard's playground calls a model through the admin API, since the management listener has no apps,
// and the LLM gateway may have a host or a base path of its own.
#pragma once

#include "admin/route_table.h"

namespace kith::modes::llm {

void serve_playground(admin::RouteTable& table);

}  // namespace kith::modes::llm
