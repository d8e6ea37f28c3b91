// The WebSockets, event streams and gRPC calls of one worker loop. A request is judged when it begins, and
// these stay open for hours, so a reload judges them again by the new policies.
#pragma once

#include <functional>
#include <list>
#include <memory>

namespace kith::gateway {

struct RequestContext;
struct Routes;

class OpenStreams {
  struct Stream {
    RequestContext& context;
    std::function<void()> cut;
    bool is_open = true;
  };
  using List = std::list<std::shared_ptr<Stream>>;

 public:
  // Keeps a stream on the list. `cut` may end the request, and destroy this, within the call.
  class Entry {
   public:
    Entry(OpenStreams& streams, RequestContext& context, std::function<void()> cut)
        : list_(streams.list_),
          at_(list_.insert(list_.end(), std::make_shared<Stream>(Stream{context, std::move(cut)}))) {}
    ~Entry() {
      (*at_)->is_open = false;
      list_.erase(at_);
    }
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

   private:
    List& list_;
    List::iterator at_;
  };

  // Cuts the streams that these routes would not let in.
  void judge(const std::shared_ptr<const Routes>& routes);
  // False for a request that a former configuration let in and the present one would not.
  bool allows(const RequestContext& context) const;

 private:
  List list_;
  std::weak_ptr<const Routes> routes_;  // of the last reload
};

}  // namespace kith::gateway
