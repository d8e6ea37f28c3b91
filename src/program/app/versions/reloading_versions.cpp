#include "app/versions/reloading_versions.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "admin/api/pieces.h"
#include "app/configuration/changes.h"
#include "app/versions/shared_part.h"
#include "base/text.h"
#include "config/schema.h"
#include "config/typing.h"
#include "crypto/hash.h"
#include "versions/own_digest.h"
#include "versions/pieces.h"

namespace kith::app {
namespace {

std::string line_of_problem(const config::Problem& problem) {
  return problem.path.empty() ? problem.message : printable(problem.path, 300) + ": " + problem.message;
}

std::string error_lines(const Loaded& loaded) {
  std::string lines;
  for (const config::Problem& problem : loaded.problems)
    if (problem.severity == config::Severity::error) lines += "\n" + line_of_problem(problem);
  return lines;
}

// A hash is made to be stored, and some keys for a secret take the name of its file too.
bool may_be_in_a_version(const std::string& path, const json::value& text, const Config& config,
                         runtime::Files& files) {
  if (path.ends_with(".passwordHash")) return true;
  if (path.find(".secretHashes") != std::string::npos) return text.get_string().starts_with("sha256:");
  const std::string name(std::string_view(text.get_string()));
  return files.exists(name.starts_with('/') ? name : config.directory + "/" + name);
}

// Short, since the value may hold a secret.
std::string file_digest_of(std::string_view text) {
  return hex(crypto::sha256(as_bytes(text))).substr(0, versions::ConfigVersion::kFileDigestDigits);
}

std::string file_digest_of(const json::key_value_pair& member) {
  return file_digest_of(std::string(member.key()) + ":" + json::serialize(member.value()));
}

// A file without any of these has left all that it serves to the versions, and has closed nothing by that.
bool serves_something(const json::key_value_pair& member) {
  const std::string_view key = member.key();
  return key != "version" && key != "compatibility" && key != "http" && key != "session" && key != "logger";
}

bool has_digest(std::string_view digests, std::string_view digest) {
  for (size_t at = 0; at < digests.size(); at += digest.size())
    if (digests.substr(at, digest.size()) == digest) return true;
  return false;
}

// Says whose file it is: to go back to what another node's file has is an edit. text: "" for the node alone.
std::string own_digest_of(const std::string& node, const std::string& text = "") {
  return versions::kOwnDigestSign + file_digest_of(node + "\n" + text).substr(1);
}

}  // namespace

ReloadingVersions::ReloadingVersions(Parts parts)
    : Versions(parts.plane, parts.scope, parts.log),
      parts_(std::move(parts)),
      file_part_(shared_part(parts_.running.text.reveal_text())) {}

std::optional<Config> ReloadingVersions::begin() {
  std::optional<Config> amended;
  begin_with([&](Content content) {
    Loaded loaded = parts_.reloader.begin_with(overlay_of(std::move(content)), parts_.running);
    if (loaded.ok()) amended = std::move(loaded.config);
    return amended.has_value();
  });
  return amended;
}

std::string ReloadingVersions::file_digest(bool always) const {
  if (!always && !parts_.running.overlay_digest.empty()) return "";
  const json::object shared = file_part_.value_or(json::object());
  return hex(crypto::sha256(as_bytes(json::serialize(shared))));
}

std::vector<std::string> ReloadingVersions::file_digests() const {
  const json::object shared = file_part_.value_or(json::object());
  // Never none, which is how a version says that it does not know the files.
  std::vector<std::string> digests(1, std::string(versions::ConfigVersion::kFileDigestDigits, '0'));
  digests.reserve(3 * shared.size() + 2);
  digests.push_back(own_digest_of(plane().node_id()));
  for (const auto& member : shared) {
    const std::string digest = file_digest_of(member);
    digests.push_back(digest);
    digests.push_back(own_digest_of(plane().node_id(), digest));
    digests.push_back(file_digest_of(std::string_view(member.key())));
  }
  return digests;
}

const ReloadingVersions::Overridden& ReloadingVersions::overridden() const {
  if (compared_row_ == running_row() && compared_text_ == parts_.running.text) return overridden_;
  compared_row_ = running_row();
  compared_text_ = parts_.running.text;
  overridden_ = {};
  const auto version =
      compared_row_ ? versions::ConfigVersion::of(*compared_row_) : versions::ConfigVersion();
  if (!version.content) return overridden_;
  const Result<versions::VersionContent> content =
      unpack_content(join_pieces(*version.content, plane().store().table()));
  const Result<json::object>& shared = file_part_;
  if (!content || !shared) return overridden_;
  // Only the running version is asked: what a file had at an earlier one may lack an edit that has run since.
  const std::string& node = plane().node_id();
  const bool knows_own_file = has_digest(version.file_digests, own_digest_of(node));
  const auto is_edited = [&](const json::key_value_pair& member) {
    const std::string digest = file_digest_of(member);
    return !version.file_digests.empty() &&
           !has_digest(version.file_digests, knows_own_file ? own_digest_of(node, digest) : digest);
  };
  for (const auto& member : *shared) {
    const json::value* in_force = find(content->settings, member.key());
    if (in_force != nullptr ? *in_force == member.value() : member.key() == "compatibility") continue;
    overridden_.all.emplace_back(member.key());
    if (is_edited(member)) overridden_.edited.emplace_back(member.key());
  }
  overridden_.differing = overridden_.all;
  const bool serves = std::ranges::any_of(*shared, serves_something);
  for (const auto& member : content->settings) {
    const std::string_view key = member.key();
    if (shared->contains(key)) continue;
    overridden_.differing.emplace_back(key);
    if (serves && has_digest(version.file_digests, file_digest_of(key))) overridden_.edited.emplace_back(key);
  }
  return overridden_;
}

runtime::Task<Result<versions::VersionContent>> ReloadingVersions::file_content() {
  versions::VersionContent content;
  config::Overlay recording;
  recording.read_document = [&content](const std::string& name, const config::Overlay::ReadFile& read_file) {
    Result<std::string> text = read_file();
    if (text) content.documents[name] = config::as_utf8(*text);
    return text;
  };
  runtime::Task<Result<Loaded>> trying = parts_.reloader.try_out(std::move(recording), nullptr);
  KITH_CO_TRY(const Loaded loaded, co_await std::move(trying));
  const std::function<Result<json::object>()> job = [&loaded] {
    return shared_part(loaded.config.text.reveal_text());
  };
  auto parsing = admin::in_pool<Result<json::object>>(parts_.plane.ports(), job);
  KITH_CO_TRY(content.settings, co_await std::move(parsing));
  visit_plain_secrets(content.settings, loaded.config.secrets,
                      [&](const std::string& path, json::value& text) {
                        if (!may_be_in_a_version(path, text, loaded.config, parts_.plane.ports().files))
                          text = config::kMasked;
                      });
  co_return content;
}

runtime::Task<Result<void>> ReloadingVersions::rehearse(Config fresh, std::vector<std::string>& waiting) {
  const std::function<Result<Changes>()> job = [this, &fresh] { return compare(parts_.running, fresh); };
  runtime::Loop& loop = parts_.plane.ports().loop;
  auto compared = co_await runtime::run_in_pool<Result<Changes>>(loop, parts_.reloader.pool(), job);
  if (!compared) co_return Error(Code::unavailable, "too much work at hand");
  KITH_CO_TRY(Changes changes, std::move(*compared));
  waiting = std::move(changes.waiting);
  runtime::Task<Result<void>> building = parts_.rehearse(std::move(changes.next));
  co_return co_await std::move(building);
}

runtime::Task<Result<std::vector<std::string>>> ReloadingVersions::try_out(Content content) {
  config::Overlay overlay = content ? overlay_of(content) : config::Overlay();
  std::vector<std::string> waiting;
  const Reloader::Rehearse rehearsal = [this, &waiting](Config fresh) {
    return rehearse(std::move(fresh), waiting);
  };
  runtime::Task<Result<Loaded>> trying = parts_.reloader.try_out(std::move(overlay), rehearsal);
  const Result<Loaded> loaded = co_await std::move(trying);
  if (!loaded && loaded.error().code() == Code::unavailable) co_return loaded.error();
  if (!loaded) co_return Error(Code::invalid, "\n" + loaded.error().message(), Side::config);
  std::string errors = error_lines(*loaded);
  if (content) {
    visit_plain_secrets(
        content->settings, loaded->config.secrets, [&](const std::string& path, json::value& text) {
          if (may_be_in_a_version(path, text, loaded->config, parts_.plane.ports().files)) return;
          errors +=
              "\n" + printable(path, 300) +
              ": a version holds no secret: write <name> or {{ env.NAME }}, and give each node the value";
        });
  }
  if (!errors.empty()) co_return Error(Code::invalid, errors, Side::config);
  std::vector<std::string> warnings;
  warnings.reserve(loaded->problems.size());
  for (const config::Problem& problem : loaded->problems) warnings.push_back(line_of_problem(problem));
  if (content && file_part_) {
    std::vector<std::string> left_out = overridden().edited;
    std::erase_if(left_out, [&](const std::string& key) {
      const json::value *in_file = find(*file_part_, key), *in_version = find(content->settings, key);
      return in_file != nullptr && in_version != nullptr ? *in_file == *in_version : in_file == in_version;
    });
    if (!left_out.empty())
      warnings.push_back("the file of " + parts_.plane.node_id() + " has edits of " + in_words(left_out) +
                         ", which count only if this version has them too");
  }
  if (loaded->config.gateway.apps.empty() && !parts_.running.gateway.apps.empty())
    warnings.emplace_back("it has no apps, so every request for those that run now gets 404");
  if (!waiting.empty()) warnings.push_back("a restart is needed for " + in_words(waiting));
  co_return warnings;
}

runtime::Task<Result<void>> ReloadingVersions::run(Content content, uint64_t number) {
  runtime::Task<Result<Reloader::Taken>> adopting =
      parts_.reloader.adopt(content ? overlay_of(std::move(content)) : config::Overlay(),
                            "version " + std::to_string(number) + " of the cluster");
  const Result<Reloader::Taken> taken = co_await std::move(adopting);
  if (!taken) co_return taken.error();
  co_return Result<void>();
}

}  // namespace kith::app
