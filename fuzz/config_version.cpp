// The row of a version of the configuration, and what is made of any settings that it may hold.
#include "app/versions/shared_part.h"
#include "base/check.h"
#include "versions/difference.h"

using namespace kith;
using namespace kith::app;
using namespace kith::versions;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  rows::Row row;
  row.id = version_id(1);
  row.body = as_text(ByteView(data, size));
  VersionContent content;
  if (const auto packed = ConfigVersion::of(row).content) content = unpack_content(*packed).value_or(content);
  content.settings = shared_part(row.body).value_or(content.settings);

  KITH_CHECK(differences(content, content).empty());
  (void)differences(VersionContent(), content);
  config::Node root;
  overlay_of(std::make_shared<const VersionContent>(content)).amend(root);
  KITH_CHECK(root.find("clusters") == nullptr && root.find("server") == nullptr);
  return 0;
}
