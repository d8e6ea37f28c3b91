// The routes of each kind of row: list, get, create, replace, deactivate, delete.

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "admin/api/kinds.h"
#include "admin/api/pieces.h"
#include "admin/api/routes.h"
#include "base/text.h"
#include "identity/jose/strict_json.h"

namespace kith::admin {
namespace {

// A row, with room for clients that escape every character outside ASCII.
constexpr size_t kMaxRowRequest = 4 << 20;
constexpr size_t kMaxInlineRequest = 16 << 10;  // a longer body is parsed in the pool

struct Selection {
  std::string search;  // in lower case
  std::optional<bool> active;
  size_t offset = 0, limit = SIZE_MAX;
};

FieldCheck read_selection(const ControlRequest& request, Selection& selection) {
  selection.search = lower(request.get("search"));
  for (const auto& [name, value] :
       {std::pair("offset", &selection.offset), std::pair("limit", &selection.limit)}) {
    if (request.get(name).empty()) continue;
    const auto number = parse_u64(request.get(name));
    if (!number) return FieldError{name, "expected a whole number"};
    *value = *number;
  }
  const std::string_view active = request.get("active");
  if (!active.empty() && active != "true" && active != "false")
    return FieldError{"active", "expected true or false"};
  if (!active.empty()) selection.active = active == "true";
  return std::nullopt;
}

bool is_selected(const RowKind& kind, Viewing& viewing, const rows::Row& row, const Selection& selection) {
  const json::object fields = selection.active && kind.kind == rows::Kind::workflow
                                  ? view_of(kind, viewing, row)
                                  : state::fields_of(row);
  if (selection.active) {
    const json::value* shown = find(fields, "active");
    const bool is_active =
        shown != nullptr ? *shown == json::value(true) : state::is_active_key(row, fields, viewing.now);
    if (is_active != *selection.active) return false;
  }
  auto matches = [&](std::string_view text) {
    return lower(text).find(selection.search) != std::string::npos;
  };
  return matches(row.id) || matches(find_string(fields, "name")) ||
         matches(find_string(fields, "description"));
}

// Fills the page; returns how many rows match.
size_t select_page(const RowKind& kind, Viewing& viewing, const Selection& selection,
                   std::vector<rows::RowPtr>& page) {
  page = viewing.store.list(kind.kind);
  if (kind.kind == rows::Kind::workflow) page.push_back(default_workflow());
  if (!selection.search.empty() || selection.active)
    std::erase_if(page,
                  [&](const rows::RowPtr& row) { return !is_selected(kind, viewing, *row, selection); });
  const size_t total = page.size();
  const size_t first = std::min(selection.offset, total);
  const size_t end = first + std::min(selection.limit, total - first);
  const bool newest_first = kind.canonical_id == nullptr;
  std::partial_sort(page.begin(), page.begin() + static_cast<ptrdiff_t>(end), page.end(),
                    [newest_first](const rows::RowPtr& one, const rows::RowPtr& other) {
                      if (newest_first && one->created_ms != other->created_ms)
                        return one->created_ms > other->created_ms;
                      return one->id < other->id;
                    });
  page.resize(end);
  page.erase(page.begin(), page.begin() + static_cast<ptrdiff_t>(first));
  return total;
}

// A checked write, or why it is refused.
struct Edit {
  std::optional<ControlReply> refusal;
  rows::RowPtr row;
  json::object secrets;
  bool is_new = false;

  static Edit refused(ControlReply reply) { return {std::move(reply), nullptr, {}, false}; }
};

class RowRoutes {
 public:
  RowRoutes(ControlPlane& plane, const RowKind& kind) : plane_(plane), kind_(kind) {}

  runtime::Task<ControlReply> list(ControlRequest request) {
    Selection selection;
    if (auto error = read_selection(request, selection)) co_return error->reply();
    auto viewing = std::make_shared<Viewing>(make_viewing());
    auto stream = std::make_shared<RowStream>();
    stream->render = [kind = &kind_, viewing](const rows::Row& row) {
      return json::serialize(view_of(*kind, *viewing, row));
    };
    stream->opening = "[";
    stream->separator = ",\n";
    stream->closing = "]\n";
    std::function<size_t()> job = [kind = &kind_, viewing, selection, stream] {
      return select_page(*kind, *viewing, selection, stream->rows);
    };
    runtime::Task<size_t> selecting = in_pool(plane_.ports(), job);
    const size_t total = co_await std::move(selecting);
    runtime::Task<ControlReply> streaming = stream_rows(plane_.ports(), stream, "application/json");
    ControlReply reply = co_await std::move(streaming);
    reply.headers.emplace_back("X-Total-Count", std::to_string(total));
    co_return reply;
  }

  runtime::Task<ControlReply> get(ControlRequest request) {
    const rows::RowPtr row = find_row(request.argument);
    if (!row) co_return not_found(request.argument);
    Viewing viewing = make_viewing();
    co_return ControlReply{200, view_of(kind_, viewing, *row)};
  }

