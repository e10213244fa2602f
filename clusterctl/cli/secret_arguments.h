// Hides secret arguments from the process list, which every local user can read.
// Call it as soon as the arguments have been copied. Single-threaded.
#pragma once

namespace clusterctl::cli {

// Overwrites join tokens and the values of variables whose names suggest a secret.
void hide_secret_arguments(int argc, char** argv);

}  // namespace clusterctl::cli
