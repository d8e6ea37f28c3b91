// Which keys of a configuration all nodes share, and how a version takes their place in a node's file. No IO.
//
// A node keeps its addresses, clusters and storage, and every key that needs a restart. So a version always
// takes effect by a reload, and no version can cut a node off from those that could repair it.
#pragma once

#include <functional>
#include <memory>

#include "config/reader.h"
#include "versions/version.h"

namespace kith::app {

// Of a file's text. Both fail with invalid, and name each problem of the YAML on a line.
Result<json::object> shared_part(std::string_view text);
Result<json::object> own_part(std::string_view text);
// Of `text` and `files`, as the admin API has them. Fails likewise.
Result<versions::VersionContent> content_of_fields(const json::object& fields);

// As YAML for people to edit: the level is at the top, and the apps are last, so that one can be appended.
std::string text_to_edit(const json::object& settings);

// Puts the content in place of a file's shared part and its documents.
config::Overlay overlay_of(std::shared_ptr<const versions::VersionContent> content);

// Visits each text of the settings that a load has taken for a secret, and that is no reference to one,
// and each with a private key.
using SecretVisitor = std::function<void(const std::string& path, json::value& text)>;
void visit_plain_secrets(json::object& settings, const config::SecretDigests& secrets,
                         const SecretVisitor& visit);

}  // namespace kith::app
