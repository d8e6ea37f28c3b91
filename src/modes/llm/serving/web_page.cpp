#include "modes/llm/serving/web_page.h"

#include <algorithm>
#include <array>

#include "base/text.h"

namespace kith::modes::llm {
namespace {

constexpr size_t kPeekedBytes = 512;
constexpr std::string_view kBeforeMarkup = " \t\r\n\xEF\xBB\xBF";  // and a byte order mark
// A transcript can begin with a model's own token, such as <|en|>.
constexpr std::array<std::string_view, 8> kPageBeginnings = {"<!",    "<?xml", "<html",   "<head",
                                                             "<body", "<meta", "<script", "<title"};

class PeekedResponse final : public http::ClientResponse, public http::BodyReader {
 public:
  PeekedResponse(std::unique_ptr<http::ClientResponse> rest, std::string peeked)
      : rest_(std::move(rest)), peeked_(std::move(peeked)) {}

  const http::ResponseHead& head() const override { return rest_->head(); }
  http::BodyReader& body() override { return *this; }
  std::unique_ptr<runtime::Stream> take_upgraded() override { return nullptr; }
  void abort() override { rest_->abort(); }

  runtime::Task<Result<size_t>> read(MutableByteView buffer) override {
    if (peeked_.empty()) co_return co_await rest_->body().read(buffer);
    const size_t size = std::min(buffer.size(), peeked_.size());
    std::copy_n(as_bytes(peeked_).begin(), size, buffer.begin());
    peeked_.erase(0, size);
    co_return size;
  }

 private:
  std::unique_ptr<http::ClientResponse> rest_;
  std::string peeked_;
};

std::string_view without_padding(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kBeforeMarkup), text.size()));
}

// A stream of text must not be held up for more.
bool may_become_markup(std::string_view text) {
  text = without_padding(text);
  return text.empty() || (text.front() == '<' && text.size() < std::string_view("<script").size());
}

}  // namespace

runtime::Task<Result<bool>> is_web_page(std::unique_ptr<http::ClientResponse>& response,
                                        std::stop_token stop) {
  if (!iequals(response->head().headers.get("Content-Type").substr(0, 9), "text/html")) co_return false;
  const std::stop_callback cut(stop, [inner = response.get()] { inner->abort(); });
  std::string peeked;
  std::array<uint8_t, kPeekedBytes> buffer{};
  while (peeked.size() < kPeekedBytes && may_become_markup(peeked)) {
    KITH_CO_TRY(const size_t size, co_await response->body().read(buffer));
    if (size == 0) break;
    peeked.append(as_text(ByteView(buffer).first(size)));
  }
  const std::string text = lower(without_padding(peeked));
  response = std::make_unique<PeekedResponse>(std::move(response), std::move(peeked));
  co_return std::ranges::any_of(kPageBeginnings,
                                [&text](std::string_view beginning) { return text.starts_with(beginning); });
}

}  // namespace kith::modes::llm
