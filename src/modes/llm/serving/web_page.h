// A wrong base_url usually brings a web page with the status 200. Its type alone does not tell, since some
// servers call every text text/html, also a transcript or JSON.
#pragma once

#include <memory>

#include "http/client/client.h"

namespace kith::modes::llm {

// Whether the response has that type and begins with markup. What it reads is put back, for which it may
// replace the response. The stop ends the reading.
runtime::Task<Result<bool>> is_web_page(std::unique_ptr<http::ClientResponse>& response,
                                        std::stop_token stop);

}  // namespace kith::modes::llm
