// These routes list the receivers of notifications, and send them a test message.
#include "controller/views/notifications.h"

#include "api/fields.h"
#include "api/resources.h"
#include "controller/audit.h"
#include "http/body.h"
#include "http/paging.h"
#include "notify/test_message.h"

namespace clusterctl::api {
namespace {

Result<Response> test_receivers(controller::Controller& c, const notify::Notifier* notifier,
                                const Request& r) {
  const auto body = http::json_body(r, true);
  if (!body) return fail(body.error());
  if (auto ok = check_keys(*body, {"receiver"}, "the request"); !ok) return fail(ok.error());
  const auto name = get_string(*body, "receiver");
  if (!name) return fail(name.error());
  notify::TransportOptions options;
  options.mail_timeout = std::chrono::seconds(50);  // The command line waits for 60 s.
  const auto results =
      notify::send_test(notifier ? notifier->receivers() : std::vector<notify::Receiver>(), *name,
                        controller::describe_test(c.core(), caller_of(r).name()),
                        *notify::make_curl_transport(options), c.core().clock().now(),
                        [notifier] { return notifier->is_stopping(); });
  if (!results) return fail(results.error());
  c.audit().note(caller_of(r),
                 "send a test message to " + (name->empty() ? "all receivers" : *name));
  return Response::json(*results);
}

}  // namespace

void add_notification_routes(Router& router, controller::Controller& c,
                             const notify::Notifier* notifier) {
  router.get(
      "/v1/notifications", Right::kRead,
      [notifier](const Request& r) {
        return paged_answer(r, notifier ? notifier->view() : Json{{"receivers", Json::array()}},
                            "receivers", false);
      },
      http::paged());
  router.post("/v1/notifications/test", Right::kChangeCluster,
              [&c, notifier](const Request& r) { return test_receivers(c, notifier, r); });
}

}  // namespace clusterctl::api
