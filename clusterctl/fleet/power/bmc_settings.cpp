#include "fleet/power/bmc_settings.h"

#include <algorithm>
#include <format>

#include "base/names.h"
#include "base/strings.h"
#include "fleet/input_checks.h"
#include "fleet/problems.h"

namespace clusterctl::fleet {
namespace {

constexpr int kUsualCipherSuite = 3, kLastCipherSuite = 17;
constexpr size_t kShortestPassword = 4;  // Logs could not mask a shorter one.
constexpr size_t kLongestPassword = 512, kLongestIpmiPassword = 20;
constexpr size_t kLongestBmcUser = 128, kLongestCa = size_t{64} * 1024;

bool is_printable_line(const std::string& text) {
  return valid_utf8(text) && one_line(text) == text;
}

class BmcSettingsReader {
 public:
  BmcSettingsReader(const Json& body, const Bmc* before) : body_(body), before_(before) {
    if (before) out_.bmc = *before;
  }

  Result<BmcSettings> read() {
    std::vector<std::string> keys{"url", "user",    "password",    "fingerprint",
                                  "ca",  "old_tls", "cipher_suite"};
    if (!before_) keys.emplace_back("name");
    problems_.take(check_keys(body_, keys, "a BMC"));
    if (!before_) read_name();
    if (!before_ || given("url")) read_url();
    if (!before_ || given("user")) read_user();
    if (!connection().url.empty()) is_ipmi() ? read_cipher_suite() : read_trust();
    read_password();
    if (!problems_.empty()) return problems_.refuse("nothing is changed");
    return std::move(out_);
  }

 private:
  BmcConnection& connection() { return out_.bmc.connection; }
  bool is_ipmi() const { return out_.bmc.connection.url.starts_with("ipmi:"); }
  bool given(const char* key) const { return !body_.value(key, Json()).is_null(); }
  std::string text(const char* key) { return problems_.take(get_string(body_, key)); }

  void refuse(std::string message, std::string hint) {
    problems_.add(Code::kInvalid, Problem{"bad_bmc", std::move(message), std::move(hint), ""});
  }

  void read_name() {
    out_.bmc.name = text("name");
    if (is_name(out_.bmc.name)) return;
    refuse("the name of the BMC is missing or not allowed",
           "use at most 63 lower-case letters, digits, dots and dashes");
  }

  void read_url() {
    const std::string url = text("url");
    const size_t end = std::min(url.find("://"), url.size());
    const std::string scheme = lower(url.substr(0, end));
    std::string place = url.substr(std::min(end + 3, url.size()));
    if (place.ends_with('/')) place.pop_back();
    const auto login = !place.contains('@') ? read_login(place) : std::nullopt;
    if (!contains({"ucsm", "redfish", "ipmi"}, scheme) || !login || !is_addr(login->host)) {
      connection().url.clear();
      return refuse("the URL of the BMC is missing or not valid",
                    "write ucsm://HOST, redfish://HOST or ipmi://HOST, with :PORT if needed, and "
                    "without user, password or path");
    }
    std::string host = canonical_addr(login->host);
    if (host.contains(':')) host = "[" + host + "]";
    connection().url = scheme + "://" + host + (login->port ? std::format(":{}", login->port) : "");
  }

  void read_user() {
    const std::string& user = out_.bmc.user = text("user");
    if (!user.empty() && user.size() <= kLongestBmcUser && is_printable_line(user) &&
        !user.starts_with('-') && !user.contains(':'))
      return;
    refuse("the user of the BMC is missing or not valid",
           "give one line without a colon that does not begin with a dash");
  }

  void read_cipher_suite() {
    if (!text("fingerprint").empty() || !text("ca").empty() ||
        problems_.take(get_bool(body_, "old_tls")))
      refuse("IPMI has no certificate and no TLS", "leave out the fingerprint, the CA and old TLS");
    const int known = connection().cipher_suite;
    const auto suite = get_int(body_, "cipher_suite", known > 0 ? known : kUsualCipherSuite);
    if (!suite || *suite < 1 || *suite > kLastCipherSuite)
      return refuse("the cipher suite is not a number from 1 to 17", "most BMCs take 3 or 17");
    connection() = {connection().url, "", "", false, static_cast<int>(*suite)};
  }

  // A fingerprint replaces a CA, and a CA replaces a fingerprint.
  void read_trust() {
    BmcConnection& c = connection();
    if (problems_.take(get_int(body_, "cipher_suite")) != 0)
      refuse("only IPMI has a cipher suite", "leave it out");
    c.cipher_suite = 0;
    c.old_tls = problems_.take(get_bool(body_, "old_tls", c.old_tls));
    std::string pin = lower(text("fingerprint"));
    const std::string ca = text("ca");
    if (!pin.empty() && !ca.empty())
      return refuse("a fingerprint and a CA exclude each other", "give one of them");
    if (pin.starts_with("sha256:")) pin.erase(0, 7);
    std::erase(pin, ':');
    if (given("fingerprint") || !ca.empty()) c.fingerprint = pin;
    if (given("ca") || !pin.empty()) c.ca = ca;
    if (!pin.empty() &&
        (pin.size() != 64 || pin.find_first_not_of("0123456789abcdef") != std::string::npos))
      refuse("the fingerprint is not a SHA-256 digest", "give 64 hexadecimal digits");
    if (!ca.empty() && (ca.size() > kLongestCa || !ca.contains("-----BEGIN CERTIFICATE-----") ||
                        ca.contains("PRIVATE KEY")))
      refuse("the CA is not a certificate in PEM form", "give at most 64 KiB, and no private key");
  }

  void read_password() {
    if (!given("password")) {
      if (before_ && (!problems_.empty() || before_->connection == connection())) return;
      return problems_.add(
          Code::kInvalid,
          Problem{"needs_password",
                  before_ ? "another URL, certificate or encryption needs the password again"
                          : "the BMC needs a password",
                  "give it with --password @FILE", ""});
    }
    const Json& value = body_["password"];
    const std::string password = value.is_string() ? value.get<std::string>() : "";
    const size_t longest = is_ipmi() ? kLongestIpmiPassword : kLongestPassword;
    if (trim(password).size() < kShortestPassword || password.size() > longest ||
        !is_printable_line(password)) {
      refuse(
          std::format("the password is not one line of {} to {} bytes", kShortestPassword, longest),
          "check the file, or set another password on the BMC");
    }
    out_.password = password;
  }

  const Json& body_;
  const Bmc* before_;
  BmcSettings out_;
  Problems problems_;
};

}  // namespace

Result<BmcSettings> read_bmc_settings(const Json& body, const Bmc* before) {
  return BmcSettingsReader(body, before).read();
}

}  // namespace clusterctl::fleet
