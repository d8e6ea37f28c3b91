#include "modes/mcp/methods/references.h"

#include <algorithm>

#include "modes/mcp/access/task_owners.h"
#include "modes/mcp/protocol/marks.h"

namespace kith::modes::mcp {
namespace {

bool needs_marked_links(const Provider& provider, const App& app) {
  return std::ranges::any_of(provider.proxies, [&app](const App* other) {
    return other != &app && other->state->has_resources.load() != ServerState::Known::no;
  });
}

Edit marked_uri(std::string_view uri, const App& app) {
  return is_string(uri) ? Edit(quote(mark_uri(text_of(uri), app.name))) : Edit();
}

Edit with_marked_uri(std::string_view holder, std::string_view name, const App& app) {
  return edit_member(holder, name, [&app](std::string_view uri) { return marked_uri(uri, app); });
}

Edit with_marked_task(std::string_view holder, const App& app) {
  return edit_member(holder, "taskId", [&app](std::string_view id) { return Edit(mark_task(id, app.tag)); });
}

Edit mark_related_task(std::string_view meta, const App& app) {
  return edit_member(meta, kRelatedTask,
                     [&app](std::string_view task) { return with_marked_task(task, app); });
}

// A block of content, a list of them, or a list of messages that each have one.
Edit mark_links(std::string_view content, const App& app) {
  if (is_array(content))
    return edit_each(content, [&app](std::string_view /*name*/, std::string_view one) {
      return is_object(one) ? mark_links(one, app) : Edit();
    });
  if (text_of(member(content, "type")) == "resource_link") return with_marked_uri(content, "uri", app);
  return edit_member(content, "content", [&app](std::string_view inner) { return mark_links(inner, app); });
}

}  // namespace

Edit mark_result(const Call& call, const App& app, std::string_view result, bool was_marked) {
  const Provider& provider = call.services.provider;
  const bool has_others = provider.proxies.size() > 1;
  if (!has_others && !was_marked) return std::nullopt;
  // Of resource_link and taskId. A search is quick when its first character is rare.
  const bool has_links = result.find("_link") != std::string_view::npos && needs_marked_links(provider, app);
  if (!has_links && !was_marked && result.find("kId") == std::string_view::npos) return std::nullopt;
  return edit_each(result, [&](std::string_view name, std::string_view value) -> Edit {
    if (name == "content" || name == "messages" || name == "result")
      return has_links ? mark_links(value, app) : Edit();
    if (name == "contents" && was_marked)
      return edit_each(value, [&app](std::string_view /*name*/, std::string_view one) {
        return with_marked_uri(one, "uri", app);
      });
    if (!has_others) return std::nullopt;
    if (name == "taskId") return mark_task(value, app.tag);
    if (name == "task") return with_marked_task(value, app);
    return name == "_meta" ? mark_related_task(value, app) : Edit();
  });
}

Edit mark_params(const Call& call, const App& app, const Message& message) {
  const std::string_view params = message.params;
  if (message.method == "notifications/resources/updated") {
    const bool is_marked =
        call.session && call.session->is_subscribed_with_mark(app.name, text_of(member(params, "uri")));
    return is_marked ? with_marked_uri(params, "uri", app) : Edit();
  }
  // A server's request about a task is about one of the client's.
  if (call.services.provider.proxies.size() <= 1 || message.method.starts_with("tasks/")) return std::nullopt;
  if (message.method.starts_with("notifications/tasks")) return with_marked_task(params, app);
  return edit_member(params, "_meta", [&app](std::string_view meta) { return mark_related_task(meta, app); });
}

Edit mark_view(const Provider& provider, const App& app, std::string_view tool) {
  if (tool.find("ui:") == std::string_view::npos || !needs_marked_links(provider, app)) return std::nullopt;
  const auto mark = [&app](std::string_view name, std::string_view value) {
    if (name == "ui") return with_marked_uri(value, "resourceUri", app);
    return name == "ui/resourceUri" || name == "openai/outputTemplate" ? marked_uri(value, app) : Edit();
  };
  return edit_member(tool, "_meta", [&mark](std::string_view meta) { return edit_each(meta, mark); });
}

Edit unmark_related_task(const Call& call, const App& app, std::string_view object) {
  if (object.find("kId") == std::string_view::npos) return std::nullopt;
  const std::string_view id = related_task_id(object);
  const std::optional<Untagged> marked = unmark_task(id);
  const std::string plain = marked && marked->app_tag == app.tag ? marked->value : std::string(id);
  const std::string own = unbind_task(call, app, plain).value_or(plain);
  return own == id ? Edit() : spliced(object, id, own);
}

}  // namespace kith::modes::mcp
