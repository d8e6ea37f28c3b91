// Runs the versions of the cluster's configuration by reloading this node. On the control loop.
#pragma once

#include "app/configuration/reload.h"
#include "versions/versions.h"

namespace kith::app {

class ReloadingVersions final : public versions::Versions {
 public:
  // All of these outlive this.
  struct Parts {
    admin::ControlPlane& plane;
    Reloader& reloader;
    runtime::Scope& scope;  // the reloader's
    const Config& running;
    Reloader::Rehearse rehearse;  // builds what a reload would run, and does not use it
    Log log;
  };
  explicit ReloadingVersions(Parts parts);

  // Before the node is built; blocks. The configuration by the version on this node's disk, unless that is
  // the file's or cannot be used.
  std::optional<Config> begin();
  std::string file_digest(bool always) const override;
  std::vector<std::string> file_digests() const override;
  // The top-level keys of this node's file that the running version overrides with another value.
  struct Overridden {
    std::vector<std::string> all;
    std::vector<std::string> edited;     // since that version was applied
    std::vector<std::string> differing;  // all, and those that only the version has
  };
  const Overridden& overridden() const;
  // When a reload has taken another text: its shared_part(), which takes too long to find on the loop.
  void set_file_part(Result<json::object> shared) { file_part_ = std::move(shared); }
  const Parts& parts() const { return parts_; }

 private:
  runtime::Task<Result<versions::VersionContent>> file_content() override;
  runtime::Task<Result<std::vector<std::string>>> try_out(Content content) override;
  runtime::Task<Result<void>> run(Content content, uint64_t number) override;
  // Within the reloader's turn. waiting: gets the keys that need a restart, and outlives the task.
  runtime::Task<Result<void>> rehearse(Config fresh, std::vector<std::string>& waiting);

  Parts parts_;
  Result<json::object> file_part_;
  // What overridden() has found, and for what: every scrape asks.
  mutable Overridden overridden_;
  mutable rows::RowPtr compared_row_;
  mutable crypto::Secret compared_text_;
};

}  // namespace kith::app
