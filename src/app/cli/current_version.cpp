#include "app/cli/current_version.h"

#include "app/cli/control_client.h"
#include "app/versions/shared_part.h"

namespace kith::app {

Result<std::optional<config::Overlay>> ask_for_current_version(const Config& of_file) {
  constexpr Duration kPatience = 30s;
  if (!of_file.control.enabled || of_file.control.socket.empty())
    return Error(Code::not_found, "the node has no control socket");
  KITH_TRY(const ControlAnswer answer,
           ask_node(of_file.control.socket, "GET", "/v1/configuration/versions/current", kPatience));
  if (answer.status != 200) return Error(Code::unavailable, std::string(find_string(answer.body, "error")));
  if (find_string(answer.body, "source") == "file") return std::optional<config::Overlay>();
  KITH_TRY(versions::VersionContent content, content_of_fields(answer.body));
  return std::optional(overlay_of(std::make_shared<const versions::VersionContent>(std::move(content))));
}

}  // namespace kith::app
