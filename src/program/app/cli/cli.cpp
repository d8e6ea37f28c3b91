#include "app/cli/cli.h"

#include <signal.h>
#include <termios.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <iostream>

#include "admin/extension.h"
#include "app/cli/cli_apps.h"
#include "app/cli/cli_explain.h"
#include "app/cli/cli_help.h"
#include "app/cli/cli_init.h"
#include "app/cli/cli_join.h"
#include "app/cli/cli_migrate.h"
#include "app/cli/cli_node.h"
#include "app/cli/cli_scripts.h"
#include "app/cli/cli_start.h"
#include "app/cli/cli_upgrade.h"
#include "app/cli/current_version.h"
#include "app/cli/local_config.h"
#include "app/configuration/cluster_file.h"
#include "app/configuration/compatibility.h"
#include "app/configuration/file_limits.h"
#include "app/configuration/keys.h"
#include "app/configuration/printable.h"
#include "app/configuration/reach.h"
#include "app/configuration/sources.h"
#include "app/state_folder.h"
#include "app/upgrade/changes_report.h"
#include "app/upgrade/level_advice.h"
#include "app/upgrade/lowered_level.h"
#include "app/version.h"
#include "app/versions/next_start.h"
#include "app/versions/stored_secret_chooser.h"
#include "base/text.h"
#include "config/level_rules.h"
#include "config/yaml_text.h"
#include "crypto/ed25519.h"
#include "crypto/password.h"
#include "demo/demo.h"
#include "demo/models_tour.h"
#include "platform/journal_priority.h"
#include "platform/service_identity.h"
#include "platform/system.h"
#include "platform/wall_clock.h"
#include "redis/server/keyspace.h"
#include "runtime/random.h"

namespace kith::app {

namespace {

constexpr size_t kMaxPassword = 1024;

struct Options {
  std::vector<std::string> arguments;  // as they were given
  SourceOptions source;
  NodeOptions node;
  ExplainOptions explain;
  ScriptTestOptions script;
  InitOptions init;
  JoinOptions join;
  UpgradeOptions upgrade;
  demo::Options demo;
  std::string format = "text";
  std::string show_format = "yaml";
  std::string schema_format = "json";
  std::string out_file;
  bool demands_version = false;  // validate
};

// The product family writes long options with one dash.
std::vector<std::string> with_two_dashes(std::vector<std::string> arguments) {
  for (std::string& one : arguments) {
    for (std::string_view name : {"-config", "-secretProvider", "-verbose", "-version", "-help"}) {
      if (one == name || (one.starts_with(name) && one[name.size()] == '=')) {
        one.insert(0, "-");
        break;
      }
    }
  }
  return arguments;
}

class Commands {
 public:
  Commands(Shell& shell, const RunNode& run_node) : shell_(shell), run_node_(run_node) {}

  int run(const Options& options) {
    std::optional<NextStart> start;
    Loaded loaded = load_for_start(options, start);
    if (!loaded.ok() && stored_ && stored_->needs_start()) {
      // It serves nobody until it has the real ones.
      stored_->stand_in_with(
          crypto::Secret(std::string_view(hex(runtime::random_bytes(shell_.entropy, 32)))));
      if (Loaded waiting = load_for_start(options, start); waiting.ok()) loaded = std::move(waiting);
    }
    if (!loaded.ok()) {
      for (const config::Problem& problem : loaded.problems)
        shell_.err << platform::journal_priority(problem) << config::to_line(problem) << '\n';
      return kFailed;
    }
    auto sink = platform::make_log_sink(loaded.config.logger);
    Log log(sink, "config");
    for (const config::Problem& problem : loaded.problems) {
      log.warn(problem.path.empty() ? problem.message : problem.path + ": " + problem.message,
               {{"file", problem.file}, {"line", problem.place.line}, {"column", problem.place.column}});
    }
    if (start && !start->refusal.empty())
      log.warn("the file's edits do not count", {{"error", start->refusal}});
    ConfigSource again{[this, options](const crypto::Secret* text, const config::Overlay& overlay) {
                         return load(options, text, overlay);
                       },
                       [this, options](const std::vector<std::string>& files) {
                         return stamp_sources(options.source, shell_.around, files);
                       }};
    again.file_stamp = watch_config_file(options.source, shell_.around);
    if (remote_->is_open()) again.remote = remote_;
    again.decided = decided_;
    again.stored = stored_;
    if (const std::string file = choose_config(options.source, shell_.around).value_or("");
        !cluster_file_of(file).empty())
      again.file = file;
    if (start) again.start = std::make_shared<const NextStart>(*std::move(start));
    start.reset();
    if (options.source.config != "-") {
      again.run = options.arguments;
      again.check = check_arguments(options.source);
    }
    return run_node_(std::move(loaded.config), std::move(sink), std::move(again));
  }

  int validate(const Options& options) {
    Loaded loaded = load_with_service_variables(options);
    if (loaded.ok()) warn_of_service_view(options, loaded);
    std::optional<Config> of_version = check_edits(options, loaded);
    if (loaded.ok()) warn_of_state_folder(options.source.config, loaded);
    if (loaded.ok()) warn_of_revocation_lists(options.source.config, loaded);
    if (loaded.ok() && !of_version) of_version = check_version(options, loaded);
    if (loaded.ok()) add_start_refusal(options, of_version ? *of_version : loaded.config, false, loaded);
    const Compatibility level = loaded.config.gateway.compatibility;
    const BehaviorChanges above = changes_above(level, loaded.changes);
    if (options.format == "json") {
      json::object out{{"valid", loaded.ok()}, {"problems", config::to_json(loaded.problems)}};
      json::object shown = level_as_json(level, loaded.config.level_source, decided_->found.decision);
      add_risks(shown, level, above);
      out["compatibility"] = std::move(shown);
      out["higher_levels"] = changes_as_json(above);
      if (loaded.ok()) out["reach"] = report_reach(loaded.config).to_json();
      shell_.out << json::serialize(out) << '\n';
      return loaded.ok() ? kDone : kFailed;
    }
    // Beside the result, which scripts compare.
    if (loaded.ok()) shell_.err << level_advice(loaded, decided_->found.decision);
    if (loaded.ok()) {
      if (const ReachReport reach = report_reach(loaded.config); !reach.is_plain)
        shell_.err << reach.to_text();
    }
    size_t errors = 0;
    for (const config::Problem& problem : loaded.problems) {
      shell_.out << config::to_line(problem) << '\n';
      if (problem.severity == config::Severity::error) ++errors;
    }
    if (errors == 0) {
      shell_.out << "configuration is valid\n";
      // Those who look only at the result or discard the output would miss these.
      for (const std::string& slip : loaded.config.slips)
        shell_.err << "warning: kith status will raise config_doubtful for "
                   << slip.substr(0, slip.find(": ")) << '\n';
      return kDone;
    }
    shell_.out << "configuration is not valid: " << errors << (errors == 1 ? " error\n" : " errors\n");
    return kFailed;
  }

  int show(const Options& options) {
    Loaded loaded = load_in_force(options);
    for (const config::Problem& problem : loaded.problems) shell_.err << config::to_line(problem) << '\n';
    if (!loaded.ok()) return kFailed;
    json::value shown = printable_config(loaded.config);
    shell_.out << (options.show_format == "json" ? json::serialize(shown) + "\n" : config::to_yaml(shown));
    return kDone;
  }

  int upgrade_rules() { return print_rules(shell_); }

  int upgrade_check(const Options& options) {
    UpgradeOptions chosen = options.upgrade;
    chosen.as_json = chosen.as_json || options.format == "json";
    Loaded loaded = load_in_force(options, chosen.socket);
    if (loaded.ok() && (chosen.socket.empty() || chosen.socket == loaded.config.control.socket))
      warn_of_service_view(options, loaded);
    if (loaded.ok()) add_start_refusal(options, loaded.config, true, loaded);
    const std::string file = choose_config(options.source, shell_.around).value_or("");
    return check_upgrade(shell_, chosen, file, loaded, decided_->found);
  }

  int migrate(const Options& options) { return migrate_config(shell_, options.source); }

  int explain(const Options& options) {
    const Loaded loaded = load_in_force(options);
    for (const config::Problem& problem : loaded.problems) shell_.err << config::to_line(problem) << '\n';
    return loaded.ok() ? explain_request(shell_, loaded.config, options.explain) : kFailed;
  }

