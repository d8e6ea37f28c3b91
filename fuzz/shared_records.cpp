// The identity of a cluster and its incidents, as a member or a file gives them.
#include "admin/cluster_identity.h"
#include "admin/incident_list.h"
#include "base/bytes.h"
#include "base/check.h"

using namespace kith;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Result<json::value> parsed = parse_json(as_text(ByteView(data, size)));
  if (!parsed || !parsed->is_object()) return 0;

  // Members would exchange for ever if a record were news to itself.
  const auto identity = admin::ClusterIdentity::of(parsed->get_object());
  auto merged = admin::ClusterIdentity::of(identity.to_json());
  merged.merge(identity);
  KITH_CHECK(merged == identity);

  admin::IncidentList incidents;
  incidents.merge(parsed->get_object());
  KITH_CHECK(!incidents.merge(incidents.to_json()));
  incidents.acknowledge("");
  KITH_CHECK(!incidents.merge(parsed->get_object()));
  return 0;
}
