// The requests and the results of a batch, in OpenAI's JSON Lines and as Anthropic has them. No IO.
#pragma once

#include "modes/llm/dialects/request.h"
#include "modes/llm/dialects/usage.h"

namespace kith::modes::llm {

struct BatchRoute {
  std::string_view path;  // below the version
  dialects::Dialect dialect;
  dialects::Operation operation;
};
// With or without /v1. Null: the gateway cannot check a batch of such requests.
const BatchRoute* find_batch_route(std::string_view url);

// Views into the text. The first two are JSON strings.
struct BatchLine {
  std::string_view custom_id, url;
  std::string_view body;
  size_t number = 0;  // of the line, or of the request from 1
};
struct BatchLines {
  const BatchRoute* route = nullptr;  // of all
  std::vector<BatchLine> lines;       // at least one
  bool is_anthropic = false;

  // The error with the place of its request.
  dialects::ApiError at(const BatchLine& line, dialects::ApiError error) const;
  // The text for the provider is begin(), append() for each line, and end(). It has nothing that was not
  // read.
  std::string begin() const { return is_anthropic ? R"({"requests":[)" : ""; }
  void append(const BatchLine& line, std::string_view body, std::string& out) const;
  std::string_view end() const { return is_anthropic ? "]}" : ""; }
};

// The errors are 400.
std::optional<dialects::ApiError> read_batch_file(std::string_view text, BatchLines& out);
std::optional<dialects::ApiError> read_message_batch(std::string_view body, BatchLines& out);

// Adds the most that a request can consume, as it goes to the provider. longest_output: of the model; 0 if it
// is not known. The error is a 400 for what nothing bounds, or another model could answer.
std::optional<dialects::ApiError> add_most_usage(const BatchRoute& route, std::string_view body,
                                                 uint64_t longest_output, dialects::Usage& sum);

// Adds up what the results of a batch count, while they pass in pieces.
class BatchResults {
 public:
  explicit BatchResults(const BatchRoute& route);

  void feed(std::string_view piece);
  // nullopt when a result could not be read, or had no counts.
  std::optional<dialects::Usage> finish();

 private:
  void read_line();

  dialects::Bridge bridge_;
  std::string line_;
  dialects::Usage sum_;
  bool is_whole_ = true;
};

}  // namespace kith::modes::llm
