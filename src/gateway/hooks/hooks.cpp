#include "gateway/hooks/hooks.h"

namespace kith::gateway {

class HookRunner {};

Hooks::Hooks(const Services& services, const Routes& routes, SessionManager* sessions)
    : services_(services), routes_(routes), sessions_(sessions) {}

Hooks::~Hooks() = default;

}  // namespace kith::gateway