  // POST when there is no argument, else PUT.
  runtime::Task<ControlReply> write(ControlRequest request) {
    std::function<Edit()> job = [this, &request] { return make_edit(request.argument, request.body); };
    Edit edit;
    if (request.body.size() <= kMaxInlineRequest) {
      edit = job();
    } else {
      runtime::Task<Edit> editing = in_pool(plane_.ports(), job);
      edit = co_await std::move(editing);
    }
    if (edit.refusal) co_return std::move(*edit.refusal);
    runtime::Task<ControlReply> saving = save(edit.row, request.caller, edit.is_new ? "created" : "updated");
    ControlReply reply = co_await std::move(saving);
    if (reply.status != 200) co_return reply;
    if (request.argument.empty()) reply.status = 201;
    for (const auto& secret : edit.secrets) reply.body[secret.key()] = secret.value();
    co_return reply;
  }

  runtime::Task<ControlReply> deactivate(ControlRequest request) {
    return end(std::move(request), rows::State::deactivated);
  }
  runtime::Task<ControlReply> remove(ControlRequest request) {
    return end(std::move(request), rows::State::deleted);
  }

 private:
  Viewing make_viewing() const {
    return {plane_.store(), plane_.spec(), plane_.ports().loop.wall_now(), std::nullopt};
  }

  rows::RowPtr find_row(const std::string& id) const {
    if (kind_.kind == rows::Kind::workflow && id == default_workflow()->id) return default_workflow();
    return plane_.store().find(kind_.kind,
                               kind_.canonical_id != nullptr ? kind_.canonical_id(id).value_or("") : id);
  }

  ControlReply not_found(const std::string& id) const {
    return control_failure(404, "there is no " + rows::name_of(kind_.kind) + " " + printable(id));
  }

  // The id of a row that the client names, in the path or in the body.
  FieldCheck choose_id(Draft& draft) const {
    const std::string field(kind_.id_field.empty() ? "id" : kind_.id_field);
    const bool body_names_it = kind_.has_post;
    if (body_names_it && draft.id.empty()) {
      draft.id = find_string(draft.fields, field);
      if (draft.id.empty()) return FieldError{field, "is required, as a string"};
      if (plane_.store().find(kind_.kind, draft.id)) return FieldError{field, "is taken", 409};
    }
    auto id = kind_.canonical_id(draft.id);
    if (!id) return FieldError{field, id.error().message()};
    draft.id = std::move(*id);
    if (!body_names_it) return std::nullopt;
    if (draft.fields.emplace(field, draft.id).first->value() != json::value(draft.id))
      return FieldError{field, "differs from the path; a row cannot be renamed"};
    return std::nullopt;
  }

  Edit make_edit(const std::string& id, std::string_view body) const {
    if (body.starts_with("\xEF\xBB\xBF")) body.remove_prefix(3);  // some editors begin a file with it
    auto parsed = identity::jose::parse_strict_object(body, {.max_bytes = kMaxRowRequest, .max_depth = 24});
    if (!parsed)
      return Edit::refused(control_failure(400, "the body is no JSON object: " + parsed.error().message()));
    Draft draft{plane_.store(), plane_.spec(), plane_.ports().entropy, id, nullptr, std::move(*parsed), {}};
    if (kind_.canonical_id != nullptr)
      if (auto error = choose_id(draft)) return Edit::refused(error->reply());
    // One read for both, so that a deletion that arrives meanwhile wins over this edit.
    const rows::RowPtr former = plane_.store().table().find(kind_.kind, draft.id).row;
    if (former && former->state != rows::State::deleted) draft.former = former;
    if (kind_.canonical_id == nullptr && !id.empty()) {
      if (!draft.former) return Edit::refused(not_found(id));
      if (former->state == rows::State::deactivated)
        return Edit::refused(control_failure(409, "a deactivated key cannot be changed"));
      for (const auto& field : state::fields_of(*former))
        if (field.key() != "secret_hash") draft.fields.emplace(field.key(), field.value());
    }
    const ApiSpec& spec = plane_.spec();
    FieldCheck error = spec.check(spec.schema(kind_.schema), draft.fields, ApiSpec::Source::request);
    if (!error) error = kind_.prepare(draft);
    if (error) return Edit::refused(error->reply());
    std::string stored = stored_text(draft.fields);
    if (stored.size() > rows::kMaxBody)
      return Edit::refused(control_failure(413, "a row holds at most 1 MiB"));
    return {std::nullopt,
            std::make_shared<const rows::Row>(rows::next_version(former.get(), kind_.kind, draft.id,
                                                                 rows::State::live, std::move(stored),
                                                                 plane_.ports().loop.wall_now())),
            std::move(draft.secrets), !draft.former};
  }

  runtime::Task<ControlReply> end(ControlRequest request, rows::State state) {
    rows::RowPtr row = find_row(request.argument);
    if (!row) co_return not_found(request.argument);
    if (auto error = check_removal(plane_.store(), *row)) co_return error->reply();
    // To deactivate twice sends the same version again, which tells whether all members have it by now.
    if (row->state != state)
      row = std::make_shared<const rows::Row>(rows::next_version(row.get(), row->kind, row->id, state,
                                                                 row->body, plane_.ports().loop.wall_now()));
    runtime::Task<ControlReply> saving =
        save(row, request.caller, state == rows::State::deleted ? "deleted" : "deactivated");
    co_return co_await std::move(saving);
  }

