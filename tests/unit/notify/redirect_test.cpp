#include <gtest/gtest.h>

#include "notify/urls.h"

namespace clusterctl::notify {
namespace {

TEST(Redirect, IsNamedWithoutWhatMayBeAToken) {
  const auto to = [](const char* url) { return shown_redirect("http://old/hook/s3cret?k=v", url); };
  EXPECT_EQ(to("https://u:p@new:8443/hook/s3cret?k=v"), "https://new:8443 with the same path");
  EXPECT_EQ(to("http://old/hook/s3cret/"), "http://old with the same path and a slash at its end");
  EXPECT_EQ(to("http://new/v2/s3cret/0123456789abcdef0123?k=v"), "http://new/v2/…/…");
}

}  // namespace
}  // namespace clusterctl::notify
