#include "cli/app.h"

#include <algorithm>
#include <format>
#include <tuple>
#include <utility>

#include "base/duration.h"
#include "base/strings.h"
#include "cli/command.h"
#include "cli/command_table.h"
#include "cli/completion/complete.h"
#include "cli/known_controllers.h"
#include "cli/machine/membership.h"
#include "cli/other_commands.h"
#include "cli/parser.h"
#include "cli/secret_arguments.h"
#include "cli/session.h"
#include "cli/spellings.h"
#include "cli/text.h"
#include "cli/version_check.h"
#include "cli/wrap.h"
#include "client/leader_client.h"
#include "client/server_trust.h"

namespace clusterctl::cli {
namespace {

struct Globals {
  Connection given;
  std::string context, output = "table", request_timeout;
  bool json = false, verbose = false, quiet = false, no_color = false;
};

void global_options(Options& o, Globals& g) {
  o.list("--server", "ADDRESS", g.given.servers,
         "daemon address, unix:PATH or https://HOST:PORT; repeat or use commas to try several in "
         "order (CLUSTERCTL_SERVER)",
         true);
  o.value("--context", "NAME", g.context,
          "saved connection to use; see clusterctl context ls (CLUSTERCTL_CONTEXT)");
  o.value("--token-file", "FILE", g.given.token_file,
          "file with the API token for a TCP server (CLUSTERCTL_TOKEN_FILE)");
  o.value("--ca-fingerprint", "SHA256", g.given.ca_fingerprint,
          "expected fingerprint of the server's CA, as shown by cluster info on the controller "
          "(CLUSTERCTL_CA_FINGERPRINT)");
  o.value("--ca-file", "FILE", g.given.ca_file,
          "CA certificates to trust instead of the system's (CLUSTERCTL_CA_FILE)");
  o.value("--request-timeout", "DUR", g.request_timeout,
          "how long to wait for a response; default: 60s (CLUSTERCTL_REQUEST_TIMEOUT)");
  o.value("-o,--output", "FORMAT", g.output, "output format: table, wide, json, yaml or name")
      .choices = {"table", "wide", "json", "yaml", "name"};
  o.flag("-j,--json", g.json, "same as -o json");
  o.flag("--verbose", g.verbose, "list every node and stage, and shorten nothing; same as -o wide");
  o.flag("-q,--quiet", g.quiet, "print only names or ids, without hints");
  o.flag("--no-color", g.no_color, "turn colours off (NO_COLOR)");
}

Result<std::chrono::milliseconds> request_timeout(const Dependencies& d, const Globals& g) {
  constexpr DurationLimits kLimits{std::chrono::milliseconds(100), std::chrono::hours(1),
                                   std::chrono::milliseconds(1)};
  std::string source = "--request-timeout", text = g.request_timeout;
  if (const auto it = d.env.find("CLUSTERCTL_REQUEST_TIMEOUT"); text.empty() && it != d.env.end())
    std::tie(source, text) = *it;
  if (text.empty()) return std::chrono::seconds(60);
  const auto limit = parse_duration_within(text, kLimits);
  if (limit) return *limit;
  return fail(Code::kInvalid, "usage", source + ": " + limit.error().message, limit.error().hint);
}

// Builds client settings from flags, environment and context. `warning` receives a non-fatal
// problem.
Result<client::Settings> settings_of(const Dependencies& d, const Globals& g,
                                     std::string* warning = nullptr) {
  client::Settings settings;
  settings.user_agent = "clusterctl/" + d.version;
  auto limit = request_timeout(d, g);
  if (!limit) return fail(limit.error());
  settings.request_timeout = *limit;
  const auto to = choose_connection(d.env, g.given, g.context);
  if (!to) return fail(to.error());
  auto endpoints = client::parse_endpoints(join(to->servers, ","));
  if (!endpoints) return fail(endpoints.error());
  settings.endpoints = std::move(*endpoints);
  if (!to->token_file.empty()) {
    auto token = client::read_token(to->token_file);
    if (!token) return fail(token.error());
    settings.token = std::move(*token);
    if (warning) *warning = client::exposed_token_file(to->token_file);
  }
  if (!to->ca_fingerprint.empty()) {
    auto pin = client::parse_fingerprint(to->ca_fingerprint);
    if (!pin) return fail(pin.error());
    settings.ca_pin = std::move(*pin);
  }
  settings.ca_file = to->ca_file;
  if (!settings.ca_file.empty()) {
    if (auto ok = client::check_ca_file(settings.ca_file); !ok) return fail(ok.error());
  }
  use_known_controllers(contexts_path(d.env), settings);
  return settings;
}

Format format_of(const Globals& g) {
  if (g.json || g.output == "json") return Format::kJson;
  if (g.output == "yaml") return Format::kYaml;
  if (g.output == "wide" || (g.verbose && g.output == "table")) return Format::kWide;
  return g.output == "name" ? Format::kName : Format::kTable;
}

// The total time that a command waits when an overloaded daemon asks it to retry later.
constexpr std::chrono::seconds kMaxRetryWait{60};
constexpr std::chrono::milliseconds kRetryPoll{100};

class RetryBudget {
 public:
  RetryBudget(const Dependencies& d, bool quiet) : d_(d), quiet_(quiet) {}

