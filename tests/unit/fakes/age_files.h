// Encrypts and decrypts whole files in the age format. Any thread.
#pragma once

#include <fcntl.h>

#include <string>
#include <string_view>

#include "backup/age.h"

namespace clusterctl::fakes {

inline Status age_encrypt(std::string_view clear, const fs::path& to, const backup::AgeLock& lock) {
  const Fd fd(::open(to.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!fd.valid()) return fail(errno_error("write", to));
  auto out = backup::AgeWriter::create(fd.get(), to, lock);
  if (!out) return fail(out.error());
  if (auto ok = out->write(clear); !ok) return ok;
  return out->finish();
}

inline Result<std::string> age_decrypt(const fs::path& file, const backup::AgeKeys& keys) {
  auto in = backup::AgeReader::open(file, keys);
  if (!in) return fail(in.error());
  return in->read(in->size() + 1);
}

}  // namespace clusterctl::fakes
