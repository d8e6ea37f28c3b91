// In place of libFuzzer: each input of the corpus once, and each without its second half. What was found
// stays mended, and the targets stay buildable, without clang.
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "targets.h"

namespace {

using kith::fuzz::Target;

void run(Target target, const std::vector<uint8_t>& input, size_t size) {
  const std::vector<uint8_t> exact(input.begin(), input.begin() + static_cast<std::ptrdiff_t>(size));
  target(exact.data(), exact.size());  // so that the sanitizer sees a step beyond it
}

void replay(Target target, const std::string& name, const std::vector<uint8_t>& input) {
  std::printf("%s\n", name.c_str());
  std::fflush(stdout);  // before it fails
  run(target, input, input.size());
  run(target, input, input.size() / 2);
}

}  // namespace

// The corpus is the files of the folder that is named, and FOLDER.pack with a line of base64 for each input.
int main(int count, char** arguments) {
  const Target target = count == 3 ? kith::fuzz::find_target(arguments[1]) : nullptr;
  if (target == nullptr) {
    std::fprintf(stderr, "usage: %s TARGET fuzz/corpus/TARGET\n", arguments[0]);
    return 2;
  }
  size_t inputs = 0;
  run(target, {}, 0);
  std::error_code without;
  for (const auto& entry : std::filesystem::directory_iterator(arguments[2], without)) {
    std::ifstream file(entry.path(), std::ios::binary);
    replay(target, entry.path().filename().string(), {std::istreambuf_iterator<char>(file), {}});
    ++inputs;
  }
  const std::string pack_path = std::string(arguments[2]) + ".pack";
  std::ifstream pack(pack_path);
  size_t number = 0;
  for (std::string line; std::getline(pack, line); ++inputs) {
    const std::string name = pack_path + ":" + std::to_string(++number);
    const auto input = kith::unbase64(line);
    if (!input) {
      std::fprintf(stderr, "%s is not base64\n", name.c_str());
      return 1;
    }
    replay(target, name, {input->begin(), input->end()});
  }
  std::printf("%zu inputs\n", inputs);
  if (inputs > 0) return 0;
  std::fprintf(stderr, "%s is missing or empty: each target has a corpus (docs/fuzzing.md)\n", arguments[2]);
  return 1;
}
