// The part of the demo that needs the LLM gateway. Its file is linked only into a program that has that mode
// (cmake/Rooms.cmake).
#pragma once

#include "base/result.h"
#include "runtime/task.h"

namespace kith::demo {

class ChatApplication;
struct Stage;

struct ModelsTour {
  const char* configuration;  // blocks of each node's file
  runtime::Task<Result<void>> (*show)(Stage& stage, ChatApplication& chat);
};

// For the generated list of modes alone.
const ModelsTour* make_models_tour();
// The build generates it. Null in a program without the LLM gateway.
const ModelsTour* models_tour();

}  // namespace kith::demo
