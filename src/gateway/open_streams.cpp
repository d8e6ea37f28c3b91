#include "gateway/open_streams.h"

#include <vector>

#include "gateway/context.h"
#include "gateway/policy/access.h"

namespace kith::gateway {

bool OpenStreams::allows(const RequestContext& context) const {
  const std::shared_ptr<const Routes> routes = routes_.lock();
  if (!routes || routes.get() == &context.routes) return true;
  const http::RequestHead& request = context.request();
  const auto index = routes->router.find(request.host, request.target.path);
  if (!index) return false;
  const App& app = routes->apps[*index];
  if (!app.config.mode->needs_policies()) return app.config.name == context.app->config.name;
  return judge_request(app, request, context.claims()).decision == Decision::allow;
}

void OpenStreams::judge(const std::shared_ptr<const Routes>& routes) {
  routes_ = routes;
  // A copy, since a cut may end this stream and others of its connection.
  const std::vector<std::shared_ptr<Stream>> streams(list_.begin(), list_.end());
  for (const auto& stream : streams)
    if (stream->is_open && !allows(stream->context)) stream->cut();
}

}  // namespace kith::gateway