  int init(const Options& options) { return write_first_config(shell_, options.init); }
  int start(const Options& options) {
    const Result<void> done = start_node(shell_, options.source);
    if (!done) shell_.err << "kith: " << done.error().message() << '\n';
    return done ? kDone : kFailed;
  }
  int join(const Options& options) { return join_cluster(shell_, options.join, options.source); }
  int demo(const Options& options) {
    demo::Options chosen = options.demo;
    chosen.models = demo::models_tour();
    return demo::run(chosen, shell_.out, shell_.err);
  }

  int hook_test(const Options& options) {
    const Loaded loaded = load_in_force(options);
    for (const config::Problem& problem : loaded.problems) shell_.err << config::to_line(problem) << '\n';
    return loaded.ok() ? test_hook(shell_, loaded.config, options.script) : kFailed;
  }

  int policy_test(const Options& options) { return test_policy(shell_, options.script); }

  int schema(const Options& options) {
    config::Shape shape = config_codec().shape;
    if (options.schema_format == "markdown") {
      shell_.out << config::reference_table(shape);
    } else {
      shell_.out << json::serialize(config::json_schema(shape)) << '\n';
    }
    return kDone;
  }

  int keygen_psk(const Options& options) {
    Bytes key = runtime::random_bytes(shell_.entropy, 32);
    std::string text = hex(key) + "\n";
    crypto::wipe(key);
    return put(options.out_file, text);
  }

  int keygen_node(const Options& options) {
    Bytes seed = runtime::random_bytes(shell_.entropy, 32);
    const crypto::SigningKey key = crypto::SigningKey::from_seed(seed);
    crypto::wipe(seed);
    const int status = put(options.out_file, key.to_pem().reveal_text());
    // For admission lists, before the node has ever run.
    if (status == kDone && !options.out_file.empty())
      shell_.out << "node id " << crypto::node_id(key.public_key()).hex() << '\n';
    return status;
  }

  int hash_password() {
    std::string text = shell_.read_password();
    if (text.empty() || text.size() > kMaxPassword) {
      shell_.err << "kith: expected a password of 1 to 1024 bytes on standard input\n";
      return kFailed;
    }
    const Bytes salt = runtime::random_bytes(shell_.entropy, 16);
    shell_.out << crypto::hash_password(crypto::Secret(std::string_view(text)), salt) << '\n';
    return kDone;
  }

 private:
  static std::vector<std::string> check_arguments(const SourceOptions& source) {
    std::vector<std::string> out{"validate"};
    if (!source.config.empty()) out.insert(out.end(), {"--config", source.config});
    if (!source.secret_provider.empty()) out.insert(out.end(), {"--secretProvider", source.secret_provider});
    return out;
  }

  Loaded load_for_start(const Options& options, std::optional<NextStart>& start) {
    Loaded loaded = load(options);
    const bool is_single = std::ranges::all_of(loaded.config.clusters, &cluster::ClusterConfig::disabled);
    start = plan_next_start(options, loaded.config, is_single);
    if (start && start->loaded.ok()) {
      loaded.config = start->loaded.config;
      if (!loaded.ok()) loaded.problems = start->loaded.problems;
    } else if (start && start->has_edits && loaded.ok()) {
      loaded.problems = start->loaded.problems;
    }
    return loaded;
  }

  bool become_like_service(const Options& options, const Loaded& loaded) const {
    // The service's KITH_CONFIG must not choose another file than this command has read.
    const std::string file = choose_config(options.source, shell_.around).value_or("");
    return shell_.become_like_server && shell_.become_like_server(loaded.config.control.socket) &&
           choose_config(options.source, shell_.around).value_or("") == file;
  }

  // A file may need variables and credentials that only the running service has.
  Loaded load_with_service_variables(const Options& options) {
    Loaded loaded = load(options);
    if (loaded.ok() || !become_like_service(options, loaded)) return loaded;
    remote_ = std::make_shared<RemoteSecrets>();
    has_looked_for_stored_ = false;
    Loaded of_service = load(options);
    if (of_service.problems.size() >= loaded.problems.size() && !of_service.ok()) return loaded;
    shell_.err << "This goes by the user and the variables of the running node.\n";
    return of_service;
  }

  // Root can read files that the service cannot.
  void warn_of_service_view(const Options& options, Loaded& loaded) {
    if (!become_like_service(options, loaded)) return;
    for (config::Problem& problem : load(options).problems) {
      if (problem.severity != config::Severity::error) continue;
      if (!config::holds("validate_as_service", loaded.config.gateway.compatibility))
        problem.severity = config::Severity::warning;
      problem.message.insert(0, "the running node would not start again with its user and variables: ");
      loaded.problems.push_back(std::move(problem));
    }
  }

  // With the cluster's current version in the place of the file's shared keys.
  Loaded load_in_force(const Options& options, const std::string& socket = "") {
    Loaded loaded = load_with_service_variables(options);
    // A working copy that is behind may name a secret or a file that is gone.
    if (loaded.config.source != Config::Source::cluster || (!loaded.ok() && !loaded.config.has_working_copy))
      return loaded;
    if (!socket.empty()) loaded.config.control = {.socket = socket, .is_default = false};
    const Result<std::optional<config::Overlay>> version = ask_for_current_version(loaded.config);
    if (!version && loaded.ok())
      shell_.err << "warning: this goes by the file, since no node tells the cluster's version: "
                 << version.error().message() << '\n';
    const std::optional<config::Overlay> overlay = version.value_or(std::nullopt);
    if (overlay) return load(options, nullptr, *overlay);
    return loaded;
  }

  std::optional<NextStart> plan_next_start(const Options& options, const Config& of_file, bool applies_edits) {
    const LoadConfig load_again = [&](const crypto::Secret* text, const config::Overlay& overlay) {
      // The text of a file with includes has lost their lines, which the problems should name.
      return load(options, overlay.amend || overlay.read_document ? text : nullptr, overlay);
    };
    return plan_start({.load = load_again,
                       .of_file = of_file,
                       .file = choose_config(options.source, shell_.around).value_or(""),
                       .files = shell_.files,
                       .applies_edits = applies_edits,
                       .failure = shell_.around.env(kFailedStartVariable).value_or("")});
  }

  // Judges a working copy as a reload or a restart would. Returns the configuration that would then run, if
  // the file is one and that is valid.
  std::optional<Config> check_edits(const Options& options, Loaded& loaded) {
    const std::string file = choose_config(options.source, shell_.around).value_or("");
    std::optional<NextStart> start = plan_next_start(options, loaded.config, true);
    // A draft elsewhere may name the same state folder.
    if (!start || (!start->note.file.empty() && start->note.file != whole_path_of(file))) return std::nullopt;
    const auto refuse = [&](std::string message) {
      loaded.problems.push_back({.file = file, .message = std::move(message)});
      return std::nullopt;
    };
    if (!start->refusal.empty()) return refuse(start->refusal);
    if (!start->loaded.ok()) {
      if (start->has_edits && loaded.ok()) loaded.problems = std::move(start->loaded.problems);
      return std::nullopt;
    }
    if (!loaded.ok()) loaded = start->loaded;  // the errors were in what the version has replaced
    // During a restart, the node waits for this very process.
    if ((!loaded.config.clusters.empty() || (stored_ && stored_->has_rows_on_disk())) &&
        read_restart_edits(loaded.config.state_path, shell_.files) == RestartEdits::unsaid) {
      const Result<ControlAnswer> members =
          shell_.ask_node(loaded.config.control.socket, "GET", "/v1/configuration/file?check=true", 120s);
      if (members && members->status == 422) return refuse(std::string(find_string(members->body, "error")));
    }
    return std::move(start->loaded.config);
  }

  // The next start runs the cluster's version in the place of the file's shared keys. Returns the
  // configuration with that version, if there is one that can run.
  std::optional<Config> check_version(const Options& options, Loaded& loaded) {
    if (loaded.config.source != Config::Source::cluster) return std::nullopt;
    const std::optional<config::Overlay> version = find_version_of_next_start(loaded.config);
    if (!version) return std::nullopt;
    Loaded amended = load(options, nullptr, *version);
    if (amended.ok()) return std::move(amended.config);
    for (config::Problem& problem : amended.problems) {
      if (problem.severity != config::Severity::error) continue;
      if (!options.demands_version) problem.severity = config::Severity::warning;
      problem.message.insert(0, "the cluster's current version would not start: ");
      loaded.problems.push_back(std::move(problem));
    }
    return std::nullopt;
  }

