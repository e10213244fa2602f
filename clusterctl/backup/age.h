// Encrypts and decrypts files in the age format, version 1 (docs/dev/decisions/security.md).
// Memory use does not depend on a file's size. Any thread; a reader or writer has one at a time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/files.h"

namespace clusterctl::backup {

// A file is encrypted to public keys ("age1…") or, if there are none, with a passphrase.
struct AgeLock {
  std::vector<std::string> recipients = {};
  std::string passphrase = {};
  bool empty() const { return recipients.empty() && passphrase.empty(); }
};

// A file is opened with the text of an identity file or with a passphrase, whichever it needs.
struct AgeKeys {
  std::string identities = {};
  std::string passphrase = {};
};

// Fails with kInvalid "bad_recipient". The message never repeats a text that could be a secret.
Status check_age_recipient(std::string_view text);

// Returns true also for a damaged or armored file, so that AgeReader can say what is wrong.
bool is_age_file(const fs::path& file);
// Reads the header, and returns false if the file needs an identity instead.
Result<bool> age_needs_passphrase(const fs::path& file);

// Encrypts a stream, so that its clear text never reaches a disk. A passphrase costs about a
// second and 256 MiB.
class AgeWriter {
 public:
  // Writes the header to `fd`, which the caller keeps open. Errors name `file`.
  static Result<AgeWriter> create(int fd, const fs::path& file, const AgeLock& lock);
  Status write(std::string_view content);
  // Writes the last chunk. Without it, the file counts as cut off.
  Status finish();

 private:
  Status write_chunk(bool last);

  int fd_ = -1;
  fs::path file_;
  std::string key_, pending_;
  uint64_t chunks_ = 0;
};

// Decrypts a regular file. It returns only bytes that it has authenticated.
class AgeReader {
 public:
  // Checks the key, the header and the first chunk. Fails with kRefused and "needs_key",
  // "wrong_key", "damaged" or "foreign_file", or with kInvalid "bad_identity".
  static Result<AgeReader> open(const fs::path& file, const AgeKeys& keys);
  // Returns the size of the clear text that the file's size implies.
  uint64_t size() const { return size_; }
  // Returns fewer bytes only at the end, and then the whole file has proved intact.
  Result<std::string> read(size_t bytes);

 private:
  Status read_chunk();

  Fd fd_;
  fs::path file_;
  std::string key_, chunk_;
  size_t taken_ = 0;  // bytes of chunk_ that read() has returned
  uint64_t chunks_ = 0, offset_ = 0, end_ = 0, size_ = 0;
};

}  // namespace clusterctl::backup
