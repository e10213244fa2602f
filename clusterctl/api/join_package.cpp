#include "api/join_package.h"

#include <fcntl.h>
#include <unistd.h>

#include <format>
#include <map>
#include <system_error>

#include "base/strings.h"

namespace clusterctl::api {

extern const std::string_view kInstallScript;  // packaging/install-and-join

namespace {

// Returns the package that was written last for each system, such as "deb12_amd64".
std::map<std::string, fs::path> packages_in(const fs::path& folder) {
  std::map<std::string, fs::path> out;
  std::error_code ec, ignored;
  for (fs::directory_iterator it(folder, ec), end; !ec && it != end; it.increment(ec)) {
    const std::string name = it->path().stem().string();
    const size_t mark = name.rfind('+');
    if (!name.starts_with("clusterctl_") || mark == std::string::npos) continue;
    if (it->path().extension() != ".deb" || !it->is_regular_file(ignored)) continue;
    fs::path& newest = out[name.substr(mark + 1)];
    if (newest.empty() || fs::last_write_time(newest, ignored) < it->last_write_time(ignored))
      newest = it->path();
  }
  return out;
}

// Sends a file piece by piece, so that slow clients cost no memory.
class PackageStream final : public http::StreamSource {
 public:
  explicit PackageStream(Fd file) : file_(std::move(file)) {}

  http::StreamStep next() override {
    std::string piece(64 << 10, '\0');
    const ssize_t size = ::read(file_.get(), piece.data(), piece.size());
    if (size <= 0) return http::StreamStep::end();
    piece.resize(static_cast<size_t>(size));
    return http::StreamStep::data(std::move(piece));
  }

 private:
  Fd file_;
};

}  // namespace

std::string install_pin(const PackageOffer& offer) {
  return offer.key_pin && !packages_in(offer.folder).empty() ? offer.key_pin() : "";
}

Result<Response> install_script(const PackageOffer& offer, const Request& request) {
  const std::string pin = install_pin(offer);
  if (pin.empty()) {
    return fail(Code::kNotFound, "no_package", "this controller offers no package",
                "it needs a TLS listener, and a package in the folder join.packages");
  }
  // The host becomes part of a shell script.
  const std::string host = lower(request.headers.get("Host").value_or(""));
  if (host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:[]") != std::string::npos) {
    return fail(Code::kForbidden, "unknown_host", "the Host header is not HOST:PORT",
                "use the address of the join line");
  }
  // The call is the last line, so a script that arrives in part does nothing.
  return Response::text(std::format("{}\n{{ install_and_join 'https://{}' '{}' \"$@\"; }}\n",
                                    kInstallScript, host, pin));
}

Result<Response> package_file(const PackageOffer& offer, const Request& request) {
  const auto packages = packages_in(offer.folder);
  const std::string system = request.query_string("system");
  const auto found = packages.find(system);
  if (found == packages.end()) {
    return fail(Code::kNotFound, "no_package",
                std::format("this controller has no package for \"{}\"",
                            truncate_utf8(one_line(system), 40)),
                "build one on such a machine with scripts/package, and put it into the folder "
                "join.packages");
  }
  Fd file(::open(found->second.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid()) return fail(errno_error("open", found->second));
  return Response::streamed("application/vnd.debian.binary-package",
                            std::make_unique<PackageStream>(std::move(file)));
}

}  // namespace clusterctl::api
