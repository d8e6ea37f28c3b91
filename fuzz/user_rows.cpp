// A user's record or status, as a member or a backup may send it. What is read is written and read again the
// same, and a record has the same names without its groups.
#include "users/user_rows.h"

#include "base/check.h"
#include "gateway/other_regions.h"
#include "users/border.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kith;
  using namespace kith::users;
  const std::string_view body = as_text(ByteView(data, size));
  if (const std::optional<UserStatus> status = decode_status(body)) {
    const std::string written = encode_status(*status);
    KITH_CHECK(encode_status(decode_status(written).value()) == written);
    KITH_CHECK(is_enabling(body) != status->is_disabled);
  }
  // What crosses regions says the same without a name, and is its own nameless form.
  const rows::RowPtr nameless = nameless_status({.created_ms = 2, .id = "id", .body = std::string(body)});
  KITH_CHECK(*nameless_status(*nameless) == *nameless);
  KITH_CHECK(is_enabling(nameless->body) == is_enabling(body));
  KITH_CHECK(decode_status(nameless->body).value().subject.empty());
  if (const auto question = gateway::SessionQuestion::decode(body))
    KITH_CHECK(body.starts_with(question->encode()));
  std::optional<UserRecord> user = decode_user(body);
  if (!user) return 0;
  KITH_CHECK(decode_user(encode_user(*user)) == user);
  user->groups.clear();
  KITH_CHECK(decode_user(body, false) == user);
  return 0;
}
