// The input is a Lua script that defines f. Whatever it does, its run ends, and the next one is not
// disturbed.

#include "base/bytes.h"
#include "script/engine.h"

namespace {

using namespace kith;

// Gives back what it gets, at once or after a wait.
struct Mirror final : script::Host {
  script::Reply invoke(size_t binding, bool /*is_write*/, json::array& arguments) override {
    if (binding == 0) return {script::Reply::Kind::wait, ""};
    return json::value(json::object{{"got", arguments}});
  }
};

json::value outcome_of(script::Engine& engine, const script::Program& program) {
  constexpr std::string_view kObjects[] = {"api"};
  Mirror host;
  script::Run run = engine.run(program, host);
  using State = script::Run::State;
  State state = run.start({.objects = kObjects});
  while (state == State::waiting || state == State::paused) state = run.resume(json::value("reply"));
  return state == State::done ? run.result() : json::value(run.error());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using Kind = script::Binding::Kind;
  static constexpr script::Binding kBindings[] = {
      {"api.wait"}, {"api.inner.echo"}, {"api.value", Kind::property}, {"api.map", Kind::map}};
  static const script::Program next =
      *script::compile("function f(api) return x == nil and ('a b'):match('%a$') end", "next", "f");
  const Result<script::Program> program = script::compile(as_text(ByteView(data, size)), "input", "f");
  if (!program) return 0;
  script::Engine engine(kBindings, {.memory_bytes = 1 << 20, .instructions = 20'000});
  outcome_of(engine, *program);
  KITH_CHECK(outcome_of(engine, next) == "b");
  return 0;
}
