// One version of a cluster's configuration, and the row that holds it (docs/formats/configuration.md). No IO.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "admin/configuration_kind.h"
#include "base/json.h"

namespace kith::versions {

// What all nodes share.
struct VersionContent {
  static constexpr size_t kMaxBytes = 24 << 20;  // as JSON

  json::object settings;                         // the tree of the file, with every scalar as a text
  std::map<std::string, std::string> documents;  // by their names in the settings
};

// Deflated, so that a version is one row and arrives whole.
struct PackedContent {
  std::string base64;
  uint64_t plain_bytes = 0;

  void add_to(json::object& fields) const;
  static std::optional<PackedContent> of(const json::object& fields);
};
Result<PackedContent> pack_content(const VersionContent& content);   // fails with limit
Result<VersionContent> unpack_content(const PackedContent& packed);  // fails with protocol

struct ConfigVersion {
  static constexpr uint64_t kMaxNumber = 9'999'999'999;

  uint64_t number = 0;  // 0 has no row, and is each node's file
  int64_t created_ms = 0;
  std::string actor{}, comment{};
  std::optional<uint64_t> restores{};      // of a rollback: that version
  std::optional<PackedContent> content{};  // none: each node runs its own file

  static ConfigVersion of(const rows::Row& row);
  std::string body() const;
  json::object view() const;  // without the content
};

std::string version_id(uint64_t number);
uint64_t version_number(const rows::Row& row);  // 0 for a row that is no version

}  // namespace kith::versions