  bool wait(std::chrono::seconds wanted, const client::KeepGoing& keep_going) {
    if (wanted > left_) return false;
    left_ -= wanted;
    if (!quiet_)
      d_.terminal.err(std::format(
          "the daemon has too many requests; waiting {} s before retrying\n", wanted.count()));
    const auto end = d_.timer.now() + wanted;
    while (d_.timer.now() < end) {
      if (keep_going && !keep_going()) break;  // the next try notices it
      d_.timer.sleep(kRetryPoll);
    }
    return true;
  }

 private:
  const Dependencies& d_;
  bool quiet_;
  std::chrono::seconds left_ = kMaxRetryWait;
};

// Returns a function that prints a line to standard error when it is first called. Its copies
// share that, since a command may have several clients.
std::function<void()> said_once(Terminal& terminal, std::string line) {
  return [&terminal, line = std::move(line), said = std::make_shared<bool>(false)] {
    if (!std::exchange(*said, true)) terminal.err(line + "\n");
  };
}

client::LeaderSearch leader_search(const Dependencies& d, bool quiet) {
  client::LeaderSearch out{d.connect, d.timer};
  out.keep_going = [&d] { return !d.terminal.interrupted(); };
  if (!quiet) out.on_wait = said_once(d.terminal, "no leader answers; waiting for one");
  out.on_stale = said_once(
      d.terminal, "warning: this may be out of date: the controller has lost its majority");
  return out;
}

// On a node, the default socket has no daemon, so point the user to the node's controller.
void explain_node(const Dependencies& d, const client::Settings& to, Error& error) {
  const bool own = to.endpoints.size() == 1 && to.endpoints[0].name == client::kDefaultServer;
  if (!own || error.reason != "unreachable") return;
  const auto member = read_membership(d.root);
  if (!member || !*member) return;
  error.hint = std::format(
      "this machine is node {0} of the controller at {1}: run the command there, or add --server "
      "{1}",
      (*member)->node, (*member)->server);
}

Result<int> run_command(Command& command, const Dependencies& d, const Globals& g, const Tree& tree,
                        bool color, size_t& requested) {
  std::string warning;
  auto settings = command.needs_server ? settings_of(d, g, &warning)
                                       : Result<client::Settings>(client::Settings{});
  if (!settings) return fail(settings.error());
  if (!warning.empty() && !g.quiet) d.terminal.err("warning: " + warning + "\n");
  RetryBudget retries(d, g.quiet);
  const client::LeaderSearch search = leader_search(d, g.quiet);
  const auto connect = [&](client::Settings to) {
    to.wait_before_retry = [&retries](std::chrono::seconds wanted,
                                      const client::KeepGoing& keep_going) {
      return retries.wait(wanted, keep_going);
    };
    return client::make_leader_client(std::move(to), search);
  };
  const auto rest = connect(*settings);
  Session session{d.terminal, *rest, d.timer, tree, d.version, format_of(g), g.quiet, color};
  session.today = d.today;
  session.build = d.build;
  session.check_records = d.check_records;
  session.connect = connect;
  session.env = d.env;
  session.given = g.given;
  session.contexts_path = contexts_path(d.env);
  session.second_client = [&] { return connect(*settings); };
  auto code = command.run(session);
  requested = session.requested_nodes;
  if (!code) {
    Error error = code.error();
    if (session.asked) explain_version(*rest, d.version, error);
    explain_node(d, *settings, error);
    return fail(std::move(error));
  }
  return code;
}

}  // namespace

int run(const std::vector<std::string>& args, const Dependencies& d) {
  Tree tree = make_tree();
  Globals globals;
  Options common_options;
  global_options(common_options, globals);
  if (!args.empty() && args[0] == kCompleteCommand) {
    const auto without_waiting = [&](client::Settings to) {
      return client::make_leader_client(std::move(to), {d.connect, d.timer, {}});
    };
    const CompletionInputs with{tree, common_options.all(), [&] { return settings_of(d, globals); },
                                without_waiting, contexts_path(d.env)};
    return complete({args.begin() + 1, args.end()}, with, d.terminal);
  }
  if (!args.empty() && args[0] == kTableCommand) {
    d.terminal.out(dump_json(command_table(tree, common_options)) + "\n");
    return kExitOk;
  }
  Respelled typed = respell(tree, common_options, args);
  if (typed.wants_version) {
    d.terminal.out(std::format("clusterctl {}\n", d.version));
    return kExitOk;
  }
  const auto parsed = parse(tree, common_options, typed.args, d.terminal.table_width());
  const auto no_color = d.env.find("NO_COLOR");
  const bool color = !globals.no_color && (no_color == d.env.end() || no_color->second.empty()) &&
                     d.terminal.can_redraw();
  if (!parsed) {
    print_error(d.terminal, with_other_command(tree, typed, parsed.error()), 0, color);
    return exit_code(parsed.error().code);
  }
  if (!parsed->help.empty()) {
    d.terminal.out(parsed->help);
    return kExitOk;
  }
  if (!parsed->command) return kExitUsage;
  size_t requested = 0;
  const auto code = run_command(*parsed->command, d, globals, tree, color, requested);
  if (code) return *code;
  if (const auto own = parsed->command->failure_output(code.error(), color)) {
    const Format format = format_of(globals);
    const bool structured = format == Format::kJson || format == Format::kYaml;
    d.terminal.out(structured ? document_text(own->document, format)
                              : wrap_message(own->text, d.terminal.text_width()));
    return own->exit_code;
  }
  print_error(d.terminal, code.error(), requested, color);
  return exit_code(code.error().code);
}

int run(int argc, char** argv, char** env, const std::string& version, const Build& build,
        backup::RecordCheck check_records) {
  const auto terminal = make_system_terminal();
  client::SystemTimer timer;
  Dependencies d{*terminal, {}, version, client::make_curl_client, timer};
  d.build = build;
  d.check_records = check_records;
  for (char** e = env; e && *e; ++e) {
    const std::string_view entry(*e);
    const size_t equals = entry.find('=');
    if (equals != std::string_view::npos)
      d.env.emplace(entry.substr(0, equals), entry.substr(equals + 1));
  }
  std::vector<std::string> args(argv + std::min(argc, 1), argv + argc);
  for (size_t i = 0; i < args.size(); ++i) {
    if (valid_utf8(args[i])) continue;
    const auto refused =
        fail(Code::kInvalid, "usage", std::format("argument {} is not UTF-8", i + 1),
             "names and values must be UTF-8 text");
    print_error(*terminal, refused.error(), 0, false);
    return kExitUsage;
  }
  hide_secret_arguments(argc, argv);
  const int code = run(args, d);
  const std::string problem = terminal->output_problem();
  if (problem.empty() || code != kExitOk) return code;
  terminal->err(std::format("error: the output is not complete: {}\n", problem));
  return kExitOutput;
}

}  // namespace clusterctl::cli
