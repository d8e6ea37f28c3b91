#include "acme/records.h"
#include "../../vectors/recorded.h"

namespace kith::acme {
namespace {

struct AcmeBytes : RecordedBytes {
  AcmeBytes() : RecordedBytes("acme.v1.txt") {}

  const crypto::Secret root{Bytes(32, 1)}, other_root{Bytes(32, 2)};
};

TEST_F(AcmeBytes, OfTheIdWhichTheOrderOfDomainsDoesNotChange) {
  http::AcmeConfig config;
  config.directory = "https://ca.test/dir";
  config.domains = {"www.example.test", "app.example.test"};
  is("id", certificate_id(config));
  std::swap(config.domains[0], config.domains[1]);
  is("id", certificate_id(config));
}

TEST_F(AcmeBytes, OfAnOrder) {
  const Order order{.url = "https://ca.test/order/1",
                    .account_key = crypto::Secret(std::string_view("A")),
                    .certificate_key = crypto::Secret(std::string_view("C")),
                    .challenges = {{"app.example.test", "t", "t.k"}},
                    .begun = from_unix_ms(1000),
                    .failures = 2,
                    .error = "e",
                    .next_try = from_unix_ms(2000)};
  is("order", std::string(encode(order).reveal_text()));
  is("order", std::string(encode(decode_order(text("order")).value_or(Order())).reveal_text()));
  EXPECT_FALSE(decode_order(R"({"version":2,"challenges":[]})").has_value());
  EXPECT_FALSE(decode_order(R"({"version":1,"challenges":[{"domain":"a.test,DNS:b.test"}]})").has_value());
}

TEST_F(AcmeBytes, OfACertificate) {
  Issued issued = decode_issued(text("certificate")).value_or(Issued());
  is("certificate", std::string(encode(issued).reveal_text()));
  EXPECT_EQ(issued.validity.from, from_unix_ms(1'800'000'000'000));
  EXPECT_EQ(issued.lifetime(), 24h * 90);
  EXPECT_EQ(issued.renew_at() - issued.validity.from, 24h * 60);
  issued.certified.key_pem = crypto::make_certificate_key();
  EXPECT_FALSE(decode_issued(encode(issued).reveal_text()).has_value()) << "it is of another key";
}

TEST_F(AcmeBytes, OfWhatIsSealedUnderItsName) {
  const Bytes sealed = bytes("sealed order");
  const crypto::Secret opened = unseal({other_root, root}, "name", sealed).value_or(crypto::Secret());
  is("order", std::string(opened.reveal_text()));
  EXPECT_FALSE(unseal({root}, "another name", sealed).has_value());
  EXPECT_FALSE(unseal({other_root}, "name", sealed).has_value());
}

}  // namespace
}  // namespace kith::acme