  // A file stays valid whatever this machine holds, so `validate` fails only for a node that is to hand over.
  void add_start_refusal(const Options& options, const Config& next, bool is_error, Loaded& loaded) const {
    const std::optional<StartRefusal> refusal =
        shell_.rehearse_start ? shell_.rehearse_start(next) : std::nullopt;
    if (!refusal) return;
    loaded.problems.push_back(
        {.severity =
             is_error || refusal->precedes_handover ? config::Severity::error : config::Severity::warning,
         .file = options.source.config.empty() ? "configuration" : options.source.config,
         .message = "the node would not start: " + refusal->reason});
  }

  // A property of the machine, not of the file, so it is no part of loading.
  void warn_of_state_folder(const std::string& file, Loaded& loaded) const {
    if (!shell_.check_state_folder) return;
    const Result<void> checked = shell_.check_state_folder(loaded.config.state_path);
    if (checked) return;
    const std::string message = "this user cannot write the state folder (" + checked.error().message() +
                                "), so a stop loses " + lost_at_a_stop(loaded.config);
    loaded.problems.push_back({.severity = config::Severity::warning,
                               .file = file.empty() ? "configuration" : file,
                               .path = "storage.sqlite.path",
                               .message = message});
  }

  // It depends on the time, so it is no part of loading either.
  static void warn_of_revocation_lists(const std::string& file, Loaded& loaded) {
    for (const http::TlsProfileConfig& entry : loaded.config.gateway.tls) {
      for (const crypto::RevocationListSummary& list : entry.crls) {
        const std::string fault = list.fault(platform::system_time());
        if (fault.empty()) continue;
        loaded.problems.push_back({.severity = config::Severity::warning,
                                   .file = file.empty() ? "configuration" : file,
                                   .path = "tls." + entry.name + ".clientCRLFiles",
                                   .message = fault});
      }
    }
  }

  // If the file rules by now, they still tell which of its values have been replaced.
  bool may_have_stored_secrets(const Config& config) const {
    return config.source == Config::Source::cluster || shell_.files.exists(seen_secrets_path(config.state_path));
  }

  Loaded load(const Options& options, const crypto::Secret* text = nullptr,
              const config::Overlay& overlay = {}) {
    Loaded loaded = load_at_level(options, text, overlay);
    // Only the configuration says where the stored secrets are, and has their keys.
    if (!std::exchange(has_looked_for_stored_, true) && may_have_stored_secrets(loaded.config)) {
      stored_ = std::make_shared<StoredSecrets>(loaded.config, shell_.files);
      if (stored_->has_rows_on_disk() || (!loaded.ok() && stored_->may_lack_rows()))
        loaded = load_at_level(options, text, overlay);
    }
    check_lowered_level(choose_config(options.source, shell_.around).value_or(""), loaded);
    return loaded;
  }

  Loaded load_at_level(const Options& options, const crypto::Secret* text, const config::Overlay& overlay) {
    // Standard input can be read once; a reload finds the same.
    if (options.source.config == "-" && !input_) input_.emplace(std::string_view(shell_.read_input()));
    if (input_) text = &*input_;
    config::Surroundings around = shell_.around;
    around.overlay = overlay;
    if (!decided_) {
      // Only the configuration says where the data is that decides its level.
      Loaded first = load_with_secrets(options, around, text);
      decided_ = std::make_shared<DecidedLevel>(find_decision(first.config, shell_.files));
      if (first.config.level_source != Config::LevelSource::decided || decided_->level == around.compatibility)
        return first;
    }
    around.compatibility = decided_->level;
    return load_with_secrets(options, std::move(around), text);
  }

  Loaded load_with_secrets(const Options& options, config::Surroundings around, const crypto::Secret* text) {
    const auto chooser = std::make_shared<StoredSecretChooser>(stored_, around.overlay);
    around.chooser = chooser;
    Loaded loaded = load_from_sources(options.source, std::move(around), text, remote_.get());
    loaded.config.secret_uses = chooser->take_uses();
    warn_of_outdated_secrets(loaded);
    return loaded;
  }

  // To a new file that the owner alone may read, or to standard output.
  int put(const std::string& file, std::string_view text) {
    if (file.empty()) {
      shell_.out << text;
      return kDone;
    }
    auto done = shell_.files.create(file, text, 0600);
    if (done) return kDone;
    shell_.err << "kith: " << done.error().message() << '\n';
    return kFailed;
  }

