// An application's login page, which the facade reads for its hidden fields.
#include "modes/proxy/login_form.h"

#include "base/bytes.h"
#include "base/check.h"

using namespace kith;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto fields = modes::proxy::read_login_form(as_text(ByteView(data, size)), "password");
  if (!fields) return 0;
  size_t bytes = 0;
  for (const auto& [name, value] : *fields) bytes += name.size() + value.size();
  KITH_CHECK(fields->size() <= 100 && bytes <= size);
  return 0;
}
