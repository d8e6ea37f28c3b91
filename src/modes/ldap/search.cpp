#include "modes/ldap/search.h"

#include <algorithm>

#include "base/text.h"

namespace kith::modes::ldap {

using protocol::ResultCode;

Selection::Selection(const Schema& schema, const protocol::SearchRequest& request)
    : types_only_(request.types_only), usual_(request.attributes.empty()) {
  for (const std::string& name : request.attributes) {
    usual_ |= name == "*";
    operational_ |= name == "+";
    const AttributeType* type = schema.find(name);
    if (type != nullptr && std::ranges::find(named_, type) == named_.end()) named_.push_back(type);
  }
}

protocol::SearchEntry Selection::select(const Entry& entry, bool all_are_usual) const {
  protocol::SearchEntry selected{entry.dn, {}};
  for (const EntryAttribute& attribute : entry.attributes) {
    const AttributeType* type = attribute.type;
    const bool is_wanted =
        (type->is_operational ? operational_ || (all_are_usual && usual_) : usual_) ||
        std::ranges::any_of(named_, [type](const auto* named) { return named->covers(type); });
    if (!is_wanted) continue;
    protocol::Attribute& out = selected.attributes.emplace_back();
    out.name = type->name;
    if (types_only_) continue;
    out.values.reserve(attribute.values.size());
    for (const Value& value : attribute.values) out.values.push_back(value.text);
  }
  return selected;
}

Search::Search(const protocol::Request& request, const View& view, std::string_view base)
    : request_(request),
      view_(view),
      base_(base),
      matcher_(view.tree().layout().schema, request.search.filter),
      selection_(view.tree().layout().schema, request.search) {
  const std::optional<size_t> position = view.find(base);
  if (!position) {
    finish(ResultCode::no_such_object);
    outcome_.matched_dn = view.matched_dn(base);
    return;
  }
  choose_candidates(*position);
  if (!request.paging) return;
  if (request.paging->size == 0) {  // the client gives the search up
    finish(ResultCode::success);
  } else if (!request.paging->cookie.empty() && !resume(request.paging->cookie)) {
    finish(ResultCode::unwilling_to_perform, "the entries have changed since the last page: search again");
  }
}

void Search::choose_candidates(size_t base) {
  const Tree& tree = view_.tree();
  const size_t containers = tree.layout().containers().size();
  if (request_.search.scope == protocol::Scope::base || base >= containers) {
    candidates_ = std::vector{static_cast<uint32_t>(base)};
    return;
  }
  candidates_ = matcher_.candidates(tree);
  for (size_t added = tree.entries().size(); candidates_ && added < view_.size(); ++added)
    candidates_->push_back(static_cast<uint32_t>(added));
}

// The cookie is "VERSION.POSITION.SENT".
bool Search::resume(std::string_view cookie) {
  if (cookie.size() > 64) return false;
  const std::vector<std::string_view> parts = split(cookie, '.');
  if (parts.size() != 3 || parse_u64(parts[0]) != view_.tree().version()) return false;
  const auto position = parse_u64(parts[1]), sent = parse_u64(parts[2]);
  if (!position || !sent || *position >= view_.size()) return false;
  next_ = candidates_ ? std::ranges::lower_bound(*candidates_, *position) - candidates_->begin() : *position;
  sent_ = *sent;
  return true;
}

bool Search::is_in_scope(const Entry& entry) const {
  const protocol::Scope scope = request_.search.scope;
  if (entry.key == base_) return scope == protocol::Scope::base || scope == protocol::Scope::subtree;
  if (scope == protocol::Scope::one_level) return protocol::parent_dn(entry.key) == base_;
  return entry.key.ends_with(base_) && entry.key[entry.key.size() - base_.size() - 1] == ',';
}

bool Search::finish(ResultCode code, std::string message) {
  outcome_ = {code, std::move(message)};
  has_ended_ = true;
  return true;
}

bool Search::step(Bytes& out) {
  if (has_ended_) return true;
  const size_t count = candidates_ ? candidates_->size() : view_.size();
  const auto size_limit = static_cast<size_t>(request_.search.size_limit);
  protocol::Response response;
  response.id = request_.id;
  response.operation = protocol::Operation::search_entry;
  for (size_t work = 0; next_ < count; ++next_) {
    if (++work > kWorkPerStep || out.size() > kBytesPerStep) return false;
    const size_t position = candidates_ ? (*candidates_)[next_] : next_;
    const Entry* entry = view_.at(position);
    if (entry == nullptr || !is_in_scope(*entry) || !matcher_.matches(*entry, work)) continue;
    if (size_limit > 0 && sent_ >= size_limit) return finish(ResultCode::size_limit_exceeded);
    if (request_.paging && sent_on_page_ == static_cast<size_t>(request_.paging->size)) {
      cookie_.append(std::to_string(view_.tree().version())).append(".").append(std::to_string(position));
      cookie_.append(".").append(std::to_string(sent_));
      break;
    }
    response.entry = selection_.select(*entry);
    protocol::encode_response(response, out);
    ++sent_;
    ++sent_on_page_;
  }
  return finish(ResultCode::success);
}

protocol::Outcome compare(const View& view, std::string_view key, const protocol::CompareRequest& request) {
  const AttributeType* type = view.tree().layout().schema.find(request.attribute);
  if (type == nullptr) return {ResultCode::undefined_attribute_type};
  const std::optional<std::string> value = matching_key(type->matching, request.value);
  if (!value) return {ResultCode::invalid_attribute_syntax};
  const std::optional<size_t> position = view.find(key);
  if (!position) return {ResultCode::no_such_object, "", view.matched_dn(key)};
  ResultCode code = ResultCode::no_such_attribute;
  for (const EntryAttribute& attribute : view.at(*position)->attributes) {
    if (!type->covers(attribute.type)) continue;
    if (attribute.contains(*value)) return {ResultCode::compare_true};
    code = ResultCode::compare_false;
  }
  return {code};
}

}  // namespace kith::modes::ldap
