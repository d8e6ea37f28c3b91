// The span of a request, with the attributes of OpenTelemetry's semantic conventions for HTTP servers.
#pragma once

#include "gateway/context.h"

namespace kith::gateway {

// Facts of which the span gets more than the access log, since an operator has asked for that.
class SpanFacts : public ModeFacts {
 public:
  virtual void add_span_fields(std::vector<Field>& out) const = 0;  // they refer to this object
};

// Like the access log it has no query, cookie or token. It does not name the user either.
void record_span(telemetry::Tracer& tracer, const RequestContext& context, MonoTime finished);

}  // namespace kith::gateway
