#include "libkv/gateway/http/route.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "libkv/gateway/http/admission.h"
#include "libkv/gateway/http/key_requests.h"

namespace kv::http {
namespace {

std::expected<Route, HttpResponse> route_with_body(const std::string& method,
                                                   const std::string& target) {
  return route_of({method, target, {{"content-length", "0"}}});
}

unsigned status_of(const std::string& method, const std::string& target) {
  const auto route = route_with_body(method, target);
  return route ? 200 : route.error().status;
}

std::string cursor_for(const std::string& target, const std::string& next) {
  return cursor_text(route_of({"GET", target}).value(), {next, 7});
}

unsigned admitted(const HttpSettings& settings, const char* header, const std::string& value) {
  HttpHeaders common;
  return admit(settings, {"GET", "/v1/a/b", {{header, value}}}, &common)
      .value_or(HttpResponse())
      .status;
}

TEST(HttpRoute, APlusIsASpaceOnlyInTheQuery) {
  EXPECT_EQ(route_of({"GET", "/v1/s/a+%2Fb%00"}).value().key, std::string("a+/b\0", 5));
  EXPECT_EQ(route_of({"GET", "/v1/s?key=a+%2B"}).value().key, "a +");
  EXPECT_EQ(route_of({"GET", "http://host:1/v1/s/a"}).value().key, "a");
}

TEST(HttpRoute, AParameterOfAnotherRouteIsRefused) {
  EXPECT_EQ(status_of("GET", "/v1/s/?prefix=a&watch=true"), 200u);
  for (const char* target : {"/v1/s/a?prefix=a", "/v1/s/?watch&limit=1", "/v1/s/a?ttl=1h",
                             "/v1/s/a%-1", "/v1/s/?keys=maybe"})
    EXPECT_EQ(status_of("GET", target), 400u) << target;
  EXPECT_EQ(status_of("DELETE", "/v1/s/a?prefix=a"), 400u);
}

// An application appends an id to /v1/s/, and the id is empty, or a dot that its client removes.
TEST(HttpRoute, ARequestThatHasLostItsKeyIsRefused) {
  const std::pair<const char*, std::vector<std::string>> requests[] = {
      {"GET", {"", "r=1", "strict", "siblings", "watch", "watch&keys", "watch&warnings"}},
      {"HEAD", {"", "watch"}},
      {"PUT", {"", "ttl=1h", "sibling"}},
      {"DELETE", {"", "w=1"}},
      {"POST", {"add=1"}}};
  for (const auto& [method, queries] : requests)
    for (const std::string& query : queries) {
      ASSERT_EQ(status_of(method, "/v1/s/id?" + query), 200u) << method << " " << query;
      for (const char* start : {"/v1/s/?", "/v1/s?", "/v1/?", "/v1/s/?key=&", "/v1/s/?key&"})
        EXPECT_GE(status_of(method, start + query), 400u) << method << " " << start << query;
    }
}

TEST(HttpRoute, AnyParameterThatAKeyRefusesAsksForARange) {
  for (const std::string query : {"prefix", "from=a", "to=a", "limit=1", "cursor", "reverse",
                                  "keys", "expiry", "watch&prefix", "watch&from=a", "watch&to=a"}) {
    EXPECT_EQ(status_of("GET", "/v1/s/?" + query), 200u) << query;
    EXPECT_EQ(status_of("GET", "/v1/s/id?" + query), 400u) << query;
  }
}

TEST(HttpRoute, ABatchTakesOnlyItsOwnParameters) {
  EXPECT_EQ(route_with_body("POST", "/v1/s/?get&r=1&siblings").value().kind,
            Route::Kind::batch_get);
  EXPECT_EQ(route_with_body("POST", "/v1/s/?delete&w=1").value().kind, Route::Kind::batch_delete);
  for (const char* target :
       {"/v1/s/?get&delete", "/v1/s/?txn&get", "/v1/s/?get&w=1", "/v1/s/?delete&ttl=1h",
        "/v1/s/?delete&sibling", "/v1/s/a?add=1&delete"})
    EXPECT_EQ(status_of("POST", target), 400u) << target;
  EXPECT_EQ(status_of("GET", "/v1/s/?delete"), 400u);
}

TEST(HttpRoute, AllowListsExactlyTheMethodsThatDoNotGet405) {
  const std::pair<const char*, std::string> resources[] = {
      {"/v1/s", "GET, HEAD, POST"},
      {"/v1/s/?prefix=a", "GET, HEAD, POST"},
      {"/v1/s/a", "GET, HEAD, PUT, DELETE"},
      {"/v1/s/?key=a", "GET, HEAD, PUT, DELETE"},
      {"/v1/s/a?add=1", "GET, HEAD, PUT, DELETE, POST"},
      {"/health", "GET, HEAD"},
      {"/", "GET, HEAD"}};
  for (const auto& [target, allowed] : resources)
    for (const char* method : {"GET", "HEAD", "PUT", "DELETE", "POST", "PATCH", "OPTIONS"}) {
      SCOPED_TRACE(std::string(method) + " " + target);
      ASSERT_EQ(status_of(method, target) != 405, allowed.contains(method));
      if (allowed.contains(method)) continue;
      const HttpHeaders headers = route_with_body(method, target).error().headers;
      EXPECT_STREQ(headers.back().first, "Allow");
      EXPECT_EQ(headers.back().second, allowed);
    }
}

TEST(HttpRoute, ARequestThatNeedsABodyNeedsALengthOrChunks) {
  for (const auto& [method, target] : {std::pair("PUT", "/v1/s/a"),
                                       {"POST", "/v1/s/"},
                                       {"POST", "/v1/s/?get"},
                                       {"POST", "/v1/s/?delete"},
                                       {"POST", "/v1/s/?txn"}}) {
    EXPECT_EQ(route_of({method, target}).error_or(HttpResponse()).status, 411u) << target;
    EXPECT_TRUE(route_of({method, target, {{"transfer-encoding", "chunked"}}})) << target;
  }
  EXPECT_TRUE(route_of({"POST", "/v1/s/a?add=1"}));
  EXPECT_TRUE(route_of({"DELETE", "/v1/s/a"}));
}

TEST(HttpRoute, ACursorOnlyNarrowsItsRange) {
  const auto range_of = [](const std::string& query, const std::string& next) {
    const std::string target = "/v1/s/?" + query;
    const ScanRange range =
        route_of({"GET", target + "&cursor=" + cursor_for(target, next)}).value().unread_range();
    return range.from.value_or("") + ".." + range.to.value_or("");
  };
  EXPECT_EQ(range_of("from=c&to=x", "m\xff"), "m\xff..x");
  EXPECT_EQ(range_of("from=c&to=x", "a"), "c..x");
  EXPECT_EQ(range_of("reverse&from=c", "m"), "c..m");
  EXPECT_EQ(range_of("reverse&to=x", "z"), "..x");
  for (const char* query :
       {"cursor=!", "cursor=f!", "cursor=rYQ", "cursor&limit=0", "cursor&watch"})
    EXPECT_EQ(status_of("GET", std::string("/v1/s/?") + query), 400u) << query;
  const std::string whole = cursor_for("/v1/s/?cursor", "some key");
  for (size_t size = 1; size < whole.size(); ++size)
    EXPECT_EQ(status_of("GET", "/v1/s/?cursor=" + whole.substr(0, size)), 400u) << size;
  for (size_t i = 0; i < whole.size(); ++i) {
    std::string changed = whole;
    changed[i] = changed[i] == '0' ? '1' : '0';
    EXPECT_EQ(status_of("GET", "/v1/s/?cursor=" + changed), 400u) << i;
  }
}

TEST(HttpRoute, ACursorIsValidOnlyForItsOwnScan) {
  const std::string scans[] = {"/v1/s/?prefix",
                               "/v1/other/?prefix",
                               "/v1/s/?prefix=a",
                               "/v1/s/?prefix=ab",
                               "/v1/s/?prefix=a&reverse",
                               "/v1/s/?prefix=a&from=b",
                               "/v1/s/?from=a",
                               "/v1/s/?to=a",
                               "/v1/s/?to="};
  for (const std::string& first : scans)
    for (const std::string& second : scans)
      EXPECT_EQ(status_of("GET", second + "&limit=5&keys&cursor=" + cursor_for(first, "ab")),
                first == second ? 200u : 400u)
          << first << " and then " << second;
}

TEST(HttpRoute, KeyspacesOfTwoClustersHaveDifferentContents) {
  EXPECT_NE(contents_id({1, 1}, 7), contents_id({1, 2}, 7));
}

RC_GTEST_PROP(HttpRoute, AnyTargetIsRoutedOrRefused, ()) {
  const auto rest =
      *rc::gen::container<std::string>(rc::gen::elementOf(std::string("/?&=%+.a0key")));
  const auto route = route_with_body("PUT", "/v1/s" + rest);
  const bool is_sound = route ? !route->key.value_or("").empty() : route.error().status / 100 == 4;
  RC_ASSERT(is_sound);
}

TEST(HttpAdmission, WithoutATokenTheHostMustBeTheLoopback) {
  for (const char* host : {"localhost", "LOCALHOST:80", "127.0.0.1:1", "[::1]", "[::1]:80"})
    EXPECT_EQ(admitted({}, "host", host), 200u) << host;
  for (const char* host :
       {"", "localhost.example", "127.0.0.1.example:80", "10.0.0.1", "[::2]", "example, localhost"})
    EXPECT_EQ(admitted({}, "host", host), 403u) << host;
}

TEST(HttpAdmission, OnlyTheWholeTokenIsRight) {
  HttpSettings settings;
  settings.gateway.secret = "abc";
  EXPECT_EQ(admitted(settings, "authorization", "bearer abc"), 200u);
  for (const char* given : {"", "Bearer", "Bearer ", "Bearer ab", "Bearer abcabc", "Basic abc"})
    EXPECT_EQ(admitted(settings, "authorization", given), 401u) << given;
}

TEST(HttpKeys, EachAnswerOfTheClusterHasItsStatus) {
  const Route route = route_with_body("PUT", "/v1/s/a").value();
  const std::pair<Answer, unsigned> expected[] = {
      {Answer::ok, 204},          {Answer::invalid, 400}, {Answer::denied, 403},
      {Answer::conflict, 412},    {Answer::corrupt, 500}, {Answer::no_space, 503},
      {Answer::unavailable, 503}, {Answer::busy, 503},    {Answer::unknown, 504},
      {Answer{250}, 504}};
  for (const auto& [answer, status] : expected) {
    msg::PutDone done;
    done.answer = answer;
    EXPECT_EQ(response_to_put(route, {}, done).status, status) << static_cast<int>(answer);
  }
}

}  // namespace
}  // namespace kv::http
