#include "app/secrets/aws_credentials.h"

#include <algorithm>

#include "app/secrets/secret_store.h"
#include "base/text.h"
#include "crypto/hash.h"

namespace kith::app {
namespace {

// Off AWS nothing responds at the metadata address, and a start should not wait long for that.
constexpr Duration kMetadataTimeout = 1s;

std::string aws_variable(const config::Surroundings& around, const std::string& name) {
  return around.env("AWS_" + name).value_or("");
}

Result<AwsCredentials> credentials_of(std::string_view source, std::string_view key_id, std::string_view key,
                                      std::string_view token) {
  if (key_id.empty() || key.empty())
    return Error(Code::unavailable, std::string(source) + " gave no AWS credentials");
  return AwsCredentials{std::string(key_id), crypto::Secret(key), crypto::Secret(token)};
}

Result<AwsCredentials> credentials_at(std::string_view source, const BlockingRequest& request) {
  auto response = fetch_blocking(request);
  if (!response) return std::move(response).error().within(std::string(source));
  const json::object& body = response->object;
  return credentials_of(source, find_string(body, "AccessKeyId"), find_string(body, "SecretAccessKey"),
                        find_string(body, "Token"));
}

// The values that are taken from STS are base64 or plain words, so there are no entities to decode.
std::string_view element_text(std::string_view xml, const std::string& name) {
  const size_t begin = xml.find("<" + name + ">");
  if (begin == std::string_view::npos) return {};
  xml.remove_prefix(begin + name.size() + 2);
  return xml.substr(0, xml.find('<'));
}

Result<AwsCredentials> from_web_identity(const config::Surroundings& around, const std::string& region) {
  KITH_TRY(const std::string token, read_credential(around, aws_variable(around, "WEB_IDENTITY_TOKEN_FILE")));
  const std::string session = aws_variable(around, "ROLE_SESSION_NAME");
  BlockingRequest request{.method = "POST", .url = aws_endpoint(around, "STS", "sts", region)};
  request.headers.emplace_back("content-type", "application/x-www-form-urlencoded");
  request.body = "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=" +
                 http::encode_component(aws_variable(around, "ROLE_ARN")) +
                 "&RoleSessionName=" + http::encode_component(session.empty() ? "kith" : session) +
                 "&WebIdentityToken=" + http::encode_component(token);
  auto response = fetch_blocking(request);
  if (!response) return std::move(response).error().within("AWS STS");
  const std::string& xml = response->body;
  if (response->status != 200)
    return Error(Code::unavailable,
                 "AWS STS refused the web identity: " + printable(element_text(xml, "Code")));
  return credentials_of("AWS STS", element_text(xml, "AccessKeyId"), element_text(xml, "SecretAccessKey"),
                        element_text(xml, "SessionToken"));
}

std::optional<AwsCredentials> from_shared_file(const config::Surroundings& around) {
  std::string path = aws_variable(around, "SHARED_CREDENTIALS_FILE");
  if (path.empty()) path = around.env("HOME").value_or("") + "/.aws/credentials";
  const auto text = read_credential(around, path);
  if (!text) return std::nullopt;
  const std::string profile = aws_variable(around, "PROFILE");
  const std::string wanted = "[" + (profile.empty() ? "default" : profile) + "]";
  std::map<std::string, std::string_view> values;
  bool is_inside = false;
  for (std::string_view line : split(*text, '\n')) {
    line = trim(line.substr(0, line.find('\r')));
    if (line.starts_with('[')) is_inside = line == wanted;
    if (const size_t equals = line.find('='); is_inside && equals != std::string_view::npos)
      values[lower(trim(line.substr(0, equals)))] = trim(line.substr(equals + 1));
  }
  auto found = credentials_of(path, values["aws_access_key_id"], values["aws_secret_access_key"],
                              values["aws_session_token"]);
  return found ? std::optional(std::move(*found)) : std::nullopt;
}

Result<AwsCredentials> from_container(const config::Surroundings& around, std::string url) {
  BlockingRequest request{.url = std::move(url)};
  std::string token = aws_variable(around, "CONTAINER_AUTHORIZATION_TOKEN");
  if (const std::string file = aws_variable(around, "CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
    KITH_TRY(token, read_credential(around, file));
  }
  if (!token.empty()) request.headers.emplace_back("Authorization", std::move(token));
  return credentials_at("the container's credentials endpoint", request);
}

Result<AwsCredentials> from_instance(const config::Surroundings& around) {
  const Error none(Code::unavailable,
                   "no AWS credentials: none in the URL, the environment or the shared file, and no instance "
                   "role");
  if (iequals(aws_variable(around, "EC2_METADATA_DISABLED"), "true")) return none;
  std::string base = aws_variable(around, "EC2_METADATA_SERVICE_ENDPOINT");
  if (base.empty()) base = "http://169.254.169.254";
  if (base.ends_with('/')) base.pop_back();
  BlockingRequest request{.method = "PUT", .url = base + "/latest/api/token", .timeout = kMetadataTimeout};
  request.headers = {{"X-aws-ec2-metadata-token-ttl-seconds", "60"}};
  const auto session = fetch_blocking(request);
  if (!session || session->status != 200) return none;
  request.method = "GET";
  request.url = base + "/latest/meta-data/iam/security-credentials/";
  request.headers = {{"X-aws-ec2-metadata-token", session->body}};
  const auto role = fetch_blocking(request);
  if (!role || role->status != 200) return none;
  request.url += role->body.substr(0, role->body.find_first_of("\r\n"));
  return credentials_at("the instance's metadata service", request);
}

}  // namespace

Result<AwsCredentials> find_aws_credentials(const config::Surroundings& around, const std::string& region) {
  if (const std::string key_id = aws_variable(around, "ACCESS_KEY_ID"); !key_id.empty())
    return credentials_of("the environment", key_id, aws_variable(around, "SECRET_ACCESS_KEY"),
                          aws_variable(around, "SESSION_TOKEN"));
  if (!aws_variable(around, "WEB_IDENTITY_TOKEN_FILE").empty()) return from_web_identity(around, region);
  if (auto shared = from_shared_file(around)) return std::move(*shared);
  if (const std::string path = aws_variable(around, "CONTAINER_CREDENTIALS_RELATIVE_URI"); !path.empty())
    return from_container(around, "http://169.254.170.2" + path);
  if (std::string url = aws_variable(around, "CONTAINER_CREDENTIALS_FULL_URI"); !url.empty())
    return from_container(around, std::move(url));
  return from_instance(around);
}

std::string aws_endpoint(const config::Surroundings& around, const std::string& variable,
                         const std::string& service, const std::string& region) {
  std::string url = aws_variable(around, "ENDPOINT_URL_" + variable);
  if (url.empty()) url = aws_variable(around, "ENDPOINT_URL");
  if (url.empty())
    url = "https://" + service + "." + region + ".amazonaws.com" + (region.starts_with("cn-") ? ".cn" : "");
  return url.ends_with('/') ? url : url + "/";
}

Result<void> sign_for_aws(BlockingRequest& request, const AwsCredentials& credentials,
                          const std::string& region, const std::string& service, WallTime now) {
  KITH_TRY(const http::Url url, http::parse_url(request.url));
  std::string time = format_rfc3339(now).substr(0, 19) + "Z";
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  request.headers.emplace_back("x-amz-date", time);
  if (!credentials.session_token.empty())
    request.headers.emplace_back("x-amz-security-token", credentials.session_token.reveal_text());

  std::map<std::string, std::string> sorted(request.headers.begin(), request.headers.end());
  sorted["host"] = url.authority();
  std::string canonical = request.method + "\n" + url.target.path + "\n\n";
  std::string names;
  for (const auto& [name, value] : sorted) {
    canonical.append(name).append(":").append(value).append("\n");
    names.append(names.empty() ? "" : ";").append(name);
  }
  canonical += "\n" + names + "\n" + hex(crypto::sha256(as_bytes(request.body)));

  const std::string scope = time.substr(0, 8) + "/" + region + "/" + service + "/aws4_request";
  Bytes key = to_bytes("AWS4");
  append(key, credentials.key.reveal());
  for (const std::string_view part : split(scope, '/')) {
    const crypto::Digest next = crypto::hmac_sha256(key, as_bytes(part));
    crypto::wipe(key);
    key.assign(next.begin(), next.end());
  }
  const std::string text =
      "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + hex(crypto::sha256(as_bytes(canonical)));
  request.headers.emplace_back("authorization", "AWS4-HMAC-SHA256 Credential=" + credentials.key_id + "/" +
                                                    scope + ", SignedHeaders=" + names + ", Signature=" +
                                                    hex(crypto::hmac_sha256(key, as_bytes(text))));
  return {};
}

}  // namespace kith::app
