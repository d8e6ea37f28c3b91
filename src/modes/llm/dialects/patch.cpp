#include "modes/llm/dialects/patch.h"

#include "modes/llm/dialects/json_writer.h"

namespace kith::modes::llm::dialects {

namespace {

bool member_has_key(std::string_view body, const Request::Member& member, std::string_view key) {
  return spells(body.substr(member.key + 1, member.key_size - 2), key);
}

}  // namespace

std::vector<Request::Member> members_of(Json object) {
  constexpr size_t kUsualMembers = 12;
  std::vector<Request::Member> members;
  members.reserve(kUsualMembers);
  for (const Json value : object) {
    members.push_back({static_cast<uint32_t>(value.key().offset()),
                       static_cast<uint32_t>(value.key().raw().size()), static_cast<uint32_t>(value.offset()),
                       static_cast<uint32_t>(value.raw().size())});
  }
  return members;
}

std::string_view member_value(std::string_view body, const std::vector<Request::Member>& members,
                              std::string_view key) {
  std::string_view value;
  for (const Request::Member& member : members) {
    if (member_has_key(body, member, key)) value = body.substr(member.value, member.value_size);
  }
  return value;
}

std::string patch_members(std::string_view body, const std::vector<Request::Member>& members,
                          const std::vector<MemberEdit>& edits) {
  constexpr size_t kUsualGrowthBytes = 128;
  std::string out;
  out.reserve(body.size() + kUsualGrowthBytes);
  // A byte order mark is left behind, since few providers read past one.
  const size_t start = body.starts_with('\xEF') ? 3 : 0;
  size_t copied = members.empty() ? body.find('{') + 1 : members.front().key;
  out.append(body.substr(start, copied - start));
  bool any = false;
  for (const Request::Member& member : members) {
    const MemberEdit* edit = nullptr;
    for (const MemberEdit& candidate : edits) {
      if (member_has_key(body, member, candidate.key)) edit = &candidate;
    }
    const size_t from = any ? copied : member.key;
    copied = member.value + member.value_size;
    if (edit != nullptr && edit->json.empty()) continue;
    out.append(body.substr(from, (edit == nullptr ? copied : member.value) - from));
    if (edit != nullptr) out.append(edit->json);
    any = true;
  }
  for (size_t at = 0; at < edits.size(); ++at) {
    const MemberEdit& edit = edits[at];
    bool wanted = !edit.json.empty() && member_value(body, members, edit.key).empty();
    for (size_t later = at + 1; later < edits.size(); ++later)
      wanted = wanted && edits[later].key != edit.key;
    if (!wanted) continue;
    out.append(any ? "," : "").append(quote(edit.key)).append(":").append(edit.json);
    any = true;
  }
  out.append(body.substr(copied));
  return out;
}

}  // namespace kith::modes::llm::dialects
