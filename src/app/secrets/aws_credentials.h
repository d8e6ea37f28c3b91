// Where AWS credentials come from, in the order of AWS's own SDKs, and requests signed with them.
#pragma once

#include "app/secrets/blocking_client.h"
#include "config/secrets.h"

namespace kith::app {

struct AwsCredentials {
  std::string key_id;
  crypto::Secret key, session_token;
};

// The environment, a web identity (EKS), the shared credentials file, the container's endpoint (ECS, EKS Pod
// Identity), then the instance (IMDSv2).
Result<AwsCredentials> find_aws_credentials(const config::Surroundings& around, const std::string& region);

// AWS_ENDPOINT_URL_<variable> or AWS_ENDPOINT_URL, else the service's address in that region. Ends with "/".
std::string aws_endpoint(const config::Surroundings& around, const std::string& variable,
                         const std::string& service, const std::string& region);

// Signature Version 4, for a request without a query. All its headers are signed, and have lower-case names.
Result<void> sign_for_aws(BlockingRequest& request, const AwsCredentials& credentials,
                          const std::string& region, const std::string& service, WallTime now);

}  // namespace kith::app