  runtime::Task<ControlReply> save(rows::RowPtr row, Caller caller, const char* verb) {
    std::vector<rows::RowPtr> written(1, row);
    runtime::Task<Result<json::object>> writing =
        plane_.write(std::move(written), std::move(caller), rows::name_of(kind_.kind) + "." + verb, row->id);
    const Result<json::object> confirmation = co_await std::move(writing);
    if (!confirmation) co_return failure_of(confirmation.error());
    ControlReply reply;
    if (row->state == rows::State::deleted) {
      reply.body["id"] = row->id;
      reply.body["deleted"] = true;
    } else {
      Viewing viewing = make_viewing();
      reply.body = view_of(kind_, viewing, *row);
    }
    for (const auto& field : *confirmation) reply.body[field.key()] = field.value();
    co_return reply;
  }

  ControlPlane& plane_;
  const RowKind& kind_;
};

ControlReply guardrail_types(const ApiSpec& spec) {
  json::array types;
  for (const json::value& type : spec.schema("Guardrail").at("properties").at("type").at("enum").as_array()) {
    const json::object& schema = spec.schema("Guardrail_" + std::string(type.as_string()));
    json::object defaults;
    spec.add_defaults(schema, defaults);
    types.push_back(json::object{{"type", type},
                                 {"label", schema.at("title")},
                                 {"defaults", defaults},
                                 {"schema", spec.inlined(schema)}});
  }
  return list_reply(types);
}

ControlReply guardrail_names(const RowStore& store) {
  std::set<std::string> names;
  for (const rows::RowPtr& row : store.list(rows::Kind::guardrail)) names.insert(row->id);
  return list_reply(json::array(names.begin(), names.end()));
}

ControlReply model_categories(const RowStore& store, const ApiSpec& spec) {
  std::map<std::string, size_t> counts;
  for (const rows::RowPtr& row : store.list(rows::Kind::model)) {
    json::object fields = state::fields_of(*row);
    if (const json::array* categories = fields["categories"].if_array())
      for (const json::value& category : *categories) ++counts[json::serialize(category)];
  }
  json::array categories;
  categories.push_back(json::object{{"category", "all"}, {"count", store.table().count(rows::Kind::model)}});
  for (const json::value& name :
       spec.schema("Model").at("properties").at("categories").at("items").at("enum").as_array())
    categories.push_back(json::object{{"category", name}, {"count", counts[json::serialize(name)]}});
  return list_reply(categories);
}

void serve_kind(RouteTable& table, ControlPlane& plane, const RowKind& kind) {
  auto routes = std::make_shared<RowRoutes>(plane, kind);
  auto on = [&](const char* method, const char* rest, auto action, size_t max_body_bytes = 0) {
    table.on(
        std::string(method) + " /v1/" + std::string(kind.path) + rest,
        when_ready(plane, [routes, action](
                              ControlRequest request) { return ((*routes).*action)(std::move(request)); }),
        {.max_body_bytes = max_body_bytes, .audits_itself = true});
  };
  on("GET", "", &RowRoutes::list);
  on("GET", "/{id}", &RowRoutes::get);
  if (kind.has_post) on("POST", "", &RowRoutes::write, kMaxRowRequest);
  if (kind.canonical_id == nullptr) on("POST", "/{id}/deactivate", &RowRoutes::deactivate);
  if (kind.kind == rows::Kind::combo) on("POST", "/{id}/validate", &RowRoutes::get);
  if (kind.kind == rows::Kind::provider) on("GET", "/overrides", &RowRoutes::list);
  if (kind.kind == rows::Kind::workflow) return;  // versions are immutable
  on("PUT", "/{id}", &RowRoutes::write, kMaxRowRequest);
  on("DELETE", "/{id}", &RowRoutes::remove);
}

}  // namespace

RouteTable::Action when_ready(const ControlPlane& plane, RouteTable::Action action) {
  return [&plane, action = std::move(action)](ControlRequest request) {
    if (plane.is_ready()) return action(std::move(request));
    return reply_now(control_failure(503, "this node is still catching up with its cluster"));
  };
}

void serve_rows(RouteTable& table, ControlPlane& plane) {
  for (const RowKind& kind : row_kinds()) serve_kind(table, plane, kind);
  table.on("GET /v1/guardrails/types",
           [&plane](const ControlRequest&) { return reply_now(guardrail_types(plane.spec())); });
  table.on("GET /v1/workflows/guardrails", when_ready(plane, [&plane](const ControlRequest&) {
             return reply_now(guardrail_names(plane.store()));
           }));
  table.on("GET /v1/models/categories", when_ready(plane, [&plane](const ControlRequest&) {
             return in_pool<ControlReply>(plane.ports(),
                                          [&plane] { return model_categories(plane.store(), plane.spec()); });
           }));
}

}  // namespace kith::admin
