#include "http/gzip.h"

#include <zlib.h>

#include <array>
#include <limits>

namespace clusterctl::http {

SharedText gzip(std::string_view text, int level) {
  constexpr int kGzipFormat = 16 + MAX_WBITS;  // zlib's way to ask for a gzip header
  constexpr int kMemoryLevel = 8;              // zlib's default
  if (text.size() > std::numeric_limits<uInt>::max()) return nullptr;
  z_stream stream{};
  if (deflateInit2(&stream, level, Z_DEFLATED, kGzipFormat, kMemoryLevel, Z_DEFAULT_STRATEGY) !=
      Z_OK) {
    return nullptr;
  }
  // zlib only reads from it; its type lacks the const.
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
  std::string out;
  std::array<char, 16384> piece;
  int state = Z_OK;
  while (state == Z_OK) {
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = piece.size();
    state = deflate(&stream, Z_FINISH);
    out.append(piece.data(), piece.size() - stream.avail_out);
  }
  deflateEnd(&stream);
  if (state != Z_STREAM_END) return nullptr;
  return std::make_shared<const std::string>(std::move(out));
}

}  // namespace clusterctl::http
