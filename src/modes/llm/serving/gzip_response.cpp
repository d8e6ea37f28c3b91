#include "modes/llm/serving/gzip_response.h"

#include "base/compression.h"
#include "base/text.h"

namespace kith::modes::llm {
namespace {

class GzipResponse final : public http::ClientResponse, public http::BodyReader {
 public:
  GzipResponse(std::unique_ptr<http::ClientResponse> coded, size_t max_bytes)
      : coded_(std::move(coded)),
        head_(coded_->head()),
        inflater_(Framing::gzip, max_bytes),
        max_bytes_(max_bytes) {
    head_.headers.remove("Content-Encoding");
    head_.content_length.reset();
  }

  const http::ResponseHead& head() const override { return head_; }
  http::BodyReader& body() override { return *this; }
  std::unique_ptr<runtime::Stream> take_upgraded() override { return nullptr; }
  void abort() override { coded_->abort(); }

  runtime::Task<Result<size_t>> read(MutableByteView buffer) override {
    for (;;) {
      const Result<size_t> size = inflater_.read(buffer);
      if (!size && size.error().code() == Code::limit)
        co_return Error(Code::limit, "the body is too large: over " + std::to_string(max_bytes_) + " bytes",
                        Side::upstream);
      if (!size) break;
      if (*size > 0 || inflater_.has_ended()) co_return *size;
      KITH_CO_TRY(const size_t count, co_await coded_->body().read(input_));
      if (count == 0) break;
      inflater_.feed(ByteView(input_).first(count));
    }
    co_return Error(Code::protocol, "the body is not whole gzip", Side::upstream);
  }

 private:
  std::unique_ptr<http::ClientResponse> coded_;
  http::ResponseHead head_;
  Inflater inflater_;
  size_t max_bytes_;
  std::array<uint8_t, 8 << 10> input_{};
};

}  // namespace

std::unique_ptr<http::ClientResponse> without_gzip(std::unique_ptr<http::ClientResponse> response,
                                                   size_t max_bytes) {
  if (!iequals(response->head().headers.get("Content-Encoding"), "gzip")) return response;
  return std::make_unique<GzipResponse>(std::move(response), max_bytes);
}

}  // namespace kith::modes::llm