  Shell& shell_;
  const RunNode& run_node_;
  std::optional<crypto::Secret> input_;
  std::shared_ptr<DecidedLevel> decided_;  // from the first load on
  std::shared_ptr<StoredSecrets> stored_;  // likewise; null unless the source is or was cluster
  bool has_looked_for_stored_ = false;
  std::shared_ptr<RemoteSecrets> remote_ = std::make_shared<RemoteSecrets>();
};

// The options that say which configuration: of the program, so that they may stand before a command too.
// The help of a command shows only its own, hence the footer.
constexpr const char* kConfigHelp = "The configuration file, or - for standard input";
constexpr const char* kSecretsHelp =
    "The secret provider: secretfile://, env://, credentials://, or a service such as hashivault://";
constexpr const char* kVerboseHelp = "Log at debug level";

std::string config_footer() {
  return std::string("Configuration options (before or after the command):\n  -c,--config FILE            ") +
         kConfigHelp + "\n  --secretProvider URL        " + kSecretsHelp +
         "\n  -v,--verbose                " + kVerboseHelp;
}

// Of the parsed command: whether it asks a node that it has yet to find, or its help offers -c.
bool reads_config(const CLI::App& app) {
  const CLI::App* command = &app;
  while (!command->get_subcommands().empty()) command = command->get_subcommands().front();
  if (const CLI::Option* socket = command->get_option_no_throw("--socket")) return socket->count() == 0;
  return command == &app || command->get_footer().ends_with(config_footer());
}

void add_format(CLI::App& sub, std::string& value, const std::vector<std::string>& words) {
  sub.add_option("-o,--output,--format", value, "The output format")
      ->check(CLI::IsMember(words))
      ->capture_default_str();
}

using Declare =
    std::function<CLI::App*(CLI::App& parent, const char* name, const char* help, std::function<int()> body)>;

// A command that only has subcommands.
CLI::App* add_group(CLI::App& app, const char* name, const char* help) {
  return app.add_subcommand(name, help)->fallthrough()->require_subcommand(1);
}

void add_socket_option(CLI::App& sub, NodeOptions& options) {
  sub.footer(config_footer());
  sub.add_option("--socket", options.socket, "The node's control socket (default: from the configuration)");
}

void add_node_options(CLI::App& sub, NodeOptions& options) {
  add_socket_option(sub, options);
  sub.add_option("--timeout", options.timeout_seconds, "The timeout in seconds")->check(CLI::Range(1, 3600));
}

void add_report_options(CLI::App& sub, NodeOptions& options) {
  add_format(sub, options.format, {"text", "json"});
  add_node_options(sub, options);
}

void declare_access(CLI::App& app, const Declare& command, NodeOptions& options, NodeCommands& node) {
  CLI::App* access = command(app, "access", "List who can use which apps, clients, models, tools and roles",
                             [&] { return node.review_access(); });
  access->add_option("--user", options.access["user"], "Select by subject, user name or address");
  access->add_option("--connector", options.access["connector"], "Select by connector");
  access->add_option("--kind", options.access["kind"], "Select by kind")
      ->check(CLI::IsMember({"app", "client", "model", "tool", "role"}));
  CLI::Option* name = access->add_option("--name", options.access["name"], "Select an app, a role, or llm");
  access->add_option("--part", options.access["part"], "Ask about any path, model or tool of it")->needs(name);
  access->add_flag_callback("--last-use", [&options] { options.access["last_use"] = "true"; },
                            "Add when each person has last opened each app and client");
  add_format(*access, options.format, {"text", "json", "csv"});
  add_socket_option(*access, options);
}

void declare_requests(CLI::App& app, const Declare& command, NodeOptions& options, NodeCommands& node) {
  RequestOptions& given = options.requests;
  CLI::App& parent = *add_group(app, "requests", "Let people ask for a group, and decide on their requests");
  CLI::App* open =
      command(parent, "open", "Open a group to requests, or change its terms", [&] { return node.change_open_group(true); });
  CLI::App* close = command(parent, "close", "Take no more requests for a group",
                            [&] { return node.change_open_group(false); });
  CLI::App* groups =
      command(parent, "groups", "List the open groups", [&] { return node.list_open_groups(); });
  CLI::App* list =
      command(parent, "list", "List the requests that wait", [&] { return node.list_requests(); });
  CLI::App* show = command(parent, "show", "Show a request, and what it would give",
                           [&] { return node.act_on_request("show"); });
  CLI::App* approve =
      command(parent, "approve", "Approve a request", [&] { return node.act_on_request("approve"); });
  CLI::App* refuse =
      command(parent, "refuse", "Refuse a request", [&] { return node.act_on_request("refuse"); });
  for (CLI::App* sub : {open, close})
    sub->add_option("group", given.id, "A group, or app:NAME for one application")->required();
  open->add_option("--owner", given.owners, "A user who decides; may be repeated")
      ->required()
      ->allow_extra_args(false);
  open->add_option("--longest", given.longest, "The longest membership; by default as before, or 30d");
  list->add_flag("--all", given.lists_all, "Add the others of the last 30 days");
  for (CLI::App* sub : {show, approve, refuse})
    sub->add_option("id", given.id, "The request's id")->required();
  approve->add_option("--for", given.duration, "Another duration, such as 8h or 7d");
  approve->add_option("--amount", given.amount, "Another amount, in dollars");
  for (CLI::App* sub : {approve, refuse}) sub->add_option("--note", given.note, "An answer for the person");
  for (CLI::App* sub : {open, close, groups, list, show, approve, refuse}) add_report_options(*sub, options);
}

void declare_history(CLI::App& app, const Declare& command, NodeOptions& options, NodeCommands& node) {
  CLI::App* history = command(app, "history", "List sign-ins, refusals, calls and changes, with their causes",
                              [&] { return node.show_history(); });
  std::map<std::string, std::string>& filters = options.history;
  history->add_option("id", options.entry, "Show this entry in full");
  history->add_option("--user", filters["user"], "Select by subject, user name or address");
  history->add_option("--connector", filters["connector"], "The connector of that user");
  history->add_option("--app", filters["app"], "Select by application, client or MCP server");
  history->add_option("--model", filters["model"], "Select by model");
  history->add_option("--tool", filters["tool"], "Select by tool");
  history->add_option("--key", filters["key"], "Select by the name or id of a key");
  history->add_option("--team", filters["team"], "Select the calls of a team or a user path");
  history->add_option("--kind", filters["kind"], "Select some of sign_in, access, model_call, tool_call and change");
  history->add_option("--outcome", filters["outcome"], "Select by outcome")->check(CLI::IsMember({"ok", "refused", "failed"}));
  history->add_option("--request-id", filters["request_id"], "Select by the id on an error page, and show it in full");
  history->add_option("--search", filters["search"], "Select by a part of any text");
  history->add_option("--since", filters["since"], "Begin at a date, a time, or an age such as 7d");
  history->add_option("--until", filters["until"], "End with a date, a time or an age");
  history->add_option("--before", filters["before"], "Continue after the entry with this id");
  history->add_option("--limit", filters["limit"], "The number of entries, up to 500 (default: 50). CSV has all");
  add_format(*history, options.format, {"text", "json", "csv"});
  add_node_options(*history, options);
}

void declare_user_commands(CLI::App& app, const Declare& command, NodeOptions& options, NodeCommands& node) {
  CLI::App* users = add_group(app, "users", "List, inspect, disable and enable users");
  CLI::App* list = command(*users, "list", "List the users", [&] { return node.list_users(); });
  list->add_option("--search", options.search, "Select by a part of a subject, name or e-mail address");
  list->add_option("--status", options.status, "Select by status. The active users include the invited ones")
      ->check(CLI::IsMember({"active", "disabled", "gone", "provisioned", "invited"}));
  list->add_flag("--without-scim", options.without_scim, "Select the logins that match no SCIM user");
  list->add_option("--limit", options.limit, "The maximum number of users to list")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  list->add_option("--offset", options.offset, "The number of users to skip")->check(CLI::NonNegativeNumber);
  CLI::App* show =
      command(*users, "show", "Show a user with their sessions and grants", [&] { return node.show_user(); });
  CLI::App* disable = command(*users, "disable", "End all that a user holds and refuse their logins, on every node",
                              [&] { return node.change_user("disable"); });
  CLI::App* reset = command(*users, "reset-factors", "Remove a user's second factors",
                            [&] { return node.change_user("reset-factors"); });
  CLI::App* enroll =
      command(*users, "enrollment-link", "Make a link with which a user enrolls a first factor",
              [&] { return node.change_user("enrollment-link"); });
  CLI::App* enable =
      command(*users, "enable", "Let a disabled user log in again", [&] { return node.change_user("enable"); });
  CLI::App* erase =
      command(*users, "erase", "Remove a person's data from all nodes, for good", [&] { return node.erase_user(); });
  CLI::App* readmit = command(*users, "readmit", "Let an erased or deleted person log in again",
                              [&] { return node.readmit_user(); });
  CLI::App* exporting =
      command(*users, "export", "Print a person's data as JSON", [&] { return node.export_user(); });
  CLI::App* invite = command(*users, "invite", "Create a user, and print the link that sets their password",
                             [&] { return node.change_own_user("invite"); });
  CLI::App* edit = command(*users, "edit", "Change an invited user", [&] { return node.change_own_user("edit"); });
  CLI::App* reset_password =
      command(*users, "reset-password", "End an invited user's password and logins, and print a new link",
              [&] { return node.change_own_user("reset"); });
  const auto add_field = [&options](CLI::App* sub, const char* flag, const char* field, const char* help) {
    sub->add_option_function<std::string>(
        flag, [&options, field](const std::string& value) { options.own_user[field] = value; }, help);
  };
  invite->add_option("user", options.user, "The name with which the user logs in")->required();
  for (CLI::App* sub : {invite, edit}) {
    add_field(sub, "--name", "name", "The full name");
    add_field(sub, "--given-name", "given_name", "The first name");
    add_field(sub, "--family-name", "family_name", "The last name");
    sub->add_option("--claim", options.claims,
                    "A further claim as NAME=VALUE. Repeat a name for a list; NAME= removes the claim")
        ->allow_extra_args(false);
    add_field(sub, "--until", "until", "End the account after a date, at a time, after a span such as 30d, or never");
    sub->add_flag_callback("--guest", [&options] { options.own_user["guest"] = "true"; },
                           "Make the user a guest, whom `everyone` does not admit");
    sub->add_flag_callback("--no-guest", [&options] { options.own_user["guest"] = "false"; }, "Make the user no guest");
    sub->add_option("--app", options.apps, "Give the user this application; may be repeated")->allow_extra_args(false);
    add_field(sub, "--email", "email", "The e-mail address");
    add_field(sub, "--groups", "groups", "All groups of the user, with commas between them");
  }
  add_field(invite, "--password-hash", "password_hash", "The hash from a former system, in place of a link");
  add_field(invite, "--subject", "subject", "The subject by which applications knew the user before");
  invite->add_flag("--force", options.insists, "Take a name that another user had before");
  edit->add_flag("--force", options.insists, "Rename although access changes, or another user had the name");
  add_field(edit, "--add-groups", "add_groups", "Groups that the user joins, with commas between them");
  add_field(edit, "--remove-groups", "remove_groups", "Groups that the user leaves, with commas between them");
  for (CLI::App* sub : {invite, edit, disable, enable, erase})
    sub->add_flag("--dry-run", options.is_dry_run, "Only show what the user would gain or lose");
  for (CLI::App* sub : {edit, disable, erase})
    sub->add_flag("--yes", options.spares_question, "Do not ask before the last administrator loses the role");
  CLI::App* revoke_password = command(*users, "revoke-app-password", "Remove a password that a user has made for an app",
                                      [&] { return node.change_user("revoke-app-password"); });
  CLI::App* importing = command(*users, "import", "Add users from CSV, htpasswd, or the files of Authelia or Keycloak",
                                [&] { return node.import_users(); });
  importing
      ->add_option("files", options.import_files, "The users, and any exports of their subjects and factors")
      ->required();
  importing->add_flag("--dry-run", options.is_dry_run, "Only show the problems, and who would gain a role");
  importing->add_flag("--resend", options.resends, "Also renew the invitations that have not expired");
  importing->add_flag("--update", options.updates,
                      "Also correct the users who exist, and disable those whom the list calls suspended or gone");
  importing->add_flag("--yes", options.insists, "Do not ask before --update corrects anybody");
  add_field(edit, "--username", "username", "A new name to log in with");
  for (CLI::App* sub : {edit, reset_password})
    sub->add_option("user", options.user, "The user's id, subject, user name or e-mail address")->required();
  disable->add_flag("--everything", options.everything,
                    "Also end the person's other accounts, and the keys that they made");
  for (CLI::App* sub : {disable, enable})
    sub->add_option("--reason", options.reason, "Why, for the audit log and the user's page");
  CLI::App* purge = command(*users, "purge", "Remove each region's copies of the other regions' users",
                            [&] { return node.purge_users(); });
  purge->add_flag("--unclaimed", options.takes_unclaimed,
                  "Also remove the users of whom no region has a sign");
  purge->add_flag("--dry-run", options.is_dry_run, "Only count");
  add_report_options(*purge, options);
  CLI::App* scim = command(*users, "scim", "Show how provisioning goes", [&] { return node.show_scim(); });
  add_report_options(*scim, options);
  for (CLI::App* sub : {show, disable, enable, reset, enroll, erase, readmit, exporting, revoke_password})
    sub->add_option("user", options.user, "The user's id, subject, user name or e-mail address")
        ->required()
        ->check([](const std::string& user) { return std::string(user.empty() ? "is empty" : ""); });
  revoke_password->add_option("id", options.app_password, "The password's id, from kith users show")->required();
  for (CLI::App* sub : {list, show, disable, enable, reset, enroll, erase, readmit, exporting, invite, edit,
                        reset_password, revoke_password, importing}) {
    sub->add_option("--connector", options.connector, "Select by the user's connector");
    add_report_options(*sub, options);
  }
}

void declare_membership_commands(CLI::App& app, const Declare& command, NodeOptions& options, NodeCommands& node) {
  CLI::App* all = add_group(app, "memberships", "Give a user a group or an application for a time");
  CLI::App* list = command(*all, "list", "List the memberships with their ends", [&] { return node.list_memberships(); });
  CLI::App* add = command(*all, "add", "Add a membership, or change its end", [&] { return node.change_membership(false); });
  CLI::App* remove = command(*all, "remove", "End a membership now", [&] { return node.change_membership(true); });
  const auto add_field = [&options](CLI::App* sub, const std::string& field, const char* help) {
    return sub->add_option_function<std::string>(
        "--" + field, [&options, field](const std::string& value) { options.membership[field] = value; }, help);
  };
  list->add_option("--user", options.user, "Select by the user's id, subject, user name or e-mail address");
  list->add_flag_callback("--ended", [&options] { options.membership["ended"] = "true"; }, "Also list those that have ended");
  for (CLI::App* sub : {add, remove}) {
    sub->add_option("user", options.user, "The user's id, subject, user name or e-mail address")
        ->required()
        ->check([](const std::string& user) { return std::string(user.empty() ? "is empty" : ""); });
    sub->add_flag("--dry-run", options.is_dry_run, "Only show what the user would gain or lose");
  }
  add_field(add, "until", "End it after a date, at a time, after a span such as 30d, or never")->required();
  for (CLI::App* sub : {list, add, remove}) {
    CLI::Option* group = add_field(sub, "group", "The group");
    add_field(sub, "app", "One application, in place of a group")->excludes(group);
    sub->add_option("--connector", options.connector, "Select by the user's connector");
    add_report_options(*sub, options);
  }
}

// What a running node is asked about sessions.
void declare_session_commands(CLI::App& app, const Declare& command, NodeOptions& options,
                              NodeCommands& node) {
  CLI::App* sessions = add_group(app, "sessions", "List, inspect and revoke sessions");
  CLI::App* list =
      command(*sessions, "list", "List the active sessions", [&] { return node.list_sessions(); });
  list->add_option("--limit", options.limit, "The maximum number of sessions to list")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  CLI::App* show = command(*sessions, "show", "Show one session and, if it has ended, the reason",
                           [&] { return node.show_session(); });
  show->add_option("session", options.session, "The session reference, as shown in logs and lists")
      ->required();
  CLI::App* revoke =
      command(*sessions, "revoke", "Revoke one session, those of a user or connector, or all, on every node",
              [&] { return node.revoke_sessions(); });
  revoke->add_option("session", options.session, "The session reference, as shown in logs and lists");
  revoke->add_flag("--everybody", options.everybody, "Revoke all sessions created until now");
  revoke->add_option("--client", options.client,
                     "Revoke the tokens of this OpenID Connect client ID instead");
  for (CLI::App* sub : {list, revoke}) {
    sub->add_option("--user", options.user, "Select by subject, preferred_username or email");
    sub->add_option("--connector", options.connector, "Select by the connector that authenticated the user");
  }
  for (CLI::App* sub : {list, show, revoke}) add_report_options(*sub, options);
}

// What a running node is asked about caches.
void declare_cache_commands(CLI::App& app, const Declare& command, NodeOptions& options, NodeCommands& node) {
  CLI::App* cache = add_group(app, "cache", "Inspect caches and delete entries");
  CLI::App* stats =
      command(*cache, "stats", "Show the size and usage of each cache", [&] { return node.show_caches(); });
  CLI::App* get = command(*cache, "get", "Print the value of a key", [&] { return node.get_from_cache(); });
  CLI::App* del = command(*cache, "del", "Delete a key", [&] { return node.remove_from_cache(); });
  CLI::App* flush = command(*cache, "flush", "Delete all keys", [&] { return node.flush_cache(); });
  for (CLI::App* sub : {get, del, flush})
    sub->add_option("cache", options.cache, "The cache's name in the configuration")->required();
  for (CLI::App* sub : {get, del}) sub->add_option("key", options.key, "The key")->required();
  for (CLI::App* sub : {get, del, flush})
    sub->add_option("--database", options.database,
                    "The database of a cluster cache (default: 0, or all for flush)")
        ->check(CLI::Range(0, redis::kDatabases - 1));
  for (CLI::App* sub : {stats, get, del, flush}) add_report_options(*sub, options);
}

void declare_certificate_commands(CLI::App& app, const Declare& command, NodeOptions& options,
                                  NodeCommands& node) {
  CLI::App* certificates = add_group(app, "certificates", "List the certificates of ACME, or renew one");
  CLI::App* list = command(*certificates, "list", "List the certificates, and when each is renewed",
                           [&] { return node.list_certificates(); });
  CLI::App* renew = command(*certificates, "renew", "Order a new certificate with a new key now",
                            [&] { return node.renew_certificate(); });
  renew->add_option("profile", options.profile, "The name of the TLS profile")->required();
  renew->add_option("--wait", options.wait_seconds, "How many seconds to wait for it (default: 180)")
      ->check(CLI::Range(0, 3600));
  for (CLI::App* sub : {list, renew}) add_report_options(*sub, options);
}

void declare_secret_commands(CLI::App& app, const Declare& command, NodeOptions& options,
                             NodeCommands& node) {
  CLI::App* secrets =
      add_group(app, "secrets", "List the configuration's secrets, or change one for all nodes");
  CLI::App* list =
      command(*secrets, "list", "List the secrets and their sources", [&] { return node.list_secrets(); });
  CLI::App* set = command(*secrets, "set", "Store a secret from standard input for all nodes",
                          [&] { return node.set_secret(); });
  CLI::App* remove =
      command(*secrets, "remove", "Delete a stored secret", [&] { return node.remove_secret(); });
  for (CLI::App* sub : {set, remove})
    sub->add_option("name", options.secret, "The secret's name, without the angle brackets")->required();
  for (CLI::App* sub : {list, set, remove}) add_report_options(*sub, options);
}

void declare_root_commands(CLI::App& app, const Declare& command, NodeOptions& options, NodeCommands& node) {
  CLI::App* roots = add_group(app, "roots", "List the internal keys, or replace them after a leak");
  CLI::App* list = command(*roots, "list", "List the internal keys by name", [&] { return node.list_roots(); });
  CLI::App* replace = command(*roots, "replace", "Replace the internal keys on every node",
                              [&] { return node.replace_roots(); });
  CLI::Option* now = replace->add_flag(
      "--now", options.at_once, "End the old ones at once, with all cookies, tokens and registered clients");
  replace->add_option("--publish", options.publish, "How long until the new ones sign (default: 10m)")
      ->excludes(now);
  replace
      ->add_option("--keep", options.keep,
                   "How long the old ones are accepted after that (default: a session's lifetime, at least 24h)")
      ->excludes(now);
  for (CLI::App* sub : {list, replace}) add_report_options(*sub, options);
}

// What a running node is asked.
void declare_node_commands(CLI::App& app, const Declare& command, NodeOptions& options, NodeCommands& node) {
  CLI::App* members =
      command(app, "members", "List the cluster members, and the nodes that are absent and why",
              [&] { return node.members(); });
  add_format(*members, options.format, {"text", "json"});
  CLI::App* leave =
      command(app, "leave", "Drain and stop the running node, as SIGTERM does", [&] { return node.leave(); });
  // The parser's own aliases would change the line of `leave` in the help, which scripts read.
  CLI::App* stop = command(app, "stop", "The same as leave", [&] { return node.stop(); });
  CLI::App* reload =
      command(app, "reload", "Reload the configuration without a restart", [&] { return options.is_dry_run ? node.preview_reload() : node.reload(); });
  CLI::Option* dry_run = reload->add_flag("--dry-run", options.is_dry_run, "Only show who would gain or lose what");
  reload->add_option("--keep", options.keep_side,
                     "Whose value counts where the file and the cluster conflict")
      ->check(CLI::IsMember({"file", "cluster"}));
  add_format(*reload, options.format, {"text", "json"});
  reload->get_option("--output")->needs(dry_run);
  CLI::App* restart = command(app, "restart",
                              "Restart the running node without refusing connections, to upgrade it or to "
                              "apply settings that need a restart",
                              [&] { return node.restart(); });
  restart->add_flag("--force", options.is_forced, "Restart or go back to an earlier release, whatever is lost");
  restart->add_flag("--no-edits", options.holds_edits,
                    "Apply none of the file's edits to the cluster's configuration");
  CLI::App* forget = command(app, "forget", "Forget a node that is gone for good and stop waiting for it",
                             [&] { return node.forget(); });
  forget->add_option("node", options.node, "The node's id, a prefix of its id, or its name")->required();
  CLI::App* failover = command(app, "failover", "Make a member the leader, without a failed request",
                               [&] { return node.fail_over(); });
  failover->add_option("node", options.node, "The member's id, a prefix of its id, or its name")->required();
  CLI::App* health =
      command(app, "health", "Exit with status 0 if the running node is up", [&] { return node.health(); });
  health->add_flag("--standby-ok", options.takes_standby, "Also exit with 0 for a standby");
  CLI::App* status = command(app, "status", "Show how the running node is doing, and what needs attention",
                             [&] { return node.status(); });
  add_format(*status, options.format, {"text", "json"});
  CLI::App* debug =
      command(app, "debug", "Write a bundle for a bug report, without secrets", [&] { return node.debug(); });
  debug->add_option("--out", options.bundle, "The file to create (default: kith-debug-TIME.tar.gz)");
  for (CLI::App* sub : {members, leave, stop, reload, restart, forget, failover, health, status, debug})
    add_node_options(*sub, options);
}

void declare_answers(CLI::App& app, const Declare& command, NodeOptions& options, NodeCommands& node) {
  CLI::App* acknowledge =
      command(app, "acknowledge", "Dismiss the warnings about incidents", [&] { return node.acknowledge(); });
  CLI::Option* code = acknowledge->add_option("code", options.code, "The warning's code, as in kith status");
  acknowledge->add_flag("--all", options.all_incidents, "Acknowledge every incident")->excludes(code);
  CLI::App* found = command(app, "found", "Bootstrap a new cluster with fewer nodes than expected",
                            [&] { return node.found(); });
  CLI::App* serve_alone =
      command(app, "serve-alone", "Let a node serve although most nodes are unreachable",
              [&] { return node.serve_alone(); });
  for (CLI::App* sub : {acknowledge, found, serve_alone}) add_node_options(*sub, options);
}

void declare_admin(CLI::App& app, const Declare& command, NodeOptions& options, NodeCommands& node) {
  CLI::App* admin =
      command(app, "admin", "Manage API keys, models, limits and other records", [&] { return node.admin(); });
  admin->add_option("words", options.admin.words, "A resource, a verb, an id and fields")->required();
  admin->add_option("-d,--data", options.admin.data, "The body: JSON, @FILE, or - for standard input");
  admin->add_flag("--overwrite", options.admin.overwrite, "Let an import replace later edits");
  admin->add_flag("--dry-run", options.admin.is_dry_run, "Let apply only show the difference");
  admin->add_flag("--prune", options.admin.prunes, "Let apply delete the records that its file lacks");
  admin->add_flag("-y,--yes", options.admin.is_confirmed, "Let apply go on without a question");
  add_node_options(*admin, options);
  admin
      ->add_option("-o,--output,--format", options.admin.format,
                   "The output format (default: text at a terminal)")
      ->check(CLI::IsMember({"text", "json", "csv"}));
  admin->footer([admin] { return admin_help(admin->get_option("words")->results()); });
}

void declare_backup_commands(CLI::App& app, const Declare& command, NodeOptions& all, NodeCommands& node) {
  BackupOptions& options = all.backup;
  CLI::App* backup =
      command(app, "backup", "Write a backup of the whole cluster to a file", [&] { return node.backup(); });
  backup->add_option("file", options.file, "The file to create, or - for standard output")->required();
  backup->add_option("--name", options.name, "Download this backup of `kith admin backups` instead");
  CLI::App* restore = command(app, "restore", "Restore a backup into the running node and its cluster",
                              [&] { return node.restore(); });
  restore->add_option("file", options.file, "The backup, or - for standard input")->required();
  restore->add_flag("--dry-run", options.is_dry_run, "Check the file and report, but change nothing");
  restore->add_flag("--overwrite", options.overwrites, "Also undo later edits and deletions of records");
  restore->add_option("--key-file", options.key_file,
                      "The secrets.yaml of the backup's time, or a file with a key on each line");
  restore->add_flag("--skip-sealed", options.skips_sealed, "Skip the data that no key decrypts");
  restore->add_flag("--rehearsal", options.is_rehearsal,
                    "Make a copy for tests, which cannot disturb the original or its users");
  restore->add_flag("--any-region", options.takes_any_region,
                    "Also take what is of nodes that this region has never had");
  add_format(*restore, all.format, {"text", "json"});
  for (CLI::App* sub : {backup, restore}) {
    add_socket_option(*sub, all);
    sub->add_option("--timeout", options.timeout_seconds, "The timeout in seconds")
        ->check(CLI::Range(1, 86'400))
        ->capture_default_str();
  }
}

void declare_version_commands(CLI::App& parent, const Declare& command, NodeOptions& all,
                              NodeCommands& node) {
  VersionOptions& options = all.versions;
  CLI::App* apply = command(parent, "apply", "Make a file the configuration of all nodes, or of none",
                            [&] { return node.apply_config(options.file, options.is_dry_run); });
  apply->add_option("file", options.file, "The configuration, or - for standard input")->required();
  CLI::App* rollback = command(parent, "rollback", "Make an earlier version current again",
                               [&] { return node.roll_back_config(); });
  rollback->add_option("version", options.version, "The version (default: the one before the current one)")
      ->check(CLI::NonNegativeNumber);
  CLI::App* history =
      command(parent, "history", "List the versions of the cluster", [&] { return node.config_history(); });
  CLI::App* get = command(parent, "get", "Print a version", [&] { return node.get_config(); });
  get->add_option("version", options.version, "The version (default: the current one)")
      ->check(CLI::NonNegativeNumber);
  get->add_option("--hash", options.hash, "The hash of a version, such as an overruled one")
      ->excludes("version");
  CLI::App* diff = command(parent, "diff", "Show what a file would change, or where two versions differ",
                           [&] { return node.diff_config(); });
  diff->add_option("from", options.file, "A file, or a version (default: the one before the current one)");
  diff->add_option("to", options.version, "A version (default: the current one)")
      ->check(CLI::NonNegativeNumber);
  for (CLI::App* sub : {apply, rollback}) {
    sub->add_flag("--dry-run", options.is_dry_run, "Have every node check it, but change nothing");
    sub->add_option("--base", options.base, "Refuse unless this version is the current one")
        ->check(CLI::NonNegativeNumber);
    sub->add_option("-m,--comment", options.comment, "Why, for the history");
    add_socket_option(*sub, all);
    sub->add_option("--timeout", options.timeout_seconds, "The timeout in seconds")
        ->check(CLI::Range(1, 3600));
  }
  for (CLI::App* sub : {history, get, diff}) add_node_options(*sub, all);
  for (CLI::App* sub : {apply, rollback, history, get, diff}) add_format(*sub, all.format, {"text", "json"});
}

void declare_monitor(CLI::App& app, const Declare& command, NodeOptions& options, NodeCommands& node) {
  CLI::App* monitor =
      command(app, "monitor", "Stream the events of the node's clusters", [&] { return node.monitor(); });
  add_format(*monitor, options.format, {"text", "json"});
  add_socket_option(*monitor, options);
  monitor
      ->add_option("--kind", options.kinds, "Show only events of this kind, such as session.ended or session")
      ->delimiter(',');
  monitor->add_option("--level", options.level, "Show only events of this level or above")
      ->check(CLI::IsMember({"info", "warn", "error"}))
      ->capture_default_str();
  monitor->add_option("--since", options.since, "Also show past events of this period, such as 10m or 2h")
      ->check([](const std::string& text) {
        const auto length = parse_duration(text);
        return length ? std::string() : length.error().message();
      });
  monitor->add_flag("--no-follow", options.no_follow, "Exit after the past events");
}

void declare_explain(CLI::App& app, const Declare& command, Options& all, Commands& commands) {
  CLI::App* explain = command(app, "explain", "Show which app, policy and rule decide a request, and why",
                              [&] { return commands.explain(all); });
  ExplainOptions& options = all.explain;
  explain->footer(config_footer());
  CLI::Option* url = explain->add_option("url", options.url, "The URL of the request");
  explain->add_option("--client", options.client, "Ask the node about this OpenID or SAML client")->excludes(url);
  explain->add_option("--model", options.model, "Ask the node about this model")->excludes(url);
  explain->add_option("-X,--method", options.method, "The method of the request")->capture_default_str();
  explain->add_option("--client-ip", options.client_ip, "The client's address (default: one that the policy admits)")->needs(url);
  explain->add_option("--user", options.user, "A local user, a user who is logged in, or any subject");
  explain->add_option("--connector", options.connector, "The user's connector (default: that of the policy)");
  explain
      ->add_option("--claim", options.claims,
                   "A claim of the user as NAME=VALUE; a JSON array or a repeated name is a list")
      ->allow_extra_args(false);
  CLI::Option* tool = explain->add_option("--tool", options.tool, "Explain a call of this tool, at the URL of an MCP endpoint or as SERVER/TOOL");
  explain->add_option("--arguments", options.arguments, "The tool's arguments, as a JSON object")->needs(tool)->needs(url);
  explain->add_option("--scope", options.scopes, "A scope of the token; may be repeated")->allow_extra_args(false)->needs(tool)->needs(url);
  explain->add_option("--socket", options.socket,
                      "The node's control socket (default: from the configuration)");
  add_format(*explain, options.format, {"text", "json"});
}

void declare_upgrade(CLI::App& app, const Declare& command, Options& all, Commands& commands,
                     NodeCommands& node) {
  CLI::App* upgrade = add_group(app, "upgrade", "Check what an upgrade changes, and raise the level after it");
  CLI::App* check = command(*upgrade, "check", "List the changes that concern this installation",
                            [&] { return commands.upgrade_check(all); });
  check->footer("Exit status: 0 no change concerns it, 3 some do, 1 it would not start or cannot be checked.\n" +
                config_footer());
  check->add_option("--from", all.upgrade.from, "The release that ran last (default: by the node or its data)")
      ->check(CLI::IsMember({"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0"}));
  check->add_option("--socket", all.upgrade.socket,
                    "The node's control socket (default: from the configuration)");
  check->add_flag("--json", all.upgrade.as_json, "The same as -o json");
  add_format(*check, all.format, {"text", "json"});
  CLI::App* level = command(*upgrade, "level", "Set the compatibility level, once all nodes can follow",
                            [&] { return node.set_level(); });
  std::vector<std::string> levels;
  for (int each = 0; each <= static_cast<int>(kNewestLevel); ++each)
    levels.push_back(level_name(static_cast<Compatibility>(each)));
  level->add_option("level", all.node.compatibility, "The level (default: the newest)")->check(CLI::IsMember(levels));
  level->add_option("--timeout", all.node.level_timeout_seconds, "How long to wait for the other nodes, in seconds")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  add_socket_option(*level, all.node);
  level->footer("It changes the cluster's version of the configuration, or else this node's file, and reloads.\n"
                "Exit status: 0 the level is in force, 3 not every member has confirmed it, 1 it has not changed.\n" +
                config_footer());
  command(*upgrade, "rules", "Print the rules of all compatibility levels as JSON",
          [&] { return commands.upgrade_rules(); });
}

void declare_first_steps(CLI::App& app, const Declare& command, Options& all, Commands& commands) {
  CLI::App* demo = command(app, "demo", "Run three nodes on this machine and show what they do",
                           [&] { return commands.demo(all); });
  demo->add_flag("--once", all.demo.once, "Exit after the checks, with status 0 if all of them pass");
  demo->add_option("--port", all.demo.port, "The port of the load balancer, if it is free")
      ->check(CLI::Range(1, 65'535))
      ->capture_default_str();
  CLI::App* init = command(app, "init", "Write a first configuration and its secrets",
                           [&] { return commands.init(all); });
  init->add_option("folder", all.init.folder,
                   "Where to write them (default: here; with --url, --ask or --start, /etc/kith if it has a node)");
  init->add_option("--nodes", all.init.nodes, "The number of nodes, all on this machine")
      ->check(CLI::Range(1, InitOptions::kMaxNodes));
  init->add_option("--hosts", all.init.hosts, "The names or addresses of several machines, with commas")
      ->delimiter(',')
      ->allow_extra_args(false);
  init->add_option("--own-users", all.init.own_users,
                   "Log in invited users, with no other provider, at an origin such as http://localhost:8080");
  init->add_flag("--ask", all.init.asks, "Ask for the values that no flag gives");
  for (const InitFlag* flag : use_case_flags()) {
    init->add_option_function<std::vector<std::string>>(
            flag->name, [&all, flag](const auto& values) { all.init.values[flag->name] = values; }, flag->help)
        ->allow_extra_args(false)
        ->expected(1)
        ->multi_option_policy(flag->is_list ? CLI::MultiOptionPolicy::TakeAll : CLI::MultiOptionPolicy::Throw);
  }
  init->add_flag("--force", all.init.force, "Replace existing configurations (secrets are always kept)");
  CLI::Option* start =
      init->add_flag("--start", all.init.starts, "Also start the node")->excludes("--nodes", "--hosts");
  init->add_option("--invite", all.init.first_admin, "Also invite this user as an administrator")->needs(start);
  command(app, "start", "Start a node and its stdio bridge in the background, and wait until it serves",
          [&] { return commands.start(all); })
      ->footer(config_footer());
}

void declare_growth(CLI::App& app, const Declare& command, Options& all, Commands& commands,
                    NodeCommands& node) {
  CLI::App* token = command(app, "join-token", "Print a token with which one new machine joins this node",
                            [&] { return node.join_token(); });
  token->add_option(
      "--address", all.node.address,
      "Where the new machine reaches this one, as HOST or HOST:PORT (default: all its addresses)");
  token->add_option("--lifetime", all.node.lifetime, "How long the token is valid, at most an hour")
      ->capture_default_str();
  add_node_options(*token, all.node);
  CLI::App* join = command(app, "join", "Start a node that joins a cluster with a join token",
                           [&] { return commands.join(all); });
  join->add_option("folder", all.join.folder, "Where to write its files (default: /etc/kith if it has a node, or here)");
  join->add_option("--address", all.join.address, "The name or IP address at which the others reach a node behind NAT");
  join->add_flag("--no-start", all.join.only_writes, "Only write the files");
  join->add_option("--token-file", all.join.token_file, "A file with the token (default: standard input)");
  join->add_flag("--force", all.join.force, "Stop the single node that is there, and set its files aside");
}

void declare_mode_command(CLI::App& app, const Declare& command, const admin::Command& own, Shell& shell,
                          const SourceOptions& source) {
  const auto call = std::make_shared<admin::Invocation>(
      admin::Invocation{shell.out, shell.err, shell.files, shell.entropy, shell.around, "", {}});
  CLI::App* sub = command(app, own.name.c_str(), own.help.c_str(), [&own, &source, call] {
    // The node's file in the current folder is taken unasked, and is never such a command's own.
    if (source.config != kLocalConfig) call->config = source.config;
    call->open_secrets = std::bind_front(open_secrets, source);
    const Result<void> done = own.run(*call);
    if (!done)
      call->err << platform::journal_priority(Level::error) << "kith: " << done.error().message() << '\n';
    return done ? kDone : kFailed;
  });
  sub->add_option(own.argument, call->argument, own.argument_help)->required(own.needs_argument);
  for (const admin::Command::Flag& flag : own.flags) {
    CLI::Option* option = sub->add_flag_callback(
        flag.name, [call, &flag] { call->flags.insert(flag.name); }, flag.help);
    if (!flag.excludes.empty()) option->excludes(flag.excludes);
  }
}

void declare_script_tests(CLI::App& app, const Declare& command, Options& all, Commands& commands) {
  CLI::App* hooks = add_group(app, "hook", "Try a Lua hook");
  CLI::App* policies = add_group(app, "policy", "Try a Rego policy");
  ScriptTestOptions& options = all.script;
  CLI::App* hook = command(*hooks, "test", "Run a hook of the configuration once, and print what it did",
                           [&] { return commands.hook_test(all); });
  hook->footer("JSON is the text itself, a file, or - for standard input.\n" + config_footer());
  hook->add_option("hook", options.name, "The hook's funcName, or the path of its key")->required();
  hook->add_option("--request", options.request, "JSON with method, url, headers, body and client");
  hook->add_option("--session", options.session, "JSON with values by name, such as corp.email");
  hook->add_option("--response", options.response,
                   "JSON with status, headers and body, for modifyResponseSE");
  hook->add_option("--arguments", options.arguments, "A JSON array with the hook's further arguments");
  CLI::App* policy = command(*policies, "test", "Print the result of a policy for each input",
                             [&] { return commands.policy_test(all); });
  policy->add_option("file", options.name, "The Rego file")->required();
  policy->add_option("-i,--input", options.input,
                     "JSON, a file, or - for standard input: one document, or one in each line");
}

// Declares the commands; the chosen one is left in `chosen`.
void declare(CLI::App& app, Options& options, Commands& commands, NodeCommands& node_commands,
             Shell& shell, std::function<int()>& chosen) {
  app.require_subcommand(0, 1);
  app.set_version_flag("--version", version_line());
  app.add_option("-c,--config", options.source.config, kConfigHelp);
  app.add_option("--secretProvider,--secret-provider", options.source.secret_provider, kSecretsHelp);
  app.add_flag("-v,--verbose", options.source.verbose, kVerboseHelp);

  auto command = [&chosen](CLI::App& parent, const char* name, const char* help, std::function<int()> body) {
    CLI::App* sub = parent.add_subcommand(name, help);
    sub->fallthrough();
    sub->callback([&chosen, body = std::move(body)] { chosen = body; });
    return sub;
  };
  CLI::App* run =
      command(app, "run", "Run a node (the default command)", [&] { return commands.run(options); });
  auto* validate = command(app, "validate", "Check a configuration and report every problem",
                           [&] { return commands.validate(options); });
  add_format(*validate, options.format, {"text", "json"});
  validate->add_flag("--with-version", options.demands_version,
                     "Also fail if the node could not run the cluster's current version");

  CLI::App* config = add_group(app, "config", "Print the configuration, or change that of the cluster");
  auto* schema =
      command(*config, "schema", "Print the configuration schema", [&] { return commands.schema(options); });
  add_format(*schema, options.schema_format, {"json", "markdown"});
  auto* show = command(*config, "show", "Print the effective configuration with secrets masked",
                       [&] { return commands.show(options); });
  add_format(*show, options.show_format, {"yaml", "json"});
  command(*config, "migrate", "Print the configuration with the old forms of Maverics rewritten",
          [&] { return commands.migrate(options); });
  for (CLI::App* sub : {run, validate, show}) sub->footer(config_footer());
  declare_version_commands(*config, command, options.node, node_commands);

  CLI::App* keygen = add_group(app, "keygen", "Generate keys");
  auto* psk = command(*keygen, "psk", "Generate a cluster's pre-shared key (64 hex digits)",
                      [&] { return commands.keygen_psk(options); });
  auto* node =
      command(*keygen, "node", "Generate a node key (PEM)", [&] { return commands.keygen_node(options); });
  for (CLI::App* sub : {psk, node}) {
    sub->add_option("--out", options.out_file,
                    "The file to create with mode 0600 (default: standard output)");
  }
  command(app, "hash-password", "Hash a password from standard input for a local connector",
          [&] { return commands.hash_password(); });
  declare_first_steps(app, command, options, commands);
  declare_growth(app, command, options, commands, node_commands);
  for (const admin::Extension* mode : admin_extensions())
    for (const admin::Command& own : mode->commands)
      declare_mode_command(app, command, own, shell, options.source);
  declare_explain(app, command, options, commands);
  declare_upgrade(app, command, options, commands, node_commands);
  declare_script_tests(app, command, options, commands);
  declare_node_commands(app, command, options.node, node_commands);
  declare_answers(app, command, options.node, node_commands);
  declare_session_commands(app, command, options.node, node_commands);
  declare_user_commands(app, command, options.node, node_commands);
  declare_membership_commands(app, command, options.node, node_commands);
  declare_access(app, command, options.node, node_commands);
  declare_requests(app, command, options.node, node_commands);
  declare_history(app, command, options.node, node_commands);
  declare_cache_commands(app, command, options.node, node_commands);
  declare_secret_commands(app, command, options.node, node_commands);
  const auto node_command = [&](CLI::App& parent, const char* name, const char* help, std::function<int()> body) {
    CLI::App* sub = command(parent, name, help, std::move(body));
    add_report_options(*sub, options.node);
    return sub;
  };
  declare_app_commands(app, node_command, node_commands);
  declare_root_commands(app, command, options.node, node_commands);
  declare_certificate_commands(app, command, options.node, node_commands);
  declare_monitor(app, command, options.node, node_commands);
  declare_admin(app, command, options.node, node_commands);
  declare_backup_commands(app, command, options.node, node_commands);
}

// As Shell::read_line.
std::optional<std::string> read_input_line(const std::string& prompt, bool is_hidden) {
  termios before{};
  bool terminal = isatty(STDIN_FILENO) == 1 && tcgetattr(STDIN_FILENO, &before) == 0;
  if (terminal && is_hidden) {
    termios silent = before;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
  }
  std::cerr << prompt << std::flush;
  std::string line;
  char c = 0;
  while (line.size() <= kMaxPassword && std::cin.get(c) && c != '\n') line += c;
  if (terminal && is_hidden) tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
  const bool has_echoed_newline = terminal && !is_hidden && c == '\n';
  if (!prompt.empty() && !has_echoed_newline) std::cerr << '\n';
  if (line.empty() && !std::cin) return std::nullopt;
  if (line.ends_with('\r')) line.pop_back();
  return line;
}

std::string read_password_line() {
  return read_input_line(isatty(STDIN_FILENO) == 1 ? "Password: " : "", true).value_or("");
}

std::string read_all_input() {
  constexpr size_t kMax = kConfigurationLimits.max_bytes + 1;  // one more than a configuration may have
  std::string text;
  char buffer[4096];
  while (text.size() < kMax && (std::cin.read(buffer, sizeof buffer) || std::cin.gcount() > 0)) {
    text.append(buffer, static_cast<size_t>(std::cin.gcount()));
  }
  return text;
}

}  // namespace

int run_cli(const std::vector<std::string>& arguments, Shell& shell, const RunNode& run_node) {
  Options options;
  options.arguments = arguments;
  Commands commands(shell, run_node);
  NodeCommands node_commands(shell, options.source, options.node);
  std::function<int()> chosen = [&] { return commands.run(options); };
  try {
    CLI::App app("kith: a clustered identity and AI gateway", "kith");
    declare(app, options, commands, node_commands, shell, chosen);
    app.add_subcommand("version", "Print the version and the commit")->callback([&] {
      chosen = [&] {
        shell.out << version_line() << '\n';
        return kDone;
      };
    });
    arrange_help(app);
    try {
      std::vector<std::string> reversed = with_two_dashes(with_help_as_option(arguments));
      std::reverse(reversed.begin(), reversed.end());  // CLI11 takes them from the back
      app.parse(reversed);
    } catch (const CLI::ParseError& error) {
      const int status = app.exit(error, shell.out, shell.err) == 0 ? kDone : kUsage;
      shell.err << suggest_correction(app);
      return status;
    }
    // As an argument, it stays the node's file at a reload and a restart, even once /etc/kith has one.
    if (app.count("--config") == 0 && uses_local_config(options.source, shell.around)) {
      options.source.config = kLocalConfig;
      options.arguments.insert(options.arguments.begin(), {"--config", kLocalConfig});
    }
    if (reads_config(app)) shell.err << unread_local_config_note(options.source, shell.around);
  } catch (const CLI::Error& error) {
    shell.err << "kith: " << error.what() << '\n';
    return kUsage;
  }
  return chosen();
}

int run_cli(int argc, char** argv, const RunNode& run_node) {
  // Who stops reading our output is seen as a failed write, not as a signal.
  signal(SIGPIPE, SIG_IGN);
  platform::SystemFiles files;
  platform::SystemEntropy entropy;
  Shell shell{std::cout,
              std::cerr,
              read_all_input,
              read_password_line,
              files,
              entropy,
              system_surroundings(files),
              ask_node,
              listen_to_node,
              StateFolder::check,
              platform::become_like_server,
              rehearse_start,
              read_input_line};
  return run_cli(std::vector<std::string>(argv + 1, argv + argc), shell, run_node);
}

}  // namespace kith::app
