// What is special about each kind of row: the form of its ids, the rules that a schema cannot express, and
// the fields that are derived when a row is shown. Everything here is for any thread.
#pragma once

#include <set>
#include <span>

#include "admin/api/spec.h"
#include "admin/storage/row_store.h"

namespace kith::admin {

// A row on its way in. Its fields have passed the schema.
struct Draft {
  const RowStore& store;
  const ApiSpec& spec;
  runtime::Entropy& entropy;
  std::string id;        // empty in a POST, unless the body names the row
  rows::RowPtr former;   // null: there is none
  json::object fields;   // what will be stored
  json::object secrets;  // added to the response, and stored nowhere
};

// The rows that one response shows.
struct Viewing {
  const RowStore& store;
  const ApiSpec& spec;
  WallTime now;
  std::optional<std::set<std::string>> active_workflows;  // found when it is first needed
};

struct RowKind {
  rows::Kind kind;
  std::string_view path;      // "auth-keys"
  std::string_view schema;    // "AuthKey"
  std::string_view id_field;  // the field that repeats the id; may be empty
  // Null: the node makes the ids. Then there is no PUT that creates, and lists begin with the newest.
  Result<std::string> (*canonical_id)(std::string_view id);
  FieldCheck (*prepare)(Draft& draft);
  void (*describe)(Viewing& viewing, const rows::Row& row, json::object& view);
  bool has_post = false;
};

std::span<const RowKind> row_kinds();
const RowKind* find_row_kind(rows::Kind kind);  // null for a kind of a later version

json::object view_of(const RowKind& kind, Viewing& viewing, const rows::Row& row);
// Why the row cannot be deleted or deactivated, if it cannot.
FieldCheck check_removal(const RowStore& store, const rows::Row& row);
// The body of a row with these fields. They are sorted, so that an import stores what was exported.
std::string stored_text(const json::object& fields);
// Of a body from an export.
FieldCheck check_stored(const RowKind& kind, const ApiSpec& spec, const std::string& id, json::object& body);

// The workflow of requests that no other one matches. It is the same on every node, and not stored.
rows::RowPtr default_workflow();

}  // namespace kith::admin
