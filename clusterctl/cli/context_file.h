// Reads and writes the user's saved connections (contexts), and selects the connection to use.
// Any thread may call it.
//
// The file is ~/.config/clusterctl/config.yml ($XDG_CONFIG_HOME/clusterctl/config.yml). It must
// have mode 0600, because anyone who can write it decides where tokens are sent. Unknown keys are
// errors.
//
//   current: lab
//   contexts:
//     lab: {servers: [unix:/run/clusterctl/clusterctl.sock]}
//     prod: {servers: ["https://c1:9007"], token_file: /home/ann/prod.token, ca_fingerprint: 3f…}
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::cli {

// Server addresses and the credentials of both sides. An empty member is unset.
struct Connection {
  std::vector<std::string> servers;
  std::string token_file;
  std::string ca_file;
  std::string ca_fingerprint;  // 64 hexadecimal digits

  bool operator==(const Connection&) const = default;
};

struct ContextFile {
  std::string current;  // empty if no context is selected
  std::map<std::string, Connection> contexts;
};

using Environment = std::map<std::string, std::string>;

// Returns an empty path if the environment has no home directory.
fs::path contexts_path(const Environment& env);
// Checks that only its owner may read and write a file that decides where tokens are sent.
Status check_private(const fs::path& path);
// Treats a missing file as empty.
Result<ContextFile> read_contexts(const fs::path& path);
Status write_contexts(const fs::path& path, const ContextFile& file);
// Returns the named context, or kNotFound with the closest name as a hint.
Result<Connection> find_context(const ContextFile& file, const std::string& name);
// Validates a context, both after reading and before writing.
Status check_context(const std::string& name, const Connection& connection);

// Returns the connection to use. Flags override the environment, which overrides the context,
// except that a context named by --context overrides the environment. If the server comes from
// elsewhere, the context is ignored, so that its token reaches only its own servers.
Result<Connection> choose_connection(const Environment& env, const Connection& flags,
                                     const std::string& context_flag);

}  // namespace clusterctl::cli
