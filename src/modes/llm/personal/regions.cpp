#include "modes/llm/personal/regions.h"

#include <boost/json/serialize.hpp>

#include "admin/access/known_users.h"
#include "base/wire_numbers.h"
#include "cluster/roster.h"
#include "modes/llm/usage/metering.h"

namespace kith::modes::llm {
namespace {

constexpr Duration kRegionTimeout = 2s;

json::object keys_for_other_region(const admin::ControlPlane& plane, const std::string& owner) {
  json::object listed;
  for (PersonalKey& key : judged_keys_of(plane.store(), plane.users(), owner)) {
    key.fields.erase("secret_hash");
    key.fields["created_ms"] = key.row->created_ms;
    if (key.is_revoked) key.fields["revoked"] = true;
    listed[key.row->id] = std::move(key.fields);
  }
  return listed;
}

std::string name_of_key_holder(const state::Rows& all, std::string_view owner) {
  const std::optional<KeyHolder> holder = KeyHolder::of_owner(all, owner);
  if (!holder) return "another region";
  return holder->identities.front().connector + ":" + holder->identities.front().subject;
}

}  // namespace

const cluster::Rpc<PersonalRegions::Request, PersonalRegions::Response> PersonalRegions::kRpc{
    cluster::Service::personal_keys};

Bytes PersonalRegions::Request::encode() const {
  Bytes bytes{static_cast<uint8_t>(topic)};
  kith::append(bytes, message);
  return bytes;
}

Result<PersonalRegions::Request> PersonalRegions::Request::decode(ByteView bytes) {
  if (bytes.empty()) return Error(Code::protocol, "the question is empty", Side::peer);
  return Request{static_cast<Topic>(bytes.front()), Bytes(bytes.begin() + 1, bytes.end())};
}

Bytes PersonalRegions::Response::encode() const { return keys ? to_bytes(json::serialize(*keys)) : Bytes(); }

Result<PersonalRegions::Response> PersonalRegions::Response::decode(ByteView bytes) {
  if (bytes.empty()) return Response{};
  KITH_TRY(json::object listed, cluster::decode_json_message(bytes));
  return Response{std::move(listed)};
}

PersonalRegions::PersonalRegions(Metering& meter)
    : meter_(meter), plane_(meter.plane()), loop_(plane_.ports().loop) {}

PersonalRegions* PersonalRegions::of(const admin::ControlPlane& plane) {
  const auto found = plane.services().find(typeid(PersonalRegions));
  if (found == plane.services().end()) return nullptr;
  auto* regions = static_cast<PersonalRegions*>(found->second);
  return regions->finder_ != nullptr ? regions : nullptr;
}

void PersonalRegions::roam(cluster::Finder& finder) {
  finder_ = &finder;
  finder.all_regions().serve(kRpc, [this](NodeId, Request request) { return respond(std::move(request)); });
}

runtime::Task<Result<PersonalRegions::Response>> PersonalRegions::ask(NodeId member, Topic topic,
                                                                      Bytes message) {
  return finder_->all_regions().ask(member, kRpc, {topic, std::move(message)}, loop_.now() + kRegionTimeout);
}

runtime::Task<Result<PersonalRegions::Response>> PersonalRegions::respond(Request request) {
  if (scope_.stopping() || !plane_.is_ready() || plane_.store().fails_closed(kPersonalKeyKind))
    co_return Error(Code::unavailable, "this node does not have all keys");
  const Topic topic = request.topic;
  const ByteView message = request.message;
  if (topic == Topic::counts) co_return co_await take_counts(message);
  if (topic == Topic::resets) co_return take_resets(message);
  if (topic == Topic::keys) co_return co_await answer_about_keys(message);
  co_return Error(Code::protocol, "the question has an unknown topic", Side::peer);
}

runtime::Task<PersonalRegions::Keys> PersonalRegions::find_keys(runtime::Loop& here, std::string owner) {
  const auto gather = [this, &owner] { return gather_keys(owner); };
  co_return co_await runtime::run_on<Keys>(here, loop_, gather);
}

runtime::Task<PersonalRegions::Keys> PersonalRegions::gather_keys(std::string owner) {
  json::object fields;
  fields["owner"] = owner;
  const std::string question = json::serialize(fields);
  const cluster::Roster roster = finder_->all_regions().roster();
  Keys keys;
  runtime::Scope asking;
  for (const cluster::Roster::Node& node : roster.nodes)
    if (!node.is_self && !finder_->is_neighbor(node.id)) asking.spawn(add_keys_of(node.id, question, keys));
  co_await asking.close();
  co_return keys;
}

runtime::Task<void> PersonalRegions::add_keys_of(NodeId member, const std::string& question, Keys& keys) {
  runtime::Task<Result<Response>> asking = ask(member, Topic::keys, to_bytes(question));
  const Result<Response> response = co_await std::move(asking);
  if (!response && cluster::is_unknown_service(response.error())) co_return;
  const std::optional<json::object> listed = response ? response->keys : std::nullopt;
  if (!listed) {
    keys.is_complete = false;
    co_return;
  }
  for (const auto& each : *listed) {
    auto row = std::make_shared<rows::Row>();
    row->id = std::string(each.key());
    const bool is_own = plane_.store().table().find(kPersonalKeyKind, row->id).row != nullptr;
    if (is_own || !each.value().is_object() || !keys.holders.emplace(row->id, member).second) continue;
    row->created_ms = std::clamp<int64_t>(find_int(each.value().get_object(), "created_ms").value_or(0), 0,
                                          unix_ms(loop_.wall_now()));
    row->body = json::serialize(each.value());
    PersonalKey& key = keys.found.emplace_back(rows::RowPtr(std::move(row)));
    key.is_revoked = find_bool(key.fields, "revoked").value_or(false);
  }
}

runtime::Task<Result<void>> PersonalRegions::end_key(runtime::Loop& here, Ending ending) {
  json::object fields;
  fields["owner"] = ending.owner;
  fields["end"] = ending.id;
  fields["successor"] = ending.successor;
  const std::string question = json::serialize(fields);
  const auto ask_holder = [this, &ending, &question] {
    return ask(ending.holder, Topic::keys, to_bytes(question));
  };
  const Result<Response> answer = co_await runtime::run_on<Result<Response>>(here, loop_, ask_holder);
  if (!answer) co_return Error(Code::unavailable, "the key's region: " + answer.error().message());
  co_return Result<void>();
}

// Another region can revoke a key. It can neither create one here nor extend its lifetime.
runtime::Task<Result<PersonalRegions::Response>> PersonalRegions::answer_about_keys(ByteView message) {
  KITH_CO_TRY(const json::value parsed, parse_json(as_text(message)));
  const json::object* question = parsed.if_object();
  if (question == nullptr || find_string(*question, "owner").empty())
    co_return Error(Code::protocol, "the question names no owner", Side::peer);
  const std::string owner(find_string(*question, "owner")), id(find_string(*question, "end"));
  if (id.empty()) co_return Response{keys_for_other_region(plane_, owner)};
  const rows::RowPtr row = plane_.store().find(kPersonalKeyKind, id);
  if (!row || PersonalKey(row).owner() != owner) co_return Error(Code::not_found, "there is no such key");
  const std::string_view successor = find_string(*question, "successor");
  PersonalChange change;
  change.versions.push_back(successor.empty()
                                ? personal_row(row.get(), id, "", loop_.wall_now())
                                : PersonalKey(row).rotated(successor, kMaxKeyLifetime, loop_.wall_now()));
  change.actor.name = name_of_key_holder(plane_.store(), owner);
  change.actor.method = "session";
  change.action = successor.empty() ? "personal_key.deleted" : "personal_key.rotated";
  change.target = id;
  auto writing = write_personal_rows(loop_, plane_, std::move(change));
  KITH_CO_TRY_VOID(co_await std::move(writing));
  co_return Response{};
}

}  // namespace kith::modes::llm
