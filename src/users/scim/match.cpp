// The part of Directory that says who a login is at the provider (docs/decisions/0054-scim.md).

#include <algorithm>

#include "users/scim/directory.h"

namespace kith::users::scim {

// Whoever has the name now decides. Entra ID renames a user as it deletes it, so a former name counts too,
// but only where no link says whom that user stands for.
bool Directory::is_barred(const Resources& users, By by, std::string_view name) {
  const std::vector<const Resource*> named = all_with(users.by_key, key_of(by, name));
  if (std::ranges::any_of(named, &Resource::exists))
    return std::ranges::any_of(named,
                               [](const Resource* user) { return user->exists() && !user->is_active(); });
  if (!named.empty()) return true;
  return by == By::name &&
         std::ranges::any_of(all_with(users.by_key, key_of(By::former_name, name)), [](const Resource* user) {
           return !user->is_active() && user->subject.empty();
         });
}

const Directory::Resource* Directory::unlinked_user(const Resources& users, const Login& login) {
  for (const std::string& name : login.names)
    for (const Resource* user : all_with(users.by_key, key_of(login.by, name)))
      if (user->is_active() && user->subject.empty()) return user;
  return nullptr;
}

// A deleted user comes back as a new one of its own name or externalId. Taking a colleague's is no way back.
bool Directory::succeeds(const Resource& user, const Resource& deleted) {
  return std::ranges::any_of(deleted.keys, [&user](std::string key) {
    if (key.front() == static_cast<char>(By::former_name)) key.front() = static_cast<char>(By::name);
    return key.front() != static_cast<char>(By::email) && std::ranges::count(user.keys, key) > 0;
  });
}

Match Directory::match(std::string_view connector, const Login& login, bool with_groups) {
  const auto lock = current();
  const Tenant& tenant = tenant_of(connector);
  const std::vector<const Resource*> linked = all_with(tenant.by_subject, login.subject);
  const Resource* user = nullptr;
  for (const Resource* one : linked) {
    if (!one->exists()) continue;
    if (!one->is_active()) return {.is_disabled = true};
    if (user == nullptr) user = one;
  }
  Match found{.is_linked = user != nullptr};
  if (user == nullptr) {
    const auto bars = [&](const std::string& name) { return is_barred(tenant.users, login.by, name); };
    if (std::ranges::any_of(login.names, bars) || std::ranges::any_of(login.unproven_names, bars))
      return {.is_disabled = true};
    user = unlinked_user(tenant.users, login);
    const auto is_deleted = [](const Resource* one) { return one->row != nullptr; };
    const auto is_succeeded = [user](const Resource* one) {
      return user != nullptr && succeeds(*user, *one);
    };
    if (std::ranges::any_of(linked, is_deleted) && std::ranges::none_of(linked, is_succeeded))
      return {.is_disabled = true};
  }
  if (user == nullptr) return found;
  found.id = user->id;
  if (!with_groups) return found;
  for (const Resource* group : user->related)
    if (group->exists()) found.groups.push_back(group->name);
  // A removal holds when its group is renamed or deleted, since a login may have brought any of its names.
  for (const Resource* group : user->left_groups) {
    found.left_groups.push_back(group->name);
    found.left_groups.insert(found.left_groups.end(), group->former_names.begin(), group->former_names.end());
  }
  std::ranges::sort(found.groups);
  return found;
}

Namesakes Directory::namesakes(std::string_view connector, std::string_view user) {
  const auto lock = current();
  const Resources& users = tenant_of(connector).users;
  const Resource* resource = users.find(user);
  Namesakes found;
  if (resource == nullptr || !resource->row) return found;
  Stored stored = decode_stored(*resource->row);
  found.names = std::move(stored.former_names);
  found.names.insert(found.names.begin(), resource->name);
  if (const std::string_view id = find_string(stored.attributes, "externalId"); !id.empty())
    found.external_ids.emplace_back(id);
  std::vector<std::string> keys;
  for (const std::string& name : found.names) {
    keys.push_back(key_of(By::name, name));
    keys.push_back(key_of(By::former_name, name));
  }
  for (const std::string& id : found.external_ids) keys.push_back(key_of(By::external_id, id));
  for (const std::string& key : keys) {
    for (const Resource* other : all_with(users.by_key, key)) {
      found.were_disabled |= !other->exists() || other->activity != nullptr;
      if (!other->subject.empty() && std::ranges::count(found.subjects, other->subject) == 0)
        found.subjects.push_back(other->subject);
    }
  }
  return found;
}

}  // namespace kith::users::scim
