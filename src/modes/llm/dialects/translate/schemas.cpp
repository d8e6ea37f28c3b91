#include "modes/llm/dialects/translate/schemas.h"

#include <map>
#include <set>
#include <vector>

#include "modes/llm/dialects/translate/translation.h"

namespace kith::modes::llm::dialects {

namespace {

bool is_union(Json member) { return is_one_of(member.key(), {"anyOf", "oneOf", "allOf"}); }
bool is_map_of_schemas(Json member) {
  return member.is_object() && is_one_of(member.key(), {"properties", "$defs", "definitions"});
}

bool describes_object(Json schema) {
  const Json type = schema["type"];
  for (const Json one : type)
    if (one == "object") return true;
  return type == "object" || (!type && schema["properties"]);
}

bool has_backtracking(std::string_view pattern) {
  for (const std::string_view part : {"(?=", "(?!", "(?<=", "(?<!", "\\b", "\\B", "\\1", "\\2"})
    if (pattern.find(part) != std::string_view::npos) return true;
  return false;
}

bool claude_refuses(Json member) {
  const Json key = member.key();
  if (key == "minItems") return member.count().value_or(0) > 1;
  if (key == "pattern") return has_backtracking(member.text());
  if (key == "format")
    return !is_one_of(member, {"date-time", "time", "date", "duration", "email", "hostname", "uri", "ipv4",
                               "ipv6", "uuid"});
  return is_one_of(key, {"minimum",
                         "maximum",
                         "exclusiveMinimum",
                         "exclusiveMaximum",
                         "multipleOf",
                         "minLength",
                         "maxLength",
                         "maxItems",
                         "uniqueItems",
                         "contains",
                         "minContains",
                         "maxContains",
                         "minProperties",
                         "maxProperties",
                         "propertyNames",
                         "not",
                         "if",
                         "then",
                         "else",
                         "dependentRequired",
                         "dependentSchemas",
                         "discriminator"});
}

// The recursion is as deep as the JSON, which its parser limits.
class ClaudeSubset {
 public:
  std::optional<std::string> run(Json schema) {
    write(schema, "#");
    if (!is_possible_ || is_recursive()) return std::nullopt;
    return is_changed_ ? std::move(out_) : std::string(schema.raw());
  }

 private:
  // owner: the reference to the definition that the schema is part of.
  void write(Json schema, const std::string& owner) {
    if (!schema.is_object()) {
      json_.list(schema.raw());
      return;
    }
    const Json others = schema["additionalProperties"];
    const bool closes = describes_object(schema) && !others.is_false();
    if (schema["patternProperties"] || schema["prefixItems"] || (schema["oneOf"] && schema["anyOf"]) ||
        ((schema["oneOf"] || schema["anyOf"]) && schema["properties"]) ||
        (closes &&
         (others.is_object() || (schema["properties"].empty() && (others || !schema["properties"])))))
      is_possible_ = false;
    if (const Json reference = schema["$ref"]; reference.is_string()) add_reference(owner, reference.text());
    std::string notes;
    json_.object();
    for (const Json member : schema) {
      if (claude_refuses(member)) {
        JsonWriter(notes).member(member);
      } else if (member.key() != "description" && !(closes && member.key() == "additionalProperties")) {
        write_member(member, owner);
      }
    }
    if (closes) json_.raw("additionalProperties", "false");
    std::string description(schema["description"].escaped());
    if (!notes.empty())
      description.append(description.empty() ? "" : "\\n\\n").append(escape("{" + notes + "}"));
    if (!description.empty()) json_.escaped("description", description);
    json_.end_object();
    is_changed_ = is_changed_ || closes || !notes.empty();
  }

  void write_member(Json member, const std::string& owner) {
    const Json key = member.key();
    if (is_map_of_schemas(member)) {
      json_.object(key.escaped());
      for (const Json inner : member) {
        json_.list(inner.key().raw());
        out_.push_back(':');
        if (key == "properties") {
          write(inner, owner);
        } else {
          write(inner, "#/" + key.text() + "/" + inner.key().text());
        }
      }
      json_.end_object();
    } else if (member.is_array() && is_union(member)) {
      is_changed_ = is_changed_ || key == "oneOf";
      json_.array(key == "allOf" ? "allOf" : "anyOf");
      for (const Json inner : member) write(inner, owner);
      json_.end_array();
    } else if (key == "items") {
      json_.raw("items", "");
      write(member, owner);
    } else {
      json_.member(member);
    }
  }

  void add_reference(const std::string& owner, std::string target) {
    if (!target.starts_with("#/")) is_possible_ = false;

    if (!references_[owner].insert(target).second) return;
    ++referrers_[std::move(target)];
  }

  // Takes away the definitions that nothing refers to. What remains is a cycle.
  bool is_recursive() {
    std::vector<std::string> free;
    for (const auto& entry : references_)
      if (!referrers_.contains(entry.first)) free.push_back(entry.first);
    while (!free.empty()) {
      const auto removed = references_.extract(free.back());
      free.pop_back();
      if (removed.empty()) continue;
      for (const std::string& target : removed.mapped())
        if (--referrers_[target] == 0) free.push_back(target);
    }
    return !references_.empty();
  }

  std::string out_;
  JsonWriter json_{out_};
  std::map<std::string, std::set<std::string>> references_;
  std::map<std::string, size_t> referrers_;
  bool is_changed_ = false, is_possible_ = true;
};

}  // namespace

std::optional<std::string> in_claude_subset(Json schema) {
  if (!schema.is_object()) return std::nullopt;
  return ClaudeSubset().run(schema);
}

bool is_strict_for_openai(Json schema) {
  if (!schema.is_object() || schema["allOf"] || schema["oneOf"] || schema["format"] == "uri") return false;
  if (describes_object(schema)) {
    if (!schema["additionalProperties"].is_false() || !schema["properties"].is_object()) return false;
    std::set<std::string_view> required;
    for (const Json name : schema["required"]) required.insert(name.escaped());
    for (const Json property : schema["properties"])
      if (!required.contains(property.key().escaped())) return false;
  }
  for (const Json member : schema) {
    if (member.key() == "items" && !is_strict_for_openai(member)) return false;
    for (const Json inner : is_map_of_schemas(member) || is_union(member) ? member : Json())
      if (!is_strict_for_openai(inner)) return false;
  }
  return true;
}

bool has_union_at_top(Json schema) { return schema["anyOf"] || schema["oneOf"] || schema["allOf"]; }

std::string without_union_at_top(Json schema) {
  std::string out, properties, unions;
  std::set<std::string_view> names;
  const auto add_properties = [&](Json of) {
    for (const Json property : of["properties"].is_object() ? of["properties"] : Json())
      if (names.insert(property.key().escaped()).second) JsonWriter(properties).member(property);
  };
  add_properties(schema);
  JsonWriter json(out);
  json.object().escaped("type", "object");
  for (const Json member : schema) {
    if (is_union(member)) {
      JsonWriter(unions).member(member);
      for (const Json alternative : member) add_properties(alternative);
    } else if (!is_one_of(member.key(), {"type", "properties", "description"})) {
      json.member(member);
    }
  }
  json.object("properties").list(properties).end_object();
  std::string description(schema["description"].escaped());
  description.append(description.empty() ? "" : "\\n\\n").append(escape(compact("{" + unions + "}")));
  json.escaped("description", description).end_object();
  return out;
}

}  // namespace kith::modes::llm::dialects
